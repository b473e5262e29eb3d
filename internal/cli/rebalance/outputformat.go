package rebalance

import (
	"encoding/json"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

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
