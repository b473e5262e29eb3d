package words

import (
	"encoding/json"
	"testing"
)

func TestEscapedJSONIsPrintableAndDecodesToTheSameString(t *testing.T) {
	for value, want := range map[string]string{
		"plain é 日本":       `"plain é 日本"`,
		"a\x7fb":           `"a\u007fb"`,
		"\u009b31m":        `"\u009b31m"`,
		"\u202egnp":        `"\u202egnp"`,
		"tag \U000e0041":   `"tag \udb40\udc41"`,
		"x ###[error]fake": `"x ##\u0023[error]fake"`,
	} {
		encoded, err := json.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		escaped := EscapeJSON(encoded)
		var decoded string
		if err := json.Unmarshal(escaped, &decoded); err != nil || decoded != value || string(escaped) != want {
			t.Errorf("%q becomes %s, want %s; it decodes to %q, %v", value, escaped, want, decoded, err)
		}
	}
}

func TestTerminalSequencesAndGitHubActionsCommandsAreEscapedInOutput(t *testing.T) {
	for line, want := range map[string]string{
		"[::1]:9092 é":   "[::1]:9092 é",
		"a\x1b[2J\nb":    `a\x1b[2J\nb`,
		"  ::error::x":   `  \x3a:error::x`,
		":::error::x":    `\x3a::error::x`,
		"a ###[error] b": `a ##\x23[error] b`,
	} {
		if got := Line(line); got != want {
			t.Errorf("%q becomes %s, want %s", line, got, want)
		}
	}
}
