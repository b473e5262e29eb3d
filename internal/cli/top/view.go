package top

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/sluice-kafka/sluice/internal/words"
)

// This file holds the state of the live view of `sluice top`, and handles the keys. screen.go draws the view.

// tab identifies a tab of the live view.
type tab int

// The tabs, in the order in which they are shown. blindSpotsTab shows text instead of lists: it explains which traffic could not
// be measured reliably.
const (
	overviewTab tab = iota
	brokersTab
	topicsTab
	partitionsTab
	groupsTab
	membersTab
	blindSpotsTab
	tabCount
)

// position is where the user is in the live view. Pressing Enter on a row opens a new position, and Esc returns to the previous
// position.
type position struct {
	// scope is the broker, topic, partition or group to which the view is narrowed. It is zero for the whole cluster.
	scope  scope
	tab    tab
	filter string
	// sortPresses counts the presses of the key s, which cycles through the sort orders. For a list with n columns, 0 sorts by
	// traffic, 1 to n sort by that column, and n+1 sorts by name.
	sortPresses int
	cursor      int
	// followedRow is the row that the cursor stays on when the rows are reordered. It is nil until the user moves the cursor.
	followedRow *row
}

// view is the Bubble Tea model of the live view. It never calls Kafka itself, so that it responds to keys at once. Each new
// measurement of the traffic arrives as a message of the type sample.
type view struct {
	position
	// history is the stack of positions that Esc returns to.
	history       []position
	width, height int
	// isTypingFilter is true while the user is typing a filter.
	isTypingFilter bool

	latestSample sample
	now          time.Time
	trends       trends
	// report is the report for the current scope, and lists holds its rows, filtered and sorted for display.
	report *Report
	lists  []list
}

func newView(opts Options) *view {
	v := &view{width: words.PageWidth, height: 24}
	if selection := opts.scope(); selection != v.scope {
		v.history, v.scope = []position{{}}, selection
	}
	return v
}

// tick is a message that arrives every second, so that the view can show the age of its figures.
type tick time.Time

// Init implements tea.Model.
func (*view) Init() tea.Cmd {
	return tea.Tick(time.Second, func(t time.Time) tea.Msg { return tick(t) })
}

// Update implements tea.Model.
func (v *view) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	switch msg := msg.(type) {
	case tick:
		v.now = time.Time(msg)
		return v, v.Init()
	case tea.WindowSizeMsg:
		v.width, v.height = cmp.Or(msg.Width, v.width), cmp.Or(msg.Height, v.height)
	case sample:
		if v.latestSample.err = msg.err; msg.activity != nil {
			v.latestSample, v.report = msg, nil
			v.trends.add(msg.clusterReport)
		}
	case tea.PasteMsg:
		if v.isTypingFilter {
			v.setFilter(v.filter + strings.TrimSpace(msg.Content))
		}
	case tea.KeyPressMsg:
		switch key := msg.String(); {
		case key == "ctrl+c", key == "q" && !v.isTypingFilter:
			return v, tea.Quit
		case key == "ctrl+z":
			return v, tea.Suspend
		case v.isTypingFilter:
			v.editFilter(msg)
		case v.moveCursor(key):
			return v, nil
		default:
			v.handleKey(key)
		}
	default:
		return v, nil
	}
	v.refreshLists()
	return v, nil
}

func (v *view) editFilter(key tea.KeyPressMsg) {
	switch typed := []rune(v.filter); key.String() {
	case "enter":
		v.isTypingFilter = false
	case "esc":
		v.isTypingFilter = false
		v.setFilter("")
	case "backspace":
		v.setFilter(string(typed[:max(len(typed)-1, 0)]))
	default:
		v.setFilter(v.filter + key.Text)
	}
}

func (v *view) setFilter(text string) { v.filter, v.cursor, v.followedRow = text, 0, nil }

// moveCursor moves the cursor if key is a navigation key, and reports whether it is one.
func (v *view) moveCursor(key string) bool {
	page, rowCount := v.bodyHeight()-1, v.rowCount()
	step, isNavigationKey := map[string]int{
		"up": -1, "k": -1, "down": 1, "j": 1, "pgup": -page, "pgdown": page,
		"home": -rowCount, "g": -rowCount, "end": rowCount, "G": rowCount,
	}[key]
	if isNavigationKey {
		v.cursor = max(min(v.cursor+step, rowCount-1), 0)
		v.followedRow = v.selectedRow()
	}
	return isNavigationKey
}

func (v *view) handleKey(key string) {
	switchTo := func(t tab) { v.position = position{scope: v.scope, tab: (t + tabCount) % tabCount, filter: v.filter} }
	switch key {
	case "1", "2", "3", "4", "5", "6":
		switchTo(tab(key[0] - '1'))
	case "?":
		switchTo(blindSpotsTab)
	case "tab", "right":
		switchTo(v.tab + 1)
	case "shift+tab", "left":
		switchTo(v.tab - 1)
	case "s":
		v.sortPresses, v.cursor, v.followedRow = v.sortPresses+1, 0, nil
	case "/":
		v.isTypingFilter = true
	case "enter":
		if r := v.selectedRow(); r != nil && v.scope.narrowedTo(r.scope) != v.scope {
			v.history = append(v.history, v.position)
			v.position = position{scope: v.scope.narrowedTo(r.scope)}
		}
	case "esc", "backspace":
		switch last := len(v.history) - 1; {
		case v.filter != "":
			v.setFilter("")
		case last >= 0 && v.tab != blindSpotsTab:
			v.position, v.history = v.history[last], v.history[:last]
		default:
			switchTo(overviewTab)
		}
	}
}

