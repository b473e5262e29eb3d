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

// rebalanceOptions holds the flags of `sluice rebalance`. The unexported fields are raw flag values, most of which parseFlags
// converts into the embedded Options.
type rebalanceOptions struct {
	connection                     connectionFlags
	removeBrokers, addBrokers      brokerIDs
	demoteBrokers, promoteBrokers  brokerIDs
	leadersOnly                    bool
	removeDisks                    []string
	relievePercent, balancePercent string
	replicationFactor              string
	diskLimit                      string
	throttle                       string
	fromSnapshot                   string
	scope                          placement.Scope
	rebalance.Options
}

// goalFlags are the flags that say what the rebalance should achieve. Without any of them, it balances the whole cluster.
var goalFlags = []string{"remove-brokers", "add-brokers", "remove-disks", "relieve", "leaders-only", "demote-brokers", "promote-brokers", "replication-factor"}

func (o *rebalanceOptions) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	o.connection.addTo(cmd)

	f.Var(&o.removeBrokers, "remove-brokers", "move all replicas off the brokers with these `IDS`, such as 3,4 or 3-5, so that you can remove them")
	f.Var(&o.addBrokers, "add-brokers", "move replicas only to the brokers with these `IDS`, until they hold their share")
	f.StringArrayVar(&o.removeDisks, "remove-disks", nil, "move all replicas from the log directory `BROKER:PATH` to the broker's other log directories; can be repeated")
	f.StringVar(&o.relievePercent, "relieve", "", "move just enough to bring every disk below this `PERCENT`, such as 85%")
	f.BoolVar(&o.leadersOnly, "leaders-only", false, "balance only leadership, which copies no data; uses leader counts, or throughput with --traffic")
	f.Var(&o.demoteBrokers, "demote-brokers", "move all leadership off the brokers with these `IDS`, and keep it off in later plans; they keep their replicas")
	f.Var(&o.promoteBrokers, "promote-brokers", "undo --demote-brokers: give the brokers with these `IDS` their share of leaders again")
	f.StringVar(&o.replicationFactor, "replication-factor", "", "raise or lower the replication factor of --topics to `N`")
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
	f.StringVar(&o.balancePercent, "balance", "", "`PERCENT` of the mean disk usage that the standard deviation across brokers may reach; a lower value moves more data (default: 4.2%)")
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

	completeFlagValues(cmd, "output", rebalance.Formats...)
	completeFlagValues(cmd, "throttle", "10MB", "50MB", "100MB")
	completeFlagValues(cmd, "replication-factor", "2", "3")
	completeFlagValues(cmd, "window", windowCompletions...)
	completeFlagValues(cmd, "relieve", "75%", "80%", "85%", "90%")
	completeFlagValues(cmd, "disk-limit", "75%", "80%", "85%", "90%")
	completeFlagValues(cmd, "balance", "2%", "5%", "10%")
}

// parseFlags validates the flags, and converts them into o.Options. It returns the first mistake that it finds.
func (o *rebalanceOptions) parseFlags(cmd *cobra.Command) error {
	flags := cmd.Flags()
	if o.connection.name == "" && !flags.Changed("bootstrap-server") && !flags.Changed("from-snapshot") {
		return fmt.Errorf("the name of a Kafka or --bootstrap-server is missing: name the cluster, or give a file with --from-snapshot. For example, this shows a plan and moves nothing:\n"+
			"%s my-cluster -n kafka --dry-run", cmd.CommandPath())
	}
	if err := cmp.Or(refuseEmptyFlags(flags), o.connection.check(cmd, "context", "kubeconfig"),
		refuseMutuallyExclusive(flags), refusePlanningFlagsWithExecute(flags), refuseIncompatible(flags, o)); err != nil {
		return err
	}
	// parseValues relies on the checks above, so it cannot join them: cmp.Or evaluates all of its arguments.
	return o.parseValues()
}

// mutuallyExclusiveFlags are the sets of flags of which only one may be given.
var mutuallyExclusiveFlags = []struct {
	flags []string
	why   string
}{
	{goalFlags, "a rebalance has one goal, so run them one after the other"},
	{[]string{"relieve", "disk-limit"}, "both set the limit of disks, so remove --disk-limit"},
	{[]string{"dry-run", "yes", "stop"}, "a command can either show a plan, run it, or end a run, so remove one of them"},
	{[]string{"bootstrap-server", "from-snapshot"}, "a plan is made from a cluster or from a file, so remove one of them"},
}

func refuseMutuallyExclusive(flags *pflag.FlagSet) error {
	for _, set := range mutuallyExclusiveFlags {
		given := slices.DeleteFunc(slices.Clone(set.flags), func(name string) bool { return !flags.Changed(name) })
		if len(given) > 1 {
			return fmt.Errorf("--%s does not go with --%s: %s", given[0], given[1], set.why)
		}
	}
	return nil
}

