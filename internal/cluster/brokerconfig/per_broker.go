package brokerconfig

import (
	"iter"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Op sets or deletes one dynamic config.
type Op struct {
	// Name is the name of the config.
	Name string
	// Value to set; meaningless with Delete.
	Value string
	// Delete removes the config's dynamic value instead of setting it.
	Delete bool
	// Reason for logs and messages.
	Reason string
}

// BrokerChange lists the changes to one broker's dynamic configs. Cordon and Options are sent in separate calls.
type BrokerChange struct {
	// CordonState says what to do about the broker's cordon (cordoned.log.dirs, which keeps new replicas away), and
	// CordonReason why.
	CordonState  CordonState
	CordonReason string
	// Cordon has at most one operation, on cordoned.log.dirs. It is sent first and on its own, because one rejected config
	// fails a whole call.
	Cordon []Op
	// Options has the operations on all other configs, sorted by name.
	Options []Op
	// Unobserved is the reason why the broker could not be observed, or nil.
	Unobserved error
}

// LiveConfig is the observed configuration of a cluster.
type LiveConfig struct {
	// Brokers are the configurations by broker ID, with synonyms. A missing broker was not
	// observed.
	Brokers map[int32]observed.Value[observed.Config]
	// Default holds the dynamic cluster-wide defaults.
	Default observed.Value[observed.Config]
	// Features that the cluster has finalized.
	Features observed.Value[observed.Features]
}

const minInsyncReplicas = "min.insync.replicas"

// minISRSettable reports whether min.insync.replicas can be set and deleted per broker. While eligible leader replicas are
// enabled (KIP-966), Kafka rejects any call that tries to. The result is also false if the cluster's features are unknown.
func (l LiveConfig) minISRSettable() bool {
	features, known := l.Features.Get()
	return known && !features.EligibleLeaderReplicas
}

// withoutOverride returns the value that a broker's config would have without its per-broker dynamic override. It returns
// false if Kafka reports no such value.
func withoutOverride(entry observed.ConfigEntry, name string) (string, bool) {
	for _, source := range []observed.ConfigSource{observed.SourceDefault, observed.SourceStatic, observed.SourceKafka} {
		if v, ok := entry.Synonym(name, source); ok {
			return v, true
		}
	}
	return "", false
}

// fallback returns the value that applies to a config that is not in the file. For a per-listener config, that is the file's
// value for all listeners, if there is one. Otherwise it is Kafka's default. fallback returns false if there is no value
// that could be set explicitly.
func (f File) fallback(name string) (string, bool) {
	if _, base, ok := configdef.OfListener(name); ok {
		if v, configured := f.Options[base]; configured && !configdef.HasPlaceholder(v) {
			return v, true
		}
		name = base
	}
	o, known := configdef.Broker(f.Version, name)
	switch {
	case !known:
		return "", false
	case o.Default != nil:
		return *o.Default, true
	}
	return f.fromSynonym(name)
}

// DiffBroker compares a broker's config file with its live configs, and returns the changes to make. It returns no changes
// for a controller-only node.
//
// A running broker keeps the values that it read from its file at startup. So a config that has since been removed from the
// file is dynamically set to Kafka's default. Deleting its dynamic value instead would leave the old value from the file in
// effect, and would be repeated forever.
func DiffBroker(f File, live LiveConfig) BrokerChange {
	c := BrokerChange{CordonState: CordonConverged}
	if !f.Node.Broker {
		return c
	}
	observation := live.Brokers[f.Node.ID]
	config, ok := observation.Get()
	if !ok {
		c.Unobserved = observation.Err()
		c.CordonState = CordonUnobserved
		c.CordonReason = "the broker's configuration could not be read: " + c.Unobserved.Error()
		return c
	}
	c.cordonChange(f, config, live.Features)
	for _, name := range union(maps.Keys(f.Options), maps.Keys(config)) {
		if op := f.brokerOp(name, config[name], live); op != nil {
			c.Options = append(c.Options, *op)
		}
	}
	return c
}

// brokerOp returns the operation for one config of a broker, or nil if none is needed.
func (f File) brokerOp(name string, entry observed.ConfigEntry, live LiveConfig) *Op {
	h, option := f.handling(name)
	if entry.Sensitive || option.Type == configdef.Password {
		return nil
	}
	switch h {
	case clusterWide:
		return removeOverrideOp(name, entry, live)
	case perBroker:
		return f.perBrokerOp(name, option, entry)
	case byRestart:
		return f.removeStrayOverrideOp(name, option, entry)
	default:
		return nil
	}
}

// removeOverrideOp removes a per-broker override of a cluster-wide config.
func removeOverrideOp(name string, entry observed.ConfigEntry, live LiveConfig) *Op {
	override, overridden := entry.Synonym(name, observed.SourceBroker)
	if !overridden || name == minInsyncReplicas && !live.minISRSettable() {
		return nil
	}
	op := &Op{Name: name, Delete: true, Reason: "it is set for all brokers, but this broker has a value of its own"}
	rest, _ := withoutOverride(entry, name)
	op, _ = inSteps(op, rest, override, observed.Config{name: entry})
	return op
}

func (f File) perBrokerOp(name string, option configdef.Option, entry observed.ConfigEntry) *Op {
	override, overridden := entry.Synonym(name, observed.SourceBroker)
	desired, ok := f.Options[name]
	if !ok {
		return f.removedOp(name, option, overridden, override, []observed.ConfigEntry{entry})
	}
	effective := entry.Value
	if overridden {
		effective = override
	}
	if option.Type.Same(effective, desired) {
		return nil
	}
	return &Op{Name: name, Value: desired, Reason: reasonConfigured}
}

const (
	reasonConfigured = "it is the configured value"
	reasonRemoved    = "it is no longer configured"
	reasonStatic     = "it is no longer configured, and the broker keeps the value from its file until it restarts"
	reasonMinISR     = "it is no longer configured, and Kafka cannot delete min.insync.replicas while eligible leader replicas are enabled"
	reasonFile       = "it is read from the broker's file, but is also set dynamically"
)

// removeStrayOverrideOp removes the dynamic override of a config that Sluice sets only in the file. It waits until the broker
// has restarted with the current file, so that an outdated value from the old file does not take effect.
func (f File) removeStrayOverrideOp(name string, option configdef.Option, entry observed.ConfigEntry) *Op {
	override, overridden := entry.Synonym(name, observed.SourceBroker)
	if !overridden {
		return nil
	}
	static, started := entry.Synonym(name, observed.SourceStatic)
	desired, ok := f.Options[name]
	switch {
	case !ok && started:
		return nil // the broker still has the value from its old file
	case !ok, configdef.HasPlaceholder(desired):
	case option.Type.Same(override, desired), !started, !option.Type.Same(static, desired):
		return nil // the override has the desired value, or the broker has not read the new file yet
	}
	return &Op{Name: name, Delete: true, Reason: reasonFile}
}

// removedOp resets a config that is no longer in the file. If a broker has read the config from its file, or may have, the
// config is set to its default. Otherwise its dynamic value is deleted. entries has the config's entry on each affected
// broker.
func (f File) removedOp(name string, option configdef.Option, overridden bool, override string, entries []observed.ConfigEntry) *Op {
	plain, settable := f.fallback(name)
	read, differs := false, false
	for _, e := range entries {
		if static, ok := e.Synonym(name, observed.SourceStatic); ok {
			read = true
			differs = differs || !option.Type.Same(static, plain)
		}
	}
	hide := read && settable
	switch {
	case overridden && !hide:
		return &Op{Name: name, Delete: true, Reason: reasonRemoved}
	case hide && overridden && !option.Type.Same(override, plain), hide && !overridden && differs:
		return &Op{Name: name, Value: plain, Reason: reasonStatic}
	}
	return nil
}

// union returns the distinct names in all sequences, sorted.
func union(sequences ...iter.Seq[string]) []string {
	all := map[string]bool{}
	for _, s := range sequences {
		for name := range s {
			all[name] = true
		}
	}
	return slices.Sorted(maps.Keys(all))
}
