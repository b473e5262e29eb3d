package cases

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
)

// Misspelt is an object with misspelt fields.
type Misspelt struct {
	Kind   string
	Object map[string]any
	// Meant has, for each misspelt name, the fields that may be meant.
	Meant map[string][]string
}

// misspeltAtOnce is how many misspelt fields one object has, fewer than a report shows.
const misspeltAtOnce = 60

// MisspeltFields returns objects with every field of Strimzi's kinds, each with one letter dropped, doubled or
// swapped with the next one. table is the path of the file internal/validation/fields/strimzi.txt.
func MisspeltFields(table string) ([]Misspelt, error) {
	text, err := os.ReadFile(table)
	if err != nil {
		return nil, fmt.Errorf("reading the fields of Strimzi's kinds: %w", err)
	}
	objects := readObjects(string(text))
	var all []Misspelt
	for _, kind := range []string{"Kafka", "KafkaNodePool", "KafkaTopic", "KafkaRebalance", "KafkaConnect", "KafkaMirrorMaker2"} {
		seen := map[string]bool{}
		var walk func(object string, wrap func(any) any)
		walk = func(object string, wrap func(any) any) {
			seen[object] = true
			all = append(all, misspelt(kind, slices.Sorted(maps.Keys(objects[object])), wrap)...)
			for _, name := range slices.Sorted(maps.Keys(objects[object])) {
				if f := objects[object][name]; objects[f.value] != nil && !seen[f.value] {
					walk(f.value, func(v any) any {
						if f.list {
							v = []any{v}
						}
						return wrap(map[string]any{name: v})
					})
				}
			}
		}
		walk(objects[kind+"@v1"]["spec"].value, func(spec any) any { return spec })
	}
	return all, nil
}

// member is a field whose value, or each item of it, is described by another line of the table.
type member struct {
	value string
	list  bool
}

// readObjects returns the fields of each line that has some.
func readObjects(table string) map[string]map[string]member {
	objects, items := map[string]map[string]member{}, map[string]string{}
	for line := range strings.Lines(table) {
		parts := strings.Fields(line)
		for _, part := range parts[2:] {
			if item, ok := strings.CutPrefix(part, "of="); ok && parts[1] == "array" {
				items[parts[0]] = item
			}
			name, value, ok := strings.Cut(part, ":")
			if !ok || strings.Contains(name, "=") {
				continue
			}
			value, list := strings.CutPrefix(value, "[]")
			if item, ok := items[value]; ok {
				value, list = item, true
			}
			if objects[parts[0]] == nil {
				objects[parts[0]] = map[string]member{}
			}
			objects[parts[0]][strings.TrimSuffix(name, "!")] = member{value, list}
		}
	}
	return objects
}

func misspelt(kind string, names []string, wrap func(any) any) []Misspelt {
	meant := map[string][]string{}
	for _, name := range names {
		for i := range name {
			wrong := []string{name[:i] + name[i+1:], name[:i] + name[i:i+1] + name[i:]}
			if i > 0 {
				wrong = append(wrong, name[:i-1]+name[i:i+1]+name[i-1:i]+name[i+1:])
			}
			for _, w := range wrong {
				if w != "" && !slices.Contains(names, w) && !slices.Contains(meant[w], name) {
					meant[w] = append(meant[w], name)
				}
			}
		}
	}
	var all []Misspelt
	for some := range slices.Chunk(slices.Sorted(maps.Keys(meant)), misspeltAtOnce) {
		m := Misspelt{Kind: kind, Meant: map[string][]string{}}
		object := map[string]any{}
		for _, w := range some {
			object[w], m.Meant[w] = "x", meant[w]
		}
		m.Object = map[string]any{
			"apiVersion": "kafka.strimzi.io/v1", "kind": kind,
			"metadata": map[string]any{"name": "x", "labels": map[string]any{"strimzi.io/cluster": "x"}},
			"spec":     wrap(object),
		}
		all = append(all, m)
	}
	return all
}

// Missing returns the misspelt fields that none of the messages explains.
func (m Misspelt) Missing(messages []string) []string {
	said := strings.Join(messages, "\n")
	var missing []string
	for wrong, meant := range m.Meant {
		_, after, _ := strings.Cut(said, fmt.Sprintf("unknown field %q: did you mean ", wrong))
		after, _, _ = strings.Cut(after, "?")
		for _, name := range meant {
			if !strings.Contains(after, fmt.Sprintf("%q", name)) {
				missing = append(missing, fmt.Sprintf("%s for %s: did you mean %s", wrong, name, after))
			}
		}
	}
	return missing
}
