package top

import (
	"fmt"
	"slices"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"github.com/sluice-kafka/sluice/internal/words"
)

// longestName is the maximum length of a name within a sentence. shortestName is the width below which a table never cuts names.
const longestName, shortestName = 40, 12

// layout holds the column widths that the lists of brokers, topics, partitions and groups share, so that they line up. A line
// consists of a name, up to five figures, a graph, and an optional mark such as "? gaps", which says that the figures are
// uncertain.
type layout struct {
	// name is the width of the name column. rest is the width that is left for the graph and the mark together, and marks is the
	// width of the longest mark, including the space before it.
	name, rest, marks int
	figures           [5]int
}

// newLayout computes the column widths for lines that are width wide. It narrows the name column only as far as needed to fit the
// longest mark, or a graph that is minGraph wide.
func newLayout(width, minGraph int, lists []list) layout {
	// These minimum widths fit most values, so that the columns of the live view do not shift between samples.
	l, columns := layout{figures: [5]int{0, 11, 11, 7, 7}}, 0
	for _, list := range lists {
		l.name, columns = max(l.name, len(list.title)+1), max(columns, len(list.columns))
		for i, c := range list.columns {
			l.figures[i] = max(l.figures[i], ansi.StringWidth(c.heading)+1)
		}
		for _, r := range list.rows {
			l.name = max(l.name, ansi.StringWidth(words.Line(r.name)))
			if label := r.marks.label(); label != "" {
				l.marks = max(l.marks, len(label)+1)
			}
		}
	}
	clear(l.figures[columns:])
	for _, w := range l.figures {
		width -= w
	}
	l.name = min(l.name, max(width-2-max(l.marks-1, minGraph), shortestName))
	l.rest = max(width-2-l.name, 0)
	return l
}

func (l layout) heading(of list) string {
	return l.line(of.title, of, func(i int) string { return of.columns[i].heading }, "", "")
}

// lines formats each row of a list as one line. graph draws the bar or the trend for a row.
func (l layout) lines(of list, graph func(row) string) []string {
	lines := shorten(of.rows, l.name)
	for i, r := range of.rows {
		lines[i] = l.line(lines[i], of, func(c int) string { return of.columns[c].format(r.figures[c]) }, graph(r), r.marks.label())
	}
	return lines
}

func (l layout) line(name string, of list, figure func(int) string, graph, mark string) string {
	var b strings.Builder
	b.WriteString(name + strings.Repeat(" ", max(0, l.name-ansi.StringWidth(name))))
	for i, width := range l.figures {
		text := ""
		if i < len(of.columns) {
			text = figure(i)
		}
		fmt.Fprintf(&b, "%*s", width, text)
	}
	return strings.TrimRight(b.String()+"  "+strings.TrimSpace(graph+" "+mark), " ")
}

// shorten cuts the middle out of names that are longer than width. If several names would then look the same, it shows the part
// in which they differ instead.
func shorten(rows []row, width int) []string {
	names, short, alike := make([]string, len(rows)), make([]string, len(rows)), map[string][]string{}
	for i, r := range rows {
		names[i] = words.Line(r.name)
		short[i] = ansi.Truncate(words.CutMiddle(names[i], width), width, "")
		alike[short[i]] = append(alike[short[i]], names[i])
	}
	for _, others := range alike {
		slices.Sort(others)
	}
	for i, name := range names {
		others, shared := alike[short[i]], 0
		at, _ := slices.BinarySearch(others, name)
		for _, neighbor := range others[max(at-1, 0):min(at+2, len(others))] {
			if neighbor != name {
				shared = max(shared, sharedPrefix([]rune(name), []rune(neighbor)))
			}
		}
		if shared > 0 {
			short[i] = ansi.Truncate(words.CutMiddle("…"+string([]rune(name)[max(shared-width/6, 0):]), width), width, "")
		}
	}
	return short
}

func sharedPrefix(a, b []rune) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}
