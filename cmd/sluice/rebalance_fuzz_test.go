package main

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
)

// fuzzedCluster has every field that a plan depends on.
const fuzzedCluster = `{"at":"2026-05-04T03:02:01Z","clusterID":"abc","metadataVersion":"4.3-IV0","brokers":[` +
	`{"id":0,"rack":"a","logDirs":[{"path":"/a","total":9000,"usable":1000},{"path":"/b","total":8000,"usable":7000}]},` +
	`{"id":1,"rack":"b","logDirs":[{"path":"/a","total":9100,"usable":8000},{"path":"/b","total":-1,"usable":-1,"offline":true}]},` +
	`{"id":2,"rack":"c","demoted":true,"logDirs":[{"path":"/a","total":9200,"usable":8000}]},{"id":3,"rack":"a","logDirs":[{"path":"/a","total":9300,"usable":9300}]},` +
	`{"id":4,"fenced":true,"unread":"down"},{"id":5,"cordoned":true,"why":"old","remedy":"wait","logDirs":[{"path":"/a","total":99,"usable":9,"cordoned":true}]}],` +
	`"throttles":{"rates":{"1":{"Leader":7,"Follower":null}}},` +
	`"traffic":{"window":{"from":"2026-05-04T03:00:01Z","to":"2026-05-04T03:02:01Z"},"blindSpots":[{"reason":"R","message":"m"}]},"partitionCount":6}
{"topic":"t","topicID":"x","id":0,"replicas":[0,1],"leader":0,"bytes":300,"bytesIn":9e6,"logDirs":[0,0]}
{"topic":"t","topicID":"x","id":1,"replicas":[0,2],"leader":0,"bytes":200,"bytesOut":2e6,"logDirs":[0,0]}
{"topic":"t","topicID":"x","id":2,"replicas":[1,0],"leader":0,"bytes":100,"logDirs":[0,1]}
{"topic":"u","topicID":"y","id":0,"replicas":[1,4],"leader":1,"bytes":50,"outOfSync":[4]}
{"topic":"u","topicID":"y","id":1,"replicas":[1,2,3],"leader":1,"bytes":50,"adding":[3],"removing":[2]}
{"topic":"v","topicID":"z","id":0,"replicas":[4],"leader":-1,"bytes":-1,"outOfSync":[4]}
`

const fuzzedAssignment = `{"version":1,"partitions":[
{"topic":"t","partition":0,"replicas":[0,1],"log_dirs":["/b","any"]},
{"topic":"t","partition":1,"replicas":[3,2,1]},
{"topic":"u","partition":0,"replicas":[1]}
]}`

var fuzzedGoals = []string{
	"", "--remove-brokers 0", "--add-brokers 3", "--remove-disks 0:/a", "--relieve 50%", "--leaders-only",
	"--demote-brokers 0", "--promote-brokers 2", "--topics t --to-brokers 1,3", "--traffic --exclude-brokers 1 --exclude-topics u",
	"--topics t --replication-factor 3", "--remove-brokers 3",
}

// hostileText contains terminal escapes and GitHub Actions commands, written as the content of a JSON string.
const hostileText = `\u001b[2J\u009b\u202e\u007f\n::error::x ##[error]y ::a::b ::c::d ::e::f ::g::h ::i::j ::k::l ::m::n ::o::p ::q::r ::s::t`

// withHostileText returns one copy of the file for each of the given strings, in which hostileText replaces that string.
func withHostileText(file string, texts ...string) (files []string) {
	for _, text := range texts {
		files = append(files, strings.ReplaceAll(file, `"`+text+`"`, `"`+hostileText+`"`))
	}
	return files
}

var (
	jsonValue = regexp.MustCompile(`([:,\[] ?)(-?\d[\d.e+]*|true|false)|(: ?)("[^"]*")`)
	oddValues = []string{
		"0", "1", "2", "3", "4", "5", "9", "-1", "-2", "100000", "2147483647", "999999999999999", "9223372036854775807", "1e12", "0.5",
		"true", "false", "null", "[]", "{}", `""`, `"t"`, `"u"`, `"a"`, `"/a"`, `"/b"`, `"any"`, `"full"`, `"remove-disks"`, `"` + hostileText + `"`,
	}
)

// withEdits replaces one value of a JSON file for every three bytes: two choose the value, and one its replacement.
// Random changes of the text itself rarely get past the syntax.
func withEdits(text string, edits []byte) string {
	for ; len(edits) >= 3 && len(edits) < 100; edits = edits[3:] {
		values := jsonValue.FindAllStringSubmatchIndex(text, -1)
		if len(values) == 0 {
			break
		}
		match := values[(int(edits[0])<<8|int(edits[1]))%len(values)]
		text = text[:max(match[3], match[7])] + oddValues[int(edits[2])%len(oddValues)] + text[match[1]:]
	}
	return text
}

// wantPlainText fails the test if the output contains terminal escapes or GitHub Actions commands.
func wantPlainText(t *testing.T, output string) {
	t.Helper()
	for line := range strings.SplitSeq(output, "\n") {
		if !utf8.ValidString(line) || strings.ContainsFunc(line, func(r rune) bool { return !unicode.IsPrint(r) }) ||
			strings.HasPrefix(strings.TrimSpace(line), "::") || strings.Contains(line, "##[") {
			t.Errorf("not plain text: %q", line)
		}
	}
}

