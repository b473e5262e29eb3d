package kafkarebalance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Reasons of the state condition of a KafkaRebalance that Cruise Control plans and executes.
const (
	ReasonCruiseControlUnavailable = "CruiseControlUnavailable"
	ReasonCruiseControlNotReady    = "CruiseControlNotReady"
	ReasonCruiseControlBusy        = "CruiseControlBusy"
	ReasonCruiseControlFailed      = "CruiseControlFailed"
)

// WaitReason returns the condition reason to show while waiting after an error of Cruise Control. It returns "" for other
// errors.
func WaitReason(err error) string {
	switch class, _ := errors.AsType[cruisecontrol.Error](err); class {
	case "":
		return ""
	case cruisecontrol.ErrNotReady, cruisecontrol.ErrUnknownBroker, cruisecontrol.ErrForgotten:
		return ReasonCruiseControlNotReady
	case cruisecontrol.ErrBusy, cruisecontrol.ErrTooManyRequests, cruisecontrol.ErrPending:
		return ReasonCruiseControlBusy
	}
	return ReasonCruiseControlUnavailable
}

// Request returns the request for Cruise Control. The error says what is wrong with the specification.
func Request(r *apiv1.KafkaRebalance) (request cruisecontrol.Request, err error) {
	s := Settings(r)
	request = cruisecontrol.Request{
		Goals: r.Spec.Goals, SkipHardGoalCheck: r.Spec.SkipHardGoalCheck, Strategies: r.Spec.ReplicaMovementStrategies, ExcludedTopics: r.Spec.ExcludedTopics,
		Throttle: s.Throttle, MovesPerBroker: s.MovesPerBroker, MovesWithinBroker: s.MovesWithinBroker, LeaderMoves: s.LeaderMoves,
	}
	if _, err := LeadersOnly(r, true); err != nil {
		return request, fmt.Errorf("annotation %s: %w", apiv1.AnnotationLeadersOnly, err)
	}
	switch mode(r) {
	case apiv1.ModeFull:
		request.Endpoint = cruisecontrol.Rebalance
		request.RebalanceDisk = r.Spec.RebalanceDisk
		if _, isSet := r.Annotations[apiv1.AnnotationRelieve]; isSet {
			err = fmt.Errorf("annotation %s: Cruise Control cannot relieve only the fullest disks; remove it to balance all brokers", apiv1.AnnotationRelieve)
		}
	case apiv1.ModeAddBrokers:
		request.Endpoint = cruisecontrol.AddBroker
		request.Brokers, err = brokerIDs(r.Spec.Brokers)
	case apiv1.ModeRemoveBrokers:
		request.Endpoint = cruisecontrol.RemoveBroker
		request.Brokers, err = brokerIDs(r.Spec.Brokers)
	case apiv1.ModeRemoveDisks:
		if r.Spec.ExcludedTopics != "" {
			return request, errors.New("spec.excludedTopics: Cruise Control cannot exclude topics when it empties a disk; remove it")
		}
		request = cruisecontrol.Request{Endpoint: cruisecontrol.RemoveDisks}
		request.LogDirs, err = disks(r.Spec.MoveReplicasOffVolumes)
	default:
		err = unknownMode(r)
	}
	return request, err
}

// CruiseControlOperation returns the operation that corresponds to a request to Cruise Control. It is used to check afterward
// whether the goal is met.
func CruiseControlOperation(r *apiv1.KafkaRebalance, request cruisecontrol.Request) placement.Operation {
	return placement.Operation{Mode: placement.Mode(mode(r)), Brokers: request.Brokers, Disks: request.LogDirs}
}

// ExcludedByCruiseControl returns the topics that match spec.excludedTopics. Cruise Control evaluates that expression in
// Java. If it uses syntax that Go does not support, no topics are returned.
func ExcludedByCruiseControl(ctx context.Context, r *apiv1.KafkaRebalance, snapshot *proposal.Snapshot) []string {
	topics, _ := excludedTopics(ctx, r.Spec.ExcludedTopics, snapshot)
	return topics
}

