package proposal_test

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// uncounted is a snapshot as 0.2.0 wrote it.
const uncounted = `{"at":"2026-05-04T03:02:01Z","clusterID":"c","brokers":[{"id":0,"logDirs":[{"path":"/a","total":1000,"usable":900}]},{"id":1}],"throttles":{}}
{"topic":"t","topicID":"x","id":0,"replicas":[0,1],"leader":0,"bytes":10}
{"topic":"t","topicID":"x","id":1,"replicas":[1,0],"leader":1,"bytes":20}
{"topic":"t","topicID":"x","id":2,"replicas":[1],"leader":-1,"bytes":30}
`

func TestADamagedSnapshotIsRefusedWithTheLineAndTheCause(t *testing.T) {
	lines := strings.SplitAfter(uncounted, "\n")
	for _, c := range []struct{ old, changed, want string }{
		{uncounted, " \n", "it is empty"},
		{uncounted, "{}", `line 1: "clusterID" is missing`},
		{uncounted, "null", "line 1 is not a JSON object"},
		{uncounted, goodFile, "give it with --execute"},
		{uncounted, generated, "give it with --execute"},
		{uncounted, `{"madeAt":"2026-05-04T03:02:01Z","clusterID":"c","brokers":[],"steps":[]}`, "give it with --execute"},
		{lines[0], "", `line 1: "clusterID" is missing; a snapshot begins with`},
		{lines[1], "", "line 2: partition t-1: partition 0 of its topic is missing"},
		{lines[2], "", "line 3: partition t-2: partition 1 of its topic is missing"},
		{lines[2], lines[2] + lines[2], "line 4: partition t-1: line 3 has the same partition"},
		{lines[2], "null\n", "line 3 is not a JSON object"},
		{lines[3], lines[3] + uncounted, `line 5: "topic" is missing`},
		{lines[3], strings.Repeat("{}", 2_000_000), "more than 2000000 partitions"},
		{":30}\n", ":3", "line 4: the file ends in the middle"},
		{`"clusterID":"c"`, `"clusterID":""`, `line 1: "clusterID" is empty`},
		{`"at":"2026-05-04T03:02:01Z"`, `"at":"today"`, `line 1: "at" has a string where a time such as`},
		{`{"id":1}`, `{"id":0}`, "line 1: broker 0: it is there twice"},
		{`{"id":1}`, `{"id":-1}`, `broker -1: "id" is negative`},
		{`{"id":1}`, `{"rack":"a"}`, `line 1, entry 2 of "brokers": "id" is missing`},
		{`{"id":1}`, `null`, `"brokers" contains null`},
		{`,"usable":900`, ``, `"usable" is missing`},
		{`"usable":900`, `"usable":1001`, `has more "usable" bytes (1001) than its "total" (1000)`},
		{`"total":1000`, `"total":-2`, "has a negative size"},
		{`900}`, `900},{"path":"/a","total":1,"usable":1}`, `log directory "/a" is there twice`},
		{`"topic":"t",`, ``, `line 2: "topic" is missing`},
		{`"topic":"t"`, `"topic":""`, `line 2: partition -0: "topic" is empty`},
		{`"leader":1,`, ``, `line 3: "leader" is missing`},
		{`,"bytes":20`, ``, `line 3: "bytes" is missing`},
		{`"replicas":[1,0],`, ``, `line 3: "replicas" is missing`},
		{`"id":2`, `"id":-2`, `line 4: partition t--2: "id" is negative`},
		{`"id":2`, `"id":2.0`, `line 4: "id" has 2.0 where a whole number`},
		{`"x","id":2`, `"y","id":2`, `line 4: partition t-2: line 3 has another "topicID"`},
		{`[1,0]`, `[1,null]`, `line 3: "replicas" contains null`},
		{`[1,0]`, `[1,1]`, "line 3: partition t-1: broker 1 is named twice"},
		{`[1]`, `[]`, `line 4: partition t-2: "replicas" is empty`},
		{`"leader":1`, `"leader":7`, `line 3: partition t-1: "leader" is 7, which is not among its replicas`},
		{`:20`, `:-2`, `"bytes" is -2`},
		{`:20`, `:9000000000000000000`, `"bytes" is 9000000000000000000`},
		{`:20`, `:20,"bytesIn":null`, `line 3: "bytesIn" is null`},
		{`:20`, `:20,"bytes":21`, `line 3: "bytes" is there twice`},
		{`:20`, `:20,"Replicas":[1]`, `line 3: "Replicas" is there twice`},
		{`:20`, `:20,"size":1`, `line 3: unknown field "size"`},
		{`:20`, `:20,"outOfSync":[5]`, `"outOfSync" has broker 5`},
		{`:20`, `:20,"adding":[5]`, `"adding" has broker 5`},
		{`:20`, `:20,"logDirs":[0]`, `"replicas" has 2 items and "logDirs" has 1`},
		{`:20`, `:20,"logDirs":[-1,1]`, `"logDirs" has the index 1, and broker 0 has no such log directory`},
		{`:20`, `:20,"logDirs":[-2,0]`, `"logDirs" has the index -2`},
		{`"throttles"`, `"partitionCount":2,"throttles"`, "lines were added"},
	} {
		damaged := strings.Replace(uncounted, c.old, c.changed, 1)
		if _, err := proposal.ReadSnapshot(strings.NewReader(damaged)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.80q in place of %.40q: got %v, want %q", c.changed, c.old, err, c.want)
		}
	}
}

