package top

import (
	"fmt"
	"slices"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"github.com/sluice-kafka/sluice/internal/words"
)

// maxNameInSentence is the maximum length of a name within a sentence. minNameWidth is the width below which a table never cuts
// names.
const maxNameInSentence, minNameWidth = 40, 12

// layout holds the column widths that the lists of brokers, topics, partitions and groups share, so that they line up. A line
// consists of a name, up to five numeric columns (the figures), a graph, and an optional mark. The mark is a short label, which
// warns that the figures are uncertain. For example, "? no answer" means that a broker did not respond.
type layout struct {
	// graphAndMarkWidth is the width that is left after the name and the figures. markWidth is the width of the longest mark,
	// including the space before it.
	nameWidth, graphAndMarkWidth, markWidth int
	figureWidths                            [5]int
}

// newLayout computes the column widths for lines of the given total width. The name column is as wide as the longest name,
// unless that leaves too little room for the longest mark, or for a graph of minGraphWidth.
func newLayout(width, minGraphWidth int, lists []list) layout {
	// These minimum widths fit most values, so that the columns of the live view do not shift between samples.
	l, columns := layout{figureWidths: [5]int{0, 11, 11, 7, 7}}, 0
	for _, list := range lists {
		l.nameWidth, columns = max(l.nameWidth, len(list.title)+1), max(columns, len(list.columns))
		for i, c := range list.columns {
			l.figureWidths[i] = max(l.figureWidths[i], ansi.StringWidth(c.heading)+1)
		}
		for _, r := range list.rows {
			l.nameWidth = max(l.nameWidth, ansi.StringWidth(words.Line(r.name)))
			if label := r.marks.label(); label != "" {
				l.markWidth = max(l.markWidth, len(label)+1)
			}
		}
	}
	clear(l.figureWidths[columns:])
	for _, w := range l.figureWidths {
		width -= w
	}
	l.nameWidth = min(l.nameWidth, max(width-2-max(l.markWidth-1, minGraphWidth), minNameWidth))
	l.graphAndMarkWidth = max(width-2-l.nameWidth, 0)
	return l
}

func (l layout) formatHeading(table list) string {
	return l.formatLine(table.title, table, func(i int) string { return table.columns[i].heading }, "", "")
}

// formatRows formats each row of a list as one line. graph draws the bar or the trend for a row.
func (l layout) formatRows(table list, graph func(row) string) []string {
	lines := shortenNames(table.rows, l.nameWidth)
	for i, r := range table.rows {
		lines[i] = l.formatLine(lines[i], table, func(c int) string { return table.columns[c].format(r.figures[c]) }, graph(r), r.marks.label())
	}
	return lines
}

func (l layout) formatLine(name string, table list, figure func(int) string, graph, mark string) string {
	var b strings.Builder
	b.WriteString(name + strings.Repeat(" ", max(0, l.nameWidth-ansi.StringWidth(name))))
	for i, width := range l.figureWidths {
		text := ""
		if i < len(table.columns) {
			text = figure(i)
		}
		fmt.Fprintf(&b, "%*s", width, text)
	}
	return strings.TrimRight(b.String()+"  "+strings.TrimSpace(graph+" "+mark), " ")
}

// shortenNames returns the names of the rows, and cuts the middle out of those that are longer than width. Names that differ
// only in the middle would then look the same. For such names, it drops the common beginning instead, so that
// "orders-europe-west-events" and "orders-europe-east-events" start shortly before "west" and "east".
func shortenNames(rows []row, width int) []string {
	names, short, namesByShortForm := make([]string, len(rows)), make([]string, len(rows)), map[string][]string{}
	for i, r := range rows {
		names[i] = words.Line(r.name)
		short[i] = ansi.Truncate(words.CutMiddle(names[i], width), width, "")
		namesByShortForm[short[i]] = append(namesByShortForm[short[i]], names[i])
	}
	for _, lookalikes := range namesByShortForm {
		slices.Sort(lookalikes)
	}
	for i, name := range names {
		lookalikes, prefixLength := namesByShortForm[short[i]], 0
		index, _ := slices.BinarySearch(lookalikes, name)
		// In a sorted list, the name with the longest common prefix is always a direct neighbor.
		for _, neighbor := range lookalikes[max(index-1, 0):min(index+2, len(lookalikes))] {
			if neighbor != name {
				prefixLength = max(prefixLength, commonPrefixLength([]rune(name), []rune(neighbor)))
			}
		}
		if prefixLength > 0 {
			short[i] = ansi.Truncate(words.CutMiddle("…"+string([]rune(name)[max(prefixLength-width/6, 0):]), width), width, "")
		}
	}
	return short
}

func commonPrefixLength(a, b []rune) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}
