package plan

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

// acceptedFiles returns the configuration files with which the nodes start. A dynamic config is written to the files only
// after the brokers have accepted it, so that no node starts with a value that Kafka refuses.
//
// While no broker answers, the last accepted value stays. The exception is a node whose container keeps crashing. It gets the
// new value unless Kafka has refused that value, because the old value may cause the crashes. refused has the values that Kafka
// refused, by config name.
func (p *Plan) acceptedFiles(s *State, files []brokerconfig.File, observation observed.Cluster, refused map[string]string) []brokerconfig.File {
	pending := sync.OnceValues(func() (map[string]bool, bool) { return brokerconfig.Pending(files, liveConfig(observation)) })
	before := make([]map[string]string, len(files))
	var others map[string]string // the configs of an existing node, which new nodes start from
	for i, m := range p.Nodes {
		if before[i] = s.optionsOf(m.Pod); others == nil || before[i] != nil && m.Broker {
			others = before[i]
		}
	}
	accepted := slices.Clone(files)
	for i, m := range p.Nodes {
		if before[i] == nil {
			before[i] = others
		}
		if before[i] == nil {
			continue // a new cluster has no earlier configs
		}
		accepted[i] = files[i].Accepted(before[i], func(option string) bool {
			options, answered := pending()
			if answered {
				return options[option]
			}
			value, isRefused := refused[option]
			return isRefused && value == files[i].Options[option] || !hasFailed(s.Pods[m.Pod])
		})
	}
	return accepted
}

// optionsOf returns the configs in a node's configuration file; nil if the node has no file yet. If the operator has stopped
// the node to apply a change, it returns the configs with which the node will start again.
func (s *State) optionsOf(pod string) map[string]string {
	cm := s.ConfigMaps[pod]
	if stored := s.revisionsOf(pod); len(stored) > 1 && !IsLive(s.Pods[pod]) {
		if parts, err := brokerpod.ReadAccepted(stored[0]); err == nil {
			cm = parts.ConfigMap
		}
	}
	if cm == nil {
		return nil
	}
	return brokerconfig.ParseContent(cm.Data[brokerpod.KeyServerConfig])
}

// pendingOptions returns the configs whose desired values are not in the files yet. Configs that Kafka refused are left out,
// because a warning reports them.
func pendingOptions(files, accepted []brokerconfig.File, refused map[string]string) []string {
	pending := map[string]bool{}
	for i, f := range files {
		for name := range f.Changes(accepted[i]) {
			if value, isRefused := refused[name]; !isRefused || value != f.Options[name] {
				pending[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(pending))
}

// emptiedDirs are the log directories that KafkaRebalances are emptying, by broker. They take no new
// replicas meanwhile.
func (s *State) emptiedDirs() map[int32][]string {
	all := map[int32][]string{}
	for _, rebalance := range s.Rebalances {
		if kafkarebalance.KafkaOf(rebalance) != s.Kafka.Name {
			continue
		}
		for id, dirs := range kafkarebalance.EmptiedDirs(rebalance) {
			all[id] = append(all[id], dirs...)
		}
	}
	return all
}

// listenerNames are Kafka's names of the brokers' listeners, by port.
func (s *State) listenerNames() map[int64]string {
	names := map[int64]string{}
	for _, pod := range slices.Backward(slices.Sorted(maps.Keys(s.ConfigMaps))) {
		maps.Copy(names, brokerconfig.ListenerNames(s.optionsOf(pod)["listeners"]))
	}
	return names
}

// liveConfig is the observed configuration.
func liveConfig(observation observed.Cluster) brokerconfig.LiveConfig {
	return brokerconfig.LiveConfig{Brokers: observation.Configs, Default: observation.Default, Features: observation.Features}
}

// BrokerChange holds the changes that the configuration of a running broker needs.
type BrokerChange struct {
	ID  int32
	Pod string
	// DesiredCordon is the value that the broker's cordoned.log.dirs should have: "*", a list of log directories, or empty for
	// no cordon.
	DesiredCordon string
	// IsCordoned reports whether the whole broker, rather than only some of its log directories, should be cordoned.
	IsCordoned bool
	brokerconfig.BrokerChange
}

// BrokerChanges returns the dynamic config changes of all brokers, in the order of their IDs.
func (p *Plan) BrokerChanges(observation observed.Cluster) []BrokerChange {
	live := liveConfig(observation)
	changes := []BrokerChange{}
	for _, m := range p.Nodes {
		if m.Broker {
			changes = append(changes, BrokerChange{
				ID: m.ID, Pod: m.Pod, DesiredCordon: m.config.Cordon, IsCordoned: p.Cordoned[m.ID], BrokerChange: brokerconfig.DiffBroker(m.config, live),
			})
		}
	}
	return changes
}

// DefaultChange returns the changes that the default configuration of all brokers needs.
func (p *Plan) DefaultChange(observation observed.Cluster) []brokerconfig.Op {
	return brokerconfig.DiffDefault(p.files(), liveConfig(observation)).Options
}

// DesiredOption returns the desired value of a config that is the same for all nodes.
func (p *Plan) DesiredOption(name string) string { return p.Nodes[0].config.Options[name] }

func (p *Plan) files() []brokerconfig.File {
	files := make([]brokerconfig.File, 0, len(p.Nodes))
	for _, m := range p.Nodes {
		files = append(files, m.config)
	}
	return files
}

// IgnoredOptions says which entries of spec.kafka.config are not rendered, and why.
func (p *Plan) IgnoredOptions() string {
	listed := map[string]bool{}
	var ignored []string
	for _, m := range p.Nodes {
		for _, r := range m.config.Refused {
			if !listed[r.Key] {
				listed[r.Key] = true
				ignored = append(ignored, r.Key+": "+r.Reason)
			}
		}
	}
	return strings.Join(ignored, "; ")
}

// OptionsToClear returns the dynamic configs to delete before a broker is unregistered. They would otherwise apply to the
// next broker with the same ID.
func (p *Plan) OptionsToClear(s *State, observation observed.Cluster, broker int32) []string {
	return brokerconfig.Leftovers(s.Kafka, p.versions.oldest, broker, liveConfig(observation))
}
