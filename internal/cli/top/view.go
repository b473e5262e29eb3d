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

// tab identifies a tab of the live view.
type tab int

// The tabs, in the order in which they are shown. The last constant, tabs, is their number.
const (
	overview tab = iota
	brokers
	topics
	partitions
	groups
	members
	blindSpots
	tabs
)

// place is the user's position in the live view: what it is narrowed to, the tab, the filter, the sort order and the cursor.
// Pressing Enter on a row narrows the view to that broker, topic, partition or group, which is a new place.
type place struct {
	scope  scope
	tab    tab
	filter string
	// order selects the sort key: 0 sorts by traffic, 1 to n sort by that column, and n+1 sorts by name.
	order  int
	cursor int
	// pinned is the row that the cursor follows when the rows are reordered. It is nil until the user moves the cursor.
	pinned *row
}

// view is the Bubble Tea model of the live view. It never calls Kafka itself: samples arrive as messages, so keys respond at
// once.
type view struct {
	place
	// above is the stack of places that Esc returns to.
	above         []place
	width, height int
	// typing is true while the user is typing a filter.
	typing bool

	latest sample
	now    time.Time
	trends trends
	// report is the report for the current scope, and lists holds its rows, filtered and sorted for display.
	report *Report
	lists  []list
}

func newView(opts Options) *view {
	v := &view{width: words.PageWidth, height: 24}
	if in := opts.scope(); in != v.scope {
		v.above, v.scope = []place{{}}, in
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
		if v.latest.err = msg.err; msg.activity != nil {
			v.latest, v.report = msg, nil
			v.trends.add(msg.whole)
		}
	case tea.PasteMsg:
		if v.typing {
			v.setFilter(v.filter + strings.TrimSpace(msg.Content))
		}
	case tea.KeyPressMsg:
		switch key := msg.String(); {
		case key == "ctrl+c", key == "q" && !v.typing:
			return v, tea.Quit
		case key == "ctrl+z":
			return v, tea.Suspend
		case v.typing:
			v.typeKey(msg)
		case v.move(key):
			return v, nil
		default:
			v.press(key)
		}
	default:
		return v, nil
	}
	v.selectRows()
	return v, nil
}

func (v *view) typeKey(key tea.KeyPressMsg) {
	switch typed := []rune(v.filter); key.String() {
	case "enter":
		v.typing = false
	case "esc":
		v.typing = false
		v.setFilter("")
	case "backspace":
		v.setFilter(string(typed[:max(len(typed)-1, 0)]))
	default:
		v.setFilter(v.filter + key.Text)
	}
}

func (v *view) setFilter(text string) { v.filter, v.cursor, v.pinned = text, 0, nil }

// move moves the cursor if key is a navigation key, and reports whether it is one.
func (v *view) move(key string) bool {
	page, all := v.bodyHeight()-1, v.rowCount()
	step, moves := map[string]int{"up": -1, "k": -1, "down": 1, "j": 1, "pgup": -page, "pgdown": page, "home": -all, "g": -all, "end": all, "G": all}[key]
	if moves {
		v.cursor = max(min(v.cursor+step, all-1), 0)
		v.pinned = v.selected()
	}
	return moves
}

func (v *view) press(key string) {
	switchTo := func(t tab) { v.place = place{scope: v.scope, tab: (t + tabs) % tabs, filter: v.filter} }
	switch key {
	case "1", "2", "3", "4", "5", "6":
		switchTo(tab(key[0] - '1'))
	case "?":
		switchTo(blindSpots)
	case "tab", "right":
		switchTo(v.tab + 1)
	case "shift+tab", "left":
		switchTo(v.tab - 1)
	case "s":
		v.order, v.cursor, v.pinned = v.order+1, 0, nil
	case "/":
		v.typing = true
	case "enter":
		if r := v.selected(); r != nil && v.scope.with(r.opens) != v.scope {
			v.above = append(v.above, v.place)
			v.place = place{scope: v.scope.with(r.opens)}
		}
	case "esc", "backspace":
		switch last := len(v.above) - 1; {
		case v.filter != "":
			v.setFilter("")
		case last >= 0 && v.tab != blindSpots:
			v.place, v.above = v.above[last], v.above[:last]
		default:
			switchTo(overview)
		}
	}
}

