package configdef

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

// This file guesses what a user meant by an invalid config value, so that the error message can suggest a correction: "true"
// for "yes", "604800000" for "7d", or "compact" for "compcat".

// formatSuggestion returns a suffix for an error message that suggests a valid value, such as ": write true". It returns an
// empty string if there is no good guess.
func (o Option) formatSuggestion(value string) string {
	for _, guess := range o.guessIntendedValues(trimLikeJava(value)) {
		if isValid := o.validate(guess).kind == nil; isValid {
			return ": write " + guess
		}
	}
	return ""
}

func (o Option) guessIntendedValues(value string) []string {
	switch {
	case o.Type == Boolean:
		return booleanSpellings[strings.ToLower(value)]
	case o.Type == Short || o.Type == Int || o.Type == Long:
		return guessIntegers(o.Name, value)
	case len(o.Values) > 0:
		if closestValue, ok := words.NearestSpelling(value, o.Values); ok {
			return []string{closestValue}
		}
	}
	return nil
}

// booleanSpellings maps the words that people write for a boolean to the value that Kafka accepts.
var booleanSpellings = map[string][]string{
	"yes": {"true"}, "y": {"true"}, "on": {"true"}, "1": {"true"},
	"no": {"false"}, "n": {"false"}, "off": {"false"}, "0": {"false"},
}

// guessIntegers returns the integer that a value with a unit ("7d") or in floating-point notation ("1e3", "5.0") stands for, or
// nil.
func guessIntegers(configName, value string) []string {
	if n, ok := convertToConfigUnit(configName, value); ok {
		return []string{n}
	}
	const maxExactInteger = 1 << 53 // a float64 cannot represent every whole number above this
	if n, err := strconv.ParseFloat(value, 64); err == nil && n == math.Trunc(n) && math.Abs(n) < maxExactInteger {
		return []string{strconv.FormatInt(int64(n), 10)}
	}
	return nil
}

var configUnits = []configUnit{
	{".ms", "milliseconds", map[string]int64{
		"ms": 1, "s": 1000, "m": 60_000, "min": 60_000, "h": 3_600_000, "d": 86_400_000, "w": 604_800_000,
	}},
	{".bytes", "bytes", map[string]int64{
		"b": 1, "k": 1 << 10, "kb": 1 << 10, "ki": 1 << 10, "kib": 1 << 10, "m": 1 << 20, "mb": 1 << 20, "mi": 1 << 20, "mib": 1 << 20,
		"g": 1 << 30, "gb": 1 << 30, "gi": 1 << 30, "gib": 1 << 30, "t": 1 << 40, "tb": 1 << 40, "ti": 1 << 40, "tib": 1 << 40,
	}},
	{".seconds", "seconds", map[string]int64{"s": 1, "m": 60, "min": 60, "h": 3600, "d": 86_400}},
	{".minutes", "minutes", map[string]int64{"m": 1, "min": 1, "h": 60, "d": 1440, "w": 10_080}},
	{".hours", "hours", map[string]int64{"h": 1, "d": 24, "w": 168}},
}

// convertToConfigUnit converts a value with a unit to the unit of the named config: "7d" is "604800000" for retention.ms.
func convertToConfigUnit(configName, value string) (string, bool) {
	match := numberWithUnitPattern.FindStringSubmatch(value)
	unit, ok := unitOfConfig(configName)
	if match == nil || !ok {
		return "", false
	}
	factor, ok := unit.factors[strings.ToLower(match[2])]
	n, err := strconv.ParseInt(match[1], 10, 64)
	if !ok || err != nil || n > math.MaxInt64/factor {
		return "", false
	}
	return strconv.FormatInt(n*factor, 10), true
}

var numberWithUnitPattern = regexp.MustCompile(`^([0-9]{1,12})\s*([a-zA-Z]{1,3})$`)

// configUnit is the unit of all configs whose names end in suffix, such as milliseconds for ".ms". factors converts the units
// that users write, such as "h" or "d", to that unit.
type configUnit struct {
	suffix, name string
	factors      map[string]int64
}

func unitOfConfig(configName string) (configUnit, bool) {
	i := slices.IndexFunc(configUnits, func(m configUnit) bool { return strings.HasSuffix(configName, m.suffix) })
	if i < 0 {
		return configUnit{}, false
	}
	return configUnits[i], true
}

// describeUnit returns the config's unit for an error message, such as " of milliseconds", or an empty string if it has none.
func (o Option) describeUnit() string {
	if m, ok := unitOfConfig(o.Name); ok {
		return " of " + m.name
	}
	return ""
}

// formatItemSuggestion is like formatSuggestion, for one misspelled item of a list.
func (o Option) formatItemSuggestion(item string) string {
	if closestValue, ok := words.NearestSpelling(item, o.Values); ok {
		return ": write " + closestValue
	}
	return ""
}

// quoteTruncated quotes a value and limits its length.
func quoteTruncated(s string) string { return strconv.Quote(words.CutAfter(s, 60)) }
