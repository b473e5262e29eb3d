package maintenance

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// expression is a parsed cron expression in the syntax of the Quartz scheduler, which Strimzi uses. The library go-quartz is
// not used, because it refuses ranges that wrap around, such as 22-2 and SAT-SUN, which are usual for maintenance.
type expression struct {
	// Each field is a list of alternatives, one of which has to match. The seconds are validated but not kept, because a
	// whole minute counts as matching if any of its seconds does.
	minute, hour, day, month, year []matcher
}

// matcher reports whether a time matches one item of a cron field.
type matcher func(time.Time) bool

func matchesAny(alternatives []matcher, t time.Time) bool {
	return slices.ContainsFunc(alternatives, func(match matcher) bool { return match(t) })
}

// firstMatch returns the first matching minute at or after t and before until. t must be a whole minute in UTC.
func (e expression) firstMatch(t, until time.Time) (time.Time, bool) {
	const day = 24 * time.Hour
	for t.Before(until) {
		switch {
		case !matchesAny(e.year, t) || !matchesAny(e.month, t):
			t = time.Date(t.Year(), t.Month()+1, 1, 0, 0, 0, 0, time.UTC)
		case !matchesAny(e.day, t):
			t = t.Truncate(day).Add(day)
		case !matchesAny(e.hour, t):
			t = t.Truncate(time.Hour).Add(time.Hour)
		case !matchesAny(e.minute, t):
			t = t.Add(time.Minute)
		default:
			return t, true
		}
	}
	return t, false
}

// parseExpression parses the fields second, minute, hour, day of the month, month, day of the week, and an optional year. Its
// errors have no subject, because the caller puts the expression in front, as in: "* *" needs six or seven fields.
func parseExpression(text string) (e expression, err error) {
	if len(text) > maxExpressionLength {
		return e, fmt.Errorf("is too long; write %d bytes at most", maxExpressionLength)
	}
	parts := strings.Fields(strings.ToUpper(text))
	if len(parts) == 6 {
		parts = append(parts, "*")
	}
	if len(parts) != 7 {
		return e, errors.New(`needs six or seven fields; begin with the seconds, as in "* * 0-1 ? * SUN"`)
	}
	parseField := func(f field, text string, parseSpecial func(string) matcher) []matcher {
		alternatives, fieldErr := f.parseList(text, parseSpecial)
		err = cmp.Or(err, fieldErr)
		return alternatives
	}
	parseField(second, parts[0], nil)
	e = expression{minute: parseField(minute, parts[1], nil), hour: parseField(hour, parts[2], nil),
		month: parseField(month, parts[4], nil), year: parseField(year, parts[6], nil)}
	switch {
	case (parts[3] == "?") == (parts[5] == "?"):
		return e, errors.New(`needs exactly one "?"; write it for either the day of the month or the day of the week`)
	case parts[5] == "?":
		e.day = parseField(monthDay, parts[3], parseSpecialMonthDay)
	case strings.Contains(parts[5], ","):
		e.day = parseField(weekday, parts[5], nil)
	default:
		e.day = parseField(weekday, parts[5], parseSpecialWeekday)
	}
	return e, err
}

// field describes one field of a cron expression.
type field struct {
	name               string
	minValue, maxValue int
	// names are the names of the values, such as JAN, in ascending order.
	names   []string
	valueAt func(time.Time) int
}

var (
	second   = field{"second", 0, 59, nil, time.Time.Second}
	minute   = field{"minute", 0, 59, nil, time.Time.Minute}
	hour     = field{"hour", 0, 23, nil, time.Time.Hour}
	monthDay = field{"day of the month", 1, 31, nil, time.Time.Day}
	month    = field{"month", 1, 12, strings.Fields("JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC"), func(t time.Time) int { return int(t.Month()) }}
	weekday  = field{"day of the week", 1, 7, strings.Fields("SUN MON TUE WED THU FRI SAT"), func(t time.Time) int { return int(t.Weekday()) + 1 }}
	year     = field{"year", 1970, 2199, nil, time.Time.Year}
)

// parseList parses comma-separated items. An item that parseRange does not accept is passed to parseSpecial, if that is set.
func (f field) parseList(text string, parseSpecial func(string) matcher) (alternatives []matcher, err error) {
	for item := range strings.SplitSeq(text, ",") {
		match := f.parseRange(item)
		if match == nil && parseSpecial != nil {
			match = parseSpecial(item)
		}
		if match == nil {
			return nil, fmt.Errorf("has %.12q as the %s; write values from %d to %d", item, f.name, f.minValue, f.maxValue)
		}
		alternatives = append(alternatives, match)
	}
	return alternatives, nil
}

