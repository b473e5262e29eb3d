package validate_test

import (
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"
)

func TestManifestGivesTheSameMessagesInEveryEncodingAndLineEnding(t *testing.T) {
	t.Parallel()
	const clean = "apiVersion: v1 # é 🙂\nkind: ConfigMap\n---\n" + zeroPartitions
	encode := func(text string, units any, order binary.ByteOrder) string {
		data, err := binary.Append(nil, order, units)
		if err != nil {
			t.Fatal(text, err)
		}
		return string(data)
	}
	in16 := func(text string, order binary.ByteOrder) string {
		return encode(text, utf16.Encode([]rune(text)), order)
	}
	in32 := func(text string, order binary.ByteOrder) string { return encode(text, []rune(text), order) }
	for name, text := range map[string]string{
		"UTF-16 of PowerShell":  in16("\ufeff"+strings.ReplaceAll(clean, "\n", "\r\n"), binary.LittleEndian),
		"UTF-16BE":              in16("\ufeff"+clean, binary.BigEndian),
		"UTF-16 without a mark": in16(clean, binary.LittleEndian),
		"UTF-32LE":              in32("\ufeff"+clean, binary.LittleEndian),
		"UTF-32BE":              in32(clean, binary.BigEndian),
		"Latin-1":               strings.ReplaceAll(clean, "é", "\xe9"),
		"joined files":          "\ufeff" + strings.ReplaceAll(clean, "---", "\ufeff---"),
		"CR":                    strings.ReplaceAll(clean, "\n", "\r"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			report := repository{"f.yaml": text}.check(t)
			wantProblems(t, report, "f.yaml:11 error topic-partitions-range")
			if name == "CR" {
				wantSaid(t, report, "lines end with CR")
			}
		})
	}
}
