package strimziscaling

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

// These are the values of Record.State that concern scaling, which is the emptying and filling of brokers. While no scaling
// is needed and a user has requested a rebalance, Record.State holds the state of that request instead.
const (
	Idle          = "Idle"
	Emptying      = "EmptyingBrokers"
	Filling       = "FillingBrokers"
	Waiting       = "Waiting"
	Paused        = "Paused"
	CannotConnect = "CannotConnect"
)

// ReasonHeld means that a scale-down waits for a user to empty the brokers.
const ReasonHeld = "ScaleDownHeld"

var scalingStates = []string{Idle, Emptying, Filling, Waiting, Paused, CannotConnect}

// Keys of the ConfigMap that stores a Record.
const (
	keyState             = "state"
	keyMessage           = "message"
	keyReason            = "reason"
	keySince             = "since"
	keyBrokers           = "brokers"
	keyKnownBrokers      = "knownBrokers"
	keyPlannedForBrokers = "plannedForBrokers"
	keyPlan              = "plan"
	keyRequest           = "request"
	keyRequestState      = "requestState"
	keyRequestMessage    = "requestMessage"
	keyProposalBrokers   = "proposalBrokers"
	keyProposalID        = "proposalId"
	keyProposalTable     = "proposal"
	// keyWaitingPlan replaces keyPlan for a proposal that must not run now, for example because it is not approved yet. The
	// separate key protects against a downgrade: Sluice 0.1.0 (commit db6c007b) would execute any proposal that keyPlan names.
	keyWaitingPlan = "waitingPlan"
)

// Record is the progress of moving replicas in a cluster that Strimzi runs. It is stored in a ConfigMap.
type Record struct {
	// State is one of the states above or the state of the request. Message explains the state to users.
	State, Message string
	// Reason is set in the state Waiting if the user probably has to act. It is autorebalance.ReasonFailed or ReasonHeld.
	Reason string
	// Since is when the state began. It is zero if the state was written by a release before 0.3.0.
	Since time.Time
	// Operation is the emptying or filling that is running, or whose result is being checked. It is the zero value unless
	// State is Emptying or Filling.
	Operation autorebalance.Operation
	// KnownBrokers are the brokers that already have their share of replicas, so that any other broker counts as new. It is nil if
	// this list has not been recorded.
	KnownBrokers []int32
	// PlanLocation says in which ConfigMaps the current proposal (the plan of reassignments) is stored. If it counts zero ConfigMaps,
	// there is no proposal.
	PlanLocation kafkarebalance.PlanLocation
	// Request is the rebalance that a user has asked for.
	Request Request
}

// ConfigMapName is the name of the ConfigMap with the Record of a Kafka.
func ConfigMapName(kafka string) string { return kafka + "-sluice-rebalance" }

// HolderName returns the name under which a Kafka's scaling or requested rebalance takes the cluster lock. That lock keeps
// other operations from moving replicas in the same cluster.
func HolderName(kafka types.NamespacedName) string {
	return "the scaling or requested rebalance of Kafka " + kafka.String()
}

// StateOf returns the state of a Record while an operation of the given mode, remove-brokers or add-brokers, runs.
func StateOf(mode string) string {
	if mode == apiv1.ModeRemoveBrokers {
		return Emptying
	}
	return Filling
}

// Running reports whether a proposal is being executed.
func (s Record) Running() bool {
	return s.PlanLocation.ConfigMapCount > 0 && (!s.Request.HasPlan() || s.State == string(apiv1.RebalanceRebalancing))
}

