package brokerconfig

import (
	"iter"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file compares the config file that Sluice renders for a broker with the configs of the running broker, and computes
// the dynamic changes for that one broker. An "override" is a dynamic value, which takes precedence over the value that the
// broker read from its file at startup.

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

// BrokerChange lists the changes to one broker's dynamic configs. It has two lists of operations, which are sent in separate
// Admin API requests: Cordon for cordoned.log.dirs, and Options for all other configs.
type BrokerChange struct {
	// CordonState says what to do about the broker's cordon (cordoned.log.dirs, which keeps new replicas away), and
	// CordonReason why.
	CordonState  CordonState
	CordonReason string
	// Cordon has at most one operation, on cordoned.log.dirs. It is sent first and on its own, because one rejected config
	// fails a whole request.
	Cordon []Op
	// Options has the operations on all other configs, sorted by name.
	Options []Op
	// Unobserved is the error from reading the broker's live configs, or nil if they were read.
	Unobserved error
}

// LiveConfig is the observed configuration of a cluster.
type LiveConfig struct {
	// Brokers holds the configs of each broker by ID, with their synonyms as DescribeConfigs returns them. A broker is
	// missing if its configs were not read.
	Brokers map[int32]observed.Value[observed.Config]
	// Default holds the dynamic cluster-wide defaults.
	Default observed.Value[observed.Config]
	// Features that the cluster has finalized.
	Features observed.Value[observed.Features]
}

const minInsyncReplicas = "min.insync.replicas"

// canSetMinISRPerBroker reports whether min.insync.replicas can be set and deleted per broker. While eligible leader replicas
// are enabled (KIP-966), Kafka rejects any request that does so. The result is also false if the cluster's features are
// unknown.
func (l LiveConfig) canSetMinISRPerBroker() bool {
	features, known := l.Features.Get()
	return known && !features.EligibleLeaderReplicas
}

// valueWithoutOverride returns the value that a broker's config would have without its per-broker dynamic override. It
// returns false if Kafka reports no such value.
func valueWithoutOverride(entry observed.ConfigEntry, name string) (string, bool) {
	for _, source := range []observed.ConfigSource{observed.SourceClusterWide, observed.SourceStatic, observed.SourceKafkaDefault} {
		if v, ok := entry.Synonym(name, source); ok {
			return v, true
		}
	}
	return "", false
}

// defaultValue returns the value that applies to a config that is not in the file. For a per-listener config, that is the
// file's value for all listeners, if there is one. Otherwise it is Kafka's default. The result is false if there is no value
// that could be set explicitly.
func (f File) defaultValue(name string) (string, bool) {
	if _, base, ok := configdef.SplitListenerConfigName(name); ok {
		if v, configured := f.Configs[base]; configured && !configdef.HasPlaceholder(v) {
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
	return f.valueFromSynonym(name)
}

// DiffBroker compares a broker's config file with its live configs, and returns the changes to make. It returns no changes
// for a controller-only node.
//
// A running broker keeps the values that it read from its file at startup. So if such a config is later removed from the
// file, DiffBroker sets it dynamically to Kafka's default. A deletion would not help: the value from startup would stay in
// effect, and every reconcile would try the deletion again.
func DiffBroker(f File, live LiveConfig) BrokerChange {
	c := BrokerChange{CordonState: CordonUpToDate}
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
	c.diffCordon(f, config, live.Features)
	for _, name := range sortedUnion(maps.Keys(f.Configs), maps.Keys(config)) {
		if op := f.opForBrokerConfig(name, config[name], live); op != nil {
			c.Options = append(c.Options, *op)
		}
	}
	return c
}

// opForBrokerConfig returns the operation for one config of a broker, or nil if none is needed.
func (f File) opForBrokerConfig(name string, entry observed.ConfigEntry, live LiveConfig) *Op {
	mode, definition := f.updateModeOf(name)
	if entry.Sensitive || definition.Type == configdef.Password {
		return nil
	}
	switch mode {
	case clusterWide:
		return removeOverrideOp(name, entry, live)
	case perBroker:
		return f.opForPerBrokerConfig(name, definition, entry)
	case byRestart:
		return f.removeStrayOverrideOp(name, definition, entry)
	default:
		return nil
	}
}

// removeOverrideOp removes a per-broker override of a cluster-wide config.
func removeOverrideOp(name string, entry observed.ConfigEntry, live LiveConfig) *Op {
	override, overridden := entry.Synonym(name, observed.SourceBroker)
	if !overridden || name == minInsyncReplicas && !live.canSetMinISRPerBroker() {
		return nil
	}
	op := &Op{Name: name, Delete: true, Reason: "it is set for all brokers, but this broker has a value of its own"}
	valueAfterDelete, _ := valueWithoutOverride(entry, name)
	op, _ = limitThreadPoolResize(op, valueAfterDelete, override, observed.Config{name: entry})
	return op
}

// opForPerBrokerConfig returns the operation for a config that Kafka accepts only per broker and not as a cluster-wide
// default, or nil if none is needed.
func (f File) opForPerBrokerConfig(name string, definition configdef.Option, entry observed.ConfigEntry) *Op {
	override, overridden := entry.Synonym(name, observed.SourceBroker)
	desired, ok := f.Configs[name]
	if !ok {
		return f.opForRemovedConfig(name, definition, overridden, override, []observed.ConfigEntry{entry})
	}
	effective := entry.Value
	if overridden {
		effective = override
	}
	if definition.Type.Same(effective, desired) {
		return nil
	}
	return &Op{Name: name, Value: desired, Reason: reasonConfigured}
}

// Values of Op.Reason.
const (
	reasonConfigured = "it is the configured value"
	reasonRemoved    = "it is no longer configured"

	reasonRemovedButReadAtStartup = "it is no longer configured, and the broker keeps the value from its file until it restarts"

	reasonMinISR        = "it is no longer configured, and Kafka cannot delete min.insync.replicas while eligible leader replicas are enabled"
	reasonStrayOverride = "it is read from the broker's file, but is also set dynamically"
)

// removeStrayOverrideOp removes the dynamic override of a config that Sluice sets only in the file. It waits until the broker
// has restarted with the current file, so that an outdated value from the old file does not take effect.
func (f File) removeStrayOverrideOp(name string, definition configdef.Option, entry observed.ConfigEntry) *Op {
	override, overridden := entry.Synonym(name, observed.SourceBroker)
	if !overridden {
		return nil
	}
	startupValue, hasStartupValue := entry.Synonym(name, observed.SourceStatic)
	desired, isInFile := f.Configs[name]
	switch {
	case !isInFile && hasStartupValue:
		return nil // the broker still has the value from its old file
	case !isInFile, configdef.HasPlaceholder(desired):
		// Delete the override: the config is not in the file, or the broker must resolve its value from a config provider.
	case definition.Type.Same(override, desired), !hasStartupValue, !definition.Type.Same(startupValue, desired):
		return nil // the override has the desired value, or the broker has not read the new file yet
	}
	return &Op{Name: name, Delete: true, Reason: reasonStrayOverride}
}

// opForRemovedConfig returns the operation for a config that is not in the file, or nil if none is needed. entries has the
// config's live entry on each affected broker.
//
// Normally, the dynamic value is deleted. But if a broker read the config from its file at startup, a deletion would leave
// that old value in effect. The config is then set to its default value, unless it already has that value.
func (f File) opForRemovedConfig(name string, definition configdef.Option,
	overridden bool, override string, entries []observed.ConfigEntry) *Op {
	defaultValue, hasDefault := f.defaultValue(name)
	wasReadFromFile, fileValueDiffers := false, false
	for _, e := range entries {
		if startupValue, ok := e.Synonym(name, observed.SourceStatic); ok {
			wasReadFromFile = true
			fileValueDiffers = fileValueDiffers || !definition.Type.Same(startupValue, defaultValue)
		}
	}
	mustOverride := wasReadFromFile && hasDefault
	switch {
	case overridden && !mustOverride:
		return &Op{Name: name, Delete: true, Reason: reasonRemoved}
	case mustOverride && overridden && !definition.Type.Same(override, defaultValue),
		mustOverride && !overridden && fileValueDiffers:
		return &Op{Name: name, Value: defaultValue, Reason: reasonRemovedButReadAtStartup}
	}
	return nil
}

// sortedUnion returns the distinct names in all sequences, sorted.
func sortedUnion(sequences ...iter.Seq[string]) []string {
	all := map[string]bool{}
	for _, s := range sequences {
		for name := range s {
			all[name] = true
		}
	}
	return slices.Sorted(maps.Keys(all))
}
