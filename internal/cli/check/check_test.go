package check

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	testingclock "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/words"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// newCluster assigns the brokers to the racks in turn. Topics have a min.insync.replicas of 2.
func newCluster(brokers int, racks ...string) *simulated.Cluster {
	opts := simulated.Options{Topics: simulated.TopicConfig{MinInSync: 2}}
	for id := range brokers {
		opts.Brokers = append(opts.Brokers, simulated.Broker{ID: int32(id), Rack: racks[id%len(racks)], LogDirs: []simulated.LogDir{{Path: "/data", Total: 100e9}}})
	}
	c := simulated.New(testingclock.NewFakeClock(time.Unix(1e9, 0)), opts)
	c.Create("orders", [][]int32{{0, 1, 2}, {1, 2, 3}}, 0)
	return c
}

func run(t *testing.T, c *simulated.Cluster, opts Options) (string, error) {
	t.Helper()
	if opts.Connection.Program == nil {
		opts.Connection = words.Connection{Program: []string{"sluice"}, Args: []string{"--bootstrap-server", "kafka:9092"}}
	}
	var out strings.Builder
	err := Run(t.Context(), c, opts, &out)
	if c.Writes() > 0 {
		t.Errorf("the check wrote to Kafka: %v", c.Calls())
	}
	return out.String(), err
}

func TestVerdictDistinguishesHealthyAtRiskAndUnreadableClusters(t *testing.T) {
	failing := func(name string) func(*simulated.Cluster) {
		return func(c *simulated.Cluster) {
			c.Fail(func(call simulated.Call) (f simulated.Fault) {
				if call.Name == name {
					f.Err = errors.New("timeout")
				}
				return f
			})
		}
	}
	for _, test := range []struct {
		name               string
		change             func(*simulated.Cluster)
		whole, withoutZero error
	}{
		{"healthy", func(*simulated.Cluster) {}, nil, nil},
		{"a single replica elsewhere", func(c *simulated.Cluster) { c.Create("one", [][]int32{{3}}, 0) }, ErrFailed, nil},
		{"a single replica on the broker", func(c *simulated.Cluster) { c.Create("one", [][]int32{{0}}, 0) }, ErrFailed, ErrFailed},
		{"a leftover throttle", func(c *simulated.Cluster) { c.SetLists("orders", "0:0", "0:3") }, ErrFailed, nil},
		{"a standing throttle", func(c *simulated.Cluster) { c.SetLists("orders", "*", "*") }, nil, nil},
		{"another replica has just died", func(c *simulated.Cluster) { c.Kill(1) }, ErrInconclusive, ErrInconclusive},
		{"another replica is down", func(c *simulated.Cluster) { c.Kill(1); c.Step(time.Minute) }, ErrFailed, ErrFailed},
		{"a hidden topic", func(c *simulated.Cluster) { c.Hide("orders", true) }, ErrInconclusive, ErrInconclusive},
		{"an ACL that hides no existing topic", func(c *simulated.Cluster) { c.Hide("other", true) }, nil, nil},
		{"a hidden topic on a broker that is down", func(c *simulated.Cluster) {
			c.Create("one", [][]int32{{4}}, 0)
			c.Hide("one", true)
			c.Kill(4)
			c.Step(time.Minute)
		}, ErrInconclusive, ErrInconclusive},
		{"unreadable minimums", failing("MinInSyncReplicas"), ErrInconclusive, ErrInconclusive},
		{"unreadable throttles", failing("ThrottledReplicas"), ErrInconclusive, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newCluster(5, "a", "b", "c")
			test.change(c)
			if out, err := run(t, c, Options{}); !errors.Is(err, test.whole) {
				t.Errorf("got %v, want %v\n%s", err, test.whole, out)
			}
			out, err := run(t, c, Options{WithoutBrokers: []int32{0}, Output: FormatJSON})
			if !errors.Is(err, test.withoutZero) || !json.Valid([]byte(out)) || strings.Contains(out, "null") {
				t.Errorf("without broker 0: got %v, want %v\n%s", err, test.withoutZero, out)
			}
		})
	}
}

func TestSimulatingTheLossOfANonexistentBrokerOrRackIsAnError(t *testing.T) {
	for _, racks := range [][]string{{"a", "b", "c"}, {""}} {
		for _, opts := range []Options{{WithoutBrokers: []int32{0, 7}}, {WithoutRack: "B"}} {
			if out, err := run(t, newCluster(4, racks...), opts); out != "" || err == nil || !strings.HasPrefix(err.Error(), "--without-") {
				t.Errorf("%+v: %v\n%s", opts, err, out)
			}
		}
	}
}

