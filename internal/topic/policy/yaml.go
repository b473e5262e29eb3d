package policy

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"

	"go.yaml.in/yaml/v4"

	"github.com/sluice-kafka/sluice/internal/words"
)

// node is a YAML node in a file of topic policies. Its methods add mistakes to the file's list instead of returning errors, so
// that all mistakes are reported at once.
type node struct {
	*yaml.Node
	// path locates the node in messages, as in policies[0].match.
	path string
	file *policyFile
}

// policyFile is the state that all nodes of one file share.
type policyFile struct {
	name     string
	mistakes []error
	// nodesRead counts the nodes read so far, because YAML aliases can expand to a huge number of nodes.
	nodesRead int
}

// Limits of a policy file.
const (
	maxFileSize = 1 << 20
	maxNodes    = 500_000
	maxMistakes = 20
)

func (n node) addMistakef(format string, args ...any) {
	if len(n.file.mistakes) < maxMistakes {
		text := fmt.Sprintf("%s:%d: %s: %s", n.file.name, n.Line, n.path, fmt.Sprintf(format, args...))
		n.file.mistakes = append(n.file.mistakes, errors.New(words.Printable(text)))
	}
}

// child wraps a YAML node below n, and resolves it if it is an alias. pathSuffix is appended to the path of n.
func (n node) child(yamlNode *yaml.Node, pathSuffix string) node {
	if n.file.nodesRead++; n.file.nodesRead > maxNodes {
		n.addMistakef("the policies have more than the limit of %d values", maxNodes)
		yamlNode = &yaml.Node{}
	}
	return node{cmp.Or(yamlNode.Alias, yamlNode), n.path + pathSuffix, n.file}
}

func (n node) isNull() bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

func (n node) text() string {
	if n.Kind != yaml.ScalarNode || n.isNull() {
		n.addMistakef("must be a single value; put it in quotes if it begins with {, [ or *")
	}
	return n.Value
}

func (n node) oneOf(values ...string) string {
	if !slices.Contains(values, n.Value) {
		n.addMistakef("must be %s", words.OneOf(values))
	}
	return n.Value
}

func (n node) boolean() bool { return n.oneOf("true", "false") == "true" }

// items returns the items of a list. A single value counts as a list with one item.
func (n node) items() []node {
	if n.Kind != yaml.SequenceNode {
		return []node{n}
	}
	items := make([]node, len(n.Content))
	for i, item := range n.Content {
		items[i] = n.child(item, fmt.Sprintf("[%d]", i))
	}
	return items
}

// nonEmptyItems is like items, but rejects an empty list, which could mean either "all" or "none".
func (n node) nonEmptyItems() []node {
	items := n.items()
	if len(items) == 0 {
		n.addMistakef("the list is empty: add a value, or remove the field")
	}
	return items
}

// entries returns the keys and values of a mapping.
func (n node) entries() iter.Seq2[node, node] {
	return func(yield func(key, value node) bool) {
		if n.Kind != yaml.MappingNode {
			n.addMistakef("must have fields, as in {name: value}")
			return
		}
		seen := map[string]bool{}
		for pair := range slices.Chunk(n.Content, 2) {
			path := "." + words.CutEnd(pair[0].Value, 100)
			key := n.child(pair[0], path)
			switch {
			case key.Value == "<<":
				key.addMistakef("merge keys are not supported: all matching policies apply, so put the common part into a policy of its own")
			case seen[key.Value]:
				key.addMistakef("is set twice: remove one")
			case !yield(key, n.child(pair[1], path)):
				return
			}
			seen[key.Value] = true
		}
	}
}

// fieldReaders has a reader for each field of a mapping.
type fieldReaders map[string]func(node)

// readFields calls the reader of each field in a mapping. A field without a reader is a mistake.
func (n node) readFields(readers fieldReaders) {
	for key, value := range n.entries() {
		if read, ok := readers[key.Value]; ok {
			read(value)
			continue
		}
		names := slices.Sorted(maps.Keys(readers))
		if similar, ok := words.NearestSpelling(key.Value, names); ok {
			names = []string{similar}
		}
		key.addMistakef("there is no such field: use %s", words.OneOf(names))
	}
}
