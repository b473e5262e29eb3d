package proposal_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

func TestProposalIsWrittenAsATable(t *testing.T) {
	const gb = 1_000_000_000
	load := func(bytes, replicas, leaders int64) proposal.Load {
		return proposal.Load{Bytes: bytes * gb, Replicas: replicas, Leaders: leaders}
	}
	noRoom := "its replica on broker 3 cannot move: all brokers that stay hold a replica already; add a broker"
	for name, c := range map[string]struct {
		p    *proposal.Proposal
		want string
	}{
		"a removal": {
			p: &proposal.Proposal{
				ClusterID: "5L6g3nShT-eMCtK--X86sw", Operation: placement.Operation{Mode: placement.RemoveBrokers, Brokers: []int32{3, 4}},
				Steps: make([]proposal.Step, 1204),
				Brokers: []proposal.Broker{
					{ID: 0, Rack: "eu-west-1a", Capacity: 2000 * gb, Before: load(900, 12040, 4000), After: load(1200, 18000, 6000), Incoming: 300 * gb, Outgoing: 450 * gb},
					{ID: 3, Rack: "projects/long/eu-west-1b", Capacity: 2000 * gb, Before: load(900, 12040, 4000), After: load(3, 7, 0)},
					{ID: 4, Before: load(900, 1, 0), After: load(0, 0, 0), WhyNoNewReplicas: "it is cordoned"},
					{ID: 5, Capacity: gb, WhyNoNewReplicas: "it is down"},
				},
				LeftOut: []placement.LeftOut{
					{Topic: "a", Partition: 1, Why: "it is being reassigned already"},
					{Topic: "orders", Why: noRoom}, {Topic: "orders", Partition: 1, Why: noRoom},
					{Topic: "orders", Partition: 2, Why: noRoom}, {Topic: "orders", Partition: 3, Why: noRoom},
				},
				UnmetGoals: []placement.UnmetGoal{{Broker: 7, Why: "it gets no replicas, as it is fenced"}},
			},
			want: `
Cluster 5L6g3nShT-eMCtK--X86sw: move all replicas off brokers 3, 4

BROKER  RACK          DISK USED          REPLICAS        LEADERS       RECEIVES
0       eu-west-1a    45% -> 60%         12040 -> 18000  4000 -> 6000  300 GB
3       …/eu-west-1b  45% -> 0%          12040 -> 7      4000 -> 0     -
4       -             900 GB -> 0 bytes  1 -> 0          0             -
5       -             0%                 0               0             -

1204 partitions to change, 300 GB to copy: about 75m at 100 MB/s for each
  broker.
Broker 5 gets no replicas: it is down

5 partitions cannot be changed as requested:
  orders-0, orders-1, orders-2 and 1 more: its replica on broker 3 cannot move:
    all brokers that stay hold a replica already; add a broker
  a-1: it is being reassigned already

Broker 7: it gets no replicas, as it is fenced
`,
		},
		"nothing to do": {
			p: &proposal.Proposal{ClusterID: "x", Operation: placement.Operation{Mode: placement.RelieveDisks, DiskLimit: 0.85}},
			want: `
Cluster x: bring disks below 85%

BROKER  RACK  DISK USED  REPLICAS  LEADERS  RECEIVES

Nothing moves.
`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			if err := c.p.Write(&out, 100_000_000); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(strings.TrimPrefix(c.want, "\n"), out.String()); diff != "" {
				t.Errorf("(-want +got):\n%s\n%s", diff, out.String())
			}
			for line := range strings.Lines(out.String()) {
				if n := len([]rune(strings.TrimSuffix(line, "\n"))); n > proposal.Width {
					t.Errorf("%d columns: %s", n, line)
				}
			}
		})
	}
}
