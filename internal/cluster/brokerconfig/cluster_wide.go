package brokerconfig

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/version"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// defaults is the input for a decision about an option of all brokers.
type defaults struct {
	// file is that of the broker with the oldest version. All brokers have the same
	// cluster-wide options.
	file File
	live LiveConfig
	// set is what is set dynamically for all brokers.
	set observed.Config
	// brokers are the configurations of the brokers that were observed.
	brokers []observed.Config
	// someUnknown reports whether some broker could not be observed.
	someUnknown bool
	// controllers reports that some nodes are only controllers, whose configuration is not
	// observed.
	controllers bool
}

// ofController are cluster-wide options that the active controller uses. If they are not set
// dynamically, it takes them from its own file (ConfigurationControlManager in Kafka).
var ofController = map[string]bool{minInsyncReplicas: true, "unclean.leader.election.enable": true}

// DiffDefault compares the files of all brokers with what is set for all of
// them. files are those of all nodes, in any order; nodes that are no brokers
// do not count.
//
// An option is not set if all brokers have its value from their files. While a broker cannot be
// observed, an option to be removed is set to Kafka's default instead of being deleted, because
// that broker may have read another value from its file. The same applies to controllers and the
// options that they use.
func DiffDefault(files []File, live LiveConfig) DefaultChange {
	nodes := len(files)
	files = slices.DeleteFunc(slices.Clone(files), func(f File) bool { return !f.Node.Broker })
	if len(files) == 0 {
		return DefaultChange{}
	}
	set, ok := live.Default.Get()
	if !ok {
		return DefaultChange{Unobserved: fmt.Errorf("the options of all brokers could not be read: %w", live.Default.Err())}
	}
	d := defaults{live: live, set: set, controllers: len(files) < nodes}
	names := []iter.Seq[string]{maps.Keys(set)}
	d.file = slices.MinFunc(files, func(a, b File) int {
		return cmp.Or(compareVersions(a.Version, b.Version), cmp.Compare(a.Node.ID, b.Node.ID))
	})
	names = append(names, maps.Keys(d.file.Options))
	for _, f := range files {
		if config, ok := live.Brokers[f.Node.ID].Get(); ok {
			d.brokers = append(d.brokers, config)
			names = append(names, maps.Keys(config))
		} else {
			d.someUnknown = true
		}
	}
	var c DefaultChange
	for _, name := range union(names...) {
		op, held := d.op(name)
		switch {
		case held:
			c.Held = append(c.Held, name)
		case op != nil:
			c.Options = append(c.Options, *op)
		}
	}
	return c
}

// op returns the operation for one option; nil if none is needed. It is held if not all
// brokers can follow.
func (d defaults) op(name string) (_ *Op, held bool) {
	h, option := d.file.handling(name)
	entry, overridden := d.set[name]
	override, ok := entry.Synonym(name, observed.SourceDefault)
	if !ok {
		override = entry.Value
	}
	if entry.Sensitive || option.Type == configdef.Password {
		return nil, false
	}
	switch {
	case h == clusterWide:
		op, plain := d.dynamicOp(name, option, overridden, override)
		return inSteps(op, plain, override, d.brokers...)
	case h == byRestart && overridden && option.Name != "":
		return &Op{Name: name, Delete: true, Reason: "it is read from each broker's file, but is also set dynamically for all of them"}, false
	default:
		return nil, false
	}
}

// dynamicOp returns the operation for an option without regard to steps, and its final value.
func (d defaults) dynamicOp(name string, option configdef.Option, overridden bool, override string) (_ *Op, plain string) {
	if desired, ok := d.file.Options[name]; ok {
		return d.configuredOp(name, option, overridden, override, desired), desired
	}
	plain, _ = d.file.fallback(name)
	if name == minInsyncReplicas && overridden && !d.live.minISRSettable() {
		return d.minISROp(option, override, plain), plain
	}
	return d.removedOp(name, option, overridden, override), plain
}

// configuredOp sets an option if some broker lacks it. A value that is set for one broker does
// not count, because it will be removed.
func (d defaults) configuredOp(name string, option configdef.Option, overridden bool, override, desired string) *Op {
	lacking := !overridden && slices.ContainsFunc(d.brokers, func(config observed.Config) bool {
		v, ok := withoutOverride(config[name], name)
		return !ok || !option.Type.Same(v, desired)
	})
	if lacking || overridden && !option.Type.Same(override, desired) {
		return &Op{Name: name, Value: desired, Reason: reasonConfigured}
	}
	return nil
}

// removedOp is File.removedOp for all brokers.
func (d defaults) removedOp(name string, option configdef.Option, overridden bool, override string) *Op {
	entries := make([]observed.ConfigEntry, 0, len(d.brokers)+1)
	for _, config := range d.brokers {
		entries = append(entries, config[name])
	}
	if overridden && (d.someUnknown || d.controllers && ofController[name]) {
		// An unobserved process may have read any value from its file.
		entries = append(entries, observed.ConfigEntry{Synonyms: []observed.ConfigSynonym{
			{Name: name, Value: override, Source: observed.SourceStatic},
		}})
	}
	return d.file.removedOp(name, option, overridden, override, entries)
}

// minISROp resets min.insync.replicas to its default if it cannot be deleted. It waits until
// that is known.
func (d defaults) minISROp(option configdef.Option, override, plain string) *Op {
	if !d.live.Features.Known() || option.Type.Same(override, plain) {
		return nil
	}
	return &Op{Name: minInsyncReplicas, Value: plain, Reason: reasonMinISR}
}

// DefaultChange is what to change for all brokers: one call to the resource with
// the empty name.
type DefaultChange struct {
	// Options sorted by name.
	Options []Op
	// Held are the names of options whose change waits: sizes of thread pools that differ too
	// much between brokers for one value to suit all. They agree once all brokers have been
	// restarted with their current files.
	Held []string
	// Unobserved is why the cluster could not be observed; nil if it was.
	Unobserved error
}

// compareVersions compares versions of Kafka; invalid ones are compared as strings.
func compareVersions(a, b string) int {
	v, err := version.ParseGeneric(a)
	if err == nil {
		if order, err := v.Compare(b); err == nil {
			return order
		}
	}
	return strings.Compare(a, b)
}
