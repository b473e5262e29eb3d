package brokerconfig

import (
	"iter"
	"maps"
)

// Pending returns the dynamic options that do not have the value from the files yet: the change
// was not made, or Kafka refuses it. files are those of all nodes. It is false if no broker was
// observed.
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

// Accepted returns the file with the earlier values of pending options, because a node does not
// start with a value that Kafka refuses. Options that need a restart are not changed.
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

// Changes returns the names of options that differ between two files.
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
