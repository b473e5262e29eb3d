package validate

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v4"
	sigsyaml "sigs.k8s.io/yaml"
)

const ruleSyntax = "manifest-syntax"

// document is one YAML or JSON document of a file.
type document struct {
	line int // the line of the file on which text begins, counted from 1
	text []byte

	// isTemplate is true if the document was a template, such as a Helm template. text is then what remains when the template
	// syntax is removed (see stripTemplateSyntax). hasDroppedFields is true if fields were dropped in the process, such as
	// conditional ones.
	isTemplate, hasDroppedFields bool
	// usedFastYAMLParser is true if the text is plain enough for simpleYAMLToJSON, the fast path for converting YAML to JSON.
	usedFastYAMLParser bool

	// tree is the YAML tree, which is parsed on demand, and only to find line numbers.
	tree *parseResult
}

type parseResult struct {
	root *yaml.Node // nil if the text cannot be parsed
	err  error
}

// splitDocuments splits a file into its documents, and stops once there are more than maxDocuments. As in kubectl, a file that
// begins with a brace is read as a stream of JSON documents. If that fails, it is read as YAML.
func splitDocuments(data []byte) []*document {
	if trimmed := bytes.TrimLeftFunc(data, unicode.IsSpace); len(trimmed) > 0 && trimmed[0] == '{' {
		if json.Valid(data) {
			return []*document{{line: 1, text: data}}
		}
		if docs := jsonValues(json.NewDecoder(bytes.NewReader(data)), data, 1); docs != nil {
			return docs
		}
	}
	return splitYAML(data)
}

// jsonValues returns the remaining values of a decoder as documents, or nil if they are not valid JSON. data is the decoder's
// input, and line is the line of the file on which data begins.
func jsonValues(decoder *json.Decoder, data []byte, line int) []*document {
	var (
		docs        []*document
		raw         json.RawMessage
		countedUpTo int
	)
	for decoder.More() && len(docs) <= maxDocuments {
		if decoder.Decode(&raw) != nil {
			return nil
		}
		start := int(decoder.InputOffset()) - len(raw)
		line += bytes.Count(data[countedUpTo:start], []byte("\n"))
		countedUpTo = start
		docs = append(docs, &document{line: line, text: data[start : start+len(raw)]})
	}
	return docs
}

// splitYAML splits a file at the lines that begin with ---, as kubectl does (YAMLReader in k8s.io/apimachinery pkg/util/yaml),
// and records the line on which each document begins.
func splitYAML(data []byte) []*document {
	var docs []*document
	startLine, lineNumber, begin, end := 1, 0, 0, 0
	flush := func() {
		if text := data[begin:end]; len(bytes.TrimSpace(text)) > 0 {
			docs = append(docs, &document{line: startLine, text: text})
		}
	}
	for line := range bytes.Lines(data) {
		lineNumber++
		if isDocumentSeparator(line) {
			if flush(); len(docs) > maxDocuments {
				return docs
			}
			startLine, begin = lineNumber+1, end+len(line)
		}
		end += len(line)
	}
	flush()
	return docs
}

// isDocumentSeparator reports whether a line ends one document and begins another; nothing
// but a comment may follow the dashes.
func isDocumentSeparator(line []byte) bool {
	rest, ok := bytes.CutPrefix(line, []byte("---"))
	rest = bytes.TrimSpace(rest)
	return ok && (len(rest) == 0 || rest[0] == '#')
}

// toJSON converts the document with the parser that kubectl uses, so that values are interpreted in the same way. hasDuplicateKey
// is true if the document has a duplicate key, in which case the last value is used.
func (d *document) toJSON() (asJSON []byte, hasDuplicateKey bool, err error) {
	if json.Valid(d.text) {
		return d.text, false, nil
	}
	if asJSON = simpleYAMLToJSON(d.text); asJSON != nil {
		d.usedFastYAMLParser = true
		return asJSON, false, nil
	}
	if err = checkAliases(d.text); err != nil {
		return nil, false, err
	}
	asJSON, err = sigsyaml.YAMLToJSONStrict(d.text)
	if err == nil {
		return asJSON, false, nil
	}
	if asJSON, err = sigsyaml.YAMLToJSON(d.text); err == nil {
		return asJSON, true, nil
	}
	return nil, false, err
}

// yamlTree returns the document's YAML tree, for looking up lines, or nil if the document cannot be parsed. It is not safe for
// concurrent use.
func (d *document) yamlTree() *yaml.Node {
	if d.tree == nil {
		var root yaml.Node
		if d.tree = (&parseResult{err: yaml.Load(d.text, &root, yaml.WithV3Defaults())}); d.tree.err == nil {
			d.tree.root = &root
		}
	}
	return d.tree.root
}

