package leadership

import (
	"fmt"
	"maps"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
)

// State is the state of automatic leader balancing or of a demotion.
type State string

// Waiting, ChangingLeaders and Incomplete apply to both balancing and demotion. Demoted applies only to a demotion,
// and the other states only to balancing.
const (
	Waiting         State = "Waiting"
	ChangingLeaders State = "ChangingLeaders"
	Watching        State = "Watching"
	Uneven          State = "Uneven"
	NeedsCopying    State = "NeedsCopying"
	PartitionTooHot State = "PartitionTooHot"
	NoRemedy        State = "NoRemedy"
	Demoted         State = "Demoted"
	Incomplete      State = "Incomplete"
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
	// Demoted are the brokers that were demoted for the annotation sluice.dev/demote. A broker stays listed after it is
	// removed from the annotation, until it has its share of the leaders back.
	Demoted []int32
	// ChangedAt is when automatic balancing last began to change leaders. OfferedAt is when it asked for the current proposal
	// to copy replicas, which it offers to the user if changing leaders is not enough. Both may be zero.
	ChangedAt, OfferedAt time.Time
	// BalanceSince and DemotionSince are when the two states began; zero if a release before 0.3.0 entered them.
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

// Pause returns a message that says until when balancing pauses after a change of leaders, or "" if the pause is
// over.
func (r Record) Pause(now time.Time, minDuration time.Duration) string {
	if end := r.ChangedAt.Add(minDuration); now.Before(end) {
		return "pausing until " + formatTime(end) + " after a change of leaders"
	}
	return ""
}

// Request returns the text of a rebalance request for the proposal that OfferedAt refers to, or "" if nothing is offered. It
// is for clusters that Strimzi runs, where a rebalance is requested by such a text instead of a KafkaRebalance.
func (r Record) Request() string {
	if r.OfferedAt.IsZero() {
		return ""
	}
	return "full@uneven-traffic-" + formatTime(r.OfferedAt)
}

// NoteChanges sets BalanceSince and DemotionSince to now if their state differs from the one in before, the ConfigMap's old
// data.
func (r *Record) NoteChanges(before map[string]string, now time.Time) {
	if string(r.Balance.State) != before[keyBalance] {
		r.BalanceSince = now
	}
	if string(r.Demotion.State) != before[keyDemotion] {
		r.DemotionSince = now
	}
}

// Data returns the ConfigMap's new data. It keeps the keys of the old data, before, that do not belong to a Record.
func (r Record) Data(before map[string]string) map[string]string {
	data := map[string]string{}
	maps.Copy(data, before)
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
		Balance: Status{State(data[keyBalance]), data[keyBalanceMessage]}, Demotion: Status{State(data[keyDemotion]), data[keyDemotionMessage]},
		Demoted: autorebalance.ParseIDs(data[keyDemoted]),
	}
	r.ChangedAt, _ = time.Parse(time.RFC3339, data[keyChangedAt])
	r.OfferedAt, _ = time.Parse(time.RFC3339, data[keyOfferedAt])
	r.BalanceSince, _ = time.Parse(time.RFC3339, data[keyBalanceSince])
	r.DemotionSince, _ = time.Parse(time.RFC3339, data[keyDemotionSince])
	read := r.Data(nil)
	for _, key := range []string{keyDemoted, keyChangedAt, keyOfferedAt} {
		if data[key] != "" && read[key] == "" {
			return Record{}, fmt.Errorf("data.%s has the unknown value %.80q", key, data[key])
		}
	}
	return r, nil
}
