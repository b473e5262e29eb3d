package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/internal/words"
)

type rebalanceOptions struct {
	connection       connectionFlags
	remove, add      brokerIDs
	demote, promote  brokerIDs
	leadersOnly      bool
	removeDisks      []string
	relieve, balance string
	factor           string
	diskLimit        string
	throttle         string
	fromSnapshot     string
	scope            placement.Scope
	rebalance.Options
}

// goalFlags are the flags that select a goal other than the default, which is to balance the whole cluster.
var goalFlags = []string{"remove-brokers", "add-brokers", "remove-disks", "relieve", "leaders-only", "demote-brokers", "promote-brokers", "replication-factor"}

func (o *rebalanceOptions) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	o.connection.addTo(f)
	groupFlags(cmd, "Connect to Kafka", "bootstrap-server", "command-config")

	f.Var(&o.remove, "remove-brokers", "move all replicas off the brokers with these `IDS`, such as 3,4 or 3-5, so that you can remove them")
	f.Var(&o.add, "add-brokers", "move replicas only to the brokers with these `IDS`, until they hold their share")
	f.StringArrayVar(&o.removeDisks, "remove-disks", nil, "move all replicas from the log directory `BROKER:PATH` to the broker's other log directories; can be repeated")
	f.StringVar(&o.relieve, "relieve", "", "move just enough to bring every disk below this `PERCENT`, such as 85%")
	f.BoolVar(&o.leadersOnly, "leaders-only", false, "balance only leadership, which copies no data; uses leader counts, or throughput with --traffic")
	f.Var(&o.demote, "demote-brokers", "move all leadership off the brokers with these `IDS`, and keep it off in later plans; they keep their replicas")
	f.Var(&o.promote, "promote-brokers", "undo --demote-brokers: give the brokers with these `IDS` their share of leaders again")
	f.StringVar(&o.factor, "replication-factor", "", "raise or lower the replication factor of --topics to `N`")
	groupFlags(cmd, "Choose a goal (without one, the whole cluster is balanced)", goalFlags...)

	// The topic flags are string arrays, which pflag does not split at commas, because a regular expression may contain commas.
	// rebalance.SetScope splits them later.
	f.StringArrayVar(&o.scope.Topics, "topics", nil, "move only these `TOPICS`: names or regular expressions, separated by commas")
	f.StringArrayVar(&o.scope.ExcludedTopics, "exclude-topics", nil, "never move these `TOPICS`: names or regular expressions, separated by commas")
	f.Var((*brokerIDs)(&o.scope.Brokers), "to-brokers", "move replicas only to the brokers with these `IDS`; with --topics and no other goal, move all replicas of those topics to these brokers")
	f.Var((*brokerIDs)(&o.scope.ExcludedBrokers), "exclude-brokers", "do not move replicas or leadership to the brokers with these `IDS`")
	groupFlags(cmd, "Limit what moves, and where", "topics", "exclude-topics", "to-brokers", "exclude-brokers")

	f.BoolVar(&o.Traffic, "traffic", false, "measure partition throughput first, and balance it as well")
	f.DurationVar(&o.Window, "window", traffic.DefaultWindow, "sampling `TIME` for --traffic, from 5s to 24h")
	f.StringVar(&o.balance, "balance", "", "`PERCENT` by which disk usage may differ from the mean; a lower value moves more data (default: 4.2%)")
	f.StringVar(&o.diskLimit, "disk-limit", "", "do not fill any disk beyond this `PERCENT` (default: 80%)")
	groupFlags(cmd, "Tune the plan", "traffic", "window", "balance", "disk-limit")

	f.BoolVar(&o.DryRun, "dry-run", false, "only show the plan")
	f.StringVarP(&o.Output, "output", "o", rebalance.FormatTable, "`FORMAT` of the output: "+words.OneOf(rebalance.Formats))
	f.StringVar(&o.Snapshot, "snapshot", "", "write the brokers and partitions of the cluster to this `FILE`")
	f.StringVar(&o.fromSnapshot, "from-snapshot", "", "plan without a cluster, from a `FILE` that --snapshot has written")
	groupFlags(cmd, "Review the plan", "dry-run", "output", "snapshot", "from-snapshot")

	f.BoolVarP(&o.Yes, "yes", "y", false, "do not ask for confirmation")
	f.StringVar(&o.throttle, "throttle", "", "replication throttle for each broker, as a `RATE` in bytes per second, such as 50MB (default: what the cluster can spare)")
	f.StringVar(&o.Execute, "execute", "", "run the plan in this `FILE` as it is: the output of --dry-run -o json, a rollback file, or a reassignment in Kafka's JSON")
	f.BoolVar(&o.Stop, "stop", false, "clean up after an interrupted rebalance, instead of continuing it; if the plan file is lost, remove the leftover throttles")
	f.StringVar(&o.PlanFile, "plan", "", "`FILE` that stores the plan while the rebalance runs (default: sluice-rebalance-CLUSTER.plan in the current folder)")
	groupFlags(cmd, "Run, stop or roll back", "yes", "throttle", "execute", "stop", "plan")

	completeWith(cmd, "output", rebalance.Formats...)
	completeWith(cmd, "throttle", "10MB", "50MB", "100MB")
	completeWith(cmd, "replication-factor", "2", "3")
	completeWith(cmd, "window", windows...)
	completeWith(cmd, "relieve", "75%", "80%", "85%", "90%")
	completeWith(cmd, "disk-limit", "75%", "80%", "85%", "90%")
	completeWith(cmd, "balance", "2%", "5%", "10%")
}