// syntaxError returns the line of a syntax error and its explanation. err is the error from toJSON, which uses kubectl's parser.
// That parser reports positions imprecisely, so syntaxError parses the text again with the parser of yamlTree, and prefers the
// second error.
func (d *document) syntaxError(err error) (line int, why string) {
	if errors.Is(err, errAliases) {
		return d.firstLine(), err.Error()
	}
	root := d.yamlTree()
	line, why = d.line, describeConversionError(err)
	var load *yaml.LoadError
	if errors.As(d.tree.err, &load) && load.Mark.Line > 0 {
		line, why = d.line+load.Mark.Line-1, load.Message
	} else if k := findCollectionKey(root, maxDepth); k != nil {
		line, why = d.line+k.Line-1, nonStringKeyProblem
	}
	// If something is missing at the end of the document, the parser reports a position after the last line.
	line = min(line, d.line+bytes.Count(bytes.TrimSpace(d.text), []byte("\n")))
	if at := d.findMarkdownFence(line); at > 0 {
		return at, "not valid YAML: this line is a code fence of Markdown: remove the fences before and after the manifest"
	}
	if at, description := d.findInvisibleCharacter(true); at > 0 {
		return at, "not valid YAML: this line has " + description
	}
	return line, fmt.Sprintf("not valid YAML: %s; correct it, or skip the file with --exclude", why)
}

const nonStringKeyProblem = "keys must be strings"

// describeConversionError says why YAML could not be converted to JSON, without the Go values that the libraries print.
func describeConversionError(err error) string {
	switch text := err.Error(); {
	case errors.As(err, new(*json.UnsupportedValueError)):
		return ".inf and .nan are numbers that Kubernetes does not accept"
	case strings.Contains(text, "map key"): // neither library has a type for this error
		return nonStringKeyProblem
	default:
		return strings.TrimPrefix(strings.TrimSpace(text), "yaml: ")
	}
}

var fence = regexp.MustCompile("^ *(```|~~~)")

// findMarkdownFence returns the first line with a Markdown code fence, or 0 if there is none. An indented fence may be part
// of a string, so it counts only on the first line, or on the line where the parser has failed.
func (d *document) findMarkdownFence(failedAt int) int {
	line, first := d.line, d.firstLine()
	for text := range bytes.Lines(d.text) {
		if (text[0] != ' ' || line == first || line == failedAt) && fence.Match(text) {
			return line
		}
		line++
	}
	return 0
}

// indentOrControlCharacter matches the indentation of a line, and the control characters that YAML does not allow anywhere.
var indentOrControlCharacter = regexp.MustCompile(`^[\s\pZ\p{Cf}-]+|[\x00-\x08\x0b\x0c\x0e-\x1f\x7f]`)

// spaceAfterKey matches a key whose colon is followed by a space or an invisible character.
var spaceAfterKey = regexp.MustCompile(`^[^:#"']*:[\pZ\p{Cf}]`)

// findInvisibleCharacter returns the first line that has an invisible character in its indentation or after a key, or a
// control character anywhere, and a description of that character. It returns 0 if there is no such line.
func (d *document) findInvisibleCharacter(withTabs bool) (line int, description string) {
	line = d.line
	for text := range bytes.Lines(d.text) {
		if bytes.ContainsFunc(text, isInvisible) && len(bytes.Trim(text, " \t\r\n")) > 0 {
			found := bytes.Join(append(indentOrControlCharacter.FindAll(text, -1), spaceAfterKey.Find(text)), nil)
			if !withTabs {
				found = bytes.ReplaceAll(found, []byte("\t"), nil)
			}
			if description = describeInvisibleCharacter(found); description != "" {
				return line, description
			}
		}
		line++
	}
	return 0, ""
}

// findSeparatorMistake detects a malformed or missing --- separator, which makes kubectl stop reading or lose an object. It
// returns the line and an explanation, or 0 if the document has no such mistake.
func (d *document) findSeparatorMistake() (line int, severity Severity, why string) {
	var (
		seen            [3]bool
		firstRepeatLine int // the line of the first repeated key
		repeatedKeys    int
	)
	line = d.line
	for text := range bytes.Lines(d.text) {
		if bytes.HasPrefix(text, []byte("---")) {
			return line, Error, "only a comment can follow the --- between two documents: move the rest to the next line"
		}
		for i, key := range [...]string{"apiVersion:", "kind:", "metadata:"} {
			if bytes.HasPrefix(text, []byte(key)) {
				if seen[i] {
					firstRepeatLine, repeatedKeys = cmp.Or(firstRepeatLine, line), repeatedKeys+1
				}
				seen[i] = true
			}
		}
		line++
	}
	if repeatedKeys < 2 {
		return 0, "", ""
	}
	return firstRepeatLine, Warning, "another object begins here without --- before it, so only one of them is checked and applied: add a line with ---"
}

// findCollectionKey finds a mapping or a list that is used as a key, which YAML allows but JSON does not. The double braces of a
// template are parsed as such a key.
func findCollectionKey(n *yaml.Node, depth int) *yaml.Node {
	if n == nil || depth == 0 {
		return nil
	}
	for i, inner := range n.Content {
		if n.Kind == yaml.MappingNode && i%2 == 0 && (inner.Kind == yaml.MappingNode || inner.Kind == yaml.SequenceNode) {
			return inner
		}
		if k := findCollectionKey(inner, depth-1); k != nil {
			return k
		}
	}
	return nil
}

// firstLine returns the line of the first field. It does not parse the document, because it is called for every document,
// and few of them ever need their YAML tree.
func (d *document) firstLine() int {
	n := 0
	for line := range bytes.Lines(d.text) {
		if line = bytes.TrimSpace(line); len(line) > 0 && line[0] != '#' {
			return d.line + n
		}
		n++
	}
	return d.line
}