func (f field) parseValue(text string) (int, bool) {
	if i := slices.Index(f.names, text); i >= 0 {
		return f.minValue + i, true
	}
	n, err := strconv.Atoi(text)
	return n, err == nil && n >= f.minValue && n <= f.maxValue
}

// rangePattern allows no step after names, as in MON-FRI/2. Quartz ignores such a step, which the user cannot have
// intended.
var rangePattern = regexp.MustCompile(`^((\*|\d+(-\d+)?)(/\d+)?|/\d+|[A-Z]{3}(-[A-Z]{3})?)$`)

// parseRange parses *, a value or a range, each with an optional step. It returns nil for anything else.
func (f field) parseRange(item string) matcher {
	if !rangePattern.MatchString(item) {
		return nil
	}
	values, stepText, hasStep := strings.Cut(item, "/")
	from, to, valid := f.parseBounds(values, hasStep)
	step, err := strconv.Atoi(cmp.Or(stepText, "1"))
	if !valid || err != nil || step < 1 || step > f.maxValue {
		return nil
	}
	size := f.maxValue - f.minValue + 1
	return func(t time.Time) bool {
		// Counting from the start of the range, modulo size, handles ranges that wrap around: in 22-2, hour 1 has distance 3.
		distance := (f.valueAt(t) - from + size) % size
		return distance <= (to-from+size)%size && distance%step == 0
	}
}

// parseBounds returns the first and last value of a range. A descending range wraps around, but is invalid for years.
func (f field) parseBounds(values string, hasStep bool) (from, to int, valid bool) {
	if values == "*" || values == "" {
		return f.minValue, f.maxValue, true
	}
	first, last, _ := strings.Cut(values, "-")
	from, valid = f.parseValue(first)
	if last == "" && hasStep {
		return from, f.maxValue, valid
	}
	to, validEnd := f.parseValue(cmp.Or(last, first))
	return from, to, valid && validEnd && (from <= to || f.name != year.name)
}

var monthDayPattern = regexp.MustCompile(`^(?:L(?:-([12]?\d|30))?|(0?[1-9]|[12]\d|3[01]))(W?)$`)

// parseSpecialMonthDay parses L (the last day of the month), L-2 (two days before the last), and a day followed by W, as in
// 15W (the day from Monday to Friday that is nearest to the 15th). It returns nil for anything else.
func parseSpecialMonthDay(item string) matcher {
	m := monthDayPattern.FindStringSubmatch(item)
	if m == nil {
		return nil
	}
	daysBeforeLast, _ := strconv.Atoi(m[1]) // zero if it is missing
	fixedDay, _ := strconv.Atoi(m[2])
	return func(t time.Time) bool {
		day := cmp.Or(fixedDay, lastDayOfMonth(t)-daysBeforeLast)
		if m[3] != "" && day >= 1 && day <= lastDayOfMonth(t) {
			day = nearestWorkday(t.AddDate(0, 0, day-t.Day()))
		}
		return t.Day() == day
	}
}

// nearestWorkday returns the day from Monday to Friday that is nearest to t within the same month.
func nearestWorkday(t time.Time) int {
	day := t.Day()
	dayOfWeek := t.Weekday()
	switch {
	case dayOfWeek == time.Saturday && day == 1:
		return day + 2
	case dayOfWeek == time.Saturday:
		return day - 1
	case dayOfWeek == time.Sunday && day == lastDayOfMonth(t):
		return day - 2
	case dayOfWeek == time.Sunday:
		return day + 1
	}
	return t.Day()
}

func lastDayOfMonth(t time.Time) int {
	return time.Date(t.Year(), t.Month()+1, 0, 0, 0, 0, 0, time.UTC).Day()
}

var weekdayPattern = regexp.MustCompile(`^(\d|[A-Z]{3})(?:L|#([1-5]))$`)

// parseSpecialWeekday parses L (Saturday), FRIL (the last Friday of the month) and FRI#2 (the second Friday). It
// returns nil for anything else.
func parseSpecialWeekday(item string) matcher {
	if item == "L" {
		return weekday.parseRange("SAT")
	}
	m := weekdayPattern.FindStringSubmatch(item)
	if m == nil {
		return nil
	}
	day, valid := weekday.parseValue(m[1])
	if !valid {
		return nil
	}
	const daysPerWeek = 7
	if nth, err := strconv.Atoi(m[2]); err == nil {
		return func(t time.Time) bool { return weekday.valueAt(t) == day && (t.Day()-1)/daysPerWeek+1 == nth }
	}
	return func(t time.Time) bool { return weekday.valueAt(t) == day && t.Day()+daysPerWeek > lastDayOfMonth(t) }
}
