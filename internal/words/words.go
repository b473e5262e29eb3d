// Package words formats the common parts of messages: numbers with their nouns, sizes, lists and shortened strings. It
// imports no other package of Sluice, so that every package can use it.
package words

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// ellipsis marks the place where a string was cut.
const ellipsis = "…"

// CutEnd shortens a string to a number of characters by cutting off its end.
func CutEnd(s string, limit int) string {
	r := []rune(s)
	if len(r) <= limit {
		return s
	}
	return string(r[:limit-1]) + ellipsis
}

// CutAfter keeps the first keep characters of a string. Unlike in CutEnd, the ellipsis does not count toward the limit.
func CutAfter(s string, keep int) string {
	if r := []rune(s); len(r) > keep {
		return string(r[:keep]) + ellipsis
	}
	return s
}

// CutBytes shortens a string to a number of bytes by cutting off its end, without splitting a character.
func CutBytes(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	return strings.ToValidUTF8(s[:limit-len(ellipsis)], "") + ellipsis
}

// CutMiddle shortens a string to a number of characters by leaving out its middle.
func CutMiddle(s string, limit int) string {
	r := []rune(s)
	if len(r) <= limit {
		return s
	}
	head := (limit - 1) / 2
	tail := limit - 1 - head
	return string(r[:head]) + ellipsis + string(r[len(r)-tail:])
}

// Quote quotes a value and limits its length.
func Quote(s string) string {
	return strconv.Quote(CutMiddle(s, 80))
}

// Limits for the number of items that List and NounWithNames show.
const (
	// DefaultListLimit is the usual limit.
	DefaultListLimit = 5
	// All leaves nothing out.
	All = math.MaxInt
)

// Join is strings.Join for anything that fmt prints.
func Join[T any](items []T, separator string) string {
	texts := make([]string, len(items))
	for i, item := range items {
		texts[i] = fmt.Sprint(item)
	}
	return strings.Join(texts, separator)
}

// List joins up to limit items, and counts the remaining items: "a, b and 3 more".
func List[T any](items []T, limit int) string {
	if len(items) <= limit {
		return Join(items, ", ")
	}
	return Join(items[:limit], ", ") + " and " + strconv.Itoa(len(items)-limit) + " more"
}

// AtMost returns the first limit texts. If there are more, it appends an element such as "and 3 more". Unlike List, it leaves
// it to the caller to join them.
func AtMost(texts []string, limit int) []string {
	if len(texts) <= limit {
		return texts
	}
	return append(texts[:limit:limit], "and "+strconv.Itoa(len(texts)-limit)+" more")
}

// NounWithNames returns a noun, in the plural if needed, followed by a List of the items: "topic a", or "topics a, b and 3 more".
func NounWithNames[T any](noun string, items []T, limit int) string {
	return plural(len(items), noun) + " " + List(items, limit)
}

// Brokers names brokers by their IDs: "broker 1", or "brokers 1, 2 and 3 more".
func Brokers(ids []int32, limit int) string {
	return NounWithNames("broker", ids, limit)
}

// OneOf joins alternatives: "a, b or c".
func OneOf(alternatives []string) string {
	if len(alternatives) == 1 {
		return alternatives[0]
	}
	return strings.Join(alternatives[:len(alternatives)-1], ", ") + " or " + alternatives[len(alternatives)-1]
}

// Count returns a number with its noun: "1 broker", or "3 brokers".
func Count[N int | int32 | int64](n N, noun string) string {
	return strconv.FormatInt(int64(n), 10) + " " + plural(n, noun)
}

func plural[N int | int32 | int64](n N, noun string) string {
	if n == 1 {
		return noun
	}
	return noun + "s"
}

// Size returns a number of bytes with three significant digits and a unit.
func Size(bytes int64) string {
	units := []string{"bytes", "kB", "MB", "GB", "TB", "PB", "EB"}
	value, unit := float64(bytes), 0
	for value >= 999.5 && unit < len(units)-1 {
		value /= 1000
		unit++
	}
	return strconv.FormatFloat(value, 'g', 3, 64) + " " + units[unit]
}
