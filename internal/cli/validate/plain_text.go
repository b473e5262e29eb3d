package validate

import (
	"strings"
	"unicode"

	"github.com/sluice-kafka/sluice/internal/words"
)

// plainText is words.Line for a string that does not begin its line, so that "::" at its start stays as it is. Files and
// their names may come from anyone's pull request, and reports go to terminals and to the logs of CI.
func plainText(s string) string {
	return words.Line("." + s)[1:]
}

// plainPath is plainText for a path by which a program finds the file. It keeps spaces such as U+3000, which are
// harmless, and usual in the names of files in some languages.
func plainPath(path string) string {
	var b strings.Builder
	start := 0
	for i, r := range path {
		if unicode.Is(unicode.Zs, r) {
			b.WriteString(plainText(path[start:i]) + string(r))
			start = i + len(string(r))
		}
	}
	return b.String() + plainText(path[start:])
}

// pathAtLineStart is plainText for a path that begins a line. The result names the same file.
func pathAtLineStart(path string) string {
	// One colon is enough, because another one follows the path.
	if strings.HasPrefix(strings.TrimLeft(path, " ")+":", "::") {
		path = "./" + path
	}
	return plainText(path)
}
