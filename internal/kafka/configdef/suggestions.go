package configdef

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

// suggestion guesses which valid value was meant, and returns it as a suffix for an error message. It is empty without a
// guess.
func (o Option) suggestion(value string) string {
	for _, guess := range o.guesses(trim(value)) {
		if o.faultOf(guess).kind == nil {
			return ": write " + guess
		}
	}
	return ""
}

func (o Option) guesses(value string) []string {
	switch {
	case o.Type == Boolean:
		return synonyms[strings.ToLower(value)]
	case o.Type == Short || o.Type == Int || o.Type == Long:
		return wholeNumbers(o.Name, value)
	case len(o.Values) > 0:
		if near, ok := words.Nearest(value, o.Values); ok {
			return []string{near}
		}
	}
	return nil
}

// synonyms are what people write for true and false.
var synonyms = map[string][]string{
	"yes": {"true"}, "y": {"true"}, "on": {"true"}, "1": {"true"},
	"no": {"false"}, "n": {"false"}, "off": {"false"}, "0": {"false"},
}

func wholeNumbers(name, value string) []string {
	if n, ok := withUnit(name, value); ok {
		return []string{n}
	}
	const exact = 1 << 53 // a float64 cannot represent every whole number above this
	if n, err := strconv.ParseFloat(value, 64); err == nil && n == math.Trunc(n) && math.Abs(n) < exact {
		return []string{strconv.FormatInt(int64(n), 10)}
	}
	return nil
}

var measures = []measure{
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

// withUnit converts a value with a unit, such as "7d" for a config in milliseconds.
func withUnit(name, value string) (string, bool) {
	written := amount.FindStringSubmatch(value)
	m, ok := measureOf(name)
	if written == nil || !ok {
		return "", false
	}
	factor, ok := m.factors[strings.ToLower(written[2])]
	n, err := strconv.ParseInt(written[1], 10, 64)
	if !ok || err != nil || n > math.MaxInt64/factor {
		return "", false
	}
	return strconv.FormatInt(n*factor, 10), true
}

var amount = regexp.MustCompile(`^([0-9]{1,12})\s*([a-zA-Z]{1,3})$`)

// measure is the unit of the configs whose names have a certain suffix, with conversion factors for other units that users
// write.
type measure struct {
	suffix, unit string
	factors      map[string]int64
}

func measureOf(name string) (measure, bool) {
	i := slices.IndexFunc(measures, func(m measure) bool { return strings.HasSuffix(name, m.suffix) })
	if i < 0 {
		return measure{}, false
	}
	return measures[i], true
}

func (o Option) unit() string {
	if m, ok := measureOf(o.Name); ok {
		return " of " + m.unit
	}
	return ""
}

func (o Option) nearest(item string) string {
	if near, ok := words.Nearest(item, o.Values); ok {
		return ": write " + near
	}
	return ""
}

// shown quotes a value and limits its length.
func shown(s string) string { return strconv.Quote(words.CutAfter(s, 60)) }
