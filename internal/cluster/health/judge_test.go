package health

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

type ids = []int32

// healthy returns a cluster with brokers 0 to 5 in the racks a, b, c, a, b, c. Partition t-0 is on brokers 0, 1 and 2, with
// min.insync.replicas 2.
func healthy() *Cluster {
	c := &Cluster{
		Partitions: []observed.Partition{{Topic: "t", Replicas: ids{0, 1, 2}, InSync: ids{0, 1, 2}}},
		MinISR:     map[string]int{"t": 2}, LogDirs: map[int32]observed.Value[[]observed.LogDir]{},
		ThrottledTopics: observed.Known[[]string](nil), HiddenTopics: observed.Known[[]string](nil),
	}
	for id := range int32(6) {
		c.Registration.Brokers = append(c.Registration.Brokers, observed.Broker{ID: id, Rack: string('a' + id%3)})
		c.LogDirs[id] = observed.Known([]observed.LogDir{{Path: "/data", Total: 100, Usable: 16}})
	}
	return c
}

type change func(*Cluster)

func changed(changes []change) *Cluster {
	c := healthy()
	for _, change := range changes {
		change(c)
	}
	return c
}

func on(brokers ...int32) change {
	return func(c *Cluster) { c.Partitions[0].Replicas, c.Partitions[0].InSync = brokers, brokers }
}
func isr(brokers ...int32) change { return func(c *Cluster) { c.Partitions[0].InSync = brokers } }
func minISR(n int) change         { return func(c *Cluster) { c.MinISR["t"] = n } }
func down(id int32) change        { return func(c *Cluster) { c.Registration.Brokers[id].Fenced = true } }
func silent(id int32) change      { return func(c *Cluster) { delete(c.LogDirs, id) } }
func leaderless(c *Cluster)       { c.Partitions[0].Leader = -1 }
func throttled(c *Cluster)        { c.ThrottledTopics = observed.Known([]string{"t"}) }
func kafka3(c *Cluster)           { c.Registration.OnlyRunning = true }

func disk(d observed.LogDir) change {
	return func(c *Cluster) { c.LogDirs[5] = observed.Known([]observed.LogDir{d}) }
}

func moving(from, to int32) change {
	return func(c *Cluster) {
		p := &c.Partitions[0]
		p.Replicas, p.Adding, p.Removing = slices.Concat(p.Replicas, ids{to}), ids{to}, ids{from}
	}
}

func inRacks(racks string) change {
	return func(c *Cluster) {
		for i, rack := range strings.Split(racks, ",") {
			c.Registration.Brokers[i].Rack = rack
		}
	}
}

func kinds(found []Finding) (out []Kind) {
	for _, f := range found {
		out = append(out, f.Kind)
	}
	return out
}

