package words

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// Printable escapes control characters, invisible characters and invalid UTF-8, so that a string from a user, a file or a broker
// is one line of plain text. A terminal would interpret such characters, and Kubernetes drops a warning that contains them
// (k8s.io/apimachinery pkg/util/net, NewWarningHeader).
func Printable(s string) string {
	if !strings.ContainsFunc(s, isUnprintable) {
		return s
	}
	var b strings.Builder
	for _, r := range s {
		if isUnprintable(r) {
			b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

func isUnprintable(r rune) bool { return !unicode.IsPrint(r) || r == unicode.ReplacementChar }

// Line makes a string safe to print as a line of output. In addition to what Printable does, it escapes the sequences that the
// GitHub Actions runner reads as commands: "::" at the start, even after spaces, and "##[" anywhere (ActionCommand.cs in
// actions/runner).
func Line(s string) string {
	s = strings.ReplaceAll(Printable(s), "##[", `#\x23[`)
	if strings.HasPrefix(strings.TrimLeft(s, " "), "::") {
		return strings.Replace(s, "::", `\x3a:`, 1)
	}
	return s
}

// FileError returns an error of the form "PATH: cause", without the name of the system call that Go adds. prefix, such as
// "--execute=", is written before the path.
func FileError(prefix, path string, err error) error {
	if pathErr, ok := err.(*fs.PathError); ok { //nolint:errorlint // a wrapped PathError has added context, which must be kept
		err = pathErr.Err
	}
	return fmt.Errorf("%s%s: %w", prefix, Printable(path), err)
}

// WriteJSON writes a value as JSON, escaped with EscapeJSON and followed by a line break. With an empty indent, it writes one
// line.
func WriteJSON(w io.Writer, value any, indent string) error {
	var encoded bytes.Buffer
	encoder := json.NewEncoder(&encoded)
	encoder.SetIndent("", indent)
	if err := encoder.Encode(value); err != nil {
		return err
	}
	_, err := w.Write(EscapeJSON(encoded.Bytes()))
	return err
}

// EscapeJSON makes encoded JSON safe to print. It escapes the unprintable characters that encoding/json leaves unescaped,
// such as DEL, U+009B and U+202E. It also escapes "##[", which GitHub Actions reads as a command anywhere in a line. All of
// these can occur only inside JSON strings, so the result decodes to the same values.
func EscapeJSON(encoded []byte) []byte {
	encoded = bytes.ReplaceAll(encoded, []byte("##["), []byte(`#\u0023[`))
	needsEscape := func(r rune) bool { return r > '~' && isUnprintable(r) }
	if !bytes.ContainsFunc(encoded, needsEscape) {
		return encoded
	}
	out := make([]byte, 0, len(encoded))
	for _, r := range string(encoded) {
		if !needsEscape(r) {
			out = utf8.AppendRune(out, r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			out = fmt.Appendf(out, `\u%04x`, unit)
		}
	}
	return out
}
