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

// This file parses the YAML file with an organization's topic policies, whose format is described in
// docs/reference/policies.md. The read functions return no errors. They add each mistake to the file's list, so that all
// mistakes are reported at once.

// Load parses the policy file at path. An empty path means no policies.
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

// Parse reads the list under the top-level key "policies". It ignores other keys, so that it can also read a values file of the
// Helm chart. The error has one line for each mistake, which begins with the file name and the line number.
func Parse(name string, r io.Reader) (Set, error) {
	list, err := findPolicyList(r)
	if err != nil {
		return nil, words.FileError("", name, err)
	}
	root := node{file: &policyFile{name: name}}.child(list, "policies")
	if root.Kind != yaml.SequenceNode {
		root.addMistakef("must be a list, in which each policy begins with - name:")
		return nil, root.file.mistakes[0]
	}
	var set Set
	names := map[string]bool{}
	for _, n := range root.items() {
		p := readPolicy(n)
		switch {
		case len(validation.IsValidLabelValue(p.Name)) > 0 || p.Name == "":
			n.addMistakef("needs a name of at most 63 letters, digits, '-', '_' and '.'")
		case names[p.Name]:
			n.addMistakef("another policy has the name %s: rename one", p.Name)
		}
		set, names[p.Name] = append(set, p), true
	}
	return set, errors.Join(root.file.mistakes...)
}

