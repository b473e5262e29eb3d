package validate

import (
	"bytes"
	"cmp"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// placeholderForms matches the placeholders that tools replace before a manifest is applied.
var placeholderForms = regexp.MustCompile(strings.Join([]string{
	`\$?\{\{[^{}\n]*\}\}`, `\{%[^%\n]*%\}`, `<%[^%\n]*%>`, // Helm, OpenShift, Jinja, ERB
	`\{#[a-z][^{}\n]*\}`,                   // Qute
	`[$#]\{[^{}\n]+\}#?`, `\$\([^()\n]+\)`, // Flux, envsubst, Terraform, make, pipelines
	`\$[A-Z_][A-Z0-9_]+\b`, `\B\$[a-z_]\w*`, // shell variables, but not Java's Outer$Inner or Event Hubs' $ConnectionString
	`\{[A-Za-z_][\w.-]*\}`, `<[A-Za-z][\w .:/#|-]*>`, // {name} as in format strings; <name> as in docs and Argo CD plugins
	`__[A-Z][A-Z0-9_]*__`, `%%?[A-Z][A-Z0-9_]+%%?`, `@@?[A-Za-z][\w.]+@@?`, // sed, Maven
	`^\(.*\)$`, `^ENC\[`, // Chainsaw (a Kubernetes test tool), SOPS
}, "|"))

// configProvider matches ${provider:path:key}, which Kafka itself resolves. It does not match shell expansions such as
// ${name:-default}, in which an operator or a number follows the colon.
var configProvider = regexp.MustCompile(`^\$\{[a-z][\w.-]*:[^-=?+\d}]`)

// isPlaceholder reports whether a match of placeholderForms is really replaced before the manifest is applied. That is not so for
// references to Kafka's config providers, or for {nodeId} and {nodePodName}, which the operator replaces later.
func isPlaceholder(match string) bool {
	return !configProvider.MatchString(match) && !strings.Contains(match, "{nodeId}") && !strings.Contains(match, "{nodePodName}")
}

func replacePlaceholders(text string, replace func(string) string) string {
	return placeholderForms.ReplaceAllStringFunc(text, func(match string) string {
		if isPlaceholder(match) {
			return replace(match)
		}
		return match
	})
}

// placeholderIn returns the first placeholder in a value, or an empty string. If operatorExpandsBraces is true, the value is in a
// field where the operator itself replaces {name} variables, so that form does not count as a placeholder.
func placeholderIn(value string, operatorExpandsBraces bool) string {
	if !strings.ContainsAny(value, "${<%@([") && !strings.Contains(value, "__") {
		return ""
	}
	for _, match := range placeholderForms.FindAllString(value, -1) {
		if braces := match[0] == '{' && !strings.ContainsAny(match[1:2], "{%#"); isPlaceholder(match) &&
			(!braces || !operatorExpandsBraces) {
			return match
		}
	}
	return ""
}

// operatorExpandsBracesBelow reports whether Sluice or Strimzi itself replaces {name} variables in the values below a key. An
// unknown variable there is a mistake, not the placeholder of another tool.
func operatorExpandsBracesBelow(key string) bool {
	return key == "templatedVolumes" || strings.HasSuffix(key, "templated-volumes") || strings.HasSuffix(key, "Template")
}

// patchDirective matches the directives of a strategic merge patch, such as $patch.
var patchDirective = regexp.MustCompile(`^\$(patch$|retainKeys$|setElementOrder/|deleteFromPrimitiveList/)`)

// maxPlaceholders limits how many placeholders are tracked for one object. An object with more of them is treated as incomplete,
// and is checked only with the rules that look at single values.
const maxPlaceholders = 500

// placeholderScanner walks the parsed content of an object. It records the object's placeholders, and the signs that it is only a
// patch or a test assertion. It also normalizes the content to what kubectl would send.
type placeholderScanner struct {
	incompleteness
	text []byte // the text of the document
	path []string
	// changed is true if the scan has modified the content, so that it no longer matches the original JSON.
	changed bool
	// fieldRemovers maps the path of each placeholder to a function that deletes the enclosing field and returns that field's
	// path.
	fieldRemovers map[string]func() string
}

func (s *placeholderScanner) scanFields(object map[string]any) {
	for key, value := range object {
		if s.recordNonFieldKey(key) {
			delete(object, key)
			s.changed = true
			continue
		}
		s.path = append(s.path, key)
		object[key] = s.scanValue(value, object, len(s.path))
		s.path = s.path[:len(s.path)-1]
	}
}

// recordNonFieldKey records in s a key that is not a field name, but a patch directive, a Chainsaw expression or a placeholder.
// It returns true for such a key, which the caller must then remove.
func (s *placeholderScanner) recordNonFieldKey(key string) bool {
	switch {
	case strings.HasPrefix(key, "$") && patchDirective.MatchString(key):
		s.isPatch = true
	case strings.HasPrefix(key, "(") || strings.HasPrefix(key, "~."): // expressions of Chainsaw
		s.isTestAssertion = true
	case placeholderIn(key, false) != "":
		s.hasPlaceholdersAtUnknownPaths = true
	default:
		return false
	}
	return true
}

// scanValue scans a value and returns its normalized form. parent is the nearest enclosing mapping, and s.path[:depth] is the
// path of the field of parent that holds the value. For the list item spec.roles.0, parent is the spec, and depth is 2.
func (s *placeholderScanner) scanValue(value any, parent map[string]any, depth int) any {
	switch v := value.(type) {
	case float64:
		if v == math.Trunc(v) && math.Abs(v) < 1<<53 { // kubectl sends 12.0 as 12
			s.changed = true
			return int64(v)
		}
	case string:
		s.recordPlaceholder(v, parent, depth)
	case []any:
		for i := range v {
			s.path = append(s.path, strconv.Itoa(i))
			v[i] = s.scanValue(v[i], parent, depth)
			s.path = s.path[:len(s.path)-1]
		}
	case map[string]any:
		if text := s.unquotedPlaceholder(v); text != "" && s.recordPlaceholder(text, parent, depth) {
			s.changed = true
			return text
		}
		s.scanFields(v)
	}
	return value
}

// unquotedPlaceholder recognizes an unquoted placeholder such as {name}, which YAML parses as a mapping, and returns its original
// text. It returns an empty string for any other mapping.
func (s *placeholderScanner) unquotedPlaceholder(object map[string]any) string {
	// Large documents are left out, because the search below reads the whole text for each mapping.
	if len(object) != 1 || len(s.text) > largeDocumentBytes {
		return ""
	}
	for key, value := range object {
		if value == nil && bytes.Contains(s.text, []byte("{"+key+"}")) {
			return "{" + key + "}"
		}
	}
	return ""
}

// recordPlaceholder records the placeholder in a value, and reports whether there is one.
func (s *placeholderScanner) recordPlaceholder(value string, parent map[string]any, depth int) bool {
	text := placeholderIn(value, slices.ContainsFunc(s.path, operatorExpandsBracesBelow))
	if text == "" {
		return false
	}
	if len(s.placeholders) == maxPlaceholders {
		s.hasPlaceholdersAtUnknownPaths = true
		return true
	}
	at, field, key := strings.Join(s.path, "."), strings.Join(s.path[:depth], "."), s.path[depth-1]
	s.placeholders = append(s.placeholders, placeholder{path: at, text: text, affectedSection: sectionAffectedBy(s.path[:depth])})
	s.crossFieldChecksUnreliable, s.clusterUnknown =
		s.crossFieldChecksUnreliable || affectsOtherFields(s.path[:depth]), s.clusterUnknown || at == clusterLabelPath
	if s.fieldRemovers == nil {
		s.fieldRemovers = map[string]func() string{}
	}
	s.fieldRemovers[at] = func() string {
		delete(parent, key)
		return field
	}
	return true
}

// upToFirstListIndex matches a path up to its first list index, such as spec.kafka.listeners.0.
var upToFirstListIndex = regexp.MustCompile(`^.*?\.\d+\b`)

// removeIfPlaceholder is called with the path of a value that has the wrong type, such as a string in spec.partitions. If that
// value is a placeholder, the type is not a mistake. The method then deletes the field, so that the rest of the object can be
// decoded, and returns true.
func (s *placeholderScanner) removeIfPlaceholder(path string) bool {
	remove := s.fieldRemovers[dottedPath(path)]
	if remove == nil {
		return false
	}
	field := remove()
	s.placeholders = append(s.placeholders,
		placeholder{path: field, affectedSection: cmp.Or(upToFirstListIndex.FindString(field), field)})
	s.changed, s.crossFieldChecksUnreliable = true, s.crossFieldChecksUnreliable || field != "spec.partitions" // no other field depends on spec.partitions
	return true
}
