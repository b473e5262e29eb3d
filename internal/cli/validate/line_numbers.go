package validate

import (
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"
)

// maxDepth limits the recursion through a YAML tree, including through aliases, which could otherwise form a cycle.
const maxDepth = 100

// lineOf returns the line number, within the file, of the field at path, which has the format of field.Path. If that field is
// missing, it returns the line of the nearest existing parent. prefix is the path of the object within the document.
func (d *document) lineOf(prefix, path string) int {
	root := d.yamlTree()
	if root == nil {
		return d.line
	}
	line, _ := findField(root, joinFieldPath(prefix, path), firstFieldLine(root), maxDepth)
	return d.line + line - 1
}

// firstFieldLine returns the line of a document's first field.
func firstFieldLine(root *yaml.Node) int {
	if len(root.Content) > 0 {
		return max(root.Content[0].Line, 1)
	}
	return max(root.Line, 1)
}

func joinFieldPath(prefix, path string) string {
	switch {
	case prefix == "":
		return path
	case path == "" || path[0] == '[':
		return prefix + path
	default:
		return prefix + "." + path
	}
}

// yamlNodeAt returns the node at a field path below root, or nil if there is no such field.
func yamlNodeAt(root *yaml.Node, path string) *yaml.Node {
	_, node := findField(root, path, 0, maxDepth) // the line numbers are not needed
	return node
}

// findField follows path down from node n, which is on the given line. It returns the line of the deepest field on the path that
// exists. It also returns the node at the end of the path, or nil if the path does not exist in full.
func findField(n *yaml.Node, path string, line, depth int) (int, *yaml.Node) {
	switch {
	case depth == 0:
		return line, nil
	case n.Kind == yaml.DocumentNode && len(n.Content) > 0:
		return findField(n.Content[0], path, line, depth-1)
	case path == "":
		return line, n
	case n.Kind == yaml.AliasNode:
		// The fields of an alias are written at its anchor.
		return findField(n.Alias, path, line, depth-1)
	case n.Kind == yaml.MappingNode:
		if key, value, rest := findEntry(n, path, depth); key != nil {
			return findField(value, rest, key.Line, depth-1)
		}
	case n.Kind == yaml.SequenceNode:
		if i, rest, ok := cutIndex(path); ok && i < len(n.Content) {
			return findField(n.Content[i], rest, n.Content[i].Line, depth-1)
		}
	case n.Kind == yaml.ScalarNode:
		return lineInEmbeddedYAML(n, path, line, depth), nil
	}
	return line, nil
}

// findEntry finds the entry of a mapping with which path begins, and returns the rest of the path. A path cannot simply be split,
// because keys may contain dots and brackets, so the longest matching key wins.
func findEntry(n *yaml.Node, path string, depth int) (key, value *yaml.Node, rest string) {
	for i := 0; i+1 < len(n.Content); i += 2 {
		k := n.Content[i]
		after, ok := cutKey(path, k.Value)
		// If a key is repeated, its last occurrence counts.
		if ok && (key == nil || len(after) <= len(rest)) {
			key, value, rest = k, n.Content[i+1], after
		}
	}
	if key != nil || depth == 0 {
		return key, value, rest
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == "<<" {
			if key, value, rest = findMergedEntry(n.Content[i+1], path, depth-1); key != nil {
				return key, value, rest
			}
		}
	}
	return nil, nil, ""
}

// findMergedEntry is like findEntry, but searches the value of a YAML merge key (<<).
func findMergedEntry(n *yaml.Node, path string, depth int) (key, value *yaml.Node, rest string) {
	switch {
	case depth == 0:
	case n.Kind == yaml.AliasNode:
		return findMergedEntry(n.Alias, path, depth-1)
	case n.Kind == yaml.MappingNode:
		return findEntry(n, path, depth)
	case n.Kind == yaml.SequenceNode:
		for _, item := range n.Content {
			if key, value, rest = findMergedEntry(item, path, depth-1); key != nil {
				return key, value, rest
			}
		}
	}
	return nil, nil, ""
}

// cutKey removes ".key" or "[key]" from the beginning of a path.
func cutKey(path, key string) (rest string, ok bool) {
	if rest, ok = strings.CutPrefix(path, "["+key+"]"); ok {
		return rest, true
	}
	rest, ok = strings.CutPrefix(strings.TrimPrefix(path, "."), key)
	if !ok || key == "" || rest != "" && rest[0] != '.' && rest[0] != '[' {
		return "", false
	}
	return rest, true
}

// cutIndex removes a list index such as "[3]" from the beginning of a path.
func cutIndex(path string) (i int, rest string, ok bool) {
	inner, found := strings.CutPrefix(path, "[")
	number, rest, closed := strings.Cut(inner, "]")
	i, err := strconv.Atoi(number)
	return i, rest, found && closed && err == nil && i >= 0
}

// lineInEmbeddedYAML follows a path into a string that itself contains YAML, as some annotations do, and returns the line of the
// field there. That works only for a literal block (|), whose lines match the lines of the file. For other strings it returns
// line unchanged.
func lineInEmbeddedYAML(n *yaml.Node, path string, line, depth int) int {
	if n.Style&yaml.LiteralStyle == 0 {
		return line
	}
	if len(n.Content) == 0 {
		var inner yaml.Node
		if yaml.Load([]byte(n.Value), &inner, yaml.WithV3Defaults()) != nil {
			return line
		}
		n.Content = []*yaml.Node{&inner} // cache the parsed text for the next lookup
	}
	inner := n.Content[0]
	lineInString, _ := findField(inner, path, firstFieldLine(inner), depth-1)
	return n.Line + lineInString
}
