package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
)

// allowedWithExecute lists the flags that may be combined with --execute, because they do not select what to plan.
var allowedWithExecute = []string{
	"execute", "bootstrap-server", "command-config", "from-snapshot", "snapshot", "disk-limit", "throttle",
	"dry-run", "yes", "stop", "plan", "output",
}

// refusePlanningFlags returns an error if --execute is combined with a planning flag, which would otherwise be silently ignored.
func refusePlanningFlags(flags *pflag.FlagSet) (err error) {
	flags.Visit(func(f *pflag.Flag) {
		if flags.Changed("execute") && !slices.Contains(allowedWithExecute, f.Name) {
			err = fmt.Errorf("--%s says what to plan, but --execute runs a plan as it is: remove one of them", f.Name)
		}
	})
	return err
}

// endStream is called after a usage error. If the user asked for -o jsonl, it prints the result line with which that format must
// always end. It parses the arguments again to find the output format, because the original parsing stopped at the first mistake.
func endStream(args []string, stdout io.Writer, refusal error) {
	flags := pflag.NewFlagSet(rebalanceName, pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.ParseErrorsAllowlist.UnknownFlags = true
	output := flags.StringP("output", "o", "", "")
	_ = flags.Parse(args) // refusal already describes any parsing error
	if strings.EqualFold(*output, rebalance.FormatJSONL) {
		rebalance.NewStream(stdout).End(refusal)
	}
}
