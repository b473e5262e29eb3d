package main

import (
	"cmp"
	"errors"

	"github.com/spf13/cobra"

	"github.com/sluice-kafka/sluice/internal/cli/check"
	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/words"
)

const checkCommandName = "check"

type checkOptions struct {
	connection connectionFlags
	// racks collects every value of --without-rack, so that a repeated flag can be refused. If only the last value counted, the
	// check could pass without covering all the brokers that the user wants to stop.
	racks     []string
	diskLimit string
	check.Options
}

func newCheckCommand() *cobra.Command {
	opts := checkOptions{connection: connectionFlags{readOnly: true}}
	cmd := &cobra.Command{
		Use:     checkCommandName + connectionUsage,
		Short:   "Show what is broken, and what would break next",
		GroupID: groupKafka,
		Long: `Shows what is broken now, and which partitions would go offline or reject writes
if a broker or rack failed. It also lists risks and how to fix them. With
--without-brokers or --without-rack, it only checks whether those nodes can be
stopped together: their partitions must stay writable, and a majority of the
controllers must be left.

It changes nothing. It needs the DESCRIBE permission on the cluster.
On all topics, it needs both DESCRIBE and DESCRIBE_CONFIGS.

Exit codes: 0 if it checked everything and found no problem, 1 if it found a
problem, 2 if it could not run, and 3 if it could not see everything.`,
		Example: "  sluice check my-cluster -n kafka\n" +
			"  sluice check my-cluster -n kafka --without-brokers 3,4\n" +
			"  sluice check --bootstrap-server kafka:9092 --without-rack b -o json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := cmp.Or(opts.connection.require(cmd), refuseEmptyFlags(cmd.Flags()),
				parseOutputFormat(&opts.Output, check.Formats), opts.parseRack(), opts.parseTopics(),
				parsePercent("--disk-limit", opts.diskLimit, &opts.DiskLimit)); err != nil {
				return err
			}
			// Errors from here on are wrapped in runError. A bare error counts as a usage error, and is printed with a hint at
			// --help.
			return wrapRunError(runCheck(cmd, opts))
		},
	}
	f := cmd.Flags()
	opts.connection.addTo(cmd)
	f.Var((*brokerIDs)(&opts.WithoutBrokers), "without-brokers", "only check what would break without the brokers or controllers with these `IDS`, such as 3,4 or 3-5")
	f.StringArrayVar(&opts.racks, "without-rack", nil, "only check what would break without the brokers of this `RACK`")
	f.StringArrayVar(&opts.ExcludedTopics, "exclude-topics", nil, "do not check these `TOPICS`: names or regular expressions, separated by commas")
	// A disk is reported from 85% usage on. --disk-limit can raise that threshold, but cannot lower it.
	f.StringVar(&opts.diskLimit, "disk-limit", "", "report a disk as nearly full only if it has reached both 85% and this `PERCENT`")
	f.StringVarP(&opts.Output, "output", "o", check.FormatTable, "`FORMAT` of the output: "+words.OneOf(check.Formats))
	completeFlagValues(cmd, "output", check.Formats...)
	return cmd
}

func (o *checkOptions) parseRack() error {
	switch {
	case len(o.racks) == 0:
		return nil
	case len(o.racks) > 1:
		return errors.New("--without-rack takes one rack: name the brokers of other racks with --without-brokers")
	case o.racks[0] == "":
		return errors.New("--without-rack is empty: name a rack")
	}
	o.WithoutRack = o.racks[0]
	return nil
}

func (o *checkOptions) parseTopics() (err error) {
	o.ExcludedTopics, err = rebalance.ParseTopics("--exclude-topics", o.ExcludedTopics)
	return err
}

func runCheck(cmd *cobra.Command, opts checkOptions) error {
	conn, err := opts.connection.connect(cmd)
	if err != nil {
		return err
	}
	defer conn.client.Close()
	opts.Connection = conn.Connection
	if conn.byName != nil && opts.DiskLimit == 0 {
		opts.DiskLimit, _ = moves.PolicyOf(conn.byName.Resource).DiskLimit() // an invalid annotation leaves the default
	}
	if opts.Output == check.FormatTable { // no progress with -o json, since scripts may parse stdout and stderr together
		opts.Progress = cmd.ErrOrStderr()
	}
	return kafka.Explain(check.Run(cmd.Context(), conn.client, opts.Options, cmd.OutOrStdout()))
}