func TestHealthReportClassifiesProblemsAsBrokenRiskyOrUnknown(t *testing.T) {
	failed := observed.Unknown[[]string](errors.New("timeout"))
	for _, test := range []struct {
		name    string
		changes []change
		want    string // broken, risks and unknown
	}{
		{"healthy", nil, "[] [] []"},
		{"a follower lags", []change{isr(0, 1)}, "[UnderReplicated] [] []"},
		{"two followers lag", []change{isr(0)}, "[UnderMinISR] [] []"},
		{"the last in-sync replica is down and stays in the ISR", []change{isr(0), down(0), leaderless}, "[OfflinePartitions BrokersDown] [] []"},
		{"a removed broker is still registered", []change{down(5), silent(5)}, "[] [] []"},
		{"a broker was unregistered with its replicas", []change{on(0, 1, 9), isr(0, 1)}, "[UnderReplicated BrokersDown] [] []"},
		{"a replica that is being added does not lag", []change{moving(2, 5), throttled}, "[] [] []"},
		{"a throttle without a reassignment", []change{throttled}, "[] [LeftoverThrottles] []"},
		{"Kafka caps the minimum at the factor", []change{on(0)}, "[] [SingleReplica] []"},
		{"Kafka 3 may not cap it", []change{on(0), kafka3}, "[] [SingleReplica] [UncappedMinISR]"},
		{"a reassignment lifts that cap", []change{on(0), moving(0, 1)}, "[UnderMinISR] [SingleReplica] []"},
		{"the minimum equals the factor", []change{minISR(3)}, "[] [NoSpareReplica] []"},
		{"two replicas share a rack", []change{on(0, 1, 3)}, "[] [TooFewRacks] []"},
		{"a reassignment is repairing the racks", []change{on(0, 1, 3), moving(3, 2)}, "[] [] []"},
		{"three replicas in a cluster of two racks", []change{inRacks("a,b,a,b,a,b")}, "[] [DependsOnOneRack] []"},
		{"the rack of a removed broker does not count", []change{inRacks("a,a,a,a,a,b"), down(5)}, "[] [] []"},
		{"no racks", []change{inRacks(",,,,,")}, "[] [] []"},
		{"a broker without a rack", []change{inRacks("a,b,")}, "[] [] [UnknownRacks]"},
		{"a disk at the limit", []change{disk(observed.LogDir{Total: 100, Usable: 15})}, "[] [DisksNearlyFull] []"},
		{"a full disk of the largest size", []change{disk(observed.LogDir{Total: math.MaxInt64})}, "[] [DisksNearlyFull] []"},
		{"an offline disk", []change{disk(observed.LogDir{Offline: true})}, "[DisksOffline] [] []"},
		{"a disk without a size", []change{disk(observed.LogDir{Total: -1, Usable: -1})}, "[] [] [UnknownDiskUsage]"},
		{"a broker does not answer", []change{silent(1)}, "[] [] [BrokersNotAnswering]"},
		{"the minimum is missing", []change{func(c *Cluster) { c.MinISR = nil }}, "[] [] [UnknownMinISR]"},
		{"the throttles are missing", []change{func(c *Cluster) { c.ThrottledTopics = failed }}, "[] [] [UnknownThrottles]"},
		{"hidden topics could not be ruled out", []change{func(c *Cluster) { c.HiddenTopics = failed }}, "[] [] [HiddenTopics]"},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := changed(test.changes).Judge()
			if got := fmt.Sprint(kinds(r.Broken), kinds(r.Risks), kinds(r.Unknown)); got != test.want {
				t.Errorf("got %s, want %s", got, test.want)
			}
		})
	}
}

func TestSimulatedBrokerOrRackOutageListsOfflineAndUnderMinISRPartitions(t *testing.T) {
	for _, test := range []struct {
		name    string
		changes []change
		rack    string
		brokers ids
		want    string // offline, below the minimum, and unknown
	}{
		{"one of three", nil, "", ids{0}, "[] [] []"},
		{"the same broker twice", nil, "a", ids{0, 0}, "[] [] []"},
		{"a rack and a broker", nil, "a", ids{1}, "[] [t-0] []"},
		{"all replicas", nil, "", ids{0, 1, 2}, "[t-0] [] []"},
		{"beside a lagging follower", []change{isr(0, 1)}, "", ids{1}, "[] [t-0] []"},
		{"the lagging follower itself", []change{isr(0, 1)}, "", ids{2}, "[] [] []"},
		{"a follower that a broken partition waits for", []change{isr(0)}, "", ids{2}, "[] [t-0] []"},
		{"a broken partition on other brokers", []change{isr(0)}, "", ids{5}, "[] [] []"},
		{"the source of an unfinished copy", []change{on(0), minISR(1), moving(0, 1)}, "", ids{0}, "[t-0] [] []"},
		{"another broker may just have died", []change{silent(1)}, "", ids{0}, "[] [] [BrokersNotAnswering]"},
		{"the silent broker itself", []change{silent(1)}, "", ids{1}, "[] [] []"},
		{"a broker without a rack may be in that rack", []change{inRacks("a,b,")}, "a", nil, "[] [] [UnknownRacks]"},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := changed(test.changes)
			o := c.Without(test.rack, test.brokers...)
			if got := fmt.Sprint(o.Offline.Names(9), o.BelowMinISR.Names(9), kinds(c.UnknownFor(o))); got != test.want {
				t.Errorf("got %s, want %s", got, test.want)
			}
		})
	}
}
