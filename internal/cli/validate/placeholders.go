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

// placeholderForms are what tools replace before a manifest is applied.
var placeholderForms = regexp.MustCompile(strings.Join([]string{
	`\$?\{\{[^{}\n]*\}\}`, `\{%[^%\n]*%\}`, `<%[^%\n]*%>`, // Helm, OpenShift, Jinja, ERB
	`\{#[a-z][^{}\n]*\}`,                   // Qute
	`[$#]\{[^{}\n]+\}#?`, `\$\([^()\n]+\)`, // Flux, envsubst, Terraform, make, pipelines
	`\$[A-Z_][A-Z0-9_]+\b`, `\B\$[a-z_]\w*`, // shells; Outer$Inner is a class of Java, $ConnectionString a user of Event Hubs
	`\{[A-Za-z_][\w.-]*\}`, `<[A-Za-z][\w .:/#|-]*>`, // format strings, manuals, Argo CD's plugins
	`__[A-Z][A-Z0-9_]*__`, `%%?[A-Z][A-Z0-9_]+%%?`, `@@?[A-Za-z][\w.]+@@?`, // sed, Maven
	`^\(.*\)$`, `^ENC\[`, // Chainsaw, SOPS
}, "|"))

// configProvider matches ${provider:path:key}, which Kafka itself replaces. In a shell, an operator or a
// number follows the colon.
var configProvider = regexp.MustCompile(`^\$\{[a-z][\w.-]*:[^-=?+\d}]`)

// isPlaceholder tells the matches of placeholderForms from values that reach the cluster as they are.
func isPlaceholder(match string) bool {
	return !configProvider.MatchString(match) && !strings.Contains(match, "{nodeId}") && !strings.Contains(match, "{nodePodName}")
}

func replacePlaceholders(text string, with func(string) string) string {
	return placeholderForms.ReplaceAllStringFunc(text, func(match string) string {
		if isPlaceholder(match) {
			return with(match)
		}
		return match
	})
}

// placeholderIn returns the first placeholder of a value, or nothing. With ownBraces, {name} is not one.
func placeholderIn(value string, ownBraces bool) string {
	if !strings.ContainsAny(value, "${<%@([") && !strings.Contains(value, "__") {
		return ""
	}
	for _, match := range placeholderForms.FindAllString(value, -1) {
		if braces := match[0] == '{' && !strings.ContainsAny(match[1:2], "{%#"); isPlaceholder(match) && (!braces || !ownBraces) {
			return match
		}
	}
	return ""
}

// hasOwnBraces reports whether Sluice or Strimzi replaces braces below a key, so that others are mistakes.
func hasOwnBraces(key string) bool {
	return key == "templatedVolumes" || strings.HasSuffix(key, "templated-volumes") || strings.HasSuffix(key, "Template")
}

// patchDirective matches the keys of a strategic merge patch.
var patchDirective = regexp.MustCompile(`^\$(patch$|retainKeys$|setElementOrder/|deleteFromPrimitiveList/)`)

// maxPlaceholders bounds the work for one object. One with more counts as partial.
const maxPlaceholders = 500

// scan goes through the content of an object, to find its gaps and to make it what kubectl would send.
type scan struct {
	gaps
	text []byte // of the document
	path []string
	// changed reports that the content is no longer that of the JSON.
	changed bool
	// remove has, by the path of a placeholder, how to remove its field. It returns the path of that.
	remove map[string]func() string
}

func (s *scan) fields(object map[string]any) {
	for key, value := range object {
		if s.dropsKey(key) {
			delete(object, key)
			s.changed = true
			continue
		}
		s.path = append(s.path, key)
		object[key] = s.value(value, object, len(s.path))
		s.path = s.path[:len(s.path)-1]
	}
}

// dropsKey reports whether a key is no field, but says something to a tool.
func (s *scan) dropsKey(key string) bool {
	switch {
	case strings.HasPrefix(key, "$") && patchDirective.MatchString(key):
		s.patch = true
	case strings.HasPrefix(key, "(") || strings.HasPrefix(key, "~."): // expressions of Chainsaw
		s.assertion = true
	case placeholderIn(key, false) != "":
		s.keys = true
	default:
		return false
	}
	return true
}

// value returns what replaces a value. It is, or is in, the field of parent that has the first depth parts of the path.
func (s *scan) value(value any, parent map[string]any, depth int) any {
	switch v := value.(type) {
	case float64:
		if v == math.Trunc(v) && math.Abs(v) < 1<<53 { // kubectl sends 12.0 as 12
			s.changed = true
			return int64(v)
		}
	case string:
		s.note(v, parent, depth)
	case []any:
		for i := range v {
			s.path = append(s.path, strconv.Itoa(i))
			v[i] = s.value(v[i], parent, depth)
			s.path = s.path[:len(s.path)-1]
		}
	case map[string]any:
		if text := s.inBraces(v); text != "" && s.note(text, parent, depth) {
			s.changed = true
			return text
		}
		s.fields(v)
	}
	return value
}

// inBraces returns {name} for the object that YAML makes of it.
func (s *scan) inBraces(object map[string]any) string {
	if len(object) != 1 || len(s.text) > longList {
		return ""
	}
	for key, value := range object {
		if value == nil && bytes.Contains(s.text, []byte("{"+key+"}")) {
			return "{" + key + "}"
		}
	}
	return ""
}

// note records the placeholder of a value, if it has one.
func (s *scan) note(value string, parent map[string]any, depth int) bool {
	text := placeholderIn(value, slices.ContainsFunc(s.path, hasOwnBraces))
	if text == "" {
		return false
	}
	if len(s.placeholders) == maxPlaceholders {
		s.keys = true
		return true
	}
	at, field, key := strings.Join(s.path, "."), strings.Join(s.path[:depth], "."), s.path[depth-1]
	s.placeholders = append(s.placeholders, placeholder{at: at, text: text, affects: affected(s.path[:depth])})
	s.vague, s.unplaced = s.vague || decides(s.path[:depth]), s.unplaced || at == clusterLabel
	if s.remove == nil {
		s.remove = map[string]func() string{}
	}
	s.remove[at] = func() string {
		delete(parent, key)
		return field
	}
	return true
}

// firstItem matches a path up to its first index, as that of a listener.
var firstItem = regexp.MustCompile(`^.*?\.\d+\b`)

// removeAt removes the field of a placeholder that stands where no string can, and reports whether there is one.
func (s *scan) removeAt(path string) bool {
	remove := s.remove[dotted(path)]
	if remove == nil {
		return false
	}
	field := remove()
	s.placeholders = append(s.placeholders, placeholder{at: field, affects: cmp.Or(firstItem.FindString(field), field)})
	s.changed, s.vague = true, s.vague || field != "spec.partitions" // on which nothing else depends
	return true
}
