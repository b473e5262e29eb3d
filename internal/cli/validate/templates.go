package validate

import (
	"bytes"
	"math"
	"regexp"
	"strings"
)

// A template, such as a Helm or Jinja template, is usually not valid YAML. This file strips the template syntax, so that the
// fields that do not depend on the template's values can still be validated.

// A template action is a piece of template syntax, such as {{ if .Values.a }}. Actions that do not produce a single value are
// replaced by these control characters, called marks. The first three stand for the start, the else branch and the end of a
// block. insertedFieldsMark stands for an action that inserts several fields, such as {{ toYaml .Values.config }}.
const (
	blockStartMark     = "\x01"
	elseMark           = "\x02"
	blockEndMark       = "\x03"
	insertedFieldsMark = "\x04"
)

// closingDelimiters maps the opening delimiter of a template action to its closing delimiter, for Helm and Go, OpenShift, Jinja,
// ERB, Terraform and ytt.
var closingDelimiters = map[string]string{"{{": "}}", "${{": "}}", "{%": "%}", "{#": "#}", "<%": "%>", "%{": "}", "#@": "\n"}

var (
	openingDelimiter = regexp.MustCompile(`\$?\{\{|\{%|\{#|<%|%\{|#@`)
	wordPattern      = regexp.MustCompile(`[\w.][\w.-]*`)
	// noOutputAction matches comments and assignments. multiFieldAction matches actions that insert several fields.
	// placeholderOnlyLine matches a line with nothing but placeholders, and headerLine matches a top-level apiVersion or kind.
	noOutputAction      = regexp.MustCompile(`^(/\*|#|\$\w+\s*:?=|set\s)`)
	multiFieldAction    = regexp.MustCompile(`indent\b|(?i:to_?(nice_)?yaml)|^(include|template|import)\s+["'][^"']*\.(ya?ml|j2)`)
	placeholderOnlyLine = regexp.MustCompile(`^\s*(\$\([\w.-]*\)\s*)+$`)
	headerLine          = regexp.MustCompile(`^(apiVersion|kind):`)
)

var marksByKeyword = map[string]string{
	"if": blockStartMark, "range": blockStartMark, "with": blockStartMark, "define": blockStartMark, "block": blockStartMark, "for": blockStartMark, "macro": blockStartMark, "unless": blockStartMark,
	"else": elseMark, "elif": elseMark, "elsif": elseMark,
	"end": blockEndMark, "endif": blockEndMark, "endfor": blockEndMark, "endmacro": blockEndMark, "endblock": blockEndMark, "endwith": blockEndMark,
}

// mayHaveTemplateSyntaxInComments reports whether a document may have template actions that YAML reads as comments, such as those
// of ytt.
func mayHaveTemplateSyntaxInComments(text []byte) bool {
	return bytes.Contains(text, []byte("#@")) || bytes.Contains(text, []byte("#{"))
}

// stripTemplateSyntax returns the part of a template that does not depend on its values, with unchanged line numbers. It returns
// nil if the document is not a template. An action that produces a value becomes a placeholder. Lines that depend on a condition
// or a loop inside the object are dropped, and the result is then partial.
func (d *document) stripTemplateSyntax() *document {
	// Section tags are the conditions and loops of Qute, Handlebars and Mustache, such as {#if a}.
	text := replacePlaceholders(replaceActions(replaceSectionTags(string(d.text))), asPlaceholder)
	if text == string(d.text) {
		return nil
	}
	lines := strings.Split(text, "\n")
	// The result is also partial if the text has the end of a Helm comment, which may have begun in an earlier document, or if
	// the template uses ytt, whose conditions need no end marker. In both cases it is unclear which lines will be rendered.
	partial := strings.Contains(text, "*/") || bytes.Contains(d.text, []byte("#@"))
	branches, enclosesObject := extractBranches(lines)
	droppedIndent := math.MaxInt // the indentation of the block that is being dropped
	for i, line := range lines {
		content := strings.TrimLeft(strings.ReplaceAll(line, insertedFieldsMark, ""), " ")
		indent := len(line) - len(strings.TrimLeft(line, " "))
		lines[i], partial = strings.ReplaceAll(line, insertedFieldsMark, ""), partial || strings.Contains(line, insertedFieldsMark)
		switch {
		case strings.TrimSpace(content) == "" || content[0] == '#':
			lines[i] = ""
		case placeholderOnlyLine.MatchString(content):
			lines[i], partial = "", true
		case !enclosesObject[branches[i]] || indent > droppedIndent:
			lines[i], partial, droppedIndent = "", true, min(droppedIndent, indent)
		default:
			droppedIndent = math.MaxInt
		}
	}
	return &document{line: d.line, text: []byte(strings.Join(lines, "\n")), isTemplate: true, hasDroppedFields: partial}
}

