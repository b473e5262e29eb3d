package security

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"

	"github.com/sluice-kafka/sluice/internal/words/textfile"
)

// This file reads the syntax of Java properties files, such as Kafka's client.properties: encodings, comments, line
// continuations and escapes. What the keys mean is handled in properties_file.go.

// maxFileSize is the limit for a properties file, and for each file that it names.
const maxFileSize = 4 << 20

// readFile reads a file or a pipe, up to maxFileSize bytes. Its error messages have no subject, such as "is too large": the
// caller puts the name of the file in front.
func readFile(path string) ([]byte, error) {
	var raw []byte
	file, err := os.Open(path)
	if err == nil {
		defer func() { _ = file.Close() }() // opened for reading
		raw, err = io.ReadAll(io.LimitReader(file, maxFileSize+1))
	}
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return nil, fmt.Errorf("cannot be read: %w", pathErr.Err)
	}
	if len(raw) > maxFileSize {
		return nil, errors.New("is too large: at most 4 MiB are read")
	}
	return raw, err
}

// readText reads a text file in the expected encoding, or as UTF-16 or UTF-32 if its first bytes show that. It removes all byte
// order marks, including those in the middle of concatenated files. As with readFile, the caller puts the name of the file in
// front of an error message.
func readText(path string, expectedEncoding encoding.Encoding) (string, error) {
	raw, err := readFile(path)
	if err != nil {
		return "", err
	}
	// A zero byte among the first four bytes indicates UTF-16 or UTF-32. Convert such a file to UTF-8.
	if bytes.Contains(raw[:min(4, len(raw))], []byte{0}) {
		raw, expectedEncoding = textfile.ToUTF8(raw), encoding.Nop
	}
	raw = bytes.ReplaceAll(raw, []byte("\ufeff"), nil)
	decoded, err := expectedEncoding.NewDecoder().Bytes(raw)
	if decoded = bytes.TrimRight(decoded, "\x00\x1a"); err != nil || bytes.Contains(decoded, []byte{0}) {
		return "", errors.New("is not a text file")
	}
	return string(decoded), nil
}

// propertiesEncoding is the encoding in which Kafka's tools read a properties file (Utils.loadProps).
var propertiesEncoding = charmap.ISO8859_1

// blanks are the characters that count as white space in a properties file.
const blanks = " \t\f"

var (
	newlineNormalizer = strings.NewReplacer("\r\n", "\n", "\r", "\n")
	// propertyPattern splits a line into its key and its value.
	propertyPattern = regexp.MustCompile(`(?s)^((?:[^\\=: \t\f]|\\.)*)[ \t\f]*[=:]?[ \t\f]*(.*)$`)
	// blanksAfterBackslash matches spaces between a backslash and the end of a line. They are invisible in an editor, and
	// keep the backslash from continuing the line.
	blanksAfterBackslash = regexp.MustCompile(`\\[ \t]+([\r\n])`)
)

// entry is a property, with the number of the line in which it begins.
type entry struct {
	key, value string
	line       int
}

// parseProperties returns the value of each key.
func parseProperties(text string) (map[string]string, error) {
	entries, err := parseEntries(text)
	if err != nil {
		return nil, err
	}
	return valuesOf(entries), nil
}

// valuesOf maps each key to its value. If a key is repeated, the last value wins, as in Java.
func valuesOf(entries []entry) map[string]string {
	values := map[string]string{}
	for _, e := range entries {
		values[e.key] = e.value
	}
	return values
}

// parseEntries reads text like java.util.Properties.load. The existing Go libraries are not used, because they treat
// continuation lines and escapes differently from Java. Errors do not quote the text.
func parseEntries(text string) ([]entry, error) {
	var entries []entry
	var logicalLine []byte
	lineNumber, firstLineNumber := 0, 0
	// The appended newline terminates a final line that ends with a continuation backslash.
	for line := range strings.SplitSeq(newlineNormalizer.Replace(text)+"\n", "\n") {
		lineNumber++
		line = strings.TrimLeft(line, blanks)
		if len(logicalLine) == 0 && (line == "" || line[0] == '#' || line[0] == '!') {
			continue
		}
		if len(logicalLine) == 0 {
			firstLineNumber = lineNumber
		}
		logicalLine = append(logicalLine, line...)
		// An odd number of trailing backslashes continues the line. In an even number, each pair is an escaped backslash.
		if backslashes := len(line) - len(strings.TrimRight(line, `\`)); backslashes%2 == 1 {
			logicalLine = logicalLine[:len(logicalLine)-1]
			continue
		}
		parts := propertyPattern.FindSubmatch(logicalLine)
		key, keyOK := unescapeProperty(string(parts[1]))
		value, valueOK := unescapeProperty(string(parts[2]))
		if !keyOK || !valueOK {
			return nil, fmt.Errorf(`has \u without four hexadecimal digits in the property that ends in line %d: write a backslash as \\`, lineNumber)
		}
		entries, logicalLine = append(entries, entry{key, value, firstLineNumber}), logicalLine[:0]
	}
	return entries, nil
}

// unescapeProperty decodes backslash escapes. It works in UTF-16, because two \u escapes can form a surrogate pair.
func unescapeProperty(text string) (string, bool) {
	var out []uint16
	for in := utf16.Encode([]rune(text)); len(in) > 0; in = in[1:] {
		if in[0] != '\\' || len(in) == 1 {
			out = append(out, in[0])
			continue
		}
		in = in[1:]
		unit := in[0]
		if i := strings.IndexRune("tnrf", rune(unit)); i >= 0 {
			unit = uint16("\t\n\r\f"[i])
		} else if unit == 'u' {
			code, err := strconv.ParseUint(string(utf16.Decode(in[1:min(5, len(in))])), 16, 16)
			if err != nil || len(in) < 5 {
				return "", false
			}
			unit, in = uint16(code), in[4:]
		}
		out = append(out, unit)
	}
	return string(utf16.Decode(out)), true
}
