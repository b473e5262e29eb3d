package validate

import (
	"go.yaml.in/yaml/v4"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/validation/fields"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

const ruleDuplicateKey = "manifest-key-twice"

// duplicateKeys returns a warning for each duplicate key in a manifest.
func duplicateKeys(m *manifest) []rule.Finding {
	root := m.doc.node()
	if root == nil {
		return nil
	}
	_, object := find(root, m.prefix, 0, maxDepth)
	if object == nil {
		return nil
	}
	var found []rule.Finding
	walk(nil, object, maxDepth, func(at *field.Path) {
		found = append(found, rule.Finding{
			Rule: ruleDuplicateKey, Path: at, Value: "twice",
			Message: "duplicate key, and only the last one counts: remove one of them",
		})
	})
	return found
}

// walk searches the YAML tree below n, whose path is at, and calls doubled with the path of every key that a mapping repeats. It
// descends at most depth levels.
func walk(at *field.Path, n *yaml.Node, depth int, doubled func(at *field.Path)) {
	if depth == 0 {
		return
	}
	switch n.Kind {
	case yaml.SequenceNode:
		for i, item := range n.Content {
			walk(at.Index(i), item, depth-1, doubled)
		}
	case yaml.MappingNode:
		seen := map[string]bool{}
		for i := 0; i+1 < len(n.Content); i += 2 {
			k := n.Content[i].Value
			if seen[k] && k != "<<" {
				doubled(fields.Child(at, k))
			}
			seen[k] = true
			walk(fields.Child(at, k), n.Content[i+1], depth-1, doubled)
		}
	default: // scalars have no keys, and the target of a YAML alias is checked where its anchor defines it
	}
}
