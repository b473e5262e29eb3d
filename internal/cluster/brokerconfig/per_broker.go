package brokerconfig

import (
	"iter"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Op sets or deletes one dynamic option.
type Op struct {
	// Name of the option.
	Name string
	// Value to set; meaningless with Delete.
	Value string
	// Delete the option's dynamic value.
	Delete bool
	// Reason for logs and messages.
	Reason string
}

// BrokerChange is what to change at one broker. Each list is one call.
type BrokerChange struct {
	// CordonState says what to do about the cordon, and CordonReason why.
	CordonState  CordonState
	CordonReason string
	// Cordon is the first call: at most one operation, on cordoned.log.dirs. It is separate
	// because one refused option fails the whole call.
	Cordon []Op
	// Options is the second call, sorted by name.
	Options []Op
	// Unobserved is why the broker could not be observed; nil if it was.
	Unobserved error
}

// LiveConfig is the observed configuration of a cluster.
type LiveConfig struct {
	// Brokers are the configurations by broker ID, with synonyms. A missing broker was not
	// observed.
	Brokers map[int32]observed.Value[observed.Config]
	// Default is what is set dynamically for all brokers.
	Default observed.Value[observed.Config]
	// Features that the cluster has finalized.
	Features observed.Value[observed.Features]
}

const minInsyncReplicas = "min.insync.replicas"

// minISRSettable reports whether min.insync.replicas of one broker can be set and
// deleted: not while eligible leader replicas are on (KIP-966), when Kafka
// refuses the whole call; and not where that is not known.
func (l LiveConfig) minISRSettable() bool {
	features, known := l.Features.Get()
	return known && !features.EligibleLeaderReplicas
}

// withoutOverride is the value that an option of a broker would have without the one that is
// set dynamically for that broker; false if Kafka reports none.
func withoutOverride(entry observed.ConfigEntry, name string) (string, bool) {
	for _, source := range []observed.ConfigSource{observed.SourceDefault, observed.SourceStatic, observed.SourceKafka} {
		if v, ok := entry.Synonym(name, source); ok {
			return v, true
		}
	}
	return "", false
}

// fallback is the value of an option that is missing in the file: for an option of one
// listener that of all listeners, else Kafka's default. It is false if there is none that
// could be set.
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

// DiffBroker compares the file of a broker with its configuration in effect. For a node
// without the broker role nothing changes.
//
// A process keeps what it read from its file at its start. An option that was removed from the
// file meanwhile is set to Kafka's default: deleting it would change nothing, and would be
// repeated for ever.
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

// brokerOp returns the operation for one option of a broker; nil if none is needed.
func (f File) brokerOp(name string, entry observed.ConfigEntry, live LiveConfig) *Op {
	h, option := f.handling(name)
	if entry.Sensitive || option.Type == configdef.Password {
		return nil
	}
	switch h {
	case clusterWide:
		return ownOp(name, entry, live)
	case perBroker:
		return f.perBrokerOp(name, option, entry)
	case byRestart:
		return f.strayOp(name, option, entry)
	default:
		return nil
	}
}

// ownOp removes the value of a cluster-wide option that was set for one broker.
func ownOp(name string, entry observed.ConfigEntry, live LiveConfig) *Op {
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

// strayOp removes the dynamic value of an option that needs a restart, once the process has
// read the current file.
func (f File) strayOp(name string, option configdef.Option, entry observed.ConfigEntry) *Op {
	override, overridden := entry.Synonym(name, observed.SourceBroker)
	if !overridden {
		return nil
	}
	static, started := entry.Synonym(name, observed.SourceStatic)
	desired, ok := f.Options[name]
	switch {
	case !ok && started:
		return nil // a restart comes first
	case !ok, configdef.HasPlaceholder(desired):
	case option.Type.Same(override, desired), !started, !option.Type.Same(static, desired):
		return nil // as desired, or a restart comes first
	}
	return &Op{Name: name, Delete: true, Reason: reasonFile}
}

// removedOp resets an option that is no longer in the file: it is deleted unless a process has,
// or may have, read it from its file. entries are those of the affected brokers.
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

// union of names, sorted.
func union(sequences ...iter.Seq[string]) []string {
	all := map[string]bool{}
	for _, s := range sequences {
		for name := range s {
			all[name] = true
		}
	}
	return slices.Sorted(maps.Keys(all))
}
