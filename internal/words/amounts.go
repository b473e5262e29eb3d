package words

import (
	"cmp"
	"strconv"
	"strings"
	"time"
)

// Number formats a number with thousands separators: "1,200,000".
func Number(n int64) string {
	digits := strconv.FormatInt(n, 10)
	for i := len(digits) - 3; i > 0 && digits[i-1] != '-'; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// LargeCount returns a number with thousands separators, followed by its noun: "1 record", or "1,200 records".
func LargeCount(n int64, noun string) string {
	_, inflectedNoun, _ := strings.Cut(Count(n, noun), " ")
	return Number(n) + " " + inflectedNoun
}

type unit struct {
	name string
	size int64
}

var (
	timeUnits = []unit{{"day", 86_400_000}, {"hour", 3_600_000}, {"minute", 60_000}, {"second", 1000}, {"millisecond", 1}}
	byteUnits = []unit{{"TiB", 1 << 40}, {"TB", 1e12}, {"GiB", 1 << 30}, {"GB", 1e9}, {"MiB", 1 << 20}, {"MB", 1e6}, {"KiB", 1 << 10}, {"kB", 1e3}}
)

// Milliseconds returns a duration without rounding: "7 days", or "1 hour 30 minutes".
func Milliseconds(ms int64) string {
	var parts []string
	for _, u := range timeUnits {
		if ms >= u.size {
			parts, ms = append(parts, LargeCount(ms/u.size, u.name)), ms%u.size
		}
	}
	return cmp.Or(strings.Join(parts, " "), Count(ms, "millisecond"))
}

// Age returns a duration in its largest unit, rounded down: "3 hours".
func Age(d time.Duration) string {
	for _, u := range timeUnits[:len(timeUnits)-1] {
		if n := d.Milliseconds() / u.size; n > 0 {
			return LargeCount(n, u.name)
		}
	}
	return "less than a second"
}

// ExactSize returns a number of bytes without rounding, in the largest unit that divides it: "5 MiB", or "1,048,588 bytes".
func ExactSize(bytes int64) string {
	for _, u := range byteUnits {
		if bytes > 0 && bytes%u.size == 0 {
			return Number(bytes/u.size) + " " + u.name
		}
	}
	return LargeCount(bytes, "byte")
}

// SizeRoundedUp formats a number of bytes with three significant digits, like Size, but rounds up, so that the result can be
// used as an upper bound: 1,000,001 bytes become "1.01 MB".
func SizeRoundedUp(bytes int64) string {
	step := int64(1)
	for bytes/step >= 1000 {
		step *= 10
	}
	return Size((bytes + step - 1) / step * step)
}
