package policy

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/words"
	"github.com/sluice-kafka/sluice/internal/words/textfile"
)

// Load parses a file. An empty path means no policies.
func Load(path string) (Set, error) {
	if path == "" {
		return nil, nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, words.FileError("--policies=", path, err)
	}
	set, err := Parse(path, f)
	return set, errors.Join(err, f.Close())
}

// Parse reads the list under the key "policies", and ignores other keys, so that it can read the chart's values.
// The error has a line for each mistake, which begins with the name of the file and the line in it.
func Parse(name string, r io.Reader) (Set, error) {
	list, err := findList(r)
	if err != nil {
		return nil, words.FileError("", name, err)
	}
	root := node{file: &file{name: name}}.child(list, "policies")
	if root.Kind != yaml.SequenceNode {
		root.failf("must be a list, in which each policy begins with - name:")
		return nil, root.file.mistakes[0]
	}
	var set Set
	names := map[string]bool{}
	for _, n := range root.items() {
		p := readPolicy(n)
		switch {
		case len(validation.IsValidLabelValue(p.Name)) > 0 || p.Name == "":
			n.failf("needs a name of at most 63 letters, digits, '-', '_' and '.'")
		case names[p.Name]:
			n.failf("another policy has the name %s: rename one", p.Name)
		}
		set, names[p.Name] = append(set, p), true
	}
	return set, errors.Join(root.file.mistakes...)
}

func findList(r io.Reader) (*yaml.Node, error) {
	data, err := io.ReadAll(io.LimitReader(r, maxFileSize+1))
	if err != nil {
		return nil, err
	}
	if len(data) > maxFileSize {
		return nil, fmt.Errorf("the file is larger than the limit of %d MiB", maxFileSize>>20)
	}
	var lists []*yaml.Node
	for decoder := yaml.NewDecoder(bytes.NewReader(textfile.Plain(data))); ; {
		var document yaml.Node
		if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		for _, root := range document.Content {
			for i := 0; root.Kind == yaml.MappingNode && i < len(root.Content); i += 2 {
				if root.Content[i].Value == "policies" {
					lists = append(lists, root.Content[i+1])
				}
			}
		}
	}
	switch len(lists) {
	case 0:
		return nil, errors.New(`there are no policies: put them in a list under the top-level key "policies"`)
	case 1:
		return lists[0], nil
	}
	return nil, fmt.Errorf("line %d: this is a second list of policies: join the lists", lists[1].Line)
}

func readPolicy(n node) *Policy {
	p := &Policy{}
	count := func(name string) configdef.Option { return configdef.Option{Name: name, Type: configdef.Int, Min: "1"} }
	n.read(fields{
		"name":   func(n node) { p.Name = n.text() },
		"action": func(n node) { p.Warn = n.oneOf("refuse", "warn") == "warn" },
		"help":   func(n node) { p.Help = strings.Join(strings.Fields(n.text()), " ") },
		"match":  func(n node) { p.match = readSelector(n) },
		"except": func(n node) { p.except = readExceptions(n) },
		"topicName": func(n node) {
			var err error
			if p.topicName, err = newNamePattern(n.text()); err != nil {
				n.failf("%v", err)
			}
		},
		"labels":      func(n node) { p.labels = readLabels(n) },
		"partitions":  func(n node) { p.partitions = readBound(n, count("partitions")) },
		"replicas":    func(n node) { p.replicas = readBound(n, count("replicas")) },
		"config":      func(n node) { p.configs = readConfigs(n) },
		"otherConfig": func(n node) { p.onlyListedConfigs = n.oneOf("allow", "refuse") == "refuse" },
		"protected":   func(n node) { p.protected = n.boolean() },
		"budget":      func(n node) { n.read(fields{"partitions": func(n node) { p.budget = readBudget(n) }}) },
	})
	return p
}

func readBudget(n node) *int64 {
	text, err := (&bound{Option: configdef.Option{Type: configdef.Long, Min: "0"}}).read(n.text())
	if err != nil {
		n.failf("%v", err)
	}
	budget, _ := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	return &budget
}

func readSelector(n node) selector {
	s := selector{labels: map[string]patterns{}}
	n.read(fields{
		"clusters":   func(n node) { s.clusters = readPatterns(n) },
		"namespaces": func(n node) { s.namespaces = readPatterns(n) },
		"topics":     func(n node) { s.topics = readPatterns(n) },
		"labels": func(n node) {
			for key, value := range n.entries() {
				s.labels[labelKey(key)] = readPatterns(value)
			}
		},
	})
	return s
}

