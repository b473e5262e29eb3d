package validate_test

import (
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
)

// allocated returns the number of bytes that are allocated while do runs, including by other goroutines.
func allocated(do func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	do()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// Manifests come from pull requests that anyone may open, so memory usage must be proportional to the size of a file, apart from
// the limited amount that aliases may add.
func TestValidatingMaliciousFilesUsesMemoryInProportionToTheirSize(t *testing.T) {
	const size = 100 << 10
	topic := func(text string) string {
		return "apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\nmetadata:\n  name: a\n" + text
	}
	connect := func(volumes string) string {
		return "apiVersion: kafka.strimzi.io/v1\nkind: KafkaConnect\nmetadata:\n  name: a\n  annotations:\n    sluice.dev/pod-templated-volumes: |\n      " + volumes
	}
	for name, tc := range map[string]struct{ text, want string }{
		"aliases of a long string": {
			topic("a: &a " + strings.Repeat("x", size/2) + "\nb: [" + strings.Repeat("*a,", size/2/3) + "]\n"), "aliases",
		},
		"aliases that only YAML 1.1 sees": {
			topic("a: &a " + strings.Repeat("x", size/2) + "\nb: [" + strings.Repeat("?*a : ,", size/2/7) + "]\n"), "aliases",
		},
		"aliases of aliases": {
			topic("a: &a [x,x,x,x,x,x,x,x]\nb: &b [*a,*a,*a,*a,*a,*a,*a,*a]\nc: &c [*b,*b,*b,*b,*b,*b,*b,*b]\n" +
				"d: &d [*c,*c,*c,*c,*c,*c,*c,*c]\ne: &e [*d,*d,*d,*d,*d,*d,*d,*d]\nf: &f [*e,*e,*e,*e,*e,*e,*e,*e]\ng: [*f,*f,*f,*f,*f,*f,*f,*f]"), "alias",
		},
		"aliases in an annotation": {
			connect("- &a " + strings.Repeat("x", size/5) + "\n      - [" + strings.Repeat("*a,", size/15) + "]\n"), "alias",
		},
		"many faults in an annotation":  {connect("[" + strings.Repeat("{name: A},", size/20) + "]\n"), "more"},
		"many unknown options":          {topic("spec:\n  config:\n" + numbered(size, "    n%d: 1\n")), "more"},
		"many keys that are no strings": {topic("spec:\n  config:\n" + numbered(size, "    %d: null\n")), "more"},
		"many wrong types":              {topic("metadata:\n  labels:\n" + numbered(size, "    n%d: 1\n")), "more"},
		"many keys given twice":         {topic("spec:\n  config:\n" + strings.Repeat("    n: 1\n", size/9)), "twice"},
		"a list in a list":              {strings.Repeat(`{"apiVersion":"v1","kind":"List","items":[`, size/42) + strings.Repeat("]}", size/42), ""},
		"many documents in JSON":        {strings.Repeat("{}", size/2), ""},
		"many documents":                {strings.Repeat("---\na: 1\n", size/9), ""},
		"many topics of one name":       {strings.Repeat("---\n"+topic(""), size/80), ""},
	} {
		t.Run(name, func(t *testing.T) {
			file := validate.OneFile("f.yaml", func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(tc.text)), nil })
			var said strings.Builder
			got := allocated(func() {
				report, err := validate.Run(t.Context(), validate.Request{Files: []validate.File{file}})
				if err != nil {
					t.Fatal(err)
				}
				if err := report.Write(&said, validate.FormatText); err != nil {
					t.Fatal(err)
				}
			})
			if !strings.Contains(said.String(), tc.want) {
				t.Errorf("it does not say %q but\n%.1000s", tc.want, said.String())
			}
			const mostPerByte, mostAtAll = 4000, 1 << 20
			if got > uint64(len(tc.text))*mostPerByte+mostAtAll {
				t.Errorf("%d bytes allocate %d MiB, which is %d per byte", len(tc.text), got>>20, got/uint64(len(tc.text)))
			}
		})
	}
}

// TestTextInAManifestCannotForgeLinesOfTheReport uses keys and kinds that clear the screen and begin a new line.
func TestTextInAManifestCannotForgeLinesOfTheReport(t *testing.T) {
	const forged = "a\u001b[2J\nf.yaml:1: error: forged"
	text := `{"apiVersion":"kafka.strimzi.io/v1","kind":"KafkaTopic","metadata":{"name":"t"},"spec":{"` + forged + `":1,"config":{"` + forged + `":1}}}` +
		"\n---\n" + `{"apiVersion":"v1","kind":"` + forged + `"}`
	text = strings.ReplaceAll(strings.ReplaceAll(text, "\u001b", `\u001b`), "\nf.yaml", `\nf.yaml`)
	file := validate.OneFile("f.yaml", func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil })
	report, err := validate.Run(t.Context(), validate.Request{Files: []validate.File{file}})
	if err != nil {
		t.Fatal(err)
	}
	for _, format := range []string{validate.FormatText, validate.FormatGitHub} {
		var said strings.Builder
		if err := report.Write(&said, format); err != nil {
			t.Fatal(err)
		}
		said.WriteString(report.Summary())
		if lines := strings.Count(said.String(), "\n"); !strings.Contains(said.String(), "forged") || strings.Contains(said.String(), "\x1b") || lines != len(report.Messages) {
			t.Errorf("%s: %d messages on %d lines:\n%q", format, len(report.Messages), lines, said.String())
		}
	}
}

// numbered repeats a line with a number in it until there are size bytes.
func numbered(size int, format string) string {
	var b strings.Builder
	for i := 0; b.Len() < size; i++ {
		fmt.Fprintf(&b, format, i)
	}
	return b.String()
}