// incompatibleFlags lists combinations that are refused because a flag would be silently ignored. Each of ignoredFlags has no
// effect together with any of otherFlags. why completes the error message, as in "--throttle does not go with --leaders-only,
// which copies nothing".
var incompatibleFlags = []struct {
	ignoredFlags, otherFlags []string
	why                      string
}{
	{[]string{"throttle", "balance", "disk-limit", "to-brokers"}, []string{"leaders-only", "demote-brokers", "promote-brokers"}, "copies nothing"},
	{[]string{"topics", "exclude-topics"}, []string{"demote-brokers", "promote-brokers"}, "is for all topics"},
	{[]string{"traffic"}, []string{"relieve", "remove-disks"}, "plans by disk usage alone"},
	{[]string{"traffic", "balance"}, []string{"replication-factor"}, "only adds or removes replicas"},
	{[]string{"window"}, []string{"from-snapshot"}, "uses the rates in its file"},
}

func refuseIncompatible(flags *pflag.FlagSet, opts *rebalanceOptions) error {
	isSet := func(name string) bool {
		f := flags.Lookup(name)
		return f.Changed && (f.Value.Type() != "bool" || f.Value.String() == "true")
	}
	for _, rule := range incompatibleFlags {
		for _, flag := range rule.ignoredFlags {
			for _, other := range rule.otherFlags {
				if isSet(flag) && isSet(other) {
					return fmt.Errorf("--%s does not go with --%s, which %s: remove one of them", flag, other, rule.why)
				}
			}
		}
	}
	if isSet("window") && !opts.Traffic {
		return errors.New("--window is how long traffic is measured: add --traffic, or remove it")
	}
	if err := traffic.CheckWindow(opts.Window); err != nil {
		return fmt.Errorf("--window=%w", err)
	}
	return nil
}

// parseValues converts the flag values that need parsing, such as the output format, the topic lists and the throttle.
func (o *rebalanceOptions) parseValues() error {
	if err := parseOutputFormat(&o.Output, rebalance.Formats); err != nil {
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
	case len(o.removeBrokers) > 0:
		o.Operation.Mode, o.Operation.Brokers = placement.RemoveBrokers, o.removeBrokers
	case len(o.addBrokers) > 0:
		o.Operation.Mode, o.Operation.Brokers = placement.AddBrokers, o.addBrokers
	case len(o.removeDisks) > 0:
		o.Operation.Mode, o.Operation.Disks = placement.RemoveDisks, map[int32][]string{}
	// --relieve frees space on the disks that are fuller than the given percentage.
	case o.relievePercent != "":
		o.Operation.Mode = placement.RelieveDisks
	case o.replicationFactor != "":
		o.Operation.Mode = placement.ChangeReplicationFactor
	case o.leadersOnly:
		o.Operation.Mode = placement.BalanceLeaders
	case len(o.demoteBrokers) > 0:
		o.Operation.Mode, o.Operation.Brokers = placement.DemoteBrokers, o.demoteBrokers
	case len(o.promoteBrokers) > 0:
		o.Operation.Mode, o.Operation.Brokers = placement.PromoteBrokers, o.promoteBrokers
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
	return cmp.Or(o.parseReplicationFactor(), parsePercent("--disk-limit", o.diskLimit, &o.Operation.DiskLimit),
		parsePercent("--relieve", o.relievePercent, &o.Operation.DiskLimit),
		parsePercent("--balance", o.balancePercent, &o.Operation.TargetDiskDeviation))
}

func (o *rebalanceOptions) parseReplicationFactor() error {
	if o.replicationFactor == "" {
		return nil
	}
	factor, err := strconv.ParseInt(o.replicationFactor, 10, 16)
	if err != nil || factor < 1 {
		return fmt.Errorf("--replication-factor=%s: write the number of replicas that each partition should have, such as 3",
			words.Command(o.replicationFactor))
	}
	if len(o.scope.Topics) == 0 {
		return errors.New("--replication-factor needs --topics: name the topics to change, or write --topics '.*' for all of them")
	}
	o.ReplicationFactor = int16(factor)
	return nil
}

// parsePercent parses a percentage such as "85%", and stores it in fraction as 0.85. An empty text leaves fraction unchanged.
func parsePercent(flag, text string, fraction *float64) (err error) {
	if text == "" {
		return nil
	}
	if *fraction, err = placement.ParsePercent(text); err != nil {
		return fmt.Errorf("%s=%s: %w", flag, words.Command(text), err)
	}
	return nil
}