// replaceActions replaces each template action with a mark or a placeholder. It keeps the line breaks within an action.
func replaceActions(text string) string {
	var b strings.Builder
	for {
		at := openingDelimiter.FindStringIndex(text)
		if at == nil {
			break
		}
		delimiter, rest := text[at[0]:at[1]], text[at[1]:]
		action, after, closed := strings.Cut(rest, closingDelimiters[delimiter])
		if !closed && delimiter != "#@" {
			break
		}
		b.WriteString(text[:at[0]])
		b.WriteString(replacementForAction(delimiter, strings.Trim(action, "-~=+ \t\r\n")))
		b.WriteString(strings.Repeat("\n", strings.Count(rest[:len(rest)-len(after)], "\n")))
		text = after
	}
	return b.String() + text
}

// replacementForAction returns the mark or the placeholder that replaces an action, or an empty string if it has no output.
func replacementForAction(delimiter, action string) string {
	switch mark := marksByKeyword[wordPattern.FindString(action)]; {
	case delimiter == "{#" || noOutputAction.MatchString(action):
		return ""
	case mark != "" && delimiter != "#@":
		return mark
	case multiFieldAction.MatchString(action):
		return insertedFieldsMark
	}
	return asPlaceholder(action)
}

// asPlaceholder returns a placeholder of the form $(name), which is valid anywhere in YAML. The name is the longest word in text.
func asPlaceholder(text string) string {
	longest := "_"
	for _, w := range wordPattern.FindAllString(text, -1) {
		if len(w) >= len(longest) {
			longest = w
		}
	}
	return "$(" + longest + ")"
}

// extractBranches removes the marks of conditions and loops from lines, in place. A branch is the body of one if, else or loop,
// and branches are numbered in order. branches[i] is the branch that line i is in, or -1 if that is unclear.
//
// enclosesObject is true for the branches that enclose the whole object, like an if around the entire manifest. Lines in those
// branches are not optional parts of the object.
func extractBranches(lines []string) (branches []int, enclosesObject map[int]bool) {
	const branchMarks, unclear = blockStartMark + elseMark + blockEndMark, -1
	var stack branchStack
	branches = make([]int, len(lines))
	for i, line := range lines {
		branches[i] = stack.innermost()
		if enclosesObject == nil && headerLine.MatchString(line) {
			enclosesObject = stack.all()
		}
		first, last := strings.IndexAny(line, branchMarks), strings.LastIndexAny(line, branchMarks)
		if first < 0 {
			continue
		}
		stack.applyMarks(line)
		lines[i] = strings.Map(func(r rune) rune {
			if strings.ContainsRune(branchMarks, r) {
				return -1
			}
			return r
		}, line)
		switch {
		case strings.TrimSpace(lines[i]) == "":
		case first < last && stack.innermost() == branches[i]:
			lines[i] = line[:first] + asPlaceholder("if") + line[last+1:]
		default:
			branches[i] = unclear
		}
	}
	if enclosesObject == nil {
		enclosesObject = map[int]bool{0: true}
	}
	return branches, enclosesObject
}

// branchStack holds the numbers of the open branches of a template. Text outside of all branches has the number 0.
type branchStack struct {
	open  []int
	count int
}

// applyMarks opens and closes branches according to the marks in a line. An end without a start is ignored, because the branch may
// have begun in an earlier document.
func (s *branchStack) applyMarks(line string) {
	for _, r := range line {
		mark := string(r)
		if (mark == elseMark || mark == blockEndMark) && len(s.open) > 0 {
			s.open = s.open[:len(s.open)-1]
		}
		if mark == elseMark || mark == blockStartMark {
			s.count++
			s.open = append(s.open, s.count)
		}
	}
}

func (s *branchStack) innermost() int {
	if len(s.open) == 0 {
		return 0
	}
	return s.open[len(s.open)-1]
}

func (s *branchStack) all() map[int]bool {
	all := map[int]bool{0: true}
	for _, number := range s.open {
		all[number] = true
	}
	return all
}
