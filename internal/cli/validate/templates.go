package validate

import (
	"bytes"
	"math"
	"regexp"
	"strings"
)

// Marks stand for the actions of a template that do not give one value.
const (
	markOpen   = "\x01"
	markElse   = "\x02"
	markEnd    = "\x03"
	markFields = "\x04"
)

// closers end the actions of Helm and Go, OpenShift, Jinja, ERB, Terraform and ytt.
var closers = map[string]string{"{{": "}}", "${{": "}}", "{%": "%}", "{#": "#}", "<%": "%>", "%{": "}", "#@": "\n"}

var (
	opener = regexp.MustCompile(`\$?\{\{|\{%|\{#|<%|%\{|#@`)
	word   = regexp.MustCompile(`[\w.][\w.-]*`)
	// noOutput matches comments and assignments.
	noOutput   = regexp.MustCompile(`^(/\*|#|\$\w+\s*:?=|set\s)`)
	manyFields = regexp.MustCompile(`indent\b|(?i:to_?(nice_)?yaml)|^(include|template|import)\s+["'][^"']*\.(ya?ml|j2)`)
	onlyValues = regexp.MustCompile(`^\s*(\$\([\w.-]*\)\s*)+$`)
	headerLine = regexp.MustCompile(`^(apiVersion|kind):`)
)

var keywords = map[string]string{
	"if": markOpen, "range": markOpen, "with": markOpen, "define": markOpen, "block": markOpen, "for": markOpen, "macro": markOpen, "unless": markOpen,
	"else": markElse, "elif": markElse, "elsif": markElse,
	"end": markEnd, "endif": markEnd, "endfor": markEnd, "endmacro": markEnd, "endblock": markEnd, "endwith": markEnd,
}

// templateInComments reports whether a document may be a template although it is valid YAML.
func templateInComments(text []byte) bool {
	return bytes.Contains(text, []byte("#@")) || bytes.Contains(text, []byte("#{"))
}

// withoutTemplate returns what a template gives whatever its values are, on the same lines; nil if the document
// is no template. An action that gives a value becomes a placeholder. What depends on a condition or a loop
// inside the object is left out, and the result is then partial.
func (d *document) withoutTemplate() *document {
	text := replacePlaceholders(markActions(markSections(string(d.text))), asPlaceholder)
	if text == string(d.text) {
		return nil
	}
	lines := strings.Split(text, "\n")
	// A comment of Helm may have begun in an earlier document, and the conditions of ytt need no end.
	partial := strings.Contains(text, "*/") || bytes.Contains(d.text, []byte("#@"))
	branches, ofObject := branchesOf(lines)
	dropped := math.MaxInt // the indentation of what was left out last
	for i, line := range lines {
		content := strings.TrimLeft(strings.ReplaceAll(line, markFields, ""), " ")
		indent := len(line) - len(strings.TrimLeft(line, " "))
		lines[i], partial = strings.ReplaceAll(line, markFields, ""), partial || strings.Contains(line, markFields)
		switch {
		case strings.TrimSpace(content) == "" || content[0] == '#':
			lines[i] = ""
		case onlyValues.MatchString(content):
			lines[i], partial = "", true
		case !ofObject[branches[i]] || indent > dropped:
			lines[i], partial, dropped = "", true, min(dropped, indent)
		default:
			dropped = math.MaxInt
		}
	}
	return &document{line: d.line, text: []byte(strings.Join(lines, "\n")), template: true, partial: partial}
}

// markActions replaces each action with a mark or a placeholder, and keeps its line ends.
func markActions(text string) string {
	var b strings.Builder
	for {
		at := opener.FindStringIndex(text)
		if at == nil {
			break
		}
		open, rest := text[at[0]:at[1]], text[at[1]:]
		action, after, closed := strings.Cut(rest, closers[open])
		if !closed && open != "#@" {
			break
		}
		b.WriteString(text[:at[0]])
		b.WriteString(markOf(open, strings.Trim(action, "-~=+ \t\r\n")))
		b.WriteString(strings.Repeat("\n", strings.Count(rest[:len(rest)-len(after)], "\n")))
		text = after
	}
	return b.String() + text
}

func markOf(open, action string) string {
	switch mark := keywords[word.FindString(action)]; {
	case open == "{#" || noOutput.MatchString(action):
		return ""
	case mark != "" && open != "#@":
		return mark
	case manyFields.MatchString(action):
		return markFields
	}
	return asPlaceholder(action)
}

// asPlaceholder returns a placeholder that YAML allows everywhere, named after the longest word of a string.
func asPlaceholder(text string) string {
	longest := "_"
	for _, w := range word.FindAllString(text, -1) {
		if len(w) >= len(longest) {
			longest = w
		}
	}
	return "$(" + longest + ")"
}

// branchesOf removes the marks of conditions and loops from lines. It returns the number of the branch that each
// line is in, and the branches around the whole object.
func branchesOf(lines []string) (branches []int, ofObject map[int]bool) {
	const control, unclear = markOpen + markElse + markEnd, -1
	var open branchStack
	branches = make([]int, len(lines))
	for i, line := range lines {
		branches[i] = open.innermost()
		if ofObject == nil && headerLine.MatchString(line) {
			ofObject = open.all()
		}
		first, last := strings.IndexAny(line, control), strings.LastIndexAny(line, control)
		if first < 0 {
			continue
		}
		open.follow(line)
		lines[i] = strings.Map(func(r rune) rune {
			if strings.ContainsRune(control, r) {
				return -1
			}
			return r
		}, line)
		switch {
		case strings.TrimSpace(lines[i]) == "":
		case first < last && open.innermost() == branches[i]:
			lines[i] = line[:first] + asPlaceholder("if") + line[last+1:]
		default:
			branches[i] = unclear
		}
	}
	if ofObject == nil {
		ofObject = map[int]bool{0: true}
	}
	return branches, ofObject
}

// branchStack has the numbers of the open branches. Outside of all is number 0.
type branchStack struct {
	open  []int
	count int
}

// follow opens and ends the branches of a line. A branch may have begun in an earlier document.
func (s *branchStack) follow(line string) {
	for _, r := range line {
		mark := string(r)
		if (mark == markElse || mark == markEnd) && len(s.open) > 0 {
			s.open = s.open[:len(s.open)-1]
		}
		if mark == markElse || mark == markOpen {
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
