package words

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// Wrap escapes unprintable characters in text (see Line), and wraps the text at word boundaries. The first line begins with
// firstPrefix, and every other line with laterPrefix.
func Wrap(firstPrefix, laterPrefix, text string, width int) string {
	fields := strings.Fields(text)
	for i := range fields {
		// The output may go to a GitHub Actions log, where a line that begins with "::" is run as a command. Line escapes a
		// leading "::". It is applied to each word, because wrapping can put any word at the start of a line.
		fields[i] = Line(fields[i])
	}
	return strings.Join(wrapFields(firstPrefix, laterPrefix, fields, width), "\n") + "\n"
}

func wrapFields(firstPrefix, laterPrefix string, fields []string, width int) (lines []string) {
	line := firstPrefix
	for i, field := range fields {
		switch {
		case i == 0:
			line += field
		case utf8.RuneCountInString(line)+1+utf8.RuneCountInString(field) > width:
			lines = append(lines, line)
			line = laterPrefix + field
		default:
			line += " " + field
		}
	}
	return append(lines, line)
}

// PageWidth is the number of columns of a Page.
const PageWidth = 80

// Page builds a text report for a terminal.
type Page struct{ strings.Builder }

// Paragraph writes text after a prefix, escaped and wrapped to PageWidth. The lines after the first are indented by the
// length of the prefix. Words that are longer than a line are split.
func (p *Page) Paragraph(prefix, text string) {
	var pieces []string
	for word := range strings.FieldsSeq(text) {
		for piece := range slices.Chunk([]rune(Line(word)), PageWidth-len(prefix)) {
			pieces = append(pieces, string(piece))
		}
	}
	p.WriteString(Wrap(prefix, strings.Repeat(" ", len(prefix)), strings.Join(pieces, " "), PageWidth))
}

// Command writes a quoted command line, and wraps it with backslashes. An argument that is longer than a line is not split.
func (p *Page) Command(indent string, quoted ShellLine) {
	const continuation = ` \`
	p.WriteString(strings.Join(wrapFields(indent, indent+"  ", quoted, PageWidth-len(continuation)), continuation+"\n") + "\n")
}
