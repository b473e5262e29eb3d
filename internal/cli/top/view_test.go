package top

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/x/ansi"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// watching returns a view of a cluster whose topics have 20 partitions each, while a consumer group replays an additional topic
// from broker 1.
func watching(t testing.TB, topics int, replayer string) (*view, sample) {
	t.Helper()
	clock := clocktesting.NewFakeClock(time.Now())
	k := simulated.New(clock, simulated.Options{Brokers: []simulated.Broker{{ID: 0}, {ID: 1}, {ID: 2}}})
	for i := range topics {
		name := fmt.Sprint("topic-", i)
		k.Create(name, slices.Repeat([][]int32{{int32(i % 3), int32((i + 1) % 3)}}, 20))
		k.Write(name, 0, int64(1000+i))
		k.Consume(fmt.Sprint("app-", i), simulated.Group{Topics: []string{name}})
	}
	k.Create("archive", [][]int32{{1}}, 1e10)
	k.Consume(replayer, simulated.Group{Topics: []string{"archive"}, Replays: 1e8})
	s := traffic.NewSampler(k, traffic.Options{Window: 30 * time.Second, Clock: clock})
	for range 4 {
		if err := s.Sample(t.Context()); err != nil {
			t.Fatal(err)
		}
		clock.SetTime(s.Next())
	}
	v, latest := newView(Options{}), Command{Kafka: k, Clock: clock}.newObserver().buildSample(t.Context(), s)
	v.Update(latest)
	return v, latest
}

var namedKeys = map[string]rune{"enter": tea.KeyEnter, "esc": tea.KeyEscape, "tab": tea.KeyTab, "backspace": tea.KeyBackspace, "pgdown": tea.KeyPgDown}

// after presses the keys, and returns the resulting screen.
func (v *view) after(keys string) string {
	for key := range strings.FieldsSeq(keys) {
		press := tea.KeyPressMsg{Code: namedKeys[key]}
		if press.Code == 0 {
			press = tea.KeyPressMsg{Code: rune(key[0]), Text: key}
		}
		v.Update(press)
	}
	return v.View().Content
}

func TestKeyPressesInTheLiveViewSelectTheExpectedRow(t *testing.T) {
	for keys, want := range map[string]string{
		"": "1", "enter": "backfill", "enter j": "app-28", "enter enter": "backfill-1@127.0.0.1", "enter esc": "1",
		"3": "archive", "3 s s": "topic-29", "3 G": "topic-0", "4 / C - 7 enter": "topic-7-0", "5 / q esc": "backfill",
	} {
		v, latest := watching(t, 30, "backfill")
		v.after(keys)
		v.Update(latest)
		if screen := ansi.Strip(v.after("")); !strings.Contains(screen, "\n> "+want+" ") {
			t.Errorf("after %q, the cursor is not on %s:\n%s", keys, want, screen)
		}
	}
}

func TestLiveViewAlwaysFitsTheTerminalAndEscapesNames(t *testing.T) {
	r, keys := rand.New(rand.NewPCG(1, 2)), strings.Fields("enter enter esc esc esc tab backspace pgdown j k G s / ? 1 2 3 4 5 6")
	_, latest := watching(t, 5, "\x1b[2J\n"+strings.Repeat("界", 100))
	v := newView(Options{Topic: "archive"})
	for range 2000 {
		switch r.IntN(12) {
		case 0:
			v.Update(tea.WindowSizeMsg{Width: 1 + r.IntN(150), Height: 1 + r.IntN(40)})
		case 1:
			v.Update(latest)
		case 2:
			v.Update(sample{err: errors.New("\x1b[2J")})
		}
		screen := v.after(keys[r.IntN(len(keys))])
		lines := strings.Split(screen, "\n")
		if len(lines) != v.height || strings.Contains(screen, "\x1b[2J") || slices.ContainsFunc(lines, func(l string) bool { return ansi.StringWidth(l) > v.width }) {
			t.Fatalf("in %d by %d:\n%q", v.width, v.height, screen)
		}
	}
}

func TestLiveViewDrawsTheTallestGraphForTheHighestTraffic(t *testing.T) {
	v, _ := watching(t, 30, "backfill")
	for _, keys := range []string{"2", "3", "4", "5", "6"} {
		screen := v.after(keys)
		if got := graphPattern.FindAllString(screen, 3); !slices.Equal(got, []string{"▇", "▁", "▁"}) {
			t.Errorf("list %s has the graphs %q:\n%s", keys, got, screen)
		}
		if !strings.Contains(screen, graphStyle.Styled("▇")) {
			t.Errorf("in list %s, the selection reverses the graph:\n%q", keys, screen)
		}
	}
	if screen := v.after("3 G"); strings.Contains(screen, "▇") || !strings.Contains(screen, "▁") {
		t.Errorf("the last page has a scale of its own:\n%s", screen)
	}
}

// BenchmarkKeys measures the time from keys to the next screen, with 100,000 partitions.
func BenchmarkKeys(b *testing.B) {
	v, latest := watching(b, 5000, "backfill")
	for name, keys := range map[string][2]string{"scroll": {"4", "j"}, "list": {"", "4"}, "sort": {"4", "s"}, "filter": {"4 /", "1"}, "open a broker and leave": {"2", "enter esc"}} {
		b.Run(name, func(b *testing.B) {
			v = newView(Options{})
			v.Update(latest)
			v.after(keys[0])
			for b.Loop() {
				v.after(keys[1])
			}
		})
	}
}
