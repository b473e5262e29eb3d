package kafkarebalance

import (
	"fmt"

	"k8s.io/apimachinery/pkg/util/duration"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Offer is the proposal of an engine, with its description.
type Offer struct {
	Proposal *proposal.Proposal
	Report   Report
	// Data of the ConfigMap.
	Data map[string]string
	// Empty reports that it moves nothing, which does not mean that its goal is met.
	Empty bool
}

const nothingToMove = "nothing needs to be moved"

// BuiltinOffer describes a proposal of the builtin engine.
func BuiltinOffer(r *apiv1.KafkaRebalance, p *proposal.Proposal) (Offer, error) {
	result, err := result(r, p)
	if err != nil {
		return Offer{}, err
	}
	report, takes := Report{Message: nothingToMove, Result: result}, duration.HumanDuration(p.Duration(rate(r)))
	unreached := append(leftOut(p), unmet(p)...)
	report.Warn(reasonIncomplete, unreached...)
	report.Warn(reasonDrawbacks, p.Warnings()...)
	if left := executor.FindLeftovers(&proposal.Snapshot{Throttles: p.Throttles}); !left.None() {
		report.Warn(reasonDrawbacks, fmt.Sprintf("Throttles of another rebalance stay: %s. If it has ended, remove them with `sluice rebalance --stop`, and refresh this proposal.", &left))
	}
	switch {
	case len(p.Steps) > 0:
		report.Message = fmt.Sprintf("%s of %d partitions will be copied, which takes about %s at %s/s for each broker",
			proposal.Size(p.Bytes()), len(p.Steps), takes, proposal.Size(rate(r)))
	case len(unreached) > 0:
		report.Message = "nothing can be moved"
	}
	data, err := brokerLoad(p)
	return Offer{Proposal: p, Report: awaitApproval(r, report, takes), Data: data, Empty: len(p.Steps) == 0}, err
}

func awaitApproval(r *apiv1.KafkaRebalance, report Report, takes string) Report {
	report.State, report.Progress = apiv1.RebalanceProposalReady, &apiv1.RebalanceProgress{Moved: "0%", TimeLeft: takes}
	if r.Annotations[apiv1.AnnotationRebalanceAutoApproval] != "true" {
		report.Message += fmt.Sprintf("; to start: kubectl annotate kafkarebalance %s %s=%s", r.Name, apiv1.AnnotationRebalance, apiv1.RebalanceApprove)
		report.Progress.WaitingFor = "approval"
	}
	return report
}

func rate(r *apiv1.KafkaRebalance) int64 {
	if r.Spec.ReplicationThrottle > 0 {
		return r.Spec.ReplicationThrottle
	}
	return executor.MaxRate
}
