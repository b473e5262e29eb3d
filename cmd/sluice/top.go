package main

import (
	"cmp"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-kafka/sluice/internal/cli/top"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/words"
)

// topWindow is shorter than that of a plan: somebody waits for it, and nothing is moved because of it.
const topWindow = 30 * time.Second

// windows are offered for --window.
var windows = []string{"10s", "30s", "2m", "10m", "1h"}

type topOptions struct {
	connection connectionFlags
	top.Options
}

func newTopCommand() *cobra.Command {
	var opts topOptions
	cmd := &cobra.Command{
		Use:     "top --bootstrap-server HOST:PORT",
		Short:   "List the busiest brokers, topics and partitions",
		GroupID: groupKafka,
		Long: `Estimates each partition's produce and fetch traffic from offsets, log sizes and
consumer groups, and lists the busiest brokers, topics and partitions. The
output ends with a note about any traffic that could not be measured.

The command changes nothing and reads no records. It requires Kafka 3.3 or newer
with KRaft, or 3.4 or newer with ZooKeeper, and the DESCRIBE permission on the
cluster, the topics and the consumer groups.`,
		Example: "  sluice top --bootstrap-server kafka:9092\n" +
			"  sluice top --bootstrap-server kafka:9092 --command-config client.properties\n" +
			"  sluice top --bootstrap-server kafka:9092 --window 5m --limit 0 -o json",
		Args: onlyFlags,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := cmp.Or(requireBootstrapServer(cmd), refuseEmpty(cmd.Flags()), parseFormat(&opts.Output, top.Formats), opts.Validate()); err != nil {
				return err
			}
			if err := runTop(cmd, opts); err != nil {
				return runError{err}
			}
			return nil
		},
	}
	f := cmd.Flags()
	opts.connection.addTo(f)
	f.DurationVar(&opts.Window, "window", topWindow, "sampling `TIME`, from 5s to 24h")
	f.IntVar(&opts.Limit, "limit", 10, "`NUMBER` of topics and partitions to list; 0 lists all")
	f.StringVarP(&opts.Output, "output", "o", top.FormatTable, "`FORMAT` of the output: "+words.OneOf(top.Formats))
	offer(cmd, "output", top.Formats...)
	offer(cmd, "window", windows...)
	return cmd
}

func runTop(cmd *cobra.Command, opts topOptions) error {
	client, err := opts.connection.newClient("sluice-top", cmd.ErrOrStderr())
	if err != nil {
		return err
	}
	defer client.Close()
	run := top.Command{Kafka: client, Options: opts.Options, Out: cmd.OutOrStdout(), Err: cmd.ErrOrStderr()}
	return kafka.Explain(run.Run(cmd.Context()))
}
