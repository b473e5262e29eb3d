package rebalance

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Options of a rebalance.
type Options struct {
	Operation placement.Operation
	// Throttle in bytes a second for each broker; zero adapts it.
	Throttle int64
	// DryRun shows the plan, and moves nothing.
	DryRun bool
	// Yes moves replicas without confirmation.
	Yes bool
	// Stop ends an interrupted rebalance, instead of continuing it.
	Stop bool
	// Output is one of Formats.
	Output string
	// PlanFile is where the plan is stored during the rebalance; by default it is named after the
	// cluster, in the current directory.
	PlanFile string
	// Snapshot is the file to write the observed state of the cluster to; none if empty.
	Snapshot string
}

// ParseRate reads the value of --throttle; zero if it is empty.
func ParseRate(text string) (int64, error) {
	if text == "" {
		return 0, nil
	}
	rate, err := executor.ParseRate(text)
	if err != nil {
		return 0, fmt.Errorf("--throttle=%s: %w", text, err)
	}
	return rate, nil
}

// rate is how fast a broker is expected to copy.
func rate(opts Options) int64 { return cmp.Or(opts.Throttle, executor.MaxRate) }

// Formats of a plan.
const (
	FormatTable = "table"
	FormatJSON  = "json"
)

// Formats are all of them.
var Formats = []string{FormatTable, FormatJSON}

func show(p *proposal.Proposal, opts Options, console Console) error {
	if opts.Output == FormatJSON {
		out := json.NewEncoder(console.Out)
		out.SetIndent("", "  ")
		return out.Encode(p)
	}
	return p.Write(console.Out, rate(opts))
}
