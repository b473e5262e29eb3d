package proposal_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"golang.org/x/text/encoding/unicode"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/stored"
)

const (
	goodEntry = `{"topic":"a","partition":0,"replicas":[1,2],"log_dirs":["any","/b"]}`
	goodFile  = `{"version":1,"partitions":[` + goodEntry + `]}`
	generated = "Current partition replica assignment\n" + `{"version":1,"partitions":[{"topic":"a","partition":0,"replicas":[3]}]}` +
		"\n\nProposed partition reassignment configuration\n" + goodFile + "\n"
)

func TestReassignmentFileIsReadInEverySupportedFormat(t *testing.T) {
	want := []proposal.Target{{Topic: "a", Replicas: []int32{1, 2}, LogDirs: map[int32]string{2: "/b"}}}
	written, err := proposal.KafkaJSON(want)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{goodFile, generated, string(written), `{"comment":"no version","author":null,"tool":{"flags":[null]},"partitions":[` + goodEntry + `]}`} {
		got, err := proposal.ReadUserPlan(strings.NewReader(text))
		if err != nil || !cmp.Equal(got.TargetAssignments, want) || got.Generated != (text == generated) {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}
}

func TestMalformedPlanOrReassignmentFileIsRefusedWithTheCause(t *testing.T) {
	second := func(entry string) string { return `{"partitions":[` + goodEntry + "," + entry + `]}` }
	step := func(fields string) string {
		return `{"clusterID":"c","operation":{"mode":"full"},"steps":[` + "\n" + `{"topic":"a","topicID":"",` + fields + `}]}`
	}
	for _, c := range [][2]string{
		{" \n", "it is empty"},
		{"[]", "not a JSON object"},
		{"// reviewed\n" + goodFile, `not a JSON object, but begins with "// reviewe…"`},
		{"\x01\x1f\x8b\x08", "give it with --plan"},
		{`{"topics":[{"topic":"a"}]}`, `neither "steps" nor "partitions"`},
		{`{"version":2,"partitions":[]}`, `"version" is 2`},
		{`{"partitions":[]}`, `"partitions" is empty`},
		{`{"partitions":null}`, `line 1: "partitions" is null`},
		{`{"partitions":{}}`, `"partitions" has an object where a list belongs`},
		{"{\n\"partitions\":[\n" + goodEntry + ",]}", "line 3 is not valid JSON"},
		{goodFile[:40], "line 1: the file ends in the middle"},
		{goodFile + "\n" + goodFile, "line 2: more follows"},
		{strings.TrimSuffix(generated, "\n"+goodFile+"\n"), "line 4: the file ends before its JSON begins"},
		{generated + generated, "without exactly one proposed assignment"},
		{"Current partition replica assignment\n\n" + goodFile + "\n\nSave this", "without exactly one proposed assignment"},
		{second(goodEntry), "entry 2 (a-0): entry 1 has the same partition"},
		{second(`{"topic":"b","partition":1,"replicas":[1,2,1]}`), "entry 2 (b-1): broker 1 is named twice"},
		{second(`{"topic":"b","partition":1,"replicas":[]}`), `entry 2 (b-1): "replicas" is empty`},
		{second(`{"topic":"b","partition":1,"replicas":[1,null]}`), `entry 2 of "partitions": "replicas" contains null`},
		{second(`{"topic":"b","replicas":[1]}`), `entry 2 of "partitions": "partition" is missing`},
		{second(`{"partition":1,"replicas":[1]}`), `"topic" is missing`},
		{second(`{"topic":"b","partition":1,"replicas":[1],"log_dirs":[]}`), `entry 2 (b-1): "replicas" has 1 items and "log_dirs" has 0`},
		{second(`{"topic":"b","partition":1,"replicas":[1],"log_dirs":[null]}`), `entry 2 of "partitions": "log_dirs" contains null`},
		{second(`{"topic":"b","partition":1,"replicas":[1],"log_dirs":[""]}`), "entry 2 (b-1): the log directory for broker 1 is an empty string"},
		{second(`{"topic":"b","partition":1,"replicas":[1],"logdirs":["/a"]}`), `entry 2 of "partitions": unknown field "logdirs"`},
		{second(`{"topic":"b","partition":1,"replicas":["1"]}`), `entry 2 of "partitions": "replicas" has a string where a whole number`},
		{second(`{"topic":"b","partition":4294967297,"replicas":[1]}`), `"partition" has 4294967297 where a whole number of up to 32 bits belongs`},
		{second(`{"topic":"b","partition":1,"replicas":[` + strings.Repeat("1,", 100) + `1]}`), "the limit is 100"},
		{second(`{"topic":"` + strings.Repeat("b", 40_000) + `","partition":0,"replicas":[1]}`), "the limit of 32 KiB"},
		{second(strings.Repeat(goodEntry+",", 200_000) + goodEntry), "more than 200000 entries"},
		{second(strings.Repeat(goodEntry+",", 11) + goodEntry), "and 2 more"},
		{`{"clusterID":"c","steps":[],"operation":{"mode":"remove-brokers"}}`, `"operation" is not one`},
		{`{"clusterID":"c","steps":[],"operation":{"mode":"remove-disks","disks":{"1":["\u001b[2J"]}}}`, `"operation" is not one`},
		{step(`"partition":0,"from":[1,2],"to":[1,null]`), `line 2, entry 1 of "steps": "to" contains null`},
		{step(`"partition":null,"from":[1],"to":[2]`), `"partition" is null`},
		{step(`"from":[1],"to":[2]`), `line 2, entry 1 of "steps": "partition" is missing`},
		{step(`"partition":0,"to":[2]`), `"from" is missing`},
		{step(`"partition":0,"from":[],"to":[2]`), `line 2, entry 1 (a-0): "from" is empty`},
		{step(`"partition":0,"from":[1],"to":[-1]`), `"to" has -1, which is not the ID of a broker`},
		{step(`"partition":-1,"from":[1],"to":[2]`), `"partition" is negative`},
		{step(`"partition":0,"from":[1],"to":[2],"to":[3]`), `line 2, entry 1 of "steps": "to" is there twice`},
		{step(`"partition":0,"from":[1],"to":[2],"logDirs":{"2":"/a","2":"/b"}`), `"2" is there twice`},
		{second(`{"topic":"b","partition":1,"replicas":[1],` + "\n" + `"topic":"b","partition":2,"replicas":[2]}`), `line 2, entry 2 of "partitions": "topic" is there twice`},
		{second(`{"topic":"b","partition":1,"replicas":[1],"Replicas":[2]}`), `entry 2 of "partitions": "Replicas" is there twice`},
		{`{"partitions":[` + goodEntry + `],"partitions":[]}`, `"partitions" is there twice`},
		{`{"partitions":[` + goodEntry + `],"Partitions":[]}`, `"Partitions" is there twice`},
		{`{"partitions":[null]}`, `"partitions" contains null`},
		{`{"steps":[],"operation":{"mode":"full"}}`, `"clusterID" is missing`},
		{`{"clusterID":"c","steps":[],"operation":{"mode":"remove-brokers","brokers":[null]}}`, `"brokers" contains null`},
		{"{\n“partitions”:[]}", `line 2 is not valid JSON: unexpected '“'; write a straight double quote`},
		{"{\u00a0\"partitions\":[]}", "unexpected character U+00A0"},
		{"{\n<<<<<<< HEAD\n", "line 2 is not valid JSON: it is the marker of a merge conflict"},
		{`{"a":` + strings.Repeat("[", 1_000_000), "nested more than 32 deep"},
		{`{"clusterID":"c","brokers":[]}`, "it is a snapshot; give it with --from-snapshot"},
		{`{"type":"plan","plan":{}}`, "it is the output of -o jsonl"},
		{`{"clusterID":"c","steps":[],"operation":{"mode":"full"},"later":1}`, `unknown field "later"`},
		{step(`"partition":0,"from":[3],"to":[1],"logDirs":{"2":"/a"}`), "entry 1 (a-0): the log directory for broker 2"},
	} {
		if _, err := proposal.ReadUserPlan(strings.NewReader(c[0])); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%.150q: got %v, want %q", c[0], err, c[1])
		}
	}
}

