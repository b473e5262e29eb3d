package validate

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

const byteOrderMark = "\ufeff"

// plainText returns the content of a file as UTF-8 without byte order marks. Like kubectl, it replaces what is
// not valid, such as Latin-1 in a comment. Files that were joined have a mark at the beginning of each.
func plainText(data []byte) []byte {
	if width, order := encodingOf(data); width > 1 {
		data = fromUnits(data, width, order)
	}
	if !utf8.Valid(data) {
		data = bytes.ToValidUTF8(data, []byte(string(utf8.RuneError)))
	}
	data = bytes.TrimLeft(data, byteOrderMark)
	if inside := []byte("\n" + byteOrderMark); bytes.Contains(data, inside) {
		data = bytes.ReplaceAll(data, inside, []byte("\n"))
	}
	return data
}

// encodingOf goes by the byte order mark, or else by the zeros of the first character (YAML 1.2, section 5.2).
func encodingOf(data []byte) (width int, order binary.ByteOrder) {
	if len(data) < 4 {
		return 1, nil
	}
	for _, width := range []int{4, 2} {
		for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
			if first := unit(data, width, order); first == 0xfeff || first > 0 && first < utf8.RuneSelf {
				return width, order
			}
		}
	}
	return 1, nil
}

func unit(data []byte, width int, order binary.ByteOrder) rune {
	if width == 2 {
		return rune(order.Uint16(data))
	}
	return rune(order.Uint32(data)) //nolint:gosec // what is out of range becomes the replacement character
}

// fromUnits converts UTF-16 or UTF-32.
func fromUnits(data []byte, width int, order binary.ByteOrder) []byte {
	text := make([]byte, 0, len(data)/width)
	for ; len(data) >= width; data = data[width:] {
		r := unit(data, width, order)
		if width == 2 && utf16.IsSurrogate(r) && len(data) >= 4 {
			if pair := utf16.DecodeRune(r, unit(data[2:], width, order)); pair != utf8.RuneError {
				r, data = pair, data[2:]
			}
		}
		text = utf8.AppendRune(text, r)
	}
	return text
}

// replaceCR replaces, in place, each CR that ends a line by itself, and reports whether there was one.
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

// invisible reports whether a character looks like a space or like nothing, and is no space.
func invisible(r rune) bool {
	return r != ' ' && r != '\n' && r != '\r' && unicode.In(r, unicode.Z, unicode.Cc, unicode.Cf)
}

// nameInvisible names the first invisible character of a string, and says what to do; it is empty if there is none.
func nameInvisible(text []byte) string {
	i := bytes.IndexFunc(text, invisible)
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
