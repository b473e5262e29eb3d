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

// This file decides which Kafka configs go into the nodes' configuration files, and which dynamic configs have to be changed on
// the running brokers. In exported names, "option" means a Kafka config.

// startupFiles returns the configuration files with which the nodes start. files has the desired files, in the order of
// p.Nodes. refused has the values that Kafka refused, by config name.
//
// A changed dynamic config is written to the files only after the running brokers have accepted it, so that no node starts with
// a value that Kafka refuses. Until then, and while no broker answers, the files keep the old value.
//
// There is one exception: if no broker answers and a node keeps crashing, the old value may be the cause. That node gets the
// new value, unless Kafka has already refused it.
func (p *Plan) startupFiles(s *State, files []brokerconfig.File, observation observed.Cluster, refused map[string]string) []brokerconfig.File {
	pending := sync.OnceValues(func() (map[string]bool, bool) { return brokerconfig.Pending(files, liveConfig(observation)) })
	currentConfigs := make([]map[string]string, len(files))
	var newNodeConfigs map[string]string // the configs of an existing node, which new nodes start from
	for i, n := range p.Nodes {
		if currentConfigs[i] = s.configsOf(n.Pod); newNodeConfigs == nil || currentConfigs[i] != nil && n.Broker {
			newNodeConfigs = currentConfigs[i]
		}
	}
	startup := slices.Clone(files)
	for i, n := range p.Nodes {
		if currentConfigs[i] == nil {
			currentConfigs[i] = newNodeConfigs
		}
		if currentConfigs[i] == nil {
			continue // a new cluster has no earlier configs
		}
		// The callback reports whether a config keeps its old value.
		startup[i] = files[i].WithoutPendingChanges(currentConfigs[i], func(name string) bool {
			isPending, answered := pending()
			if answered {
				return isPending[name]
			}
			value, isRefused := refused[name]
			return isRefused && value == files[i].Configs[name] || !isCrashLooping(s.Pods[n.Pod])
		})
	}
	return startup
}

// configsOf returns the configs in a node's configuration file; nil if the node has no file yet. If the operator has stopped
// the node to apply a change, it returns the configs with which the node will start again.
func (s *State) configsOf(pod string) map[string]string {
	cm := s.ConfigMaps[pod]
	// Before the operator stops a node, it stores the node's next ConfigMap, PVCs and pod in a second ControllerRevision, which
	// comes first in this list.
	if stored := s.controllerRevisionsOf(pod); len(stored) > 1 && !IsLive(s.Pods[pod]) {
		if next, err := brokerpod.DecodeControllerRevision(stored[0]); err == nil {
			cm = next.ConfigMap
		}
	}
	if cm == nil {
		return nil
	}
	return brokerconfig.ParseContent(cm.Data[brokerpod.KeyServerConfig])
}

// pendingConfigs returns the configs whose desired values are not in the files yet. Configs that Kafka refused are left out,
// because a warning reports them.
func pendingConfigs(files, startup []brokerconfig.File, refused map[string]string) []string {
	pending := map[string]bool{}
	for i, f := range files {
		for name := range f.Changes(startup[i]) {
			if value, isRefused := refused[name]; !isRefused || value != f.Configs[name] {
				pending[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(pending))
}

// logDirsBeingEmptied returns the log directories that KafkaRebalances are emptying, by broker ID. These directories take no
// new replicas meanwhile.
func (s *State) logDirsBeingEmptied() map[int32][]string {
	all := map[int32][]string{}
	for _, rebalance := range s.Rebalances {
		if kafkarebalance.KafkaOf(rebalance) != s.Kafka.Name {
			continue
		}
		for id, dirs := range kafkarebalance.DirsBeingEmptied(rebalance) {
			all[id] = append(all[id], dirs...)
		}
	}
	return all
}

// listenerNames returns the names that the listeners have in the nodes' configuration files, by port.
func (s *State) listenerNames() map[int64]string {
	names := map[int64]string{}
	for _, pod := range slices.Backward(slices.Sorted(maps.Keys(s.ConfigMaps))) {
		maps.Copy(names, brokerconfig.ListenerNames(s.configsOf(pod)["listeners"]))
	}
	return names
}

// liveConfig returns the configs that the running brokers report. Default has Kafka's cluster-wide default configs: the dynamic
// broker configs that apply to all brokers, as set with kafka-configs.sh --entity-default.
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
	// IsCordoned is the desired state, not the observed state. It is true if the plan cordons the whole broker, rather than only
	// some of its log directories.
	IsCordoned bool
	brokerconfig.BrokerChange
}

// BrokerChanges returns the dynamic config changes of all brokers, in the order of their IDs.
func (p *Plan) BrokerChanges(observation observed.Cluster) []BrokerChange {
	live := liveConfig(observation)
	changes := []BrokerChange{}
	for _, n := range p.Nodes {
		if n.Broker {
			changes = append(changes, BrokerChange{
				ID: n.ID, Pod: n.Pod, DesiredCordon: n.config.Cordon, IsCordoned: p.Cordoned[n.ID], BrokerChange: brokerconfig.DiffBroker(n.config, live),
			})
		}
	}
	return changes
}

// DefaultChange returns the operations that bring Kafka's cluster-wide default configs (see liveConfig) up to date.
func (p *Plan) DefaultChange(observation observed.Cluster) []brokerconfig.Op {
	return brokerconfig.DiffClusterWide(p.configFiles(), liveConfig(observation)).Ops
}

// DesiredOption returns the desired value of a config that is the same for all nodes.
func (p *Plan) DesiredOption(name string) string { return p.Nodes[0].config.Configs[name] }

func (p *Plan) configFiles() []brokerconfig.File {
	files := make([]brokerconfig.File, 0, len(p.Nodes))
	for _, n := range p.Nodes {
		files = append(files, n.config)
	}
	return files
}

// IgnoredOptions says which entries of spec.kafka.config are left out of the configuration files, and why.
func (p *Plan) IgnoredOptions() string {
	listed := map[string]bool{}
	var ignored []string
	for _, n := range p.Nodes {
		// n.config.Refused has the entries that Sluice itself leaves out. Kafka never sees them.
		for _, r := range n.config.Refused {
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