type endless struct{}

func (endless) Read(p []byte) (int, error) { return len(p), nil }

func TestPlanFileLargerThan128MiBIsRefused(t *testing.T) {
	if _, err := proposal.ReadUserPlan(endless{}); err == nil || !strings.Contains(err.Error(), "128 MiB") {
		t.Errorf("got %v", err)
	}
}

func TestPlanFilesWithWindowsEncodingsAreRead(t *testing.T) {
	given := func(data []byte) (any, error) { return proposal.ReadUserPlan(bytes.NewReader(data)) }
	for name, c := range map[string]struct {
		clean []byte
		read  func([]byte) (any, error)
	}{
		"plan":       {stored.Second.File(t, "plan.json"), given},
		"assignment": {[]byte(generated), given},
		"snapshot":   {stored.Second.File(t, "snapshot.jsonl"), func(data []byte) (any, error) { return proposal.ReadSnapshot(bytes.NewReader(data)) }},
	} {
		want, err := c.read(c.clean)
		crlf := bytes.ReplaceAll(c.clean, []byte("\n"), []byte("\r\n"))
		wide, errWide := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes(crlf)
		if err != nil || errWide != nil {
			t.Fatal(name, err, errWide)
		}
		for form, data := range map[string][]byte{"CRLF": crlf, "BOM": append([]byte("\ufeff"), c.clean...), "UTF-16": wide} {
			if got, err := c.read(data); err != nil || !cmp.Equal(want, got) {
				t.Errorf("%s with %s: %v", name, form, err)
			}
		}
	}
}

