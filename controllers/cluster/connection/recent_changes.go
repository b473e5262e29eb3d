package connection

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// PropagationTime is how long a broker may take to show a change that the active controller made. A broker answers
// DescribeConfigs and DescribeCluster from the part of the metadata log that it has replayed, which takes up to half a
// second on an idle machine and seconds on a busy one. After this time, the broker's answer is trusted, and a change that is
// still missing is sent again.
const PropagationTime = 30 * time.Second

// AllBrokers is used in place of a broker ID to refer to the cluster-wide default configs.
const AllBrokers int32 = -1

// RecentChanges remembers changes that Kafka has accepted but that brokers may not report yet. Without this memory, the next
// reconciliation would repeat a change, or would not know that there is a change to revert.
type RecentChanges struct {
	mu sync.Mutex
	// options are the changed configs, by broker ID (or AllBrokers) and by config name.
	options map[int32]map[string]recentOption
	// unregistered has the time at which each broker was unregistered.
	unregistered map[int32]time.Time
}

type recentOption struct {
	kafka.ConfigOp
	at time.Time
}

// Add remembers config changes that Kafka has accepted.
func (r *RecentChanges) Add(resource int32, at time.Time, ops []kafka.ConfigOp) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.options == nil {
		r.options = map[int32]map[string]recentOption{}
	}
	if r.options[resource] == nil {
		r.options[resource] = map[string]recentOption{}
	}
	for _, op := range ops {
		r.options[resource][op.Name] = recentOption{ConfigOp: op, at: at}
	}
}

// AddUnregistered remembers that a broker was unregistered.
func (r *RecentChanges) AddUnregistered(broker int32, at time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.options, broker)
	if r.unregistered == nil {
		r.unregistered = map[int32]time.Time{}
	}
	r.unregistered[broker] = at
}

// ApplyTo adds the recent changes to an observation that does not show them yet, and reports whether there were any. It
// forgets changes that the observation already shows, and changes older than PropagationTime.
func (r *RecentChanges) ApplyTo(observation *observed.Cluster) (late bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	late = r.applyToRegistration(observation)
	for resource, sent := range r.options {
		source, of := observed.SourceBroker, observation.Configs[resource]
		if resource == AllBrokers {
			source, of = observed.SourceDefault, observation.Default
		}
		config, ok := of.Get()
		if !ok {
			continue
		}
		maps.DeleteFunc(sent, func(_ string, op recentOption) bool {
			return observation.At.Sub(op.at) > PropagationTime || op.showsIn(config, source)
		})
		if len(sent) == 0 {
			delete(r.options, resource)
			continue
		}
		late = true
		config = maps.Clone(config)
		for name, op := range sent {
			config[name] = op.applyTo(config[name], source)
		}
		if resource == AllBrokers {
			observation.Default = observed.Known(config)
		} else {
			observation.Configs[resource] = observed.Known(config)
		}
	}
	return late
}

// applyToRegistration removes the recently unregistered brokers from an observation. A broker that is not fenced has
// registered again, and is kept.
func (r *RecentChanges) applyToRegistration(observation *observed.Cluster) (late bool) {
	registration, ok := observation.Registration.Get()
	if !ok || len(r.unregistered) == 0 {
		return false
	}
	fenced := map[int32]bool{}
	for _, b := range registration.Brokers {
		fenced[b.ID] = b.Fenced
	}
	maps.DeleteFunc(r.unregistered, func(id int32, at time.Time) bool { return observation.At.Sub(at) > PropagationTime || !fenced[id] })
	registration.Brokers = slices.DeleteFunc(slices.Clone(registration.Brokers), func(b observed.Broker) bool {
		_, left := r.unregistered[b.ID]
		return left
	})
	observation.Registration = observed.Known(registration)
	return len(r.unregistered) > 0
}

// showsIn reports whether the config that a broker reported already reflects the change.
func (op recentOption) showsIn(config observed.Config, source observed.ConfigSource) bool {
	entry := config[op.Name]
	value, set := entry.Synonym(op.Name, source)
	// Kafka never returns a sensitive value, so for a sensitive config it is enough that it is set.
	return set != op.Delete && (op.Delete || value == op.Value || entry.Sensitive)
}

// applyTo returns a config entry as it will be once the change is in effect.
func (op recentOption) applyTo(e observed.ConfigEntry, source observed.ConfigSource) observed.ConfigEntry {
	synonyms := slices.DeleteFunc(slices.Clone(e.Synonyms), func(s observed.ConfigSynonym) bool {
		return s.Source == source && s.Name == op.Name
	})
	if !op.Delete {
		// Kafka lists a config's synonyms by the precedence of their sources, so insert the new value at the position of its
		// source.
		at := slices.IndexFunc(synonyms, func(s observed.ConfigSynonym) bool { return s.Source >= source })
		if at < 0 {
			at = len(synonyms)
		}
		synonyms = slices.Insert(synonyms, at, observed.ConfigSynonym{Name: op.Name, Value: op.Value, Source: source})
	}
	e.Synonyms, e.Awaited = synonyms, true
	if len(synonyms) > 0 {
		e.Value = synonyms[0].Value
	}
	return e
}
