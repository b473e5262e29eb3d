package validate_test

import (
	"errors"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
)

// listed returns the files of a folder that is shown as repo, with the severity of each that is skipped.
func listed(t *testing.T, files fs.FS, patterns ...string) (string, error) {
	t.Helper()
	exclude, err := validate.ParseExclude(patterns)
	if err != nil {
		return "", err
	}
	list, err := validate.Folder(files, true, func(s string) string { return "repo/" + s }, exclude)
	var names []string
	for _, f := range list {
		if f.SkipMessage != nil {
			f.Relative += ":" + string(f.SkipMessage.Severity)
		}
		names = append(names, f.Relative)
	}
	return strings.Join(names, " "), err
}

func TestExcludePatternsMatchAsInGitignore(t *testing.T) {
	t.Parallel()
	files := texts(map[string]string{"a.yaml": "", "app/a.yaml": "", "app/tests/b.json": "", "tests/c.yml": "", "tests/d.yml": ""})
	for patterns, want := range map[string]string{
		"tests":                 "a.yaml app/a.yaml",
		"tests/ a.yaml/":        "a.yaml app/a.yaml",
		"/tests":                "a.yaml app/a.yaml app/tests/b.json",
		"./tests/":              "a.yaml app/a.yaml app/tests/b.json",
		"repo/tests":            "a.yaml app/a.yaml app/tests/b.json",
		"*.yml *.json":          "a.yaml app/a.yaml",
		"app/*.yaml":            "a.yaml app/tests/b.json tests/c.yml tests/d.yml",
		"**/tests/*.{yml,json}": "a.yaml app/a.yaml",
		"app tests/** !d.yml":   "a.yaml tests/d.yml",
		"test":                  "a.yaml app/a.yaml app/tests/b.json tests/c.yml tests/d.yml",
	} {
		if got, err := listed(t, files, strings.Fields(patterns)...); got != want || err != nil {
			t.Errorf("%s: got %q, %v; want %q", patterns, got, err, want)
		}
	}
	if _, err := listed(t, files, "*"); !errors.Is(err, validate.ErrNoFiles) || !strings.Contains(err.Error(), "--exclude") {
		t.Errorf("with all files excluded: %v", err)
	}
	for _, pattern := range []string{"", "!", "/", "[a"} {
		if _, err := validate.ParseExclude([]string{pattern}); err == nil {
			t.Errorf("%q is accepted", pattern)
		}
	}
}

// lockedFS fails to list the folder data. Real file permissions would not work in a test that runs as root.
type lockedFS struct{ fstest.MapFS }

func (f lockedFS) ReadDir(name string) ([]fs.DirEntry, error) {
	if name == "data" {
		return nil, fs.ErrPermission
	}
	return f.MapFS.ReadDir(name)
}

func TestFolderListingSkipsEntriesThatAreNotReadableManifests(t *testing.T) {
	t.Parallel()
	link := func(target string) *fstest.MapFile {
		return &fstest.MapFile{Mode: fs.ModeSymlink, Data: []byte(target)}
	}
	files := lockedFS{fstest.MapFS{
		".deploy/a.yaml": {}, ".git/b.json": {}, "data/c.yaml": {}, "topics/d.yaml": {},
		"dangling.yaml": link("nowhere"), "dangling.txt": link("nowhere"), "inner": link("topics"), "linked.yaml": link("topics/d.yaml"),
		"pipe.yaml": {Mode: fs.ModeNamedPipe}, "to-pipe.yaml": link("pipe.yaml"),
	}}
	want := ".deploy/a.yaml dangling.yaml:note data:warning linked.yaml pipe.yaml:note to-pipe.yaml:note topics/d.yaml"
	if got, err := listed(t, files); got != want || err != nil {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
	want = ".deploy/a.yaml linked.yaml topics/d.yaml"
	if got, err := listed(t, files, "data", "dangling.*", "*pipe.yaml"); got != want || err != nil {
		t.Errorf("with patterns: got %q, %v; want %q", got, err, want)
	}
}
