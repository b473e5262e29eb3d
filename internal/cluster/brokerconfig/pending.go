package brokerconfig

import (
	"iter"
	"maps"
)

// Pending returns the dynamic configs whose live value does not match the config files yet, because the change has not been
// made or Kafka rejects it. files are the files of all nodes. known is false if no broker could be observed, or if the
// cluster-wide defaults could not be read.
func Pending(files []File, live LiveConfig) (options map[string]bool, known bool) {
	forAll := DiffDefault(files, live)
	options = map[string]bool{}
	add := func(ops []Op) {
		for _, op := range ops {
			options[op.Name] = true
		}
	}
	add(forAll.Options)
	for _, f := range files {
		if live.Brokers[f.Node.ID].Known() {
			known = true
			add(DiffBroker(f, live).Options)
		}
	}
	return options, known && forAll.Unobserved == nil
}

// Accepted returns a copy of the file with only those changes of dynamic configs that the running cluster has accepted.
// before has the configs of the previous file. A dynamic config for which pending is true keeps its value from before,
// because Kafka may be rejecting the new value, and a node would not start with it. Configs that need a restart get their new
// values.
func (f File) Accepted(before map[string]string, pending func(option string) bool) File {
	options := maps.Clone(f.Options)
	for name := range f.Changes(File{Options: before}) {
		if h, _ := f.handling(name); h != clusterWide && h != perBroker || !pending(name) {
			continue
		}
		if value, had := before[name]; had {
			options[name] = value
		} else {
			delete(options, name)
		}
	}
	f.Options = options
	return f
}

// Changes returns the names of the configs that differ between two files.
func (f File) Changes(other File) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, name := range union(maps.Keys(f.Options), maps.Keys(other.Options)) {
			value, has := f.Options[name]
			otherValue, otherHas := other.Options[name]
			if (has != otherHas || value != otherValue) && !yield(name) {
				return
			}
		}
	}
}
