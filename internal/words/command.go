package words

import (
	"fmt"
	"regexp"
	"strings"
)

// Command returns a command line for users to paste. A shell reads each word as exactly one argument, whatever it
// contains. Every printed command that has a name, a path or a value in it is built here. Put it at the end of a
// message, so that no punctuation is copied with it.
func Command(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = quoteForShell(word)
	}
	return strings.Join(quoted, " ")
}

// Kubectl returns a Command for objects of a kind in a namespace. The namespace is left out if it is empty, which
// is how a manifest asks for that of the current context.
func Kubectl(verb, kind string, names []string, namespace string, args ...string) string {
	line := append([]string{"kubectl", verb, kind}, names...)
	if strings.Contains(" "+strings.Join(names, " "), " -") {
		// kubectl would take such a name for a flag, such as --all.
		line = line[:2]
		for _, name := range names {
			line = append(line, kind+"/"+name)
		}
	}
	if namespace != "" {
		line = append(line, "-n", namespace)
	}
	return Command(append(line, args...)...)
}

// plainWord means the same to sh, bash and zsh. zsh expands an equals sign at the start.
var plainWord = regexp.MustCompile(`^[\w./:,@+-][\w./:,@+=%-]*$`)

func quoteForShell(word string) string {
	switch {
	case plainWord.MatchString(word):
		return word
	case Line(word) == word:
		return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	// Dollar-single-quotes keep control characters off the terminal. No quote is left inside, so the word stays
	// one argument even in a shell that lacks them.
	var out strings.Builder
	for _, b := range []byte(word) {
		if b < ' ' || b > '~' || strings.IndexByte(`'\#`, b) >= 0 {
			fmt.Fprintf(&out, `\%03o`, b)
		} else {
			out.WriteByte(b)
		}
	}
	return "$'" + out.String() + "'"
}