// rowCount returns the number of positions that the cursor can have. On blindSpotsTab, the cursor scrolls the text.
func (v *view) rowCount() (n int) {
	if v.tab == blindSpotsTab && v.report != nil {
		return strings.Count(v.report.blindSpotText(), "\n") - v.bodyHeight() + 1
	}
	for _, l := range v.lists {
		n += len(l.rows)
	}
	return n
}

func (v *view) selectedRow() *row {
	index := v.cursor
	for _, l := range v.lists {
		if index < len(l.rows) {
			return new(l.rows[index])
		}
		index -= len(l.rows)
	}
	return nil
}

// refreshLists recomputes v.report and v.lists from the latest sample, for the current scope, tab, filter and sort order. It
// then moves the cursor to wherever v.followedRow is in the new lists.
func (v *view) refreshLists() {
	if v.latestSample.clusterReport == nil {
		return
	}
	if v.report == nil || v.report.scope != v.scope {
		v.report = v.latestSample.report(v.scope)
	}
	v.lists = v.listsOfTab()
	for i := range v.lists {
		if v.tab == overviewTab {
			v.lists[i].columns = v.lists[i].columns[:overviewColumnCount]
		}
		v.lists[i] = v.lists[i].matching(v.filter).sortedBy(v.sortPresses)
	}
	if v.tab == overviewTab {
		v.lists = fitLists(v.lists, v.bodyHeight())
	}
	rowsAbove := 0
	for _, l := range v.lists {
		if i := slices.IndexFunc(l.rows, func(r row) bool {
			return v.followedRow != nil && r.name == v.followedRow.name && r.scope == v.followedRow.scope
		}); i >= 0 {
			v.cursor = rowsAbove + i
		}
		rowsAbove += len(l.rows)
	}
	v.cursor = max(min(v.cursor, v.rowCount()-1), 0)
}

func (v *view) listsOfTab() []list {
	r := v.report
	listBuilders := map[tab]func() list{brokersTab: r.brokerList, topicsTab: r.topicList, partitionsTab: r.partitionList,
		groupsTab: r.groupList, membersTab: r.memberList}
	switch {
	case v.tab == blindSpotsTab:
		return nil
	case v.tab != overviewTab:
		return []list{listBuilders[v.tab]()}
	case v.scope == scope{}:
		return []list{r.brokerList(), r.topicList().withoutIdle(), r.groupList().withoutIdle()}
	}
	// Omit the list of the kind that the scope already selects, such as the topic list when a topic is open.
	selectedNames := map[tab]string{brokersTab: v.scope.broker, topicsTab: v.scope.topic,
		partitionsTab: v.scope.partition, groupsTab: v.scope.group}
	var lists []list
	for _, t := range []tab{groupsTab, membersTab, topicsTab, partitionsTab, brokersTab} {
		if selectedNames[t] == "" {
			lists = append(lists, listBuilders[t]().withoutIdle())
		}
	}
	return lists
}

func (l list) matching(filter string) list {
	if filter = strings.ToLower(filter); filter != "" {
		l.rows = slices.DeleteFunc(l.rows, func(r row) bool { return !strings.Contains(strings.ToLower(r.name), filter) })
	}
	return l
}

// sortedBy sorts the rows as sortPresses says (see position.sortPresses), and adds an arrow to the heading of the sorted column.
// For sortPresses 0, it changes nothing, because the rows are already sorted by traffic.
func (l list) sortedBy(sortPresses int) list {
	byName := func(a, b row) int { return strings.Compare(a.name, b.name) }
	switch i := sortPresses%(len(l.columns)+2) - 1; {
	case i < 0:
	case i == len(l.columns):
		l.title += "▲"
		slices.SortFunc(l.rows, byName)
	default:
		l.columns[i].heading = "▼" + l.columns[i].heading
		slices.SortFunc(l.rows, func(a, b row) int { return cmp.Or(cmp.Compare(b.figures[i], a.figures[i]), byName(a, b)) })
	}
	return l
}

// fitLists truncates the lists so that together they fit into the given number of lines. Each list needs a heading and at least
// one row, and a blank line separates two lists. The lines for rows are handed out to the lists in turn. The title of a
// truncated list shows how many rows are hidden, as in "TOPIC +12".
func fitLists(lists []list, lines int) []list {
	lists = slices.DeleteFunc(lists, func(l list) bool { return len(l.rows) == 0 })
	lists = lists[:min(len(lists), max((lines+1)/3, 1))]
	rowCounts, linesLeft := make([]int, len(lists)), lines-2*len(lists)+1
	for range lines {
		for i, l := range lists {
			if linesLeft > 0 && rowCounts[i] < len(l.rows) {
				rowCounts[i], linesLeft = rowCounts[i]+1, linesLeft-1
			}
		}
	}
	for i := range lists {
		if hidden := len(lists[i].rows) - rowCounts[i]; hidden > 0 {
			lists[i].title += fmt.Sprintf(" +%s", formatRounded(float64(hidden)))
		}
		lists[i].rows = lists[i].rows[:rowCounts[i]]
	}
	return lists
}
