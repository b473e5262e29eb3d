package security

import (
	"fmt"
	"io"
	"log/slog"
)

// Secret is a string that is always printed as "[hidden]": by fmt with any verb, by slog and as JSON, also in a struct.
// Convert it to a string to use it.
type Secret string

const redactedText = "[hidden]"

// String hides the secret, unless it is empty.
func (s Secret) String() string {
	if s == "" {
		return ""
	}
	return redactedText
}

// Format implements fmt.Formatter, for verbs that do not call String.
func (s Secret) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, s.String()) }

// LogValue implements slog.LogValuer.
func (s Secret) LogValue() slog.Value { return slog.StringValue(s.String()) }

// MarshalText implements encoding.TextMarshaler, for JSON.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }
