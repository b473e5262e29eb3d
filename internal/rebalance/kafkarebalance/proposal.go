package kafkarebalance

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/util/duration"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file describes a proposal to the user, in the status of the KafkaRebalance and in its ConfigMap. A proposal comes from
// Cruise Control or from the builtin engine, which is Sluice's own planner. A proposal's goal is the result that the user
// asked for, such as empty brokers.

// Offer is a proposal, together with the status and the ConfigMap data that show it to the user for approval.
type Offer struct {
	Proposal *proposal.Proposal
	Report   Report
	// ConfigMapData is the content of the ConfigMap with the details of the KafkaRebalance.
	ConfigMapData map[string]string
	// Empty reports that the proposal moves nothing. That does not mean that its goal is met.
	Empty bool
}

const messageNothingToMove = "nothing needs to be moved"

// BuiltinOffer describes a proposal of the builtin engine.
func BuiltinOffer(r *apiv1.KafkaRebalance, p *proposal.Proposal) (Offer, error) {
	report := Summary(p, r.Spec.ReplicationThrottle)
	var err error
	if report.Result, err = optimizationResult(r, p); err != nil {
		return Offer{}, err
	}
	data, err := brokerLoadData(p)
	return Offer{Proposal: p, Report: markProposalReady(r, report, estimatedDuration(p, r.Spec.ReplicationThrottle)),
		ConfigMapData: data, Empty: len(p.Steps) == 0}, err
}

// Summary says what a proposal of the builtin engine copies, and warns of its drawbacks and of the parts of the request that
// it cannot fulfill.
func Summary(p *proposal.Proposal, throttle int64) Report {
	report := Report{Message: messageNothingToMove}
	obstacles := Obstacles(p)
	report.Warn(reasonProposalIncomplete, obstacles...)
	drawbacks := p.Warnings()
	if leftovers := executor.FindLeftoverThrottles(&proposal.Snapshot{Throttles: p.Throttles}); !leftovers.None() {
		drawbacks = append(drawbacks,
			fmt.Sprintf("Another rebalance has set throttles that this one will not remove: %s. If it has ended, remove them with `sluice rebalance --stop`, and refresh this proposal.", &leftovers))
	}
	report.Warn(reasonDrawbacks, drawbacks...)
	switch {
	case len(p.Steps) > 0 && !slices.ContainsFunc(p.Steps, movesReplicas):
		report.Message = fmt.Sprintf("the leadership of %s will change, and nothing will be copied", words.Count(len(p.Steps), "partition"))
	case len(p.Steps) > 0:
		report.Message = fmt.Sprintf("%s, which takes about %s at %s/s for each broker", describeCopies(p), estimatedDuration(p, throttle), words.Size(EffectiveRate(throttle)))
	case len(obstacles) > 0:
		report.Message = "nothing can be moved"
	}
	report.Message += trafficSummary(p)
	return report
}

func movesReplicas(s proposal.Step) bool {
	return len(s.LogDirs) > 0 || len(brokerids.Without(s.From, s.To))+len(brokerids.Without(s.To, s.From)) > 0
}

// Announcement returns the message for a proposal that starts without an approval: its warnings, and how much it copies.
func Announcement(p *proposal.Proposal, wantsTraffic bool) string {
	sentences := p.Warnings()
	if wantsTraffic && p.Traffic == nil {
		sentences = append(sentences, MessagePlannedWithoutTraffic)
	}
	return strings.Join(append(sentences, describeCopies(p)), " ") + trafficSummary(p)
}

// describeCopies says how much a proposal copies.
func describeCopies(p *proposal.Proposal) string {
	return fmt.Sprintf("%s of %s will be copied", words.Size(p.Bytes()), words.Count(len(p.Steps), "partition"))
}

// Obstacles returns the reasons why a proposal falls short of the request: partitions that it cannot change, and brokers for
// which it misses the goal.
func Obstacles(p *proposal.Proposal) []string {
	return append(describeLeftOutPartitions(p), describeUnmetBrokers(p)...)
}

func estimatedDuration(p *proposal.Proposal, throttle int64) string {
	return duration.HumanDuration(p.Duration(EffectiveRate(throttle)))
}

