package proposal_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// inRacks is a cluster of brokers 1, 2, ... with six partitions that take turns on the first three.
func inRacks(racks ...string) *proposal.Snapshot {
	s := &proposal.Snapshot{}
	for i, rack := range racks {
		s.Brokers = append(s.Brokers, proposal.BrokerSnapshot{ID: int32(i + 1), Rack: rack, LogDirs: disk(1000<<30, int64(900-i)<<30)})
	}
	for id := range int32(6) {
		s.Partitions = append(s.Partitions, proposal.PartitionSnapshot{
			Topic: "orders", ID: id, Replicas: []int32{1 + id%3, 1 + (id+1)%3, 1 + (id+2)%3}, Leader: 1 + id%3, Bytes: 1 << 30,
		})
	}
	return s
}

func printed(t *testing.T, p *proposal.Proposal) string {
	t.Helper()
	var out strings.Builder
	if err := p.Write(&out, 100_000_000); err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(out.String()), " ")
}

func TestPrintedPlanBeginsWithAWarningIfRackAwarenessIsAtRisk(t *testing.T) {
	const (
		lost = "This plan leaves 6 partitions in fewer racks: orders-0 goes from 3 to 2. The failure of one rack then takes more of their replicas offline. " +
			"To prevent that, first add a broker in rack c."
		missing = "Other brokers have a rack, but not broker 4. Replicas on a broker without a rack do not count toward rack awareness. Set broker.rack on all brokers."
	)
	remove := func(ids ...int32) placement.Operation {
		return placement.Operation{Mode: placement.RemoveBrokers, Brokers: ids}
	}
	for name, tc := range map[string]struct {
		racks []string
		op    placement.Operation
		want  []string
	}{
		"the last broker of a rack is removed":   {[]string{"a", "b", "c", "a"}, remove(3), []string{lost}},
		"its successor has no rack":              {[]string{"a", "b", "c", ""}, remove(3), []string{lost, missing}},
		"its successor is in the same rack":      {[]string{"a", "b", "c", "c"}, remove(3), nil},
		"its successor is in a new rack":         {[]string{"a", "b", "c", "d"}, remove(3), nil},
		"one broker has no rack":                 {[]string{"a", "b", "c", ""}, placement.Operation{Mode: placement.RelieveDisks}, []string{missing}},
		"the broker without a rack is removed":   {[]string{"a", "b", "", "c"}, remove(3), nil},
		"no broker has a rack":                   {[]string{"", "", "", ""}, remove(3), nil},
		"fewer replicas each keep their own one": {[]string{"a", "b", "c"}, placement.Operation{Mode: placement.ChangeReplicationFactor, Factors: map[string]int16{"orders": 2}}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			made, err := proposal.Make(inRacks(tc.racks...), tc.op)
			if err != nil {
				t.Fatal(err)
			}
			stored, err := proposal.Encode(made)
			if err != nil {
				t.Fatal(err)
			}
			read, err := proposal.Decode(stored)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(tc.want, read.Warnings()); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			begin := ""
			for _, warning := range tc.want {
				begin += "Warning: " + warning + " "
			}
			if got := printed(t, read); !strings.HasPrefix(got, begin+"Cluster") {
				t.Errorf("the table does not begin with %q: %s", begin, got)
			}
		})
	}
}

func TestPrintedPlanSaysHowManyPartitionsItSpreadsOverMoreRacks(t *testing.T) {
	made, err := proposal.Make(inRacks("a", "a", "b", "c"), placement.Operation{Mode: placement.Full})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := printed(t, made), "Replicas of 6 partitions currently share a rack. This plan spreads them over more racks."; !strings.Contains(got, want) {
		t.Errorf("%q is not in: %s", want, got)
	}
}
