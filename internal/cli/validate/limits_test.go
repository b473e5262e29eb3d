package validate

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOversizedFileIsReportedOnceWithoutBeingReadInFull(t *testing.T) {
	t.Parallel()
	for beginning, want := range map[string]Severity{"apiVersion: kafka.strimzi.io/v1\n": Error, "a: b\n": Warning} {
		name := filepath.Join(t.TempDir(), "f.yaml")
		if err := os.WriteFile(name, []byte(beginning), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Truncate(name, maxFileSize+1); err != nil {
			t.Fatal(err)
		}
		file := OneFile(name, func() (io.ReadCloser, error) { return os.Open(name) })
		if data, _, err := file.load(maxFileSize); err != nil || len(data) != fileHeadSize {
			t.Errorf("read %d bytes, %v", len(data), err)
		}
		report, err := Run(t.Context(), Request{Files: []File{file}})
		if err != nil || len(report.Messages) != 1 {
			t.Fatal(report, err)
		}
		if m := report.Messages[0]; m.Severity != want || m.File != name || !strings.Contains(m.Text, "400 MiB") {
			t.Errorf("want a %s, got %s", want, m)
		}
	}
}

func TestInputStreamIsReadInFullOnlyIfItFitsTheSizeLimit(t *testing.T) {
	t.Parallel()
	const limit = 2 * fileHeadSize
	for size, want := range map[int]bool{0: true, fileHeadSize: true, limit: true, limit + 1: false} {
		data, whole, err := readStream(strings.NewReader(strings.Repeat("x", size)), limit)
		if err != nil || whole != want || whole && len(data) != size {
			t.Errorf("%d bytes: read %d, whole %t, %v", size, len(data), whole, err)
		}
	}
}

func TestFileWithTooManyObjectsGetsOneError(t *testing.T) {
	t.Parallel()
	c := newContent()
	docs := c.splitIntoDocuments(File{Name: "f"}, []byte(strings.Repeat("kind: Kafka\n---\n", maxDocuments+1)), true)
	if docs != nil || len(c.messages) != 1 || c.messages[0].Severity != Error || !strings.Contains(c.messages[0].Text, "500000 objects") {
		t.Errorf("%d documents, %v", len(docs), c.messages)
	}
}

func TestParsedKafkaTopicsKeepOnlyAFewFieldsInMemory(t *testing.T) {
	t.Parallel()
	const text = "apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\nmetadata: {name: a, annotations: {a: b}}\nspec: {partitions: 1}\n"
	c, err := readFile(t.Context(), OneFile("f", func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil }), "", true)
	if err != nil {
		t.Fatal(err)
	}
	m := c.manifests[0]
	if m.object.GetAnnotations() != nil || m.schemaCheck.object != nil || m.doc.tree != nil || m.restoreObject().GetAnnotations()["a"] != "b" {
		t.Errorf("kept %+v", m)
	}
}

func fileWith(name, text string) []File {
	return []File{OneFile(name, func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil })}
}

func TestJSONArrayOrYAMLListWithTooManyValuesGetsOneSizeError(t *testing.T) {
	t.Parallel()
	const topic = `{"apiVersion":"kafka.strimzi.io/v1","kind":"KafkaTopic"}`
	for name, tc := range map[string]struct{ text, limit string }{
		"an array":           {"[" + topic + strings.Repeat(",1", maxDocuments) + "]", "500000 objects"},
		"a list in brackets": {"apiVersion: v1\nkind: List\nitems: [" + topic + strings.Repeat(",1", maxValues) + "]\n", "2000000 lines and values"},
		"the rest of a list": {"apiVersion: v1\nkind: List\nitems:\n- " + topic + "\na: [" + strings.Repeat("1,", maxValues) + "]\n", "2000000 lines and values"},
	} {
		report, err := Run(t.Context(), Request{Files: fileWith("f", tc.text)})
		if err != nil || len(report.Messages) != 1 || len(report.Objects) != 0 {
			t.Fatalf("%s: %.300v, %v", name, report, err)
		}
		if m := report.Messages[0]; m.Severity != Error || m.Rule != ruleTooLarge || !strings.Contains(m.Text, tc.limit) {
			t.Errorf("%s: %s", name, m)
		}
	}
}

func TestOversizedPreviousVersionOfAManifestCausesANoteInsteadOfAnError(t *testing.T) {
	t.Parallel()
	old := "apiVersion: kafka.strimzi.io/v1\n" + strings.Repeat("\n", maxValues)
	report, err := Run(t.Context(), Request{Files: fileWith("new.yaml", ""), Old: fileWith("old.yaml", old)})
	if err != nil || len(report.Messages) != 2 || report.Messages[1].Rule != ruleNotCompared ||
		!strings.HasPrefix(report.Messages[0].String(), "note: the old objects in old.yaml:1 exceed the limit on size or object count") {
		t.Errorf("got %v, %v", report, err)
	}
}
