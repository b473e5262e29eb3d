package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
)

// withExecute are the flags that do not say what to plan.
var withExecute = []string{
	"execute", "bootstrap-server", "command-config", "from-snapshot", "snapshot", "disk-limit", "throttle",
	"dry-run", "yes", "stop", "plan", "output",
}

// refusePlanning refuses flags that a given plan would silently ignore.
func refusePlanning(flags *pflag.FlagSet) (err error) {
	flags.Visit(func(f *pflag.Flag) {
		if flags.Changed("execute") && !slices.Contains(withExecute, f.Name) {
			err = fmt.Errorf("--%s says what to plan, but --execute runs a plan as it is: remove one of them", f.Name)
		}
	})
	return err
}

// endStream writes the result of -o jsonl for a command line that was refused. Its flags are read again, because
// the first mistake ends the parsing.
func endStream(args []string, stdout io.Writer, refusal error) {
	flags := pflag.NewFlagSet(rebalanceName, pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.ParseErrorsAllowlist.UnknownFlags = true
	output := flags.StringP("output", "o", "", "")
	_ = flags.Parse(args) // the refusal has the mistake
	if strings.EqualFold(*output, rebalance.FormatJSONL) {
		rebalance.NewStream(stdout).End(refusal)
	}
}
