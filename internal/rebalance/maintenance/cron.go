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

// expression is a cron expression of Quartz. The library go-quartz is not used, because it refuses ranges that
// wrap around, such as 22-2 and SAT-SUN, which are usual for maintenance.
type expression struct {
	// Each part has alternatives, of which one has to match.
	minute, hour, day, month, year []test
}

type test func(time.Time) bool

func matches(alternatives []test, t time.Time) bool {
	return slices.ContainsFunc(alternatives, func(passes test) bool { return passes(t) })
}

// first returns the first minute that matches, from one in UTC until before another.
func (e expression) first(t, until time.Time) (time.Time, bool) {
	const day = 24 * time.Hour
	for t.Before(until) {
		switch {
		case !matches(e.year, t) || !matches(e.month, t):
			t = time.Date(t.Year(), t.Month()+1, 1, 0, 0, 0, 0, time.UTC)
		case !matches(e.day, t):
			t = t.Truncate(day).Add(day)
		case !matches(e.hour, t):
			t = t.Truncate(time.Hour).Add(time.Hour)
		case !matches(e.minute, t):
			t = t.Add(time.Minute)
		default:
			return t, true
		}
	}
	return t, false
}

func parse(text string) (e expression, err error) {
	if len(text) > maxLength {
		return e, fmt.Errorf("is too long; write %d bytes at most", maxLength)
	}
	parts := strings.Fields(strings.ToUpper(text))
	if len(parts) == 6 {
		parts = append(parts, "*")
	}
	if len(parts) != 7 {
		return e, errors.New(`needs six or seven fields; begin with the seconds, as in "* * 0-1 ? * SUN"`)
	}
	read := func(f field, text string, special func(string) test) []test {
		alternatives, problem := f.list(text, special)
		err = cmp.Or(err, problem)
		return alternatives
	}
	read(second, parts[0], nil)
	e = expression{minute: read(minute, parts[1], nil), hour: read(hour, parts[2], nil), month: read(month, parts[4], nil), year: read(year, parts[6], nil)}
	switch {
	case (parts[3] == "?") == (parts[5] == "?"):
		return e, errors.New("needs one ?; write it for either the day of the month or the day of the week")
	case parts[5] == "?":
		e.day = read(monthDay, parts[3], specialMonthDay)
	case strings.Contains(parts[5], ","):
		e.day = read(weekday, parts[5], nil)
	default:
		e.day = read(weekday, parts[5], specialWeekday)
	}
	return e, err
}

type field struct {
	name      string
	low, high int
	// names of the values, from the lowest on.
	names []string
	of    func(time.Time) int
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

// list reads spans that commas separate. special, if set, reads the other items.
func (f field) list(text string, special func(string) test) (alternatives []test, err error) {
	for item := range strings.SplitSeq(text, ",") {
		passes := f.span(item)
		if passes == nil && special != nil {
			passes = special(item)
		}
		if passes == nil {
			return nil, fmt.Errorf("has %.12q as the %s; write values from %d to %d", item, f.name, f.low, f.high)
		}
		alternatives = append(alternatives, passes)
	}
	return alternatives, nil
}

func (f field) value(text string) (int, bool) {
	if i := slices.Index(f.names, text); i >= 0 {
		return f.low + i, true
	}
	n, err := strconv.Atoi(text)
	return n, err == nil && n >= f.low && n <= f.high
}

// spanForm has no step after names: Quartz ignores one there, which its author cannot have meant.
var spanForm = regexp.MustCompile(`^((\*|\d+(-\d+)?)(/\d+)?|/\d+|[A-Z]{3}(-[A-Z]{3})?)$`)

// span reads *, a value or a range, with an optional step; nil if it is none of them.
func (f field) span(item string) test {
	if !spanForm.MatchString(item) {
		return nil
	}
	values, every, stepped := strings.Cut(item, "/")
	from, to, valid := f.bounds(values, stepped)
	step, err := strconv.Atoi(cmp.Or(every, "1"))
	if !valid || err != nil || step < 1 || step > f.high {
		return nil
	}
	size := f.high - f.low + 1
	return func(t time.Time) bool {
		distance := (f.of(t) - from + size) % size
		return distance <= (to-from+size)%size && distance%step == 0
	}
}

// bounds may be in descending order, and then wrap around. Years do not.
func (f field) bounds(values string, stepped bool) (from, to int, valid bool) {
	if values == "*" || values == "" {
		return f.low, f.high, true
	}
	first, last, _ := strings.Cut(values, "-")
	from, valid = f.value(first)
	if last == "" && stepped {
		return from, f.high, valid
	}
	to, ends := f.value(cmp.Or(last, first))
	return from, to, valid && ends && (from <= to || f.name != year.name)
}

var monthDayForm = regexp.MustCompile(`^(?:L(?:-([12]?\d|30))?|(0?[1-9]|[12]\d|3[01]))(W?)$`)

// specialMonthDay reads L for the last day, L-2 for the one two days earlier, and W after a day for the nearest one from
// Monday to Friday; nil if it is none of them.
func specialMonthDay(item string) test {
	m := monthDayForm.FindStringSubmatch(item)
	if m == nil {
		return nil
	}
	beforeLast, _ := strconv.Atoi(m[1]) // zero if it is missing
	fixed, _ := strconv.Atoi(m[2])
	return func(t time.Time) bool {
		day := cmp.Or(fixed, lastDay(t)-beforeLast)
		if m[3] != "" && day >= 1 && day <= lastDay(t) {
			day = nearestWorkday(t.AddDate(0, 0, day-t.Day()))
		}
		return t.Day() == day
	}
}

// nearestWorkday stays within the month.
func nearestWorkday(t time.Time) int {
	switch day, is := t.Day(), t.Weekday(); {
	case is == time.Saturday && day == 1:
		return day + 2
	case is == time.Saturday:
		return day - 1
	case is == time.Sunday && day == lastDay(t):
		return day - 2
	case is == time.Sunday:
		return day + 1
	}
	return t.Day()
}

func lastDay(t time.Time) int { return time.Date(t.Year(), t.Month()+1, 0, 0, 0, 0, 0, time.UTC).Day() }

var weekdayForm = regexp.MustCompile(`^(\d|[A-Z]{3})(?:L|#([1-5]))$`)

// specialWeekday reads L for Saturday, FRIL for the last Friday of a month, and FRI#2 for the second; nil if it is none of them.
func specialWeekday(item string) test {
	if item == "L" {
		return weekday.span("SAT")
	}
	m := weekdayForm.FindStringSubmatch(item)
	if m == nil {
		return nil
	}
	day, valid := weekday.value(m[1])
	if !valid {
		return nil
	}
	const week = 7
	if nth, err := strconv.Atoi(m[2]); err == nil {
		return func(t time.Time) bool { return weekday.of(t) == day && (t.Day()-1)/week+1 == nth }
	}
	return func(t time.Time) bool { return weekday.of(t) == day && t.Day()+week > lastDay(t) }
}
