package top

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/x/ansi"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file draws the live view of `sluice top`: a header with the tabs, a body with the lists of the selected tab, and a
// footer. The state of the view and the handling of keys are in view.go.

// tabNames are the titles of the tabs, each after the key that selects it. Blind spots are traffic that could not be measured
// reliably.
var tabNames = [tabCount]string{"1 All", "2 Brokers", "3 Topics", "4 Partitions", "5 Groups", "6 Members", "? Blind spots"}

// The styles of the live view. Bubble Tea removes the styles that a terminal does not support, and removes colors if NO_COLOR is
// set, so no information may depend on a style alone.
var (
	bold         = ansi.Style{}.Bold()
	faint        = ansi.Style{}.Faint()
	reversed     = ansi.Style{}.Reverse(true)
	warningStyle = ansi.Style{}.Bold().ForegroundColor(ansi.Yellow)
	graphStyle   = ansi.Style{}.ForegroundColor(ansi.Cyan)
)

// minGraphColumns is the minimum width of a row's traffic graph, in columns.
const minGraphColumns = 6

// staleAfter is how old the figures may get before the header shows a warning such as "(12s ago)".
const staleAfter = 5 * time.Second

// View implements tea.Model.
func (v *view) View() tea.View {
	body := make([]string, v.bodyHeight())
	copy(body, v.body())
	lines := slices.Concat(v.header(), body, v.footer())
	lines = lines[:min(len(lines), v.height)]
	for i := range lines {
		lines[i] = ansi.Truncate(lines[i], v.width, "…")
	}
	screen := tea.NewView(strings.Join(lines, "\n"))
	screen.AltScreen = true
	return screen
}

func (v *view) bodyHeight() int { return max(v.height-len(v.header())-len(v.footer()), 2) }

func (v *view) header() []string {
	status, summary := "Taking the first samples...", ""
	if r := v.report; r != nil {
		// The figures are averages over the sampling window. "mean of 30s, up to 12:00:01" gives its length and its end time.
		status, summary = fmt.Sprintf("mean of %s, up to %s", r.Window.Length().Round(time.Second), r.Window.To.Format(time.TimeOnly)), r.summary()
		if age := v.now.Sub(r.Window.To); age >= staleAfter {
			status += warningStyle.Styled(fmt.Sprintf(" (%s ago)", age.Round(time.Second)))
		}
		status = "Cluster " + words.Line(r.ClusterID) + ": " + status
	}
	var names strings.Builder
	for t, name := range tabNames {
		if tab(t) == v.tab {
			name = reversed.Styled("[" + name + "]")
		}
		names.WriteString(name + "  ")
	}
	return []string{status, bold.Styled(summary), strings.TrimSpace(names.String()), ""}
}

// footer returns the bottom lines of the screen: the verdict, which is the main finding, and the help for the keys. The verdict
// is below the lists, so that the lists do not jump when it takes more or fewer lines.
func (v *view) footer() (lines []string) {
	switch {
	case v.latestSample.err != nil:
		lines = []string{warningStyle.Styled("Waiting for Kafka: " + words.Line(observed.Reason(v.latestSample.err)))}
	case v.report != nil:
		lines = strings.Split(strings.TrimSpace(v.report.Verdict.text()), "\n")
		if reason := v.report.Verdict.Reason; reason != Even && reason != Quiet {
			lines[0] = warningStyle.Styled(lines[0])
		}
	}
	keys := faint.Styled("↑↓ select  Enter open  Esc back  Tab view  s sort  / filter  q quit")
	switch {
	case v.isTypingFilter:
		keys = "Filter: " + words.Line(v.filter) + "_  " + faint.Styled("Enter apply  Esc clear")
	case v.filter != "":
		keys = "Filter: " + words.Line(v.filter) + "  " + keys
	}
	return append(lines, keys)
}

func (v *view) body() (lines []string) {
	switch {
	case v.report == nil:
		return nil
	case v.tab == blindSpotsTab:
		return strings.Split(v.report.blindSpotText(), "\n")[v.cursor:]
	case v.rowCount() == 0:
		return []string{"  Nothing to list here."}
	}
	// Format only the page of rows that contains the cursor, so that drawing stays fast with very many rows.
	lists, rowIndex := slices.Clone(v.lists), 0
	if page := v.bodyHeight() - 1; v.tab != overviewTab {
		rowIndex = v.cursor / page * page
		lists[0].rows = lists[0].rows[rowIndex:min(rowIndex+page, len(lists[0].rows))]
	}
	l := newLayout(v.width-2, minGraphColumns, lists)
	// r.marks are the reasons why the figures of a row are uncertain. Such a row ends in a label such as "? no answer", which
	// takes its room from the graph.
	graph := func(r row) string {
		if label := r.marks.label(); label != "" {
			return v.trends.graph(r, max(l.graphAndMarkWidth-len(label)-1, 0), l.graphAndMarkWidth)
		}
		return v.trends.graph(r, l.graphAndMarkWidth, l.graphAndMarkWidth)
	}
	for _, list := range lists {
		lines = append(lines, "  "+bold.Styled(l.formatHeading(list)))
		for _, line := range l.formatRows(list, graph) {
			lines, rowIndex = append(lines, styleRow(line, rowIndex == v.cursor)), rowIndex+1
		}
		lines = append(lines, "")
	}
	return lines
}

// styleRow colors the graph of a row, and highlights the row if it is selected. The graph is not highlighted, because reversed
// colors would make a full graph look empty.
func styleRow(line string, selected bool) string {
	text, rest := line, ""
	if match := graphPattern.FindStringIndex(line); match != nil {
		text, rest = line[:match[0]], graphPattern.ReplaceAllStringFunc(line[match[0]:], graphStyle.Styled)
	}
	if selected {
		return reversed.Styled("> "+text) + rest
	}
	return "  " + text + rest
}

// graphPattern matches the block characters that make up a graph.
var graphPattern = regexp.MustCompile(`[▁-█]+`)
