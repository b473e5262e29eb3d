package brokerconfig

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
)

// Content returns the file in the format of java.util.Properties, sorted by config name. Kafka reads the file as ISO 8859-1
// (Utils.loadProps), so everything beyond ASCII is escaped. The escaping is done by hand, because the existing Go libraries
// lose characters above U+FFFF.
func (f File) Content() string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(f.Configs)) {
		escape(&text, name, " =:#!")
		text.WriteByte('=')
		// In a value, only leading spaces need escaping, because Java would skip them.
		value := f.Configs[name]
		leadingSpaces := len(value) - len(strings.TrimLeft(value, " "))
		escape(&text, value[:leadingSpaces], " ")
		escape(&text, value[leadingSpaces:], "")
		text.WriteByte('\n')
	}
	return text.String()
}

// ParseContent returns the configs in a text that Content wrote.
func ParseContent(text string) map[string]string {
	options := map[string]string{}
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		// Find the first "=" that is not escaped with a backslash.
		end := 0
		for end < len(line) && line[end] != '=' {
			if line[end] == '\\' {
				end++
			}
			end++
		}
		if end < len(line) {
			options[unescape(line[:end])] = unescape(line[end+1:])
		}
	}
	return options
}

// unescape reverses escape.
func unescape(text string) string {
	if !strings.Contains(text, `\`) {
		return text
	}
	var utf16Units []uint16
	for i := 0; i < len(text); i++ {
		if text[i] != '\\' || i+1 == len(text) {
			utf16Units = append(utf16Units, uint16(text[i]))
			continue
		}
		i++
		unit := uint64(text[i])
		if text[i] == 'u' && i+4 < len(text) {
			unit, _ = strconv.ParseUint(text[i+1:i+5], 16, 16)
			i += 4
		}
		utf16Units = append(utf16Units, uint16(unit))
	}
	return string(utf16.Decode(utf16Units))
}

// escape writes text to out in the form that java.util.Properties.load reads. Backslashes and the characters in special get a
// backslash before them, and characters outside printable ASCII become \uXXXX.
func escape(out *strings.Builder, text, special string) {
	for _, r := range text {
		switch {
		case r == '\\' || strings.ContainsRune(special, r):
			out.WriteByte('\\')
			out.WriteRune(r)
		case ' ' <= r && r <= '~':
			out.WriteRune(r)
		default:
			for _, unit := range utf16.Encode([]rune{r}) {
				fmt.Fprintf(out, `\u%04x`, unit)
			}
		}
	}
}
