package validate_test

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
)

// FuzzRun checks that Run returns a report for any file content, and that each message names a line within the file.
func FuzzRun(f *testing.F) {
	for _, pattern := range []string{"testdata/repo/*", "testdata/repo/*/*/*", "../../../examples/*.yaml", "../../../test/cases/admission/*.yaml", "../../../test/examples/valid/*/*"} {
		names, err := filepath.Glob(pattern)
		if err != nil {
			f.Fatal(err)
		}
		for _, name := range names {
			if data, err := os.ReadFile(name); err == nil {
				f.Add(data)
			}
		}
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		file := func() []validate.File {
			return []validate.File{validate.OneFile("f.yaml", func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(data)), nil })}
		}
		var (
			report *validate.Report
			err    error
		)
		// Aliases may add a few MiB, which are read several times over.
		const mostPerByte, mostAtAll = 10_000, 1 << 30
		got := allocated(func() { report, err = validate.Run(t.Context(), validate.Request{Files: file(), Old: file()}) })
		if err != nil {
			t.Fatal(err)
		}
		if got > uint64(len(data))*mostPerByte+mostAtAll {
			t.Errorf("%d bytes allocate %d MiB", len(data), got>>20)
		}
		lines := 1 + bytes.Count(data, []byte("\n")) + bytes.Count(data, []byte("\r"))
		for _, m := range report.Messages {
			if m.File != "" && (m.Line < 1 || m.Line > lines) {
				t.Errorf("line %d of %d: %s", m.Line, lines, m)
			}
			if m.Text == "" {
				t.Errorf("nothing is said by rule %s at %s", m.Rule, m.Path)
			}
		}
		for _, format := range validate.Formats {
			if err := report.Write(io.Discard, format); err != nil {
				t.Error(err)
			}
		}
	})
}
