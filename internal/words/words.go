// Package words helps to write the messages of rules.
package words

import (
	"strconv"
	"strings"
	"unicode"
)

// Printable escapes what the header of a warning cannot have: Kubernetes drops headers with
// control characters or invalid UTF-8 (k8s.io/apimachinery pkg/util/net, NewWarningHeader).
func Printable(s string) string {
	clean := func(r rune) bool { return unicode.IsPrint(r) && r != unicode.ReplacementChar }
	if strings.IndexFunc(s, func(r rune) bool { return !clean(r) }) < 0 {
		return s
	}
	var b strings.Builder
	for _, r := range s {
		if clean(r) {
			b.WriteRune(r)
			continue
		}
		b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
	}
	return b.String()
}

// CutEnd shortens a string to a number of characters by cutting off its end.
func CutEnd(s string, limit int) string {
	r := []rune(s)
	if len(r) <= limit {
		return s
	}
	return string(r[:limit-1]) + "…"
}

// CutMiddle shortens a string to a number of characters by leaving out its middle.
func CutMiddle(s string, limit int) string {
	r := []rune(s)
	if len(r) <= limit {
		return s
	}
	head := (limit - 1) / 2
	tail := limit - 1 - head
	return string(r[:head]) + "…" + string(r[len(r)-tail:])
}

// Quote quotes a value and limits its length.
func Quote(s string) string {
	return strconv.Quote(CutMiddle(s, 80))
}

// List joins names; of very many only the first few.
func List(names []string) string {
	const few = 5
	if len(names) <= few {
		return strings.Join(names, ", ")
	}
	return strings.Join(names[:few], ", ") + " and " + strconv.Itoa(len(names)-few) + " more"
}

// OneOf joins words as a choice.
func OneOf(all []string) string {
	if len(all) == 1 {
		return all[0]
	}
	return strings.Join(all[:len(all)-1], ", ") + " or " + all[len(all)-1]
}

// Count returns a number with its noun.
func Count(n int64, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return strconv.FormatInt(n, 10) + " " + noun
}

// Brokers lists the IDs of brokers; of very many only the first few.
func Brokers(ids []int32) string {
	texts := make([]string, 0, len(ids))
	for _, id := range ids {
		texts = append(texts, strconv.Itoa(int(id)))
	}
	if len(texts) == 1 {
		return "broker " + texts[0]
	}
	return "brokers " + List(texts)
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
