package brokerconfig

import (
	"iter"
	"maps"
)

// Pending returns the names of the dynamic configs whose value on the running brokers does not match the desired config files
// yet, because the change has not been made or Kafka rejects it. files are the files of all nodes. known is false if no
// broker could be observed, or if the cluster-wide defaults could not be read.
func Pending(files []File, live LiveConfig) (configs map[string]bool, known bool) {
	clusterWideChange := DiffClusterWide(files, live)
	configs = map[string]bool{}
	add := func(ops []Op) {
		for _, op := range ops {
			configs[op.Name] = true
		}
	}
	add(clusterWideChange.Ops)
	for _, f := range files {
		if live.Brokers[f.Node.ID].Known() {
			known = true
			// Options lists the operations that set or delete this broker's own dynamic configs.
			add(DiffBroker(f, live).Options)
		}
	}
	return configs, known && clusterWideChange.ObserveErr == nil
}

// WithoutPendingChanges returns a copy of the file without the changes that the running cluster has not accepted yet. Kafka may be
// rejecting such a new value as invalid, and a node would not start with that value in its file.
//
// previous has the configs of the node's previous file. A dynamic config for which isPending returns true keeps its previous
// value. All other configs get their new values, including the configs that need a restart.
func (f File) WithoutPendingChanges(previous map[string]string, isPending func(name string) bool) File {
	configs := maps.Clone(f.Configs)
	for name := range f.Changes(File{Configs: previous}) {
		if mode, _ := f.updateModeOf(name); mode != clusterWide && mode != perBroker || !isPending(name) {
			continue
		}
		if value, had := previous[name]; had {
			configs[name] = value
		} else {
			delete(configs, name)
		}
	}
	f.Configs = configs
	return f
}

// Changes returns the names of the configs that differ between two files.
func (f File) Changes(other File) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, name := range sortedUnion(maps.Keys(f.Configs), maps.Keys(other.Configs)) {
			value, has := f.Configs[name]
			otherValue, otherHas := other.Configs[name]
			if (has != otherHas || value != otherValue) && !yield(name) {
				return
			}
		}
	}
}