func readExceptions(n node) []selector {
	var all []selector
	for _, item := range n.items() {
		if item.Kind != yaml.MappingNode {
			all = append(all, selector{topics: readPatterns(item)})
			continue
		}
		s := readSelector(item)
		switch {
		case len(s.labels) > 0:
			item.failf("whoever writes a KafkaTopic can set its labels, so they cannot grant an exception: use topics, namespaces or clusters")
		case len(item.Content) == 0:
			item.failf("would exempt all topics: add topics, namespaces or clusters")
		}
		all = append(all, s)
	}
	return all
}

// wildcardPattern allows only name characters and wildcards, so that a regular expression is rejected instead of silently
// matching nothing.
var wildcardPattern = regexp.MustCompile(`^[\w.*?-]+$`)

func readPatterns(n node) patterns {
	var all patterns
	for _, item := range n.choices() {
		if all = append(all, item.text()); !wildcardPattern.MatchString(item.Value) || item.Value == ".*" || strings.HasSuffix(item.Value, "-.*") {
			item.failf(`%s must be a name, in which * stands for any text and ? for one character, as in "team-*"`, words.Quote(item.Value))
		}
	}
	return all
}

func labelKey(key node) string {
	if len(validation.IsQualifiedName(key.Value)) > 0 {
		key.failf("Kubernetes allows no label with this key")
	}
	return key.Value
}

func readLabels(n node) []labelBound {
	var all []labelBound
	for key, value := range n.entries() {
		l := labelBound{key: labelKey(key), required: true}
		readValues := func(n node) {
			for _, item := range n.choices() {
				if l.oneOf = append(l.oneOf, item.text()); item.Value == "" || len(validation.IsValidLabelValue(item.Value)) > 0 {
					item.failf("must be a label value of 1 to 63 letters, digits, '-', '_' and '.'")
				}
			}
		}
		switch value.Kind { //nolint:exhaustive // the others are mistakes
		case yaml.MappingNode:
			value.read(fields{"oneOf": readValues, "required": func(n node) { l.required = n.boolean() }})
		case yaml.SequenceNode:
			readValues(value)
		default:
			value.failf("write {} to require the label, or a list of its allowed values")
		}
		all = append(all, l)
	}
	return all
}

// servicePrefixes are the prefixes of vendor-specific topic configs.
var servicePrefixes = []string{"confluent.", "redpanda."}

func readConfigs(n node) []*bound {
	var all []*bound
	for key, value := range n.entries() {
		option, known := configdef.NewestTopic(key.Value)
		if slices.ContainsFunc(servicePrefixes, func(prefix string) bool { return strings.HasPrefix(key.Value, prefix) }) {
			option, known = configdef.Option{Name: key.Value, Type: configdef.String}, true
		}
		if known {
			all = append(all, readBound(value, option))
			continue
		}
		synonym, _ := configdef.TopicOfSynonym(key.Value)
		similar, _ := words.Nearest(key.Value, configdef.TopicNames())
		key.failf("Kafka has no such topic config: use %s", cmp.Or(synonym.Name, similar, "a name such as retention.ms"))
	}
	return all
}

// readBound reads the limits on one value. A single value or a list is shorthand for oneOf.
func readBound(n node, option configdef.Option) *bound {
	b, before := &bound{Option: option}, len(n.file.mistakes)
	value := func(n node) string {
		v, err := b.read(strings.TrimSpace(n.text()))
		if err != nil {
			n.failf("%v", err)
		}
		return v
	}
	values := func(into *[]string) func(node) {
		return func(n node) {
			for _, item := range n.choices() {
				*into = append(*into, value(item))
			}
		}
	}
	limit := func(into *string) func(node) {
		return func(n node) {
			if *into = value(n); !b.numeric() {
				n.failf("%s is not a number: use oneOf", b.Name)
			}
		}
	}
	if n.Kind == yaml.MappingNode {
		n.read(fields{
			"min": limit(&b.min), "max": limit(&b.max), "oneOf": values(&b.oneOf), "noneOf": values(&b.noneOf),
			"required": func(n node) { b.required = n.boolean() },
		})
	} else {
		values(&b.oneOf)(n)
	}
	b.lowest, b.highest = b.number(b.min), b.number(b.max)
	if _, possible := b.suggest(""); !possible && b.limitsValue() && len(n.file.mistakes) == before {
		n.failf("no value is %s: correct the limits", b.summary())
	}
	return b
}
