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
	// configChanges are the changed configs, by broker ID (or AllBrokers) and by config name.
	configChanges map[int32]map[string]recentConfigChange
	// unregisteredAt has the time at which each broker was unregistered.
	unregisteredAt map[int32]time.Time
}

type recentConfigChange struct {
	kafka.ConfigOp
	acceptedAt time.Time
}

// Add remembers config changes that Kafka has accepted for a broker, or for AllBrokers.
func (r *RecentChanges) Add(brokerID int32, acceptedAt time.Time, ops []kafka.ConfigOp) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.configChanges == nil {
		r.configChanges = map[int32]map[string]recentConfigChange{}
	}
	if r.configChanges[brokerID] == nil {
		r.configChanges[brokerID] = map[string]recentConfigChange{}
	}
	for _, op := range ops {
		r.configChanges[brokerID][op.Name] = recentConfigChange{ConfigOp: op, acceptedAt: acceptedAt}
	}
}

// AddUnregistered remembers that a broker was unregistered.
func (r *RecentChanges) AddUnregistered(broker int32, at time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.configChanges, broker)
	if r.unregisteredAt == nil {
		r.unregisteredAt = map[int32]time.Time{}
	}
	r.unregisteredAt[broker] = at
}

// ApplyTo edits an observation (the state read from Kafka) so that it includes the recent changes that brokers do not report
// yet. It reports whether any such change is pending. It forgets changes that the observation already shows, and changes older
// than PropagationTime.
func (r *RecentChanges) ApplyTo(observation *observed.Cluster) (hasPending bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	hasPending = r.applyToRegistration(observation)
	for brokerID, pendingOps := range r.configChanges {
		source, observedConfig := observed.SourceBroker, observation.Configs[brokerID]
		if brokerID == AllBrokers {
			source, observedConfig = observed.SourceClusterWide, observation.Default
		}
		config, ok := observedConfig.Get()
		if !ok {
			continue
		}
		maps.DeleteFunc(pendingOps, func(_ string, op recentConfigChange) bool {
			return observation.At.Sub(op.acceptedAt) > PropagationTime || op.isReflectedIn(config, source)
		})
		if len(pendingOps) == 0 {
			delete(r.configChanges, brokerID)
			continue
		}
		hasPending = true
		config = maps.Clone(config)
		for name, op := range pendingOps {
			config[name] = op.applyTo(config[name], source)
		}
		if brokerID == AllBrokers {
			observation.Default = observed.Known(config)
		} else {
			observation.Configs[brokerID] = observed.Known(config)
		}
	}
	return hasPending
}

// applyToRegistration removes the recently unregistered brokers from an observation. A broker that is not fenced has
// registered again, and is kept.
func (r *RecentChanges) applyToRegistration(observation *observed.Cluster) (hasPending bool) {
	registration, ok := observation.Registration.Get()
	if !ok || len(r.unregisteredAt) == 0 {
		return false
	}
	fenced := map[int32]bool{}
	for _, b := range registration.Brokers {
		fenced[b.ID] = b.Fenced
	}
	maps.DeleteFunc(r.unregisteredAt, func(id int32, at time.Time) bool { return observation.At.Sub(at) > PropagationTime || !fenced[id] })
	registration.Brokers = slices.DeleteFunc(slices.Clone(registration.Brokers), func(b observed.Broker) bool {
		_, wasUnregistered := r.unregisteredAt[b.ID]
		return wasUnregistered
	})
	observation.Registration = observed.Known(registration)
	return len(r.unregisteredAt) > 0
}

// isReflectedIn reports whether the config that a broker reported already reflects the change.
func (op recentConfigChange) isReflectedIn(config observed.Config, source observed.ConfigSource) bool {
	entry := config[op.Name]
	value, set := entry.Synonym(op.Name, source)
	// A deleted config must be absent. Any other config must be set to the new value. Kafka never returns a sensitive value, so
	// a sensitive config only has to be set.
	return set != op.Delete && (op.Delete || value == op.Value || entry.Sensitive)
}

// applyTo returns a config entry as it will be once the change is in effect.
func (op recentConfigChange) applyTo(e observed.ConfigEntry, source observed.ConfigSource) observed.ConfigEntry {
	synonyms := slices.DeleteFunc(slices.Clone(e.Synonyms), func(s observed.ConfigSynonym) bool {
		return s.Source == source && s.Name == op.Name
	})
	if !op.Delete {
		// Kafka lists a config's synonyms by the precedence of their sources, so insert the new value at the position of its
		// source.
		position := slices.IndexFunc(synonyms, func(s observed.ConfigSynonym) bool { return s.Source >= source })
		if position < 0 {
			position = len(synonyms)
		}
		synonyms = slices.Insert(synonyms, position, observed.ConfigSynonym{Name: op.Name, Value: op.Value, Source: source})
	}
	e.Synonyms = synonyms
	e.Awaited = true // the broker does not report this change yet
	if len(synonyms) > 0 {
		e.Value = synonyms[0].Value
	}
	return e
}
