package main

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestValidateSkipsExcludedAndPreviousManifestsWhenReadingAFolder(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, dir, "topics/good.yaml", goodTopic)
	bad := write(t, dir, ".old/topics/bad.yaml", badTopic)
	old := filepath.Join(dir, ".old")
	tests := map[string]struct {
		args []string
		code int
		want string
	}{
		"nothing":                      {[]string{"-f", dir}, 1, "2 objects checked"},
		"a folder":                     {[]string{"-f", dir, "--exclude", ".old/"}, 0, "1 object checked in 1 file"},
		"not a file that is named":     {[]string{"-f", bad, "--exclude", "bad.yaml"}, 1, "1 object checked"},
		"all":                          {[]string{"-f", dir, "--exclude", "good.*", "--exclude", "bad.*"}, 2, "--exclude"},
		"a pattern that is not closed": {[]string{"-f", dir, "--exclude", "[a"}, 2, `--exclude: "[a"`},
		"old files among the new ones": {[]string{"-f", dir, "--old", old}, 0, "1 object checked in 1 file"},
		"not old files that are named": {[]string{"-f", dir, "-f", bad, "--old", old}, 0, "2 objects checked"},
	}
	for name, tc := range tests {
		out, errOut, code := run(t, "", append([]string{"validate", "-R"}, tc.args...)...)
		if code != tc.code || !strings.Contains(errOut, tc.want) {
			t.Errorf("%s: want exit code %d and %q, got %d:\n%s%s", name, tc.code, tc.want, code, out, errOut)
		}
	}
}
