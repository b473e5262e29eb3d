package rebalance

import (
	"fmt"
	"io"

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

// Console is the terminal, or other input and output, of the command.
type Console struct {
	In       io.Reader
	Out, Err io.Writer
	// Answers reports whether questions can be answered.
	Answers bool
	// Columns returns the width of Err if it is a terminal, which can show a progress bar; nil if
	// it is not.
	Columns func() int
}

func (c Console) say(format string, args ...any) {
	width := proposal.Width
	if c.Columns != nil {
		width = min(width, c.Columns())
	}
	fmt.Fprint(c.Err, proposal.Wrap(fmt.Sprintf(format, args...), width))
}
