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

// defaults holds the state from which changes to the cluster-wide default configs are computed.
type defaults struct {
	// file is the config file of the broker with the oldest Kafka version. One file is enough, because all brokers have the
	// same cluster-wide configs.
	file File
	live LiveConfig
	// set holds the dynamic cluster-wide defaults that are currently set.
	set observed.Config
	// brokers are the configurations of the brokers that were observed.
	brokers []observed.Config
	// someUnknown reports whether some broker could not be observed.
	someUnknown bool
	// controllers is true if the cluster has controller-only nodes, whose configs are never observed.
	controllers bool
}

// usedByController is the set of the cluster-wide configs that the active controller uses. If such a config is not set
// dynamically, the controller takes it from its own file (ConfigurationControlManager in Kafka).
var usedByController = map[string]bool{minInsyncReplicas: true, "unclean.leader.election.enable": true}

// DiffDefault compares the brokers' config files with the dynamic cluster-wide defaults, and returns the changes to make.
// files are the files of all nodes, in any order. The configs in the files of controller-only nodes are ignored.
//
// A config is not set dynamically if every broker already has the desired value from its file. While a broker cannot be
// observed, a config that the user has removed is set to Kafka's default instead of being deleted, because that broker may
// have read another value from its file. For the same reason, the configs in usedByController are not deleted if the cluster
// has controller-only nodes.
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

// op returns the operation for one config, or nil if none is needed. held is true if a thread pool cannot be resized yet:
// Kafka lets a change at most halve or double a pool, and no new size is within that range on all brokers.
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

// dynamicOp returns the operation for a config, ignoring the limits on resizing thread pools. overridden says whether a
// dynamic cluster-wide default is set, and override is its value. plain is the value that the config should end up with.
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

// configuredOp handles a config that is in the file. It sets the cluster-wide default if that has another value than desired,
// or if there is no such default and some broker lacks the desired value. A value that is set dynamically on a single broker
// does not count, because DiffBroker removes it.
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

// removedOp resets the cluster-wide default of a config that is no longer in the file. It deletes the default, unless some
// node has or may have an old value from its file, which would then apply again. In that case it sets Kafka's default value.
func (d defaults) removedOp(name string, option configdef.Option, overridden bool, override string) *Op {
	entries := make([]observed.ConfigEntry, 0, len(d.brokers)+1)
	for _, config := range d.brokers {
		entries = append(entries, config[name])
	}
	if overridden && (d.someUnknown || d.controllers && usedByController[name]) {
		// A node that was not observed may have read any value from its file. Add an entry that stands for such a node.
		entries = append(entries, observed.ConfigEntry{Synonyms: []observed.ConfigSynonym{
			{Name: name, Value: override, Source: observed.SourceStatic},
		}})
	}
	return d.file.removedOp(name, option, overridden, override, entries)
}

// minISROp sets min.insync.replicas to its default value in a cluster with eligible leader replicas, where Kafka refuses to
// delete it. It does nothing while the cluster's features are unknown.
func (d defaults) minISROp(option configdef.Option, override, plain string) *Op {
	if !d.live.Features.Known() || option.Type.Same(override, plain) {
		return nil
	}
	return &Op{Name: minInsyncReplicas, Value: plain, Reason: reasonMinISR}
}

// DefaultChange lists the changes to the cluster-wide defaults. They are made in a single call, on the broker resource with
// the empty name.
type DefaultChange struct {
	// Options lists the operations, sorted by config name.
	Options []Op
	// Held names the thread pool configs whose change must wait, because their sizes differ so much between brokers that no
	// single value suits all. The sizes agree again once all brokers have restarted with their current files.
	Held []string
	// Unobserved is the reason why the cluster could not be observed, or nil.
	Unobserved error
}

// compareVersions compares two Kafka versions. Invalid versions are compared as strings.
func compareVersions(a, b string) int {
	v, err := version.ParseGeneric(a)
	if err == nil {
		if order, err := v.Compare(b); err == nil {
			return order
		}
	}
	return strings.Compare(a, b)
}
