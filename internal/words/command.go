package words

import (
	"fmt"
	"regexp"
	"strings"
)

// Command returns a command line for users to paste. It quotes the words so that a shell reads each as exactly one argument. Use
// it for every printed command that contains a name, a path or a value. Put the command at the end of a message, so that no
// punctuation is copied with it.
func Command(words ...string) string { return Quoted(words...).String() }

// ShellLine is a command line whose words are already quoted.
type ShellLine []string

func (l ShellLine) String() string { return strings.Join(l, " ") }

// Quoted is like Command, but keeps the words apart.
func Quoted(words ...string) ShellLine {
	quoted := make(ShellLine, len(words))
	for i, word := range words {
		quoted[i] = quoteForShell(word)
	}
	return quoted
}

// Kubectl returns a kubectl Command for the named objects of a kind. An empty namespace is omitted, so that kubectl uses the
// namespace of the current context, as it does for a manifest without a namespace.
func Kubectl(verb, kind string, names []string, namespace string, args ...string) string {
	line := append([]string{"kubectl", verb, kind}, names...)
	if strings.Contains(" "+strings.Join(names, " "), " -") {
		// kubectl would read a name that begins with a dash as a flag, such as --all, so use the form KIND/NAME.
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

// shellSafeWord matches the words that need no quotes in sh, bash and zsh. A word must not begin with "=", which zsh expands.
var shellSafeWord = regexp.MustCompile(`^[\w./:,@+-][\w./:,@+=%-]*$`)

func quoteForShell(word string) string {
	switch {
	case shellSafeWord.MatchString(word):
		return word
	case Line(word) == word: // nothing in the word has to be escaped for printing
		return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	// The word has characters that are unsafe to print, so use $'...' quoting, which allows octal escapes. Quotes inside the
	// word are escaped too, so that the word stays one argument even in a shell that does not support $'...'.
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
