package main

import (
	"cmp"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-kafka/sluice/internal/cli/top"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/words"
)

// defaultTopWindow is the default sampling time of `sluice top`. It is shorter than the sampling time of `sluice rebalance
// --traffic`, because a user is waiting for the result, and no replicas are moved based on it.
const defaultTopWindow = 30 * time.Second

// windowCompletions are the values that shell completion offers for --window.
var windowCompletions = []string{"10s", "30s", "2m", "10m", "1h"}

type topOptions struct {
	connection connectionFlags
	once       bool
	brokers    []int32
	topics     []string
	top.Options
}

// newTopCommand returns `sluice top`. The "verdict" in its help is the main finding about the load, such as that one partition
// overloads a broker.
func newTopCommand() *cobra.Command {
	opts := topOptions{connection: connectionFlags{readOnly: true}}
	cmd := &cobra.Command{
		Use:     "top" + connectionUsage,
		Short:   "Show the busiest brokers, topics and consumer groups",
		GroupID: groupKafka,
		Long: `Estimates the traffic from offsets, log sizes and consumer groups, and shows the
busiest brokers, topics, partitions and groups, with a verdict. A row whose
figures are uncertain is marked with a question mark and the cause.

On a terminal the view is live: Enter opens a row, and q quits. With --once,
--window or --output, the command measures for one window and prints a report.

The command changes nothing and reads no records. It requires the DESCRIBE
permission on the cluster, the topics and the consumer groups. It cannot measure
a hosted service that does not reveal the sizes of partitions.

Exit codes: 0 if it showed the traffic, and 1 if it could not.`,
		Example: "  sluice top my-cluster -n kafka\n" +
			"  sluice top --bootstrap-server kafka:9092 --command-config client.properties\n" +
			"  sluice top my-cluster -n kafka --once --broker 3\n" +
			"  sluice top my-cluster -n kafka --window 5m --limit 0 -o json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := cmp.Or(opts.connection.require(cmd), refuseEmptyFlags(cmd.Flags()),
				parseOutputFormat(&opts.Output, top.Formats), opts.parseFilters(), opts.Validate()); err != nil {
				return err
			}
			return wrapRunError(runTop(cmd, opts))
		},
	}
	f := cmd.Flags()
	opts.connection.addTo(cmd)
	f.DurationVar(&opts.Window, "window", defaultTopWindow, "sampling `TIME`, from 5s to 24h")
	f.IntVar(&opts.Limit, "limit", 10, "`NUMBER` of topics, partitions and groups to list; 0 lists all")
	f.StringVarP(&opts.Output, "output", "o", top.FormatTable, "`FORMAT` of the output: "+words.OneOf(top.Formats))
	f.BoolVar(&opts.once, "once", false, "print one report instead of showing the live view")
	f.Var((*brokerIDs)(&opts.brokers), "broker", "show only the traffic of the broker with this `ID`")
	f.StringArrayVar(&opts.topics, "topic", nil, "show only the traffic of the topic with this `NAME`")
	completeFlagValues(cmd, "output", top.Formats...)
	completeFlagValues(cmd, "window", windowCompletions...)
	return cmd
}

// parseFilters sets o.Broker and o.Topic from --broker and --topic. The flags are collected as lists only so that a second value
// can be refused, instead of silently replacing the first.
func (o *topOptions) parseFilters() error {
	if len(o.brokers) > 1 || len(o.topics) > 1 || slices.Contains(o.topics, "") {
		return errors.New("--broker and --topic each take one value: name one, or leave the flag out to show all")
	}
	if o.Topic = strings.Join(o.topics, ""); len(o.brokers) == 1 {
		o.Broker = &o.brokers[0]
	}
	return nil
}

func runTop(cmd *cobra.Command, opts topOptions) error {
	conn, err := opts.connection.connect(cmd)
	if err != nil {
		return err
	}
	defer conn.client.Close()
	opts.Connection = conn.Connection
	command := top.Command{Kafka: top.SkipUnresponsiveBrokers(conn.client), Options: opts.Options, Out: cmd.OutOrStdout(), Err: cmd.ErrOrStderr()}
	printsReport := opts.once || cmd.Flags().Changed("window") || cmd.Flags().Changed("output")
	if !printsReport && isTerminal(cmd.InOrStdin()) && isTerminal(cmd.OutOrStdout()) && os.Getenv("TERM") != "dumb" {
		return kafka.Explain(command.Live(cmd.Context(), cmd.InOrStdin()))
	}
	return kafka.Explain(command.Run(cmd.Context()))
}
