package main

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-kafka/sluice/internal/cli/top"
)

// topWindow is shorter than that of a plan: somebody waits for it, and nothing is moved because of it.
const topWindow = 30 * time.Second

type topOptions struct {
	connection connectionFlags
	top.Options
}

func newTopCommand() *cobra.Command {
	var opts topOptions
	cmd := &cobra.Command{
		Use:   "top --bootstrap-server HOST:PORT",
		Short: "List the busiest brokers, topics and partitions of any Kafka cluster",
		Long: "Measures the bytes into and out of each partition from offsets, sizes and consumer groups, and lists the busiest\n" +
			"brokers, topics and partitions. It changes nothing and reads no records. It needs only Kafka 3.4 or newer, and\n" +
			"DESCRIBE on the cluster, the topics and the groups. The output ends with what it could not see.",
		Example: "  sluice top --bootstrap-server kafka:9092\n" +
			"  sluice top --bootstrap-server kafka:9092 --command-config client.properties --window 5m\n" +
			"  sluice top --bootstrap-server kafka:9092 --limit 0 -o json",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := errors.Join(refuseEmpty(cmd.Flags()), opts.Validate()); err != nil {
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
	f.DurationVar(&opts.Window, "window", topWindow, "how long to measure, from 5s to 24h")
	f.IntVar(&opts.Limit, "limit", 10, "how many topics and partitions to list; 0 lists all")
	f.StringVarP(&opts.Output, "output", "o", top.FormatTable, "format of the output: "+top.FormatTable+", "+top.FormatJSON)
	_ = cmd.MarkFlagRequired("bootstrap-server") // it exists
	return cmd
}

func runTop(cmd *cobra.Command, opts topOptions) error {
	client, err := opts.connection.newClient("sluice-top", cmd.ErrOrStderr())
	if err != nil {
		return err
	}
	defer client.Close()
	return top.Command{Kafka: client, Options: opts.Options, Out: cmd.OutOrStdout(), Err: cmd.ErrOrStderr()}.Run(cmd.Context())
}