func (v *view) rowCount() (n int) {
	if v.tab == blindSpots && v.report != nil {
		return strings.Count(v.report.blindSpotText(), "\n") - v.bodyHeight() + 1
	}
	for _, l := range v.lists {
		n += len(l.rows)
	}
	return n
}

func (v *view) selected() *row {
	at := v.cursor
	for _, l := range v.lists {
		if at < len(l.rows) {
			return new(l.rows[at])
		}
		at -= len(l.rows)
	}
	return nil
}

// selectRows recomputes v.report and v.lists from the latest sample, for the current scope, tab, filter and sort order. It then
// moves the cursor to the new position of the pinned row.
func (v *view) selectRows() {
	if v.latest.whole == nil {
		return
	}
	if v.report == nil || v.report.scope != v.scope {
		v.report = v.latest.report(v.scope)
	}
	v.lists = v.listsOfTab()
	for i := range v.lists {
		if v.tab == overview {
			v.lists[i].columns = v.lists[i].columns[:sharedColumns]
		}
		v.lists[i] = v.lists[i].matching(v.filter).sortedBy(v.order)
	}
	if v.tab == overview {
		v.lists = shareLines(v.lists, v.bodyHeight())
	}
	before := 0
	for _, l := range v.lists {
		if i := slices.IndexFunc(l.rows, func(r row) bool { return v.pinned != nil && r.name == v.pinned.name && r.opens == v.pinned.opens }); i >= 0 {
			v.cursor = before + i
		}
		before += len(l.rows)
	}
	v.cursor = max(min(v.cursor, v.rowCount()-1), 0)
}

func (v *view) listsOfTab() []list {
	r := v.report
	of := map[tab]func() list{brokers: r.brokerList, topics: r.topicList, partitions: r.partitionList, groups: r.groupList, members: r.memberList}
	switch {
	case v.tab == blindSpots:
		return nil
	case v.tab != overview:
		return []list{of[v.tab]()}
	case v.scope == scope{}:
		return []list{r.brokerList(), r.topicList().withoutIdle(), r.groupList().withoutIdle()}
	}
	// Omit the list of the kind that the scope already selects, such as the topic list when a topic is open.
	open := map[tab]string{brokers: v.scope.broker, topics: v.scope.topic, partitions: v.scope.partition, groups: v.scope.group}
	var lists []list
	for _, t := range []tab{groups, members, topics, partitions, brokers} {
		if open[t] == "" {
			lists = append(lists, of[t]().withoutIdle())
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

// sortedBy sorts the rows by the key that order selects (see place.order), and marks that key in the heading. For order 0 it
// changes nothing, because the rows are already sorted by traffic.
func (l list) sortedBy(order int) list {
	byName := func(a, b row) int { return strings.Compare(a.name, b.name) }
	switch i := order%(len(l.columns)+2) - 1; {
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

// shareLines truncates the lists so that they fit into the given number of lines, including their headings and separating lines.
func shareLines(lists []list, lines int) []list {
	lists = slices.DeleteFunc(lists, func(l list) bool { return len(l.rows) == 0 })
	lists = lists[:min(len(lists), max((lines+1)/3, 1))]
	shown, left := make([]int, len(lists)), lines-2*len(lists)+1
	for range lines {
		for i, l := range lists {
			if left > 0 && shown[i] < len(l.rows) {
				shown[i], left = shown[i]+1, left-1
			}
		}
	}
	for i := range lists {
		if hidden := len(lists[i].rows) - shown[i]; hidden > 0 {
			lists[i].title += fmt.Sprintf(" +%s", roughly(float64(hidden)))
		}
		lists[i].rows = lists[i].rows[:shown[i]]
	}
	return lists
}
