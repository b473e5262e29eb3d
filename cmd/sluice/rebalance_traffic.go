package main

import (
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// addTrafficFlags adds the flags for traffic and leaders.
func addTrafficFlags(f *pflag.FlagSet, opts *rebalanceOptions) {
	f.BoolVar(&opts.Traffic, "traffic", false, "measure the traffic of partitions first, and balance it too")
	f.DurationVar(&opts.Window, "window", traffic.DefaultWindow, "how long --traffic measures, from 5s to 24h")
	f.BoolVar(&opts.leadersOnly, "leaders-only", false, "only change leaders, which copies nothing: by their number, or with --traffic by their traffic")
	f.Int32SliceVar(&opts.demote, "demote-brokers", nil, "move all leadership away from these brokers, also in later plans; they keep their replicas")
	f.Int32SliceVar(&opts.promote, "promote-brokers", nil, "undo --demote-brokers: give these brokers their share of leaders again")
}

// senseless lists the flags that have no meaning beside others.
var senseless = []struct {
	flags, beside []string
	why           string
}{
	{[]string{"throttle", "balance", "disk-limit", "to-brokers"}, []string{"leaders-only", "demote-brokers", "promote-brokers"}, "copies nothing"},
	{[]string{"topics", "exclude-topics"}, []string{"demote-brokers", "promote-brokers"}, "is for all topics"},
	{[]string{"traffic"}, []string{"relieve", "remove-disks"}, "only goes by sizes"},
	{[]string{"window"}, []string{"from-snapshot"}, "uses the rates in its file"},
}

func refuseSenseless(flags *pflag.FlagSet, opts *rebalanceOptions) error {
	set := func(name string) bool {
		f := flags.Lookup(name)
		return f.Changed && (f.Value.Type() != "bool" || f.Value.String() == "true")
	}
	for _, s := range senseless {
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