// planOffline runs the command with the given output format, and checks the properties that must hold for any input.
func planOffline(t *testing.T, input string, format int, args ...string) (out string, code int) {
	t.Helper()
	output := rebalance.Formats[format%len(rebalance.Formats)]
	out, errOut, code := run(t, "", slices.Concat([]string{"rebalance", "-o", output, "--from-snapshot"}, args)...)
	wantPlainText(t, out+errOut)
	if code > 2 || code == 2 != strings.Contains("\n"+errOut, "\nsluice: ") {
		t.Errorf("exit code %d\n%s", code, errOut)
	}
	// Go jargon is allowed in an error if it may be a quotation of the input, which can also spell it with escapes.
	if jargon := goJargon.FindString(errOut); jargon != "" && !strings.Contains(input, strings.Trim(jargon[:min(4, len(jargon))], " :")) && !strings.Contains(input, `\u`) {
		t.Errorf("%q in %s", jargon, errOut)
	}
	documents := []string{out}
	if output == rebalance.FormatJSONL {
		documents = slices.Collect(strings.Lines(out))
	}
	for _, document := range documents {
		if output != rebalance.FormatTable && document != "" && !json.Valid([]byte(document)) {
			t.Errorf("not JSON: %s", document)
		}
	}
	return out, code
}

func FuzzSnapshot(f *testing.F) {
	for goal := range len(fuzzedGoals) + 1 {
		for format := range rebalance.Formats {
			f.Add(fuzzedCluster, uint8(goal), uint8(format), []byte{})
		}
	}
	for i, file := range withHostileText(fuzzedCluster, "abc", "a", "/a", "/b", "down", "old", "wait", "m", "t", "u", "v", "x", "bytes") {
		for format := range rebalance.Formats {
			f.Add(file, uint8(i), uint8(format), []byte{})
			f.Add(file, uint8(1), uint8(format), []byte{})
		}
	}
	f.Add(snapshot, uint8(1), uint8(0), []byte{0, 30, 1})
	f.Add(strings.Replace(fuzzedCluster, `"replicas":[0,2],`, "", 1), uint8(len(fuzzedGoals)), uint8(3), []byte{})
	f.Add(strings.ReplaceAll(fuzzedCluster, `"total":9`, `"total":9223372036854775`), uint8(0), uint8(1), []byte{})
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, text string, goal, format uint8, edits []byte) {
		text = withEdits(text, edits)
		args := []string{write(t, dir, "cluster.json", text)}
		if i := int(goal) % (len(fuzzedGoals) + 1); i < len(fuzzedGoals) {
			args = append(args, strings.Fields(fuzzedGoals[i])...)
		} else {
			args = append(args, "--execute", write(t, dir, "plan.json", fuzzedAssignment))
		}
		planOffline(t, text, int(format), args...)
	})
}

// fuzzExecute passes fuzzed files to --execute. If the command accepts a file, it must also accept the plan that it prints for
// it.
func fuzzExecute(f *testing.F, seeds []string) {
	for _, seed := range seeds {
		for format := range rebalance.Formats {
			f.Add(seed, uint8(format), []byte{})
		}
	}
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, text string, format uint8, edits []byte) {
		text = withEdits(text, edits)
		cluster := write(t, dir, "cluster.json", fuzzedCluster)
		out, code := planOffline(t, text, int(format), cluster, "--execute", write(t, dir, "plan.json", text))
		if code == 2 || rebalance.Formats[int(format)%len(rebalance.Formats)] != rebalance.FormatJSON {
			return
		}
		if _, again := planOffline(t, text, 0, cluster, "--execute", write(t, dir, "plan.json", out)); again == 2 {
			t.Errorf("its own plan is refused:\n%s", out)
		}
	})
}

func FuzzReviewedPlan(f *testing.F) {
	cluster := write(f, f.TempDir(), "cluster.json", fuzzedCluster)
	var plans []string
	for _, goal := range fuzzedGoals {
		var out, errOut strings.Builder
		args := append([]string{"rebalance", "-o", "json", "--from-snapshot", cluster}, strings.Fields(goal)...)
		if code := execute(f.Context(), args, nil, &out, &errOut); code == 2 {
			f.Fatalf("%s: %s", goal, &errOut)
		}
		plans = append(plans, strings.Join(strings.Fields(out.String()), " "))
	}
	fuzzExecute(f, append(plans, withHostileText(plans[0], "abc", "a", "/b", "m", "t", "u", "x", "full", "bytes")...))
}

func FuzzKafkaAssignment(f *testing.F) {
	generated := "Current partition replica assignment\n{}\n\nProposed partition reassignment configuration\n" + fuzzedAssignment
	fuzzExecute(f, append(withHostileText(fuzzedAssignment, "t", "/b", "version", "log_dirs"),
		fuzzedAssignment, generated, "\ufeff"+fuzzedAssignment, strings.Replace(fuzzedAssignment, "},\n{", ",\n", 1)))
}
