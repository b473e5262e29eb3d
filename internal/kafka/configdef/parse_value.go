package configdef

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file parses and compares config values as Kafka does. The reference is ConfigDef.parseType, in
// clients/src/main/java/org/apache/kafka/common/config/ConfigDef.java.

// trimLikeJava works like Java's String.trim: it removes leading and trailing spaces and ASCII control characters, but not
// Unicode spaces such as the no-break space.
func trimLikeJava(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return r <= ' ' })
}

// javaDouble is the grammar of Java's Double.valueOf.
var javaDouble = regexp.MustCompile(`^[+-]?(?:NaN|Infinity|` +
	`(?:[0-9]+\.?[0-9]*|\.[0-9]+)(?:[eE][+-]?[0-9]+)?[fFdD]?|` +
	`0[xX](?:[0-9a-fA-F]+\.?|[0-9a-fA-F]*\.[0-9a-fA-F]+)[pP][+-]?[0-9]+[fFdD]?)$`)

// Items splits the value of a config of type List into its items, and keeps their order.
func Items(list string) []string {
	list = trimLikeJava(list)
	if list == "" {
		return nil
	}
	items := strings.Split(list, ",")
	for i, item := range items {
		items[i] = strings.Trim(item, " \t\n\v\f\r") // Kafka's separator includes the white space around a comma
	}
	return items
}

func (t Type) bitSize() int {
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
	n, err := strconv.ParseInt(trimLikeJava(value), 10, t.bitSize())
	return n, err == nil
}

func parseDouble(value string) (float64, bool) {
	value = trimLikeJava(value)
	if !javaDouble.MatchString(value) {
		return 0, false
	}
	switch strings.TrimLeft(value, "+-") {
	case "NaN":
		return math.NaN(), true
	case "Infinity":
		// ParseFloat accepts this as it is.
	default:
		value = strings.TrimRight(value, "fFdD") // Java's suffixes for float and double
	}
	// Numbers that are too large become infinite, as in Java.
	n, _ := strconv.ParseFloat(value, 64)
	return n, true
}

func parseBoolean(value string) (parsed, ok bool) {
	switch value = trimLikeJava(value); {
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
	if trimLikeJava(a) == trimLikeJava(b) {
		return true
	}
	switch t {
	case Boolean:
		return equalWhenParsed(a, b, parseBoolean, func(x bool) bool { return x })
	case Short, Int, Long:
		return equalWhenParsed(a, b, func(v string) (int64, bool) { return parseInteger(t, v) }, func(x int64) int64 { return x })
	case Double:
		// For Kafka -0.0 and 0.0 are different, and NaN equals itself.
		return equalWhenParsed(a, b, parseDouble, math.Float64bits)
	case List:
		return slices.Equal(Items(a), Items(b))
	default:
		return false
	}
}

// equalWhenParsed reports whether a and b can both be parsed, and have the same value. toComparable converts a parsed value to
// the form that is compared with ==.
func equalWhenParsed[T any, I comparable](a, b string, parse func(string) (T, bool), toComparable func(T) I) bool {
	x, okX := parse(a)
	y, okY := parse(b)
	return okX && okY && toComparable(x) == toComparable(y)
}

// placeholderPattern matches a placeholder such as ${env:PASSWORD} (DEFAULT_PATTERN in Kafka's
// org.apache.kafka.common.config.ConfigTransformer).
var placeholderPattern = regexp.MustCompile(`\$\{[^}]*?:[^}]*?\}`)

// HasPlaceholder reports whether a value has a placeholder that a config provider (KIP-297) replaces
// when the broker starts: only the broker knows the resulting value.
func HasPlaceholder(value string) bool { return placeholderPattern.MatchString(value) }
