package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/term"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

const rebalanceName = "rebalance"

type rebalanceOptions struct {
	connection       connectionFlags
	remove, add      []int32
	demote, promote  []int32
	leadersOnly      bool
	removeDisks      []string
	relieve, balance string
	diskLimit        string
	throttle         string
	fromSnapshot     string
	scope            placement.Scope
	rebalance.Options
}

func newRebalanceCommand() *cobra.Command {
	var opts rebalanceOptions
	cmd := &cobra.Command{
		Use:   rebalanceName + " --bootstrap-server HOST:PORT",
		Short: "Move replicas between the brokers of any Kafka cluster",
		Long: "Plans which replicas to move, shows the plan, asks for confirmation, and moves them. It needs only Kafka 3.4 or\n" +
			"newer. Unless a flag names another goal, it balances the whole cluster: by sizes, and with --traffic by traffic too.\n\n" +
			"Ctrl-C stops cleanly: copies in progress are cancelled, and throttles are restored. Run the same command\n" +
			"again to continue. Exits with 0 if Kafka shows that the goal is met, with 1 if something is left or that is\n" +
			"not known, and with 2 if it could not run.",
		Example: "  sluice rebalance --bootstrap-server kafka:9092 --remove-brokers 3,4 --dry-run\n" +
			"  sluice rebalance --bootstrap-server kafka:9092 --add-brokers 5 --throttle 50MB\n" +
			"  sluice rebalance --bootstrap-server kafka:9092 --command-config client.properties --relieve 85%\n" +
			"  sluice rebalance --bootstrap-server kafka:9092 --traffic --leaders-only\n" +
			"  sluice rebalance --bootstrap-server kafka:9092 --execute plan.json\n" +
			"  sluice rebalance --from-snapshot cluster.json --remove-brokers 3",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := errors.Join(refuseEmpty(cmd.Flags()), refusePlanning(cmd.Flags()), cmp.Or(refuseSenseless(cmd.Flags(), &opts), opts.parse())); err != nil {
				return err
			}
			if err := runRebalance(cmd, opts); err != nil {
				return runError{err}
			}
			return nil
		},
	}
	f := cmd.Flags()
	opts.connection.addTo(f)
	f.Int32SliceVar(&opts.remove, "remove-brokers", nil, "move all replicas away from these brokers, so that you can remove them")
	f.Int32SliceVar(&opts.add, "add-brokers", nil, "move replicas only to these brokers, until they hold their share")
	f.StringArrayVar(&opts.removeDisks, "remove-disks", nil, "move all replicas from a log directory to others of the same broker, as BROKER:PATH; can be repeated")
	f.StringVar(&opts.relieve, "relieve", "", "move just enough to bring every disk below this limit, such as 85%")
	addTrafficFlags(f, &opts)
	addScopeFlags(f, &opts.scope)
	f.StringVar(&opts.balance, "balance", "", "how much disks may differ from the mean; a lower value moves more data (default 4.2%)")
	f.StringVar(&opts.diskLimit, "disk-limit", "", "move replicas to a disk only until it is this full (default 80%)")
	f.StringVar(&opts.throttle, "throttle", "", "bytes per second that each broker may copy, such as 50MB (default: what the cluster can spare)")
	f.StringVar(&opts.Execute, "execute", "", "run the plan in this file as it is: the output of --dry-run -o json, or a reassignment in Kafka's JSON")
	f.BoolVar(&opts.DryRun, "dry-run", false, "only show the plan")
	f.BoolVarP(&opts.Yes, "yes", "y", false, "do not ask for confirmation")
	f.BoolVar(&opts.Stop, "stop", false, "clean up after an interrupted rebalance, instead of continuing it; without its plan, remove the throttles that it left")
	f.StringVar(&opts.PlanFile, "plan", "", "file for the plan until everything is moved (default: sluice-rebalance-CLUSTER.plan in this folder)")
	f.StringVar(&opts.Snapshot, "snapshot", "", "write the brokers and partitions of the cluster to this file")
	f.StringVar(&opts.fromSnapshot, "from-snapshot", "", "plan with a file that --snapshot has written, without a cluster")
	f.StringVarP(&opts.Output, "output", "o", rebalance.FormatTable, "format of the output: "+strings.Join(rebalance.Formats, ", "))
	cmd.MarkFlagsMutuallyExclusive("remove-brokers", "add-brokers", "remove-disks", "relieve", "leaders-only", "demote-brokers", "promote-brokers")
	cmd.MarkFlagsMutuallyExclusive("relieve", "disk-limit")
	cmd.MarkFlagsMutuallyExclusive("dry-run", "yes", "stop")
	cmd.MarkFlagsMutuallyExclusive("bootstrap-server", "from-snapshot")
	cmd.MarkFlagsOneRequired("bootstrap-server", "from-snapshot")
	return cmd
}

