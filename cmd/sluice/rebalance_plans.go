package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
)

// allowedWithExecute lists the flags that may be combined with `sluice rebalance --execute`, which runs a plan from a file. All
// other flags are planning flags: they say how to make a new plan.
var allowedWithExecute = []string{
	"execute", "bootstrap-server", "command-config", "from-snapshot", "snapshot", "disk-limit", "throttle",
	"dry-run", "yes", "stop", "plan", "output", "namespace", "context", "kubeconfig", "listener", "secret",
}

// refusePlanningFlagsWithExecute returns an error if --execute is combined with a planning flag, which would otherwise be
// silently ignored.
func refusePlanningFlagsWithExecute(flags *pflag.FlagSet) (err error) {
	flags.Visit(func(f *pflag.Flag) {
		if flags.Changed("execute") && !slices.Contains(allowedWithExecute, f.Name) {
			err = fmt.Errorf("--%s says what to plan, but --execute runs a plan as it is: remove one of them", f.Name)
		}
	})
	return err
}

// printUsageErrorAsJSONL prints a usage error of `sluice rebalance` as a JSON result line if the user asked for -o jsonl, because
// that format promises to always end with a result line. It parses the arguments again to find the output format, because the
// original parsing stopped at the first mistake.
func printUsageErrorAsJSONL(args []string, stdout io.Writer, usageErr error) {
	flags := pflag.NewFlagSet(rebalanceCommandName, pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.ParseErrorsAllowlist.UnknownFlags = true
	output := flags.StringP("output", "o", "", "")
	_ = flags.Parse(args) // usageErr already describes any parsing error
	if strings.EqualFold(*output, rebalance.FormatJSONL) {
		rebalance.NewStream(stdout).End(usageErr)
	}
}
