package validate

import (
	"bytes"
	"fmt"
	"unicode"
	"unicode/utf8"
)

// replaceCR replaces each CR that is not part of a CRLF line ending with LF, in place. It reports whether it found any.
func replaceCR(text []byte) (found bool) {
	if bytes.IndexByte(text, '\r') < 0 {
		return false
	}
	beforeLF := false
	for i := len(text) - 1; i >= 0; i-- {
		switch {
		case text[i] != '\r':
			beforeLF = text[i] == '\n'
		case !beforeLF:
			text[i], found = '\n', true
		}
	}
	return found
}

// isInvisible reports whether a character is invisible or looks like a space, apart from the ordinary space and line endings.
func isInvisible(r rune) bool {
	return r != ' ' && r != '\n' && r != '\r' && unicode.In(r, unicode.Z, unicode.Cc, unicode.Cf)
}

// describeInvisibleCharacter describes the first invisible character in text and how to fix it. It returns an empty string if
// there is none.
func describeInvisibleCharacter(text []byte) string {
	i := bytes.IndexFunc(text, isInvisible)
	if i < 0 {
		return ""
	}
	switch r, _ := utf8.DecodeRune(text[i:]); {
	case r == '\t':
		return "a tab: replace it with spaces"
	case r == '\u00a0':
		return "a no-break space (U+00A0): replace it with an ordinary space"
	case unicode.Is(unicode.Z, r):
		return fmt.Sprintf("a special space (%U): replace it with an ordinary space", r)
	default:
		return fmt.Sprintf("an invisible character (%U): remove it", r)
	}
}
