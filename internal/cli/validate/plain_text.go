package validate

import (
	"strings"
	"unicode"

	"github.com/sluice-kafka/sluice/internal/words"
)

// plainText escapes a string like words.Line, but keeps a leading "::", because the string is not printed at the start of a line.
// Escaping is needed because files and their names may come from anyone's pull request, and reports go to terminals and CI logs.
func plainText(s string) string {
	return words.Line("." + s)[1:]
}

// plainPath is like plainText, but for a path that a program uses to locate the file. It keeps Unicode spaces such as U+3000,
// which are harmless, and common in file names in some languages.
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

// pathAtLineStart is like plainText, but for a path that is printed at the start of a line. If GitHub Actions would read the path
// as a command, it prepends "./", so that the path still names the same file.
func pathAtLineStart(path string) string {
	// A path that consists of one colon also forms "::", because the message puts another colon after the path.
	if strings.HasPrefix(strings.TrimLeft(path, " ")+":", "::") {
		path = "./" + path
	}
	return plainText(path)
}