// Data returns the data of the ConfigMap that stores the record. before is the ConfigMap's current data, whose unknown keys
// are kept. progress has the keys that show how far the executing plan has come.
func (s Record) Data(before, progress map[string]string) map[string]string {
	data := map[string]string{}
	maps.Copy(data, before)
	r := s.Request
	plan := s.PlanLocation
	waitingPlan := ""
	if plan.ConfigMapCount > 0 && !s.Running() {
		waitingPlan = plan.String()
		// The proposal must not run, so keyPlan gets an empty location (ConfigMapCount is zero), which means that there is
		// nothing to execute. The empty location from Next has only the number of the first ConfigMap after those of the
		// waiting proposal, where a later proposal would be stored.
		plan = plan.Next()
	}
	for key, value := range map[string]string{
		keyState: s.State, keyMessage: s.Message, keyReason: s.Reason, keyPlan: plan.String(), keyWaitingPlan: waitingPlan, keyKnownBrokers: "",
		keyBrokers: autorebalance.JoinIDs(s.Operation.Brokers), keyPlannedForBrokers: autorebalance.JoinIDs(s.Operation.EligibleBrokers),
		keyRequest: r.Text, keyRequestState: string(r.State), keyRequestMessage: r.Message,
		keyProposalID: r.ID, keyProposalTable: r.Table, keyProposalBrokers: autorebalance.JoinIDs(r.PlannedForBrokers),
		kafkarebalance.KeyPercent: progress[kafkarebalance.KeyPercent], kafkarebalance.KeyMinutes: progress[kafkarebalance.KeyMinutes], kafkarebalance.KeyState: progress[kafkarebalance.KeyState],
	} {
		data[key] = value
		if value == "" {
			delete(data, key)
		}
	}
	if !s.Since.IsZero() {
		data[keySince] = s.Since.UTC().Format(time.RFC3339)
	}
	if s.KnownBrokers != nil {
		data[keyKnownBrokers] = autorebalance.JoinIDs(s.KnownBrokers)
	}
	return data
}

// ParseRecord reads what Data wrote. It returns an error for an unknown value, which a user or a later version of Sluice
// may have written.
func ParseRecord(data map[string]string) (Record, error) {
	s := Record{State: data[keyState], Message: data[keyMessage], PlanLocation: kafkarebalance.ParsePlanLocation(cmp.Or(data[keyWaitingPlan], data[keyPlan]))}
	s.Reason = data[keyReason]
	s.Since, _ = time.Parse(time.RFC3339, data[keySince]) // The time is only shown to users, so an invalid one is ignored.
	s.Request = Request{
		Text: data[keyRequest], State: apiv1.RebalanceState(data[keyRequestState]), Message: data[keyRequestMessage],
		ID: data[keyProposalID], Table: data[keyProposalTable], PlannedForBrokers: autorebalance.ParseIDs(data[keyProposalBrokers]),
	}
	s.KnownBrokers = autorebalance.ParseIDs(data[keyKnownBrokers])
	if text, isSet := data[keyKnownBrokers]; isSet && text == "" {
		s.KnownBrokers = []int32{} // An empty list, unlike a missing one, means that all brokers are new.
	}
	s.Operation = s.parseOperation(data)
	for _, v := range []struct {
		key     string
		isValid bool
	}{
		{keyState, slices.Contains(scalingStates, s.State) || slices.Contains(requestStates, apiv1.RebalanceState(s.State))},
		{keyPlan, kafkarebalance.IsPlanLocation(data[keyPlan])},
		{keyWaitingPlan, kafkarebalance.IsPlanLocation(data[keyWaitingPlan])},
		{keyKnownBrokers, s.KnownBrokers != nil},
		{keyBrokers, autorebalance.ParseIDs(data[keyBrokers]) != nil},
		{keyRequestState, slices.Contains(requestStates, s.Request.State)},
	} {
		if data[v.key] != "" && !v.isValid {
			return Record{}, fmt.Errorf("data.%s has the unknown value %.80q", v.key, data[v.key])
		}
	}
	if s.Request.State == "" || s.Request.HasPlan() && s.PlanLocation.ConfigMapCount == 0 {
		s.Request = Request{} // The request is incomplete. It is rebuilt from the Kafka's annotation, and proposed again.
	}
	return s, nil
}

// parseOperation returns the emptying or filling that the data describes, or the zero value if there is none.
func (s Record) parseOperation(data map[string]string) (none autorebalance.Operation) {
	op := autorebalance.Operation{Brokers: autorebalance.ParseIDs(data[keyBrokers]), EligibleBrokers: autorebalance.ParseIDs(data[keyPlannedForBrokers])}
	if op.EligibleBrokers == nil {
		op.EligibleBrokers = s.KnownBrokers
	}
	switch {
	case len(op.Brokers) == 0:
		return none
	case s.State == Emptying:
		op.Mode = apiv1.ModeRemoveBrokers
	case s.State == Filling:
		op.Mode = apiv1.ModeAddBrokers
		op.EligibleBrokers = brokerids.Union(op.EligibleBrokers, op.Brokers)
	default:
		return none
	}
	return op
}
