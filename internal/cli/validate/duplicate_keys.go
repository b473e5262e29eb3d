package validate

import (
	"go.yaml.in/yaml/v4"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/validation/fields"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

const ruleDuplicateKey = "manifest-key-twice"

// warnAboutDuplicateKeys returns a warning for each duplicate key in a manifest.
func warnAboutDuplicateKeys(m *manifest) []rule.Finding {
	root := m.doc.yamlTree()
	if root == nil {
		return nil
	}
	object := yamlNodeAt(root, m.pathInDocument)
	if object == nil {
		return nil
	}
	var found []rule.Finding
	forEachDuplicateKey(nil, object, maxDepth, func(at *field.Path) {
		found = append(found, rule.Finding{
			Rule: ruleDuplicateKey, Path: at, Value: "twice",
			Message: "duplicate key, and only the last one counts: remove one of them",
		})
	})
	return found
}

// forEachDuplicateKey searches the YAML tree below n, and calls onDuplicate with the path of every key that a mapping repeats.
// The parameter at is the path of n. The search descends at most depth levels.
func forEachDuplicateKey(at *field.Path, n *yaml.Node, depth int, onDuplicate func(at *field.Path)) {
	if depth == 0 {
		return
	}
	switch n.Kind {
	case yaml.SequenceNode:
		for i, item := range n.Content {
			forEachDuplicateKey(at.Index(i), item, depth-1, onDuplicate)
		}
	case yaml.MappingNode:
		seen := map[string]bool{}
		for i := 0; i+1 < len(n.Content); i += 2 {
			k := n.Content[i].Value
			if seen[k] && k != "<<" {
				onDuplicate(fields.Child(at, k))
			}
			seen[k] = true
			forEachDuplicateKey(fields.Child(at, k), n.Content[i+1], depth-1, onDuplicate)
		}
	default: // scalars have no keys, and the target of a YAML alias is checked where its anchor defines it
	}
}