func TestPlanForAnotherClusterIsRefused(t *testing.T) {
	given, err := proposal.ReadUserPlan(bytes.NewReader(stored.Second.File(t, "plan.json")))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := given.Propose(&proposal.Snapshot{ClusterID: "other"}, proposal.Limits{}); err == nil || !strings.Contains(err.Error(), "this is cluster other") {
		t.Errorf("got %v", err)
	}
}

// crowded is a cluster with disks near the limit, some of them closed.
func crowded(r *rand.Rand) *proposal.Snapshot {
	s := &proposal.Snapshot{ClusterID: "c"}
	dirs := 1 + r.IntN(2)
	for id := range int32(6) {
		b := proposal.BrokerSnapshot{ID: id, Rack: fmt.Sprint(id % 3), Cordoned: r.IntN(12) == 0}
		for i := range dirs {
			b.LogDirs = append(b.LogDirs, proposal.LogDir{Path: fmt.Sprint("/", i), Total: 1000e9, Usable: 1000e9 - r.Int64N(300e9)})
		}
		s.Brokers = append(s.Brokers, b)
	}
	for id := range int32(30 * dirs) {
		p := proposal.PartitionSnapshot{Topic: "t", TopicID: "id", ID: id, Bytes: r.Int64N(80e9)}
		for _, b := range r.Perm(5)[:2] {
			at := r.IntN(dirs)
			p.Replicas, p.LogDirs = append(p.Replicas, int32(b)), append(p.LogDirs, int32(at))
			dir := &s.Brokers[b].LogDirs[at]
			dir.Usable = max(0, dir.Usable-p.Bytes)
		}
		p.Leader = p.Replicas[r.IntN(2)]
		s.Partitions = append(s.Partitions, p)
	}
	return s
}

func TestPlanPrintedAsJSONIsAcceptedIfTheClusterHasNotChanged(t *testing.T) {
	for seed := range uint64(100) {
		s := crowded(rand.New(rand.NewPCG(seed, 1)))
		for _, op := range []placement.Operation{
			{Mode: placement.Full}, {Mode: placement.RelieveDisks, DiskLimit: 0.7}, {Mode: placement.AddBrokers, Brokers: []int32{5}},
			{Mode: placement.RemoveBrokers, Brokers: []int32{0}}, {Mode: placement.RemoveBrokers, Brokers: []int32{0, 1}},
			{Mode: placement.MoveTopics, Scope: placement.Scope{Topics: []string{"t"}, Brokers: []int32{2, 3, 4, 5}}},
			{Mode: placement.RemoveDisks, Disks: map[int32][]string{1: {"/0"}}},
			{Mode: placement.DemoteBrokers, Brokers: []int32{1}}, {Mode: placement.PromoteBrokers, Brokers: []int32{1}},
		} {
			made, err := proposal.Make(s, op)
			if err != nil {
				t.Fatal(err)
			}
			text, err := json.Marshal(made)
			if err != nil {
				t.Fatal(err)
			}
			given, err := proposal.ReadUserPlan(bytes.NewReader(text))
			if err != nil {
				t.Fatal(err)
			}
			again, err := given.Propose(s, proposal.Limits{})
			if err != nil {
				t.Fatalf("seed %d, %+v: %v", seed, op, err)
			}
			if diff := cmp.Diff(made.Steps, again.Steps, cmpopts.EquateEmpty()) + cmp.Diff(made.Brokers, again.Brokers); diff != "" {
				t.Fatalf("seed %d, %+v (-made +given):\n%s", seed, op, diff)
			}
			if len(made.LeftOut)+len(made.UnmetGoals) == 0 && len(again.LeftOut)+len(again.UnmetGoals) > 0 {
				t.Fatalf("seed %d, %+v: it is no longer complete: %v, %v", seed, op, again.LeftOut, again.UnmetGoals)
			}
		}
	}
}