func runRebalance(cmd *cobra.Command, opts rebalanceOptions) (err error) {
	console := rebalance.Console{
		In: cmd.InOrStdin(), Out: cmd.OutOrStdout(), Err: cmd.ErrOrStderr(),
		Answers: isTerminal(cmd.InOrStdin()),
	}
	if isTerminal(cmd.ErrOrStderr()) {
		console.Columns = columns
	}
	if opts.Output == rebalance.FormatJSONL {
		console.Stream = rebalance.NewStream(console.Out)
		defer func() { console.Stream.End(err) }()
	}
	if opts.fromSnapshot != "" {
		file, err := os.Open(opts.fromSnapshot)
		if err != nil {
			return fmt.Errorf("--from-snapshot: %w", err)
		}
		defer func() { _ = file.Close() }() // opened for reading
		snapshot, err := proposal.ReadSnapshot(file)
		if err != nil {
			return fmt.Errorf("--from-snapshot=%s: %w", opts.fromSnapshot, err)
		}
		return rebalance.PlanOffline(snapshot, opts.Options, console)
	}
	client, err := opts.connection.newClient("sluice-rebalance", cmd.ErrOrStderr())
	if err != nil {
		return err
	}
	defer client.Close()
	// Ctrl-C also ends the reader of a pipe, and the next message would kill the process before it has
	// cleaned up.
	signal.Ignore(syscall.SIGPIPE)
	stop, abandon := twoSignals(cmd.Context())
	run := rebalance.Command{Kafka: client, Options: opts.Options, Console: console, Abandon: abandon}
	return run.Run(stop)
}

// columns returns the width of the terminal.
func columns() int {
	if width, _, err := term.GetSize(int(os.Stderr.Fd())); err == nil && width > 0 {
		return width
	}
	return proposal.Width // the terminal does not report it
}

// twoSignals returns a context that is done after the first signal to stop the process, when
// the terminal closes or when ctx is done, and a context that is done after the second signal.
func twoSignals(ctx context.Context) (first, second context.Context) {
	ending := []os.Signal{os.Interrupt, syscall.SIGTERM}
	// Otherwise the handler of main would exit at the second signal, without a message about
	// what is left behind.
	signal.Reset(ending...)
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, ending...)
	// A broken connection may send several. With nohup they are ignored.
	hangups := make(chan os.Signal, 1)
	if !signal.Ignored(syscall.SIGHUP) {
		signal.Notify(hangups, syscall.SIGHUP)
	}
	first, cancelFirst := context.WithCancel(ctx)
	second, cancelSecond := context.WithCancel(context.WithoutCancel(ctx))
	go func() {
		select {
		case <-signals:
		case <-hangups:
		}
		cancelFirst()
		<-signals
		cancelSecond()
	}()
	return first, second
}

// refuseEmpty refuses flags with an empty value, for example from an unset variable in a script.
// An empty --relieve would otherwise balance the whole cluster.
func refuseEmpty(flags *pflag.FlagSet) (err error) {
	flags.Visit(func(f *pflag.Flag) {
		if f.Value.String() == "" {
			err = fmt.Errorf("--%s is empty: set a value, or remove the flag", f.Name)
		}
	})
	return err
}

// parse sets the operation from the flags, or returns why they are invalid.
func (o *rebalanceOptions) parse() error {
	if !slices.Contains(rebalance.Formats, o.Output) {
		return fmt.Errorf("--output=%s: the formats are %s", o.Output, strings.Join(rebalance.Formats, ", "))
	}
	if err := o.parseOperation(); err != nil {
		return err
	}
	if err := rebalance.SetScope(&o.Operation, o.scope); err != nil {
		return err
	}
	var err error
	o.Throttle, err = rebalance.ParseRate(o.throttle)
	return err
}

func (o *rebalanceOptions) setMode() {
	o.Operation.Mode = placement.Full
	switch {
	case len(o.remove) > 0:
		o.Operation.Mode, o.Operation.Brokers = placement.RemoveBrokers, o.remove
	case len(o.add) > 0:
		o.Operation.Mode, o.Operation.Brokers = placement.AddBrokers, o.add
	case len(o.removeDisks) > 0:
		o.Operation.Mode, o.Operation.Disks = placement.RemoveDisks, map[int32][]string{}
	case o.relieve != "":
		o.Operation.Mode = placement.Relieve
	case o.leadersOnly:
		o.Operation.Mode = placement.Leaders
	case len(o.demote) > 0:
		o.Operation.Mode, o.Operation.Brokers = placement.DemoteBrokers, o.demote
	case len(o.promote) > 0:
		o.Operation.Mode, o.Operation.Brokers = placement.PromoteBrokers, o.promote
	}
}

func (o *rebalanceOptions) parseOperation() error {
	o.setMode()
	for _, disk := range o.removeDisks {
		broker, path, _ := strings.Cut(disk, ":")
		id, err := strconv.ParseInt(broker, 10, 32)
		if err != nil || path == "" {
			return fmt.Errorf("--remove-disks=%s: write BROKER:PATH, such as 3:/var/lib/kafka/data-1", disk)
		}
		o.Operation.Disks[int32(id)] = append(o.Operation.Disks[int32(id)], path)
	}
	slices.Sort(o.Operation.Brokers)
	o.Operation.Brokers = slices.Compact(o.Operation.Brokers)
	for _, share := range []struct {
		flag, text string
		to         *float64
	}{{"--disk-limit", o.diskLimit, &o.Operation.DiskLimit}, {"--relieve", o.relieve, &o.Operation.DiskLimit}, {"--balance", o.balance, &o.Operation.Deviation}} {
		if share.text == "" {
			continue
		}
		var err error
		if *share.to, err = placement.ParseShare(share.text); err != nil {
			return fmt.Errorf("%s=%s: %w", share.flag, share.text, err)
		}
	}
	return nil
}
