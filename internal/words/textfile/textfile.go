// Package textfile converts text files to plain UTF-8, including the encodings that Windows tools and editors write.
package textfile

import (
	"bytes"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	utf16 "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

const byteOrderMark = "\ufeff"

// ToUTF8 returns the content of a file as UTF-8 without byte order marks (BOMs). That includes BOMs at the start of later
// lines, which result from concatenating files. Like kubectl, it replaces invalid bytes, such as Latin-1 text in a comment.
func ToUTF8(data []byte) []byte {
	if wideEncoding := wideEncodingOf(data); wideEncoding != nil {
		data, _ = wideEncoding.NewDecoder().Bytes(data) // the decoder replaces invalid input instead of failing
	}
	if !utf8.Valid(data) {
		data = bytes.ToValidUTF8(data, []byte(string(utf8.RuneError)))
	}
	data = bytes.TrimLeft(data, byteOrderMark)
	if bomAtLineStart := []byte("\n" + byteOrderMark); bytes.Contains(data, bomAtLineStart) {
		data = bytes.ReplaceAll(data, bomAtLineStart, []byte("\n"))
	}
	return data
}

// wideEncodings lists UTF-32 before UTF-16, because the first bytes of a UTF-32 file are also valid UTF-16.
var wideEncodings = []encoding.Encoding{
	utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM), utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM),
	utf16.UTF16(utf16.LittleEndian, utf16.IgnoreBOM), utf16.UTF16(utf16.BigEndian, utf16.IgnoreBOM),
}

// wideEncodingOf detects UTF-16 and UTF-32, and returns nil for UTF-8. Like YAML 1.2 (section 5.2), it picks the encoding in
// which the first character is a byte order mark or an ASCII character.
func wideEncodingOf(data []byte) encoding.Encoding {
	for _, e := range wideEncodings {
		start, _ := e.NewDecoder().Bytes(data[:min(len(data), 4)])
		if first, _ := utf8.DecodeRune(start); first == 0xfeff || first > 0 && first < utf8.RuneSelf {
			return e
		}
	}
	return nil
}
