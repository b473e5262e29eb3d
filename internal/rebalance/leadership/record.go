package leadership

import (
	"fmt"
	"maps"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
)

// State is the state of one of the two features that change leaders without an approval: automatic leader balancing, and the
// demotion of brokers by the annotation sluice.dev/demote. A demoted broker keeps its replicas but leads no partitions.
type State string

// Waiting, ChangingLeaders and Incomplete apply to both balancing and demotion. Demoted applies only to a demotion, and the
// other states only to balancing.
const (
	Waiting         State = "Waiting"         // Something blocks leader changes.
	ChangingLeaders State = "ChangingLeaders" // Leadership is moving.
	Watching        State = "Watching"        // Traffic is balanced: no broker is overloaded for long.
	Uneven          State = "Uneven"          // A broker is overloaded, but not yet for long enough.
	NeedsCopying    State = "NeedsCopying"    // Only copying replicas to other brokers would end the overload.
	PartitionTooHot State = "PartitionTooHot" // One partition is too busy for any broker.
	NoRemedy        State = "NoRemedy"        // Neither leader changes nor moving replicas would help.
	Demoted         State = "Demoted"         // The demoted brokers lead no partitions.
	Incomplete      State = "Incomplete"      // Some planned leader changes have not taken effect.
)

// Status is a State with its reason.
type Status struct {
	State   State
	Message string
}

// Record is the content of the ConfigMap <kafka>-sluice-leaders: the status that users read, and the state that has to
// survive a restart.
type Record struct {
	Balance, Demotion Status
	// Demoted are the brokers that were demoted because the annotation sluice.dev/demote listed them. A broker that is
	// removed from the annotation stays in this field until the broker has its share of the leaders back.
	Demoted []int32
	// ChangedAt is when automatic balancing last began to change leaders. OfferedAt is when balancing offered the user a
	// full rebalance, because changing leaders was not enough. To make that offer, it requests a proposal that the user can
	// approve. Both times may be zero.
	ChangedAt, OfferedAt time.Time
	// BalanceSince and DemotionSince are when Balance and Demotion entered their states. They are zero if the state was
	// written by a release before 0.3.0.
	BalanceSince, DemotionSince time.Time
}

// ConfigMapName is the name of the ConfigMap with the Record of a Kafka.
func ConfigMapName(kafka string) string { return kafka + "-sluice-leaders" }

// Keys of the ConfigMap.
const (
	keyBalance         = "balance"
	keyBalanceMessage  = "balanceMessage"
	keyDemotion        = "demotion"
	keyDemotionMessage = "demotionMessage"
	keyBalanceSince    = "balanceSince"
	keyDemotionSince   = "demotionSince"
	keyDemoted         = "demotedBrokers"
	keyChangedAt       = "changedAt"
	keyOfferedAt       = "offeredAt"
)

func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}

// CooldownMessage returns a message that says until when balancing pauses after a change of leaders, or "" if the pause is
// over. cooldown is the length of the pause.
func (r Record) CooldownMessage(now time.Time, cooldown time.Duration) string {
	if end := r.ChangedAt.Add(cooldown); now.Before(end) {
		return "pausing until " + formatTime(end) + " after a change of leaders"
	}
	return ""
}

// OfferedRequest returns the rebalance request that balancing made at OfferedAt, or "" if there is none. The text has the syntax of
// the annotation sluice.dev/rebalance-request, which takes the place of a KafkaRebalance in clusters that Strimzi runs.
func (r Record) OfferedRequest() string {
	if r.OfferedAt.IsZero() {
		return ""
	}
	// The syntax is MODE@TEXT. The text is free, and makes this request differ from earlier ones.
	return "full@uneven-traffic-" + formatTime(r.OfferedAt)
}

// UpdateStateTimestamps sets BalanceSince to now if the state of Balance differs from the state in oldData, the ConfigMap's present
// data. It does the same for DemotionSince.
func (r *Record) UpdateStateTimestamps(oldData map[string]string, now time.Time) {
	if string(r.Balance.State) != oldData[keyBalance] {
		r.BalanceSince = now
	}
	if string(r.Demotion.State) != oldData[keyDemotion] {
		r.DemotionSince = now
	}
}

// Data returns the ConfigMap's new data. It keeps the keys of oldData that do not belong to a Record.
func (r Record) Data(oldData map[string]string) map[string]string {
	data := map[string]string{}
	maps.Copy(data, oldData)
	for key, value := range map[string]string{
		keyBalance: string(r.Balance.State), keyBalanceMessage: r.Balance.Message, keyDemotion: string(r.Demotion.State), keyDemotionMessage: r.Demotion.Message,
		keyDemoted: autorebalance.JoinIDs(r.Demoted), keyChangedAt: formatTime(r.ChangedAt), keyOfferedAt: formatTime(r.OfferedAt),
		keyBalanceSince: formatTime(r.BalanceSince), keyDemotionSince: formatTime(r.DemotionSince),
	} {
		data[key] = value
		if value == "" {
			delete(data, key)
		}
	}
	return data
}

// ParseRecord reads what Data wrote. The error names a value that it cannot read.
func ParseRecord(data map[string]string) (Record, error) {
	r := Record{
		Balance:  Status{State(data[keyBalance]), data[keyBalanceMessage]},
		Demotion: Status{State(data[keyDemotion]), data[keyDemotionMessage]},
		Demoted:  autorebalance.ParseIDs(data[keyDemoted]),
	}
	r.ChangedAt, _ = time.Parse(time.RFC3339, data[keyChangedAt])
	r.OfferedAt, _ = time.Parse(time.RFC3339, data[keyOfferedAt])
	r.BalanceSince, _ = time.Parse(time.RFC3339, data[keyBalanceSince])
	r.DemotionSince, _ = time.Parse(time.RFC3339, data[keyDemotionSince])
	// A value that could not be parsed became zero, so it is missing when the Record is written again.
	rewritten := r.Data(nil)
	for _, key := range []string{keyDemoted, keyChangedAt, keyOfferedAt} {
		if data[key] != "" && rewritten[key] == "" {
			return Record{}, fmt.Errorf("data.%s has the unknown value %.80q", key, data[key])
		}
	}
	return r, nil
}