func TestSnapshotFileIsRefusedIfItIsTruncatedOrLacksALine(t *testing.T) {
	s := crowded(rand.New(rand.NewPCG(1, 1)))
	s.Partitions = s.Partitions[:8]
	var file bytes.Buffer
	if err := s.Write(&file); err != nil {
		t.Fatal(err)
	}
	whole := strings.TrimSpace(file.String())
	s.HasPartitionCount = true
	if read, err := proposal.ReadSnapshot(strings.NewReader(whole)); err != nil || !cmp.Equal(s, read) {
		t.Fatalf("the whole file: %v\n%s", err, cmp.Diff(s, read))
	}
	for length := range len(whole) {
		if _, err := proposal.ReadSnapshot(strings.NewReader(whole[:length])); err == nil {
			t.Errorf("its first %d of %d bytes are accepted", length, len(whole))
		}
	}
	lines := strings.SplitAfter(whole, "\n")
	for i := range lines {
		if _, err := proposal.ReadSnapshot(strings.NewReader(strings.Join(slices.Concat(lines[:i], lines[i+1:]), ""))); err == nil {
			t.Errorf("it is accepted without line %d", i+1)
		}
	}
}

func TestSnapshotFileWithUnregisteredBrokersOrRunningReassignmentsIsAccepted(t *testing.T) {
	for name, edits := range map[string][]string{
		"a replica on a broker that is not registered":  {`[1,0]`, `[1,9]`},
		"a hidden topic that is being reassigned":       {`"t","topicID":"x","id":2`, `"hidden","id":7,"adding":[1]`},
		"a leader that a reassignment has just removed": {`"leader":1`, `"leader":7,"adding":[0]`},
		"a broker that answered only the first request": {`{"id":1}`, `{"id":1,"unread":"timed out"}`, `:30`, `:30,"logDirs":[1]`},
		"disks of unknown size":                         {`"total":1000,"usable":900`, `"total":-1,"usable":-1`},
		"throttles that are not set":                    {`{}`, `{"rates":{"0":{"Leader":1,"Follower":null}}}`},
		"a file that jq has indented":                   {`,`, ",\n  "},
	} {
		s, err := proposal.ReadSnapshot(strings.NewReader(strings.NewReplacer(edits...).Replace(uncounted)))
		if err != nil || len(s.Partitions) != 3 || s.HasPartitionCount {
			t.Errorf("%s: %+v, %v", name, s, err)
		}
	}
}
