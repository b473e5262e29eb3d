package validate_test

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
)

var update = flag.Bool("update", false, "update the golden files")

func folder(t *testing.T, files fs.FS) []validate.File {
	t.Helper()
	list, err := validate.Folder(files, true, func(s string) string { return s }, nil)
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func texts(files map[string]string) fs.FS {
	m := fstest.MapFS{}
	for name, text := range files {
		m[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return m
}

// reportLines returns the lines of the text format.
func reportLines(t *testing.T, req validate.Request) []string {
	t.Helper()
	report, err := validate.Run(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	if err := report.Write(&out, validate.FormatText); err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
}

func TestEachOutputFormatMatchesItsGoldenFile(t *testing.T) {
	t.Parallel()
	report, err := validate.Run(t.Context(), validate.Request{Files: folder(t, os.DirFS("testdata/repo"))})
	if err != nil {
		t.Fatal(err)
	}
	for format, file := range map[string]string{
		validate.FormatText: "report.txt", validate.FormatJSON: "report.json",
		validate.FormatJUnit: "report.xml", validate.FormatGitHub: "report.github.txt",
	} {
		t.Run(format, func(t *testing.T) {
			t.Parallel()
			var out bytes.Buffer
			if err := report.Write(&out, format); err != nil {
				t.Fatal(err)
			}
			if format == validate.FormatText {
				fmt.Fprintln(&out, report.Summary())
			}
			golden := filepath.Join("testdata/golden", file)
			if *update {
				if err := os.WriteFile(golden, out.Bytes(), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(golden)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(string(want), out.String()); diff != "" {
				t.Errorf("go test ./internal/cli/validate -update rewrites it (-want +got):\n%s", diff)
			}
		})
	}
	if err := report.Write(io.Discard, "yaml"); err == nil {
		t.Error("a format that there is not is written")
	}
}