var brokerHost = regexp.MustCompile(`^[a-z0-9-]+\.([a-z0-9-]{1,63})-kafka-brokers\.([a-z0-9-]{1,63})\.svc`)

// CheckCluster returns an error if the result of Cruise Control is for the brokers of another Kafka. It goes by the brokers'
// host names, because Cruise Control does not report the ID of its cluster.
func CheckCluster(k *apiv1.Kafka, result cruisecontrol.Result) error {
	for _, b := range result.Brokers {
		if m := brokerHost.FindStringSubmatch(b.Host); m != nil && (m[1] != k.Name || m[2] != k.Namespace) {
			return fmt.Errorf("the Cruise Control in the annotation %s of Kafka %s belongs to Kafka %s/%s", apiv1.AnnotationCruiseControlURL, k.Name, m[2], m[1])
		}
	}
	return nil
}

// CruiseControlOffer turns the result of a dry run of Cruise Control into an Offer. p supplies the current load of the
// brokers.
func CruiseControlOffer(r *apiv1.KafkaRebalance, p *proposal.Proposal, result cruisecontrol.Result) (Offer, error) {
	s := result.Summary
	raw, err := json.Marshal(struct {
		cruisecontrol.Summary
		Engine    string `json:"engine"`
		ConfigMap string `json:"afterBeforeLoadConfigMap"`
	}{s, apiv1.EngineCruiseControl, r.Name})
	if err != nil {
		return Offer{}, err
	}
	message := nothingToMove
	moves := s.ReplicaMovements + s.IntraBrokerMovements
	empty := moves+s.LeaderMovements == 0
	if !empty {
		message = fmt.Sprintf("Cruise Control proposes to move %s with %s, and %s; it plans again when it starts",
			words.Count(moves, "replica"), words.Size((s.DataToMoveMB+s.IntraBrokerDataToMoveMB)<<20), words.Count(s.LeaderMovements, "leader"))
	}
	report := awaitApproval(r, Report{Message: message, Result: &apiextensionsv1.JSON{Raw: raw}}, "")
	load, err := json.Marshal(expectedLoad(p, result.Brokers))
	return Offer{Proposal: p, Report: report, Data: map[string]string{keyLoad: string(load), KeyPercent: "0"}, Empty: empty}, err
}

// expectedLoad returns the content of brokerLoad.json, with the keys that Strimzi uses: the load of each broker before and
// after the rebalance. Cruise Control reports the load before only in a verbose response, which lists every single move. So
// the values before come from Kafka, and are missing for what Kafka does not show, such as CPU usage.
func expectedLoad(p *proposal.Proposal, loads []cruisecontrol.BrokerLoad) map[string]map[string]any {
	after := func(value float64) any { return map[string]float64{"after": value} }
	brokers := map[string]map[string]any{}
	for _, b := range p.Brokers {
		i := slices.IndexFunc(loads, func(l cruisecontrol.BrokerLoad) bool { return l.Broker == b.ID })
		if i < 0 {
			continue
		}
		l := loads[i]
		brokers[strconv.Itoa(int(b.ID))] = map[string]any{
			"leaders":                      changed(float64(b.Before.Leaders), l.Leaders),
			"replicas":                     changed(float64(b.Before.Replicas), l.Replicas),
			"diskUsedMB":                   changed(float64(megabytes(b.Before.Bytes)), l.DiskMB),
			"diskUsedPercentage":           after(l.DiskPct),
			"cpuPercentage":                after(l.CPUPct),
			"leaderNetworkInRateKB":        after(l.LeaderNwInRate),
			"followerNetworkInRateKB":      after(l.FollowerNwInRate),
			"networkOutRateKB":             after(l.NwOutRate),
			"potentialMaxNetworkOutRateKB": after(l.PnwOutRate),
		}
	}
	return brokers
}
