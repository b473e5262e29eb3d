package rulesdoc

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/sets"
)

var repository = os.DirFS("../..")

func read(t *testing.T, name string) string {
	t.Helper()
	raw, err := fs.ReadFile(repository, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

// productPackages returns the Go files of the product by their folder, without tests, fakes and generators.
func productPackages(t *testing.T) map[string][]string {
	t.Helper()
	packages := map[string][]string{}
	for _, root := range []string{"api", "certs", "cmd", "controllers", "internal", "webhooks"} {
		err := fs.WalkDir(repository, root, func(name string, _ fs.DirEntry, err error) error {
			if slices.Contains([]string{"testdata", "fake", "generate", "crdgen"}, path.Base(name)) {
				return fs.SkipDir
			}
			if strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go") {
				packages[path.Dir(name)] = append(packages[path.Dir(name)], name)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return packages
}

// tableRows returns the cells of the rows that begin with a name in backticks, which may be a link.
func tableRows(text string) [][]string {
	var rows [][]string
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "| `") || strings.HasPrefix(line, "| [`") {
			cells := regexp.MustCompile(`\s*\|\s*`).Split(line, -1)
			rows = append(rows, cells[1:len(cells)-1])
		}
	}
	return rows
}

func quoted(cell string) []string { return submatches("`([^`]+)`", cell) }

// submatches returns the first group of each match.
func submatches(pattern, text string) []string {
	var found []string
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}

func agree(t *testing.T, page string, inCode, onPage sets.Set[string]) {
	t.Helper()
	for _, name := range sets.List(inCode.Difference(onPage)) {
		t.Errorf("%s lacks %s: add it", page, name)
	}
	for _, name := range sets.List(onPage.Difference(inCode)) {
		t.Errorf("%s has %s, but the code does not: remove or correct it", page, name)
	}
}
