package main

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

const rebalanceCommandName = "rebalance"

func newRebalanceCommand() *cobra.Command {
	var opts rebalanceOptions
	cmd := &cobra.Command{
		Use:        rebalanceCommandName + connectionUsage,
		Short:      "Drain, fill or balance brokers, and roll that back",
		GroupID:    groupKafka,
		SuggestFor: []string{"reassign", "drain", "balance", "rollback"},
		Long: `Plans which replicas to move, shows the plan, asks for confirmation, and moves
them with a replication throttle. It requires Kafka 3.3 or newer with KRaft, or
3.4 or newer with ZooKeeper.

Ctrl-C stops cleanly: running reassignments are canceled, and the previous
throttles are restored. Run the same command again to continue.

Before its first move, a run saves the current assignment in a file named
sluice-rollback-CLUSTER-TIME.json. To roll back, pass that file to --execute.

Exits with 0 if Kafka shows that the goal is met, with 1 if work remains or the
result is unknown, and with 2 if it could not run. Skew that remains after
balancing the whole cluster is only a warning.`,
		Example: `  # See what it takes to drain two brokers, then do it
  sluice rebalance my-cluster -n kafka --remove-brokers 3,4 --dry-run
  sluice rebalance my-cluster -n kafka --remove-brokers 3,4

  # Fill a new broker, slowly
  sluice rebalance my-cluster -n kafka --add-brokers 5 --throttle 50MB

  # Give a topic three replicas
  sluice rebalance my-cluster -n kafka \
    --topics orders --replication-factor 3

  # Relieve a busy broker without copying data
  sluice rebalance my-cluster -n kafka --traffic --leaders-only

  # Run a reviewed plan, or a rollback file
  sluice rebalance --bootstrap-server kafka:9092 --execute plan.json`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := opts.parseFlags(cmd); err != nil {
				return err
			}
			return wrapRunError(runRebalance(cmd, opts))
		},
	}
	opts.addFlags(cmd)
	return cmd
}

func runRebalance(cmd *cobra.Command, opts rebalanceOptions) (err error) {
	console := rebalance.Console{
		In: cmd.InOrStdin(), Out: cmd.OutOrStdout(), Err: cmd.ErrOrStderr(),
		Interactive: isTerminal(cmd.InOrStdin()),
	}
	if isTerminal(cmd.ErrOrStderr()) {
		console.Columns = terminalWidth
	}
	if opts.Output == rebalance.FormatJSONL {
		console.Stream = rebalance.NewStream(console.Out)
		defer func() { console.Stream.End(err) }()
	}
	if opts.fromSnapshot != "" {
		return rebalance.PlanOffline(opts.fromSnapshot, opts.Options, console)
	}
	opts.connection.readOnly = opts.DryRun
	conn, err := opts.connection.connect(cmd)
	if err != nil {
		return err
	}
	defer conn.client.Close()
	if opts.DryRun {
		if err := conn.client.CheckVersionForMoves(cmd.Context()); errors.Is(err, kafka.ErrUnsupportedVersion) {
			cmd.PrintErrln("Warning: Sluice cannot move replicas in this cluster, which does not report the size of its disks or may ignore throttles.")
		}
	}
	// If the output is piped, as into tee, Ctrl-C also ends the process that reads it. The next write would then raise SIGPIPE,
	// and kill this process before it has cleaned up.
	signal.Ignore(syscall.SIGPIPE)
	stopCtx, abandonCtx := stopAndAbandonContexts(cmd.Context())
	opts.Connection = conn.Connection
	command := rebalance.Command{Kafka: conn.client, Options: opts.Options, Console: console, ExitNowCtx: abandonCtx}
	if conn.byName != nil {
		command.ReadResources = conn.byName.RebalanceResources
	}
	return kafka.Explain(command.Run(stopCtx))
}

// terminalWidth returns the width of the terminal.
func terminalWidth() int {
	if width, _, err := term.GetSize(int(os.Stderr.Fd())); err == nil && width > 0 {
		return width
	}
	return proposal.Width // the terminal does not report its width
}

// stopAndAbandonContexts returns the two contexts through which the user ends a rebalance:
//
//   - stopCtx asks for a clean stop. It is canceled by the first SIGINT or SIGTERM, when the terminal closes, or when ctx is
//     done.
//   - abandonCtx asks for an immediate exit without cleanup. It is canceled by a later SIGINT or SIGTERM.
func stopAndAbandonContexts(ctx context.Context) (stopCtx, abandonCtx context.Context) {
	stopSignals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	// Remove controller-runtime's signal handler, which main has installed. It would exit at the second signal without telling
	// the user which reassignments and throttles are left behind.
	signal.Reset(stopSignals...)
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, stopSignals...)
	// SIGHUP (the terminal has closed) never counts as the second signal, because a broken SSH connection may send it several
	// times. If SIGHUP is already ignored, as under nohup, it stays ignored.
	hangups := make(chan os.Signal, 1)
	if !signal.Ignored(syscall.SIGHUP) {
		signal.Notify(hangups, syscall.SIGHUP)
	}
	stopCtx, stop := context.WithCancel(ctx)
	abandonCtx, abandon := context.WithCancel(context.WithoutCancel(ctx))
	go func() {
		select {
		case <-signals:
		case <-hangups:
		}
		stop()
		awaitSecondSignal(signals)
		abandon()
	}()
	return stopCtx, abandonCtx
}

// awaitSecondSignal returns at the first signal that arrives a second or more from now. Earlier signals only repeat the request
// to stop: GNU timeout, for example, signals the process and then its process group.
func awaitSecondSignal(signals <-chan os.Signal) {
	for began := time.Now(); time.Since(began) < time.Second; {
		<-signals
	}
}
