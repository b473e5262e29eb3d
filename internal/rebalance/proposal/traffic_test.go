package proposal_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// withRates is an old snapshot of two brokers without sizes, and a partition for each of the added fields.
func withRates(fields ...string) (*proposal.Snapshot, error) {
	var text strings.Builder
	text.WriteString(`{"clusterID":"c","brokers":[{"id":0},{"id":1}]}`)
	for id, added := range fields {
		if !strings.Contains(added, `"replicas"`) {
			added += `,"replicas":[0,1]`
		}
		fmt.Fprintf(&text, `{"topic":"t","id":%d,"leader":0,"bytes":-1,%s}`, id, added)
	}
	return proposal.ReadSnapshot(strings.NewReader(text.String()))
}

func TestImpossibleTrafficRatesAreRefused(t *testing.T) {
	for field, want := range map[string]string{
		`"bytesIn":-1`: `t-0: "bytesIn" is -1`, `"bytesOut":1e300`: `t-0: "bytesOut" is 1e+300`, `"bytesIn":"5MB"`: "bytesIn", `"bytesOut":1e999`: "bytesOut",
	} {
		if _, err := withRates(field); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", field, err, want)
		}
	}
}

func TestPrintedPlanShowsTrafficRatesThatAUserAddedToASnapshotFile(t *testing.T) {
	for want, fields := range map[string][]string{
		"over an unknown window":                     {`"bytesIn":100000`},
		"0 247 MB -> 123 MB 247 MB 249 MB -> 124 MB": {`"bytesIn":123400000.5,"bytesOut":1e6`, `"bytesIn":123400000,"bytesOut":1e6`},
		"t-0 (1.80 times the mean of the brokers). No plan can split a partition: add partitions": {`"bytesIn":9e6`, `"bytesIn":1e6`},
		"so no copy can help":           {`"bytesIn":1e6`, `"bytesIn":1e6`, `"bytesIn":1e6`},
		"too little traffic to balance": {`"bytesIn":0.5`},
		// Broker 0 keeps the partition that is being reassigned, so broker 1 gets both others.
		"busiest ÷ mean 2.00 -> 1.00 1.33": {`"bytesIn":2e6,"bytesOut":2e6,"replicas":[0,7],"removing":[7]`, `"bytesIn":1e6`, `"bytesIn":1e6`},
	} {
		s, err := withRates(fields...)
		if err != nil {
			t.Fatal(err)
		}
		p, err := proposal.Make(s, placement.Operation{Mode: placement.BalanceLeaders})
		if err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		if err := p.Write(&out, 1); err != nil || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Errorf("%v, want %q in\n%s", err, want, &out)
		}
		for line := range strings.SplitSeq(out.String(), "\n") {
			if len([]rune(line)) > proposal.Width {
				t.Errorf("too wide: %s", line)
			}
		}
	}
}

// The snapshots are of four real brokers with 34 partitions.
func TestFullRebalanceOfRealClusterSnapshotsEvensOutTrafficOrSaysWhyNot(t *testing.T) {
	for name, holds := range map[string]func(p *proposal.Proposal, text string) bool{
		// Bytes in are at 1.06, and the last hundredth would cost a tenth of the cluster.
		"leaders-suffice": func(p *proposal.Proposal, _ string) bool {
			return p.Bytes() == 0 && p.Traffic.BusiestToMeanAfter.Out <= placement.TargetMaxTrafficRatio
		},
		// Broker 2 leads it, and gets no idle partitions to make up its number.
		"hot-partition": func(p *proposal.Proposal, _ string) bool {
			return len(p.Traffic.HotPartitions) > 0 && p.Brokers[1].After.Leaders <= p.Brokers[1].Before.Leaders
		},
		"large-idle-partition": func(_ *proposal.Proposal, text string) bool {
			return strings.Contains(text, "Warning: Disks end up uneven")
		},
		"broker-down": func(_ *proposal.Proposal, text string) bool {
			return strings.Contains(text, "Broker 2 is down: the table shows")
		},
	} {
		data, err := os.ReadFile("testdata/traffic-" + name + ".jsonl")
		if err != nil {
			t.Fatal(err)
		}
		s, err := proposal.ReadSnapshot(strings.NewReader(string(data)))
		if err != nil {
			t.Fatal(err)
		}
		p, err := proposal.Make(s, placement.Operation{Mode: placement.Full})
		if err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		if err := p.Write(&out, 1); err != nil || !holds(p, out.String()) {
			t.Errorf("%s: %v\n%s", name, err, &out)
		}
	}
}

func TestPlanThatMovesNothingShowsTheSameTrafficBeforeAndAfter(t *testing.T) {
	s, err := withRates(`"bytesIn":1e6,"replicas":[0]`)
	if err != nil {
		t.Fatal(err)
	}
	p, err := proposal.Make(s, placement.Operation{Mode: placement.RemoveBrokers, Brokers: []int32{0}, Scope: placement.Scope{Topics: []string{"other"}}})
	if err != nil || len(p.Steps) > 0 || p.Traffic.BusiestToMeanBefore != p.Traffic.BusiestToMeanAfter {
		t.Errorf("got %+v, %v", p, err)
	}
}
