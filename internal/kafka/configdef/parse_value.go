package configdef

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Kafka parses values with ConfigDef.parseType, in
// clients/src/main/java/org/apache/kafka/common/config/ConfigDef.java.

// trim works like Java's String.trim: control characters count as spaces, and spaces beyond ASCII do
// not.
func trim(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return r <= ' ' })
}

var (
	listSeparator = regexp.MustCompile(`[ \t\n\v\f\r]*,[ \t\n\v\f\r]*`)
	// javaDouble is the grammar of Java's Double.valueOf.
	javaDouble = regexp.MustCompile(`^[+-]?(?:NaN|Infinity|` +
		`(?:[0-9]+\.?[0-9]*|\.[0-9]+)(?:[eE][+-]?[0-9]+)?[fFdD]?|` +
		`0[xX](?:[0-9a-fA-F]+\.?|[0-9a-fA-F]*\.[0-9a-fA-F]+)[pP][+-]?[0-9]+[fFdD]?)$`)
)

// Items splits the value of a config of type List into its items, and keeps their order.
func Items(list string) []string {
	list = trim(list)
	if list == "" {
		return nil
	}
	return listSeparator.Split(list, -1)
}

func (t Type) bits() int {
	switch t {
	case Short:
		return 16
	case Int:
		return 32
	default:
		return 64
	}
}

func parseInteger(t Type, value string) (int64, bool) {
	n, err := strconv.ParseInt(trim(value), 10, t.bits())
	return n, err == nil
}

func parseDouble(value string) (float64, bool) {
	value = trim(value)
	if !javaDouble.MatchString(value) {
		return 0, false
	}
	switch strings.TrimLeft(value, "+-") {
	case "NaN":
		return math.NaN(), true
	case "Infinity":
	default:
		value = strings.TrimRight(value, "fFdD")
	}
	// Numbers that are too large become infinite, as in Java.
	n, _ := strconv.ParseFloat(value, 64)
	return n, true
}

func parseBoolean(value string) (parsed, ok bool) {
	switch value = trim(value); {
	case strings.EqualFold(value, "true"):
		return true, true
	case strings.EqualFold(value, "false"):
		return false, true
	default:
		return false, false
	}
}

// Same reports whether two values of this type mean the same to Kafka. Comparing the text is not enough, because Kafka reports
// values in a normalized form: "0.50" as "0.5", and "TRUE" as "true".
func (t Type) Same(a, b string) bool {
	if trim(a) == trim(b) {
		return true
	}
	switch t {
	case Boolean:
		return equal(a, b, parseBoolean, func(x bool) bool { return x })
	case Short, Int, Long:
		return equal(a, b, func(v string) (int64, bool) { return parseInteger(t, v) }, func(x int64) int64 { return x })
	case Double:
		// For Kafka -0.0 and 0.0 are different, and NaN equals itself.
		return equal(a, b, parseDouble, math.Float64bits)
	case List:
		return slices.Equal(Items(a), Items(b))
	default:
		return false
	}
}

// equal parses two values and compares the results by the keys that identity returns.
func equal[T any, I comparable](a, b string, parse func(string) (T, bool), identity func(T) I) bool {
	x, okX := parse(a)
	y, okY := parse(b)
	return okX && okY && identity(x) == identity(y)
}

// placeholder is what a config provider replaces when the broker starts
// (DEFAULT_PATTERN in Kafka's org.apache.kafka.common.config.ConfigTransformer).
var placeholder = regexp.MustCompile(`\$\{[^}]*?:[^}]*?\}`)

// HasPlaceholder reports whether a value has a placeholder that a config provider (KIP-297) replaces
// when the broker starts: only the broker knows the resulting value.
func HasPlaceholder(value string) bool { return placeholder.MatchString(value) }
