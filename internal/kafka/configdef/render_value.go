package configdef

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
)

// These errors classify invalid values in spec.config.
var (
	// ErrNullValue marks a null, which is neither a value nor an absent config.
	ErrNullValue = errors.New("null is not a valid value: remove the line to use the cluster's default")
	// ErrNestedValue marks a map, or a list of something other than scalars.
	ErrNestedValue = errors.New("must be a string, a number, a boolean or a list of these")
	// ErrValueSyntax marks invalid JSON.
	ErrValueSyntax = errors.New("not valid JSON")
	// ErrNumberRange marks a number with more than maxDigits digits.
	ErrNumberRange = errors.New("the number has too many digits")
)

// MaxStringBytes is how many bytes a string in a request may have, such as a name or a value. If a string is longer, Kafka
// closes the connection (MessageDataGenerator generates that check), and the whole request fails, including all other topics
// in it.
const MaxStringBytes = math.MaxInt16

// maxDigits limits the digits and the exponent of a number. Any double can be written out in fewer digits than this.
const maxDigits = 400

// RenderValue converts a JSON value to Kafka's form: numbers and booleans without quotes or exponent,
// and lists separated by commas.
func RenderValue(raw []byte) (string, error) {
	if len(bytes.TrimSpace(raw)) == 0 {
		return "", ErrNullValue
	}
	if plain, ok := plainValue(raw); ok {
		return plain, nil
	}
	return decodeValue(raw)
}

func decodeValue(raw []byte) (string, error) {
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.UseNumber()
	var v any
	if err := dec.Decode(&v); err != nil {
		return "", fmt.Errorf("%w: %w", ErrValueSyntax, err)
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return "", ErrValueSyntax
	}
	list, ok := v.([]any)
	if !ok {
		return renderScalar(v)
	}
	parts := make([]string, 0, len(list))
	for _, e := range list {
		s, err := renderScalar(e)
		if err != nil {
			// A null within a list is an invalid item, not a missing value.
			return "", ErrNestedValue
		}
		parts = append(parts, s)
	}
	return strings.Join(parts, ","), nil
}

// plainValue handles nearly all values without the cost of a decoder: whole numbers, booleans, and
// strings of printable ASCII without escapes. It returns false for all others, valid or not.
func plainValue(raw []byte) (string, bool) {
	text := string(raw)
	if text == "true" || text == "false" || isPlainNumber(strings.TrimPrefix(text, "-")) {
		return text, true
	}
	inner, ok := strings.CutPrefix(text, `"`)
	if !ok {
		return "", false
	}
	inner, ok = strings.CutSuffix(inner, `"`)
	return inner, ok && isPlainText(inner)
}

// isPlainNumber reports whether text has only digits, without a leading zero.
func isPlainNumber(text string) bool {
	return text == "0" || text != "" && text[0] != '0' && !strings.ContainsFunc(text, func(r rune) bool { return r < '0' || r > '9' })
}

func isPlainText(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' })
}

func renderScalar(v any) (string, error) {
	switch v := v.(type) {
	case nil:
		return "", ErrNullValue
	case string:
		return v, nil
	case bool:
		return strconv.FormatBool(v), nil
	case json.Number:
		return plainNumber(v.String())
	default:
		return "", ErrNestedValue
	}
}

// plainNumber writes a JSON number without its exponent, which Kafka's integers do not support.
func plainNumber(n string) (string, error) {
	mantissa, exponent, ok := strings.Cut(strings.ToLower(n), "e")
	if !ok {
		return n, nil
	}
	exp, err := strconv.Atoi(exponent)
	if err != nil || exp > maxDigits || exp < -maxDigits || len(mantissa) > maxDigits {
		return "", ErrNumberRange
	}
	sign := ""
	if strings.HasPrefix(mantissa, "-") {
		sign, mantissa = "-", mantissa[1:]
	}
	whole, fraction, _ := strings.Cut(mantissa, ".")
	digits, point := whole+fraction, len(whole)+exp
	if point <= 0 {
		digits, point = strings.Repeat("0", 1-point)+digits, 1
	}
	if point > len(digits) {
		digits += strings.Repeat("0", point-len(digits))
	}
	whole = strings.TrimLeft(digits[:point], "0")
	if whole == "" {
		whole = "0"
	}
	fraction = strings.TrimRight(digits[point:], "0")
	if fraction == "" {
		return sign + whole, nil
	}
	return sign + whole + "." + fraction, nil
}
