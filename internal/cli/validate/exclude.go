package validate

import (
	"fmt"
	"path"
	"strings"

	"github.com/bmatcuk/doublestar/v4"
)

// Exclude selects the files and folders that are not read.
type Exclude []exclusion

type exclusion struct {
	glob                 string
	negated, onlyFolders bool
}

// ParseExclude reads patterns that are written like the lines of .gitignore.
func ParseExclude(patterns []string) (Exclude, error) {
	var all Exclude
	for _, pattern := range patterns {
		var e exclusion
		e.glob, e.negated = strings.CutPrefix(pattern, "!")
		e.glob, e.onlyFolders = strings.CutSuffix(e.glob, "/")
		if e.glob == "" || !doublestar.ValidatePattern(e.glob) {
			return nil, fmt.Errorf("%q is not a pattern: write a name or a path, as in .gitignore, and close each [ and {", pattern)
		}
		if !strings.Contains(e.glob, "/") {
			e.glob = "**/" + e.glob
		}
		// In the doublestar library, a/** also matches the folder a itself. In Git it matches only the folder's content, so the
		// folder is still entered, and a later pattern with ! can include one of its files again. Follow Git.
		if strings.HasSuffix(e.glob, "/**") {
			e.glob += "/*"
		}
		e.glob = strings.TrimPrefix(path.Clean(e.glob), "/")
		all = append(all, e)
	}
	return all, nil
}

// matches reports whether a file or folder is excluded. paths are different spellings of its path, such as topics/a.yaml and
// deploy/topics/a.yaml if the user passed -f deploy. As in .gitignore, the last pattern that matches any of them decides.
func (x Exclude) matches(isFolder bool, paths ...string) bool {
	excluded := false
	for _, e := range x {
		for _, p := range paths {
			if (isFolder || !e.onlyFolders) && doublestar.MatchUnvalidated(e.glob, strings.TrimPrefix(p, "/")) {
				excluded = !e.negated
			}
		}
	}
	return excluded
}