func TestExampleOutputInTheCheckGuideIsUpToDate(t *testing.T) {
	manual, err := os.ReadFile("../../../docs/guides/check.md")
	if err != nil {
		t.Fatal(err)
	}
	c := newCluster(4, "a", "b", "c")
	c.Create("clicks", [][]int32{{0, 1, 3}}, 0)
	c.Create("scratch", [][]int32{{2}, {2}}, 0)
	c.Configure("scratch", simulated.TopicConfig{MinInSync: 1})
	c.Fill(1, "/data", 91e9)
	for _, opts := range []Options{{}, {WithoutBrokers: []int32{0, 3}}} {
		opts.Connection = words.Connection{Program: []string{"sluice"}, Args: strings.Fields("my-cluster -n kafka --context prod")}
		out, _ := run(t, c, opts)
		if _, out, _ = strings.Cut(out, ":"); out == "" || !strings.Contains(string(manual), out) {
			t.Errorf("the page does not have:\n%s", out)
		}
	}
}

func TestReportFitsAScreenDespiteManyBrokersAndLongNames(t *testing.T) {
	c := newCluster(60, "a\x1b[2J\n::error::x", strings.Repeat("b", 200), "c\t##[error]")
	for id := range int32(60) {
		c.Create(fmt.Sprint(strings.Repeat("long.", 12), id), [][]int32{{id}}, 0)
	}
	out, _ := run(t, c, Options{})
	if lines := strings.Count(out, "\n"); lines < maxRows || lines > 40 {
		t.Errorf("%d lines:\n%s", lines, out)
	}
	for line := range strings.SplitSeq(out, "\n") {
		if utf8.RuneCountInString(line) > words.PageWidth || strings.ContainsAny(line, "\x1b\t") || strings.HasPrefix(line, "::") || strings.Contains(line, "##[") {
			t.Errorf("%q", line)
		}
	}
}

func TestMinISROfOneIsNeverSuggested(t *testing.T) {
	c := newCluster(4, "")
	c.Create("both", [][]int32{{0, 1}}, 0)
	if out, _ := run(t, c, Options{}); strings.Contains(out, "kafka-configs.sh") {
		t.Error(out)
	}
	c.Configure("orders", simulated.TopicConfig{MinInSync: 3})
	if out, _ := run(t, c, Options{}); !strings.Contains(out, "--topic=orders --add-config min.insync.replicas=2\n") {
		t.Error(out)
	}
}

func TestAddingBrokersIsSuggestedOnlyIfTooFewRemainForTheReplicationFactor(t *testing.T) {
	c := newCluster(4, "a")
	for stopped, needsBrokers := range []bool{false, true} {
		c.Wipe(int32(stopped))
		c.Step(time.Minute)
		if out, _ := run(t, c, Options{Output: FormatJSON}); strings.Contains(out, "add brokers") != needsBrokers {
			t.Errorf("without %d brokers: %s", stopped+1, out)
		}
	}
}

func TestCheckFailsOnlyIfDiskUsageExceedsTheConfiguredLimit(t *testing.T) {
	c := newCluster(4, "a", "b", "c")
	c.Fill(1, "/data", 91e9)
	for limit, want := range map[float64]error{0: ErrFailed, 0.9: ErrFailed, 0.95: nil} {
		if out, err := run(t, c, Options{DiskLimit: limit}); !errors.Is(err, want) {
			t.Errorf("with the limit %v: got %v, want %v\n%s", limit, err, want, out)
		}
	}
}

func TestReportForASingleRackClusterDoesNotMentionRacks(t *testing.T) {
	c := newCluster(4, "a")
	c.Create("one", [][]int32{{3}}, 0)
	if out, err := run(t, c, Options{}); !errors.Is(err, ErrFailed) || strings.Contains(out, "rack") {
		t.Errorf("got %v\n%s", err, out)
	}
}

func TestUnreadDisksAreNotCalledFull(t *testing.T) {
	c := newCluster(4, "")
	c.Create("one", [][]int32{{3}}, 0)
	c.Fail(func(call simulated.Call) (f simulated.Fault) {
		if call.Name == "Replicas" {
			f.Err = errors.New("no such host")
		}
		return f
	})
	if out, _ := run(t, c, Options{Output: FormatJSON}); strings.Contains(out, "No disk") || !strings.Contains(out, "Not all disks could be read") {
		t.Error(out)
	}
}