// Replanned returns the report with a note that the proposal follows an earlier one that did not reach the goal.
func (r Report) Replanned() Report {
	r.Message = "the last proposal has not reached the goal; " + r.Message
	return r
}

// WithVerdict completes an empty offer, whose proposal moves nothing. The verdict v says whether Kafka already meets the
// goal. EmptyProposalReport lists the cases.
func (o Offer) WithVerdict(r *apiv1.KafkaRebalance, v goal.Verdict, isReplanning bool) Offer {
	o.Report = EmptyProposalReport(o.Report, o.Proposal, v, isReplanning, refreshHint(r))
	if o.Report.State == apiv1.RebalanceReady {
		o.ConfigMapData[KeyPercent] = "100"
		o.ConfigMapData[KeyMinutes] = "0"
	}
	return o
}

// EmptyProposalReport completes the report of a proposal that moves nothing. v says whether Kafka already meets the goal.
// isReplanning says whether the proposal follows an earlier one that the user has approved for the same request.
//
//   - If the goal is not met or not known, the state is NotReady, and the message ends with retryHint.
//   - If the goal is met and isReplanning is set, the state is Ready, without another approval.
//   - Otherwise the state stays as it is, so the proposal can be approved as usual.
func EmptyProposalReport(report Report, p *proposal.Proposal, v goal.Verdict, isReplanning bool, retryHint string) Report {
	switch {
	case v.Answer != goal.Met:
		report.State = apiv1.RebalanceNotReady
		report.Progress = &apiv1.RebalanceProgress{}
		report.Reason = ReasonGoalNotMet
		report.Message = explainUnmetGoal(p, v) + retryHint
		if v.Answer == goal.Unknown {
			report.Reason = ReasonGoalUnknown
		}
	case isReplanning:
		report.State = apiv1.RebalanceReady
		report.Progress = &apiv1.RebalanceProgress{Moved: hundredPercent}
		report.Message = "the goal is met without another proposal"
	}
	report.Warn(reasonResultIncomplete, v.Warnings...)
	return report
}

// explainUnmetGoal says which part of the goal is not met, and why the proposal can do nothing about that.
func explainUnmetGoal(p *proposal.Proposal, v goal.Verdict) string {
	causes := describeLeftOutPartitions(p)
	if p.Operation.Mode != placement.RelieveDisks { // in the mode RelieveDisks, v.Why already names the full disks
		causes = append(causes, describeUnmetBrokers(p)...)
	}
	switch {
	case len(p.LeftOut) > 0:
		causes = append(causes, "remove that cause, or add brokers or disk space")
	case len(causes) == 0 && len(v.Obstacles) == 0:
		causes = []string{"the engine finds nothing that it can move"}
	}
	return strings.Join(slices.Insert(causes, 0, v.Why), "; ")
}

func markProposalReady(r *apiv1.KafkaRebalance, report Report, timeLeft string) Report {
	report.State = apiv1.RebalanceProposalReady
	report.Progress = &apiv1.RebalanceProgress{Moved: "0%", TimeLeft: timeLeft}
	if r.Annotations[apiv1.AnnotationRebalanceAutoApproval] != "true" {
		report.Message += "; to start: " + annotateCommand(r, apiv1.RebalanceApprove)
		report.Progress.WaitingFor = "approval"
	}
	return report
}

// EffectiveRate returns the copy rate that time estimates assume: the user's throttle, or executor.MaxRate if throttle is
// zero.
func EffectiveRate(throttle int64) int64 {
	if throttle > 0 {
		return throttle
	}
	return executor.MaxRate
}

// reasonProposalIncomplete warns that the proposal does not reach everything that was requested.
const reasonProposalIncomplete = "ProposalIncomplete"

// describeLeftOutPartitions says which partitions a proposal cannot change, with an example.
func describeLeftOutPartitions(p *proposal.Proposal) []string {
	if len(p.LeftOut) == 0 {
		return nil
	}
	l := p.LeftOut[0]
	return []string{fmt.Sprintf("%s cannot be changed as requested, such as %s-%d: %s", words.Count(len(p.LeftOut), "partition"), l.Topic, l.Partition, l.Why)}
}

