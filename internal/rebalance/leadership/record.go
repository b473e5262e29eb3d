package leadership

import (
	"fmt"
	"maps"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
)

// State of the balance or of the demotion.
type State string

// States. Waiting, ChangingLeaders and Incomplete are of both, and Demoted is only of the demotion.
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

// Record is what users see, and what must outlast the process.
type Record struct {
	Balance, Demotion Status
	// Demoted are the brokers that the annotation has demoted, until they have their share again.
	Demoted []int32
	// ChangedAt is when leaders last began to change for the balance, and OfferedAt when the present proposal to copy
	// replicas was asked for. Both may be zero.
	ChangedAt, OfferedAt time.Time
}

// Keys of the ConfigMap.
const (
	keyBalance         = "balance"
	keyBalanceMessage  = "balanceMessage"
	keyDemotion        = "demotion"
	keyDemotionMessage = "demotionMessage"
	keyDemoted         = "demotedBrokers"
	keyChangedAt       = "changedAt"
	keyOfferedAt       = "offeredAt"
)

func stamp(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}

// Pause says until when nothing is watched after a change of leaders; empty if that has passed.
func (r Record) Pause(now time.Time, lasts time.Duration) string {
	if end := r.ChangedAt.Add(lasts); now.Before(end) {
		return "pausing until " + stamp(end) + " after a change of leaders"
	}
	return ""
}

// Request is the offer as a request beside Strimzi; empty without one.
func (r Record) Request() string {
	if r.OfferedAt.IsZero() {
		return ""
	}
	return "full@uneven-traffic-" + stamp(r.OfferedAt)
}

// Data returns the ConfigMap's data. Keys that it does not know stay as before.
func (r Record) Data(before map[string]string) map[string]string {
	data := map[string]string{}
	maps.Copy(data, before)
	for key, value := range map[string]string{
		keyBalance: string(r.Balance.State), keyBalanceMessage: r.Balance.Message, keyDemotion: string(r.Demotion.State), keyDemotionMessage: r.Demotion.Message,
		keyDemoted: autorebalance.JoinIDs(r.Demoted), keyChangedAt: stamp(r.ChangedAt), keyOfferedAt: stamp(r.OfferedAt),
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
	read := r.Data(nil)
	for _, key := range []string{keyDemoted, keyChangedAt, keyOfferedAt} {
		if data[key] != "" && read[key] == "" {
			return Record{}, fmt.Errorf("data.%s has the unknown value %.80q", key, data[key])
		}
	}
	return r, nil
}