func findPolicyList(r io.Reader) (*yaml.Node, error) {
	data, err := io.ReadAll(io.LimitReader(r, maxFileSize+1))
	if err != nil {
		return nil, err
	}
	if len(data) > maxFileSize {
		return nil, fmt.Errorf("the file is larger than the limit of %d MiB", maxFileSize>>20)
	}
	var lists []*yaml.Node
	for decoder := yaml.NewDecoder(bytes.NewReader(textfile.ToUTF8(data))); ; {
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
	countDefinition := func(name string) configdef.Option { return configdef.Option{Name: name, Type: configdef.Int, Min: "1"} }
	n.readFields(fieldReaders{
		"name":   func(n node) { p.Name = n.text() },
		"action": func(n node) { p.Warn = n.oneOf("refuse", "warn") == "warn" },
		"help":   func(n node) { p.Help = strings.Join(strings.Fields(n.text()), " ") },
		"match":  func(n node) { p.match = readSelector(n) },
		"except": func(n node) { p.except = readExceptions(n) },
		"topicName": func(n node) {
			var err error
			if p.topicName, err = newNamePattern(n.text()); err != nil {
				n.addMistakef("%v", err)
			}
		},
		"labels":      func(n node) { p.labels = readLabels(n) },
		"partitions":  func(n node) { p.partitions = readBound(n, countDefinition("partitions")) },
		"replicas":    func(n node) { p.replicas = readBound(n, countDefinition("replicas")) },
		"config":      func(n node) { p.configs = readConfigs(n) },
		"otherConfig": func(n node) { p.onlyListedConfigs = n.oneOf("allow", "refuse") == "refuse" },
		"protected":   func(n node) { p.requiresProtection = n.boolean() },
		"budget": func(n node) {
			n.readFields(fieldReaders{"partitions": func(n node) { p.partitionBudget = readBudget(n) }})
		},
	})
	return p
}

// readBudget reads the limit on the total number of partitions in a namespace.
func readBudget(n node) *int64 {
	text, err := (&bound{Option: configdef.Option{Type: configdef.Long, Min: "0"}}).parseValue(n.text())
	if err != nil {
		n.addMistakef("%v", err)
	}
	budget, _ := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	return &budget
}

func readSelector(n node) selector {
	s := selector{labels: map[string]patterns{}}
	n.readFields(fieldReaders{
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

// readExceptions reads the list "except". Each item is either a topic name pattern or a selector.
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
			item.addMistakef("whoever writes a KafkaTopic can set its labels, so labels cannot grant an exception: use topics, namespaces or clusters")
		case len(item.Content) == 0:
			item.addMistakef("would exempt all topics: add topics, namespaces or clusters")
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
	for _, item := range n.nonEmptyItems() {
		if all = append(all, item.text()); !wildcardPattern.MatchString(item.Value) || item.Value == ".*" || strings.HasSuffix(item.Value, "-.*") {
			item.addMistakef(`%s must be a name, in which * stands for any text and ? for one character, as in "team-*"`, words.Quote(item.Value))
		}
	}
	return all
}

func labelKey(key node) string {
	if len(validation.IsQualifiedName(key.Value)) > 0 {
		key.addMistakef("Kubernetes allows no label with this key")
	}
	return key.Value
}

func readLabels(n node) []labelBound {
	var all []labelBound
	for key, value := range n.entries() {
		l := labelBound{key: labelKey(key), required: true}
		readValues := func(n node) {
			for _, item := range n.nonEmptyItems() {
				if l.oneOf = append(l.oneOf, item.text()); item.Value == "" || len(validation.IsValidLabelValue(item.Value)) > 0 {
					item.addMistakef("must be a label value of 1 to 63 letters, digits, '-', '_' and '.'")
				}
			}
		}
		switch value.Kind { //nolint:exhaustive // the others are mistakes
		case yaml.MappingNode:
			value.readFields(fieldReaders{"oneOf": readValues, "required": func(n node) { l.required = n.boolean() }})
		case yaml.SequenceNode:
			readValues(value)
		default:
			value.addMistakef("write {} to require the label, or a list of its allowed values")
		}
		all = append(all, l)
	}
	return all
}

// vendorPrefixes are the prefixes of vendor-specific topic configs.
var vendorPrefixes = []string{"confluent.", "redpanda."}

func readConfigs(n node) []*bound {
	var all []*bound
	for key, value := range n.entries() {
		definition, known := configdef.NewestTopicConfig(key.Value)
		if slices.ContainsFunc(vendorPrefixes, func(prefix string) bool { return strings.HasPrefix(key.Value, prefix) }) {
			definition, known = configdef.Option{Name: key.Value, Type: configdef.String}, true
		}
		if known {
			all = append(all, readBound(value, definition))
			continue
		}
		// The key may be a broker config, such as log.retention.ms. In that case, suggest the corresponding topic config.
		topicConfig, _ := configdef.TopicConfigOfSynonym(key.Value)
		similar, _ := words.NearestSpelling(key.Value, configdef.TopicConfigNames())
		key.addMistakef("Kafka has no such topic config: use %s", cmp.Or(topicConfig.Name, similar, "a name such as retention.ms"))
	}
	return all
}

// readBound reads the limits on one value. A single value or a list is shorthand for oneOf.
func readBound(n node, definition configdef.Option) *bound {
	b, earlierMistakes := &bound{Option: definition}, len(n.file.mistakes)
	readValue := func(n node) string {
		v, err := b.parseValue(strings.TrimSpace(n.text()))
		if err != nil {
			n.addMistakef("%v", err)
		}
		return v
	}
	readListInto := func(into *[]string) func(node) {
		return func(n node) {
			for _, item := range n.nonEmptyItems() {
				*into = append(*into, readValue(item))
			}
		}
	}
	readLimitInto := func(into *string) func(node) {
		return func(n node) {
			if *into = readValue(n); !b.isNumeric() {
				n.addMistakef("%s is not a numeric config, so it cannot have min or max: use oneOf", b.Name)
			}
		}
	}
	if n.Kind == yaml.MappingNode {
		n.readFields(fieldReaders{
			"min": readLimitInto(&b.policyMin), "max": readLimitInto(&b.policyMax),
			"oneOf": readListInto(&b.oneOf), "noneOf": readListInto(&b.noneOf),
			"required": func(n node) { b.required = n.boolean() },
		})
	} else {
		readListInto(&b.oneOf)(n)
	}
	b.lowest, b.highest = b.toNumber(b.policyMin), b.toNumber(b.policyMax)
	if _, isSatisfiable := b.suggest(""); !isSatisfiable && b.limitsValue() && len(n.file.mistakes) == earlierMistakes {
		n.addMistakef("no value satisfies all of the limits (%s): correct the limits", b.describeAllowedValues())
	}
	return b
}