// describeUnmetBrokers says for which brokers a proposal does not reach its goal, with an example.
func describeUnmetBrokers(p *proposal.Proposal) (texts []string) {
	brokers := map[int32]bool{} // a broker has an entry for each of its full disks
	for _, u := range p.UnmetGoals {
		brokers[u.Broker] = true
	}
	if n := len(brokers); n > 0 {
		texts = append(texts, fmt.Sprintf("broker %d: %s", p.UnmetGoals[0].Broker, p.UnmetGoals[0].Why))
		if n > 1 {
			texts = append(texts, "the goal is not reached for "+words.Count(n-1, "more broker"))
		}
	}
	return texts
}

// optimizationResult returns status.optimizationResult for a proposal of the builtin engine. It uses the field names of Cruise
// Control, and adds the proposal as readable text.
func optimizationResult(r *apiv1.KafkaRebalance, p *proposal.Proposal) (*apiextensionsv1.JSON, error) {
	var replicaMoves, leaderMoves, intraBrokerMoves int
	var intraBrokerBytes int64
	for i := range p.Steps {
		s := &p.Steps[i]
		for _, id := range s.To {
			switch {
			case !slices.Contains(s.From, id):
				replicaMoves++
			case s.LogDirs[id] != "":
				intraBrokerMoves++
				intraBrokerBytes += s.Bytes
			}
		}
		if s.From[0] != s.To[0] {
			leaderMoves++
		}
	}
	var text strings.Builder
	if err := p.Write(&text, EffectiveRate(r.Spec.ReplicationThrottle)); err != nil {
		return nil, err
	}
	fields := map[string]any{
		"engine":                         apiv1.EngineBuiltin,
		"numReplicaMovements":            replicaMoves,
		"numLeaderMovements":             leaderMoves,
		"numIntraBrokerReplicaMovements": intraBrokerMoves,
		"dataToMoveMB":                   megabytes(p.Bytes()),
		"intraBrokerDataToMoveMB":        megabytes(intraBrokerBytes),
		"afterBeforeLoadConfigMap":       r.Name,
		"proposal":                       strings.Split(strings.TrimRight(text.String(), "\n"), "\n"),
	}
	if p.Traffic != nil {
		fields["traffic"] = p.Traffic
	}
	raw, err := json.Marshal(fields)
	return &apiextensionsv1.JSON{Raw: raw}, err
}

func megabytes(bytes int64) int64 { return bytes >> 20 }

// brokerLoadData returns the ConfigMap's data for a new proposal: the load of each broker before and after, and 0% progress.
func brokerLoadData(p *proposal.Proposal) (map[string]string, error) {
	brokers := map[string]map[string]loadChange{}
	for i := range p.Brokers {
		b := &p.Brokers[i]
		load := map[string]loadChange{
			"leaders":    newLoadChange(float64(b.Before.Leaders), float64(b.After.Leaders)),
			"replicas":   newLoadChange(float64(b.Before.Replicas), float64(b.After.Replicas)),
			"diskUsedMB": newLoadChange(float64(megabytes(b.Before.Bytes)), float64(megabytes(b.After.Bytes))),
		}
		if b.Capacity > 0 {
			load["diskUsedPercentage"] = newLoadChange(100*float64(b.Before.Bytes)/float64(b.Capacity),
				100*float64(b.After.Bytes)/float64(b.Capacity))
		}
		if before, after := b.Before.Traffic, b.After.Traffic; p.Traffic != nil {
			const kib = 1 << 10
			load["leaderNetworkInRateKB"] = newLoadChange(before.LeaderIn/kib, after.LeaderIn/kib)
			load["followerNetworkInRateKB"] = newLoadChange((before.In-before.LeaderIn)/kib, (after.In-after.LeaderIn)/kib)
			load["networkOutRateKB"] = newLoadChange(before.Out/kib, after.Out/kib)
		}
		brokers[strconv.Itoa(int(b.ID))] = load
	}
	text, err := json.Marshal(brokers)
	if err != nil {
		return nil, err
	}
	return map[string]string{keyLoad: string(text), KeyPercent: "0"}, nil
}

// loadChange is a value before and after the rebalance, in the format of Strimzi's brokerLoad.json.
type loadChange struct {
	Before float64 `json:"before"`
	After  float64 `json:"after"`
	Diff   float64 `json:"diff"`
}

func newLoadChange(before, after float64) loadChange {
	return loadChange{before, after, after - before}
}