// complete validates the flags, and converts them into o.Options. It returns the first mistake that it finds.
func (o *rebalanceOptions) complete(cmd *cobra.Command) error {
	flags := cmd.Flags()
	if !flags.Changed("bootstrap-server") && !flags.Changed("from-snapshot") {
		return fmt.Errorf("--bootstrap-server is missing: name a broker, or give a file with --from-snapshot. For example, this shows a plan and moves nothing:\n"+
			"%s --bootstrap-server kafka:9092 --dry-run", cmd.CommandPath())
	}
	return cmp.Or(refuseEmpty(flags), refuseAlternatives(flags), refusePlanningFlags(flags), refuseIncompatible(flags, o), o.parse())
}

// alternatives are the sets of flags of which only one may be given.
var alternatives = []struct {
	flags []string
	why   string
}{
	{goalFlags, "a rebalance has one goal, so run them one after the other"},
	{[]string{"relieve", "disk-limit"}, "both set the limit of disks, so remove --disk-limit"},
	{[]string{"dry-run", "yes", "stop"}, "a command only shows a plan, runs it, or ends a run, so remove one of them"},
	{[]string{"bootstrap-server", "from-snapshot"}, "a plan is made from a cluster or from a file, so remove one of them"},
}

func refuseAlternatives(flags *pflag.FlagSet) error {
	for _, set := range alternatives {
		given := slices.DeleteFunc(slices.Clone(set.flags), func(name string) bool { return !flags.Changed(name) })
		if len(given) > 1 {
			return fmt.Errorf("--%s does not go with --%s: %s", given[0], given[1], set.why)
		}
	}
	return nil
}

// incompatibleFlags lists combinations of flags that are refused: each flag in flags would have no effect together with any flag
// in beside. why describes the flag in beside, and completes the error message.
var incompatibleFlags = []struct {
	flags, beside []string
	why           string
}{
	{[]string{"throttle", "balance", "disk-limit", "to-brokers"}, []string{"leaders-only", "demote-brokers", "promote-brokers"}, "copies nothing"},
	{[]string{"topics", "exclude-topics"}, []string{"demote-brokers", "promote-brokers"}, "is for all topics"},
	{[]string{"traffic"}, []string{"relieve", "remove-disks"}, "only goes by sizes"},
	{[]string{"traffic", "balance"}, []string{"replication-factor"}, "only adds or removes replicas"},
	{[]string{"window"}, []string{"from-snapshot"}, "uses the rates in its file"},
}

func refuseIncompatible(flags *pflag.FlagSet, opts *rebalanceOptions) error {
	set := func(name string) bool {
		f := flags.Lookup(name)
		return f.Changed && (f.Value.Type() != "bool" || f.Value.String() == "true")
	}
	for _, s := range incompatibleFlags {
		for _, flag := range s.flags {
			for _, other := range s.beside {
				if set(flag) && set(other) {
					return fmt.Errorf("--%s does not go with --%s, which %s: remove one of them", flag, other, s.why)
				}
			}
		}
	}
	if set("window") && !opts.Traffic {
		return errors.New("--window is how long traffic is measured: add --traffic, or remove it")
	}
	if err := traffic.CheckWindow(opts.Window); err != nil {
		return fmt.Errorf("--window=%w", err)
	}
	return nil
}

// parse converts the flag values that need parsing, such as the output format, the topic lists and the throttle.
func (o *rebalanceOptions) parse() error {
	if err := parseFormat(&o.Output, rebalance.Formats); err != nil {
		return err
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
	case o.factor != "":
		o.Operation.Mode = placement.ChangeReplicas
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
			return fmt.Errorf("--remove-disks=%s: write BROKER:PATH, such as 3:/var/lib/kafka/data-1", words.Command(disk))
		}
		o.Operation.Disks[int32(id)] = append(o.Operation.Disks[int32(id)], path)
	}
	slices.Sort(o.Operation.Brokers)
	o.Operation.Brokers = slices.Compact(o.Operation.Brokers)
	return cmp.Or(o.parseFactor(), parsePercent("--disk-limit", o.diskLimit, &o.Operation.DiskLimit), parsePercent("--relieve", o.relieve, &o.Operation.DiskLimit),
		parsePercent("--balance", o.balance, &o.Operation.Deviation))
}

func (o *rebalanceOptions) parseFactor() error {
	if o.factor == "" {
		return nil
	}
	factor, err := strconv.ParseInt(o.factor, 10, 16)
	if err != nil || factor < 1 {
		return fmt.Errorf("--replication-factor=%s: write the number of replicas that each partition should have, such as 3", words.Command(o.factor))
	}
	if len(o.scope.Topics) == 0 {
		return errors.New("--replication-factor needs --topics: name the topics to change, or write --topics '.*' for all of them")
	}
	o.ReplicationFactor = int16(factor)
	return nil
}

// parsePercent parses the percentage in text, and stores it in share as a fraction. An empty text leaves share unchanged.
func parsePercent(flag, text string, share *float64) (err error) {
	if text == "" {
		return nil
	}
	if *share, err = placement.ParseShare(text); err != nil {
		return fmt.Errorf("%s=%s: %w", flag, words.Command(text), err)
	}
	return nil
}
