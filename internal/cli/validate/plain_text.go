package validate

import (
	"strings"
	"unicode"

	"github.com/sluice-kafka/sluice/internal/words"
)

// plainText escapes control characters in a string that is printed in the middle of a line. Files and their names may come from
// anyone's pull request, and reports go to terminals and CI logs.
//
// words.Line does the escaping. It also escapes a leading "::", because GitHub Actions reads a line that begins that way as a
// command. The middle of a line does not need that, so plainText prepends a dot, which keeps s from being at the start of the
// line, and removes the dot from the result.
func plainText(s string) string {
	return words.Line("." + s)[1:]
}

// escapePathForCI is like plainText, but for a path that a program, such as a CI system, uses to locate the file. It leaves Unicode
// spaces such as U+3000 unescaped, because they are harmless, and common in file names in some languages.
func escapePathForCI(path string) string {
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

// escapePathAtLineStart is like plainText, but for a path that is printed at the start of a line. GitHub Actions reads a line that
// begins with "::" as a command. Such a path gets the prefix "./", which prevents that and still names the same file.
func escapePathAtLineStart(path string) string {
	// A path that consists of one colon also forms "::", because the message puts another colon after the path.
	if strings.HasPrefix(strings.TrimLeft(path, " ")+":", "::") {
		path = "./" + path
	}
	return plainText(path)
}
