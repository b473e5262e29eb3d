package validate

import (
	"bytes"
	"slices"
)

// Limits for the YAML that simpleYAMLToJSON accepts. They keep the search for duplicate keys fast.
const (
	maxSimpleKeys      = 100
	maxSimpleKeyLength = 200
)

// simpleYAMLToJSON is a fast path for converting YAML to JSON. It handles nested mappings of plain words, integers and quoted
// strings, which is enough for most KafkaTopics, in a fraction of the time of the real parser. It returns nil for all other
// documents.
func simpleYAMLToJSON(text []byte) []byte {
	s := simpleYAMLConverter{json: make([]byte, 0, len(text)+len(text)/4), expectsValue: true}
	for line := range bytes.Lines(text) {
		line = bytes.TrimSuffix(bytes.TrimSuffix(line, []byte("\n")), []byte("\r"))
		content := bytes.TrimLeft(line, " ")
		if !isPrintableASCII(content) || len(content) > 0 && content[0] != '#' && !s.convertField(len(line)-len(content), content) {
			return nil
		}
	}
	if len(s.openMappings) == 0 {
		return nil
	}
	s.closeDeeperThan(-1)
	return s.json
}

// simpleYAMLConverter is the state of simpleYAMLToJSON's line-by-line conversion. json is the output so far.
type simpleYAMLConverter struct {
	json []byte
	// openMappings is the stack of mappings that enclose the next line, and keys are the keys seen so far in those mappings.
	openMappings []simpleMapping
	keys         [][]byte
	// expectsValue is true if the last key had no value on its line, so that either a nested mapping follows, or the value is
	// null.
	expectsValue bool
}

// simpleMapping is a mapping that is still open. indent is the indentation of its keys, and firstKey is the index of its first
// key in simpleYAMLConverter.keys.
type simpleMapping struct{ indent, firstKey int }

// convertField converts one "key: value" line, and reports whether the line is simple enough.
func (s *simpleYAMLConverter) convertField(indent int, content []byte) bool {
	key, value, ok := bytes.Cut(content, []byte(":"))
	if !ok || len(key) > maxSimpleKeyLength || !isWord(key) || len(value) > 0 && value[0] != ' ' || !s.beginKey(indent, key) {
		return false
	}
	s.json = append(append(append(s.json, '"'), key...), '"', ':')
	if comment := bytes.Index(value, []byte(" #")); comment >= 0 {
		value = value[:comment] // if the # is inside quotes, this leaves an unclosed quote, which convertValue refuses
	}
	return s.convertValue(indent, bytes.Trim(value, " "))
}

// convertValue converts the value of a field, and reports whether the value is simple enough.
func (s *simpleYAMLConverter) convertValue(indent int, value []byte) bool {
	switch {
	case len(value) == 0:
		s.expectsValue = true
	case isWord(value):
		s.json = append(append(append(s.json, '"'), value...), '"')
	case value[0] == '{':
		return s.convertFlowMapping(indent, value[1:])
	case value[0] == '\'' && !bytes.ContainsRune(value, '"'):
		return s.convertValue(indent, bytes.ReplaceAll(value, []byte("'"), []byte(`"`)))
	default:
		s.json = append(s.json, value...)
		return isSameInJSON(value)
	}
	return true
}

// convertFlowMapping converts a flow mapping such as {a: b, c: d} as if each field were on its own line. rest is the text after
// the opening brace.
func (s *simpleYAMLConverter) convertFlowMapping(indent int, rest []byte) bool {
	fields, closed := bytes.CutSuffix(rest, []byte("}"))
	if !closed || bytes.ContainsAny(fields, "{#") {
		return false
	}
	s.expectsValue = true
	for field := range bytes.SplitSeq(fields, []byte(",")) {
		if !s.convertField(indent+1, bytes.TrimLeft(field, " ")) || s.expectsValue {
			return false
		}
	}
	s.closeDeeperThan(indent)
	return true
}

// beginKey opens or closes mappings according to the indentation of a key. It returns false if the indentation is inconsistent,
// the key is a duplicate, or there are too many keys.
func (s *simpleYAMLConverter) beginKey(indent int, key []byte) bool {
	if s.expectsValue && (len(s.openMappings) == 0 || indent > s.openMappings[len(s.openMappings)-1].indent) {
		s.json, s.openMappings, s.expectsValue = append(s.json, '{'), append(s.openMappings, simpleMapping{indent, len(s.keys)}), false
	} else {
		s.closeDeeperThan(indent)
		s.json = append(s.json, ',')
	}
	if len(s.openMappings) == 0 || len(s.keys) == maxSimpleKeys {
		return false
	}
	mapping := s.openMappings[len(s.openMappings)-1]
	isDuplicate := slices.ContainsFunc(s.keys[mapping.firstKey:], func(k []byte) bool { return bytes.Equal(k, key) })
	s.keys = append(s.keys, key)
	return mapping.indent == indent && !isDuplicate
}

// closeDeeperThan closes all open mappings that are indented deeper than indent.
func (s *simpleYAMLConverter) closeDeeperThan(indent int) {
	if s.expectsValue {
		s.json, s.expectsValue = append(s.json, "null"...), false
	}
	for n := len(s.openMappings) - 1; n >= 0 && s.openMappings[n].indent > indent; n-- {
		s.json, s.keys, s.openMappings = append(s.json, '}'), s.keys[:s.openMappings[n].firstKey], s.openMappings[:n]
	}
}

func isPrintableASCII(text []byte) bool {
	return !slices.ContainsFunc(text, func(c byte) bool { return c < ' ' || c > '~' })
}

func isLetter(c byte) bool { return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' }

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// nonStringWords are the words that YAML 1.1 reads as booleans or null.
var nonStringWords = bytes.Fields([]byte("y n yes no on off true false null"))

// isWord reports whether YAML reads the unquoted text as a string, and the text has no character that needs escaping or quoting
// in YAML or JSON.
func isWord(text []byte) bool {
	special := func(c byte) bool {
		return !isLetter(c) && !isDigit(c) && c != '.' && c != '-' && c != '_' && c != '/' && c != ','
	}
	return len(text) > 0 && isLetter(text[0]) && !slices.ContainsFunc(text, special) &&
		!slices.ContainsFunc(nonStringWords, func(w []byte) bool { return len(w) == len(text) && bytes.EqualFold(w, text) })
}

// isSameInJSON reports whether a value is a boolean, a quoted string or an integer that means the same in YAML and in JSON.
func isSameInJSON(value []byte) bool {
	const maxDigits = 18 // within int64
	if value[0] == '"' {
		return bytes.IndexAny(value[1:], `"\`) == len(value)-2 && len(value) > 1 && value[len(value)-1] == '"'
	}
	switch string(value) {
	case "true", "false", "0":
		return true
	}
	digits := bytes.TrimPrefix(value, []byte("-"))
	return len(digits) > 0 && len(digits) <= maxDigits && digits[0] != '0' && len(bytes.TrimLeft(digits, "0123456789")) == 0
}
