package configdef

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// These errors classify invalid values, for use with errors.Is.
var (
	// ErrType marks a value of the wrong type.
	ErrType = errors.New("the value has the wrong type for the option")
	// ErrNoNumber is an ErrType for a value that no config of this numeric type accepts, whatever its range. Examples are "7d"
	// and an integer of more than 64 bits.
	ErrNoNumber = fmt.Errorf("%w: it is not a number of this kind", ErrType)
	// ErrRange marks a value of the right type that the config does not allow.
	ErrRange = errors.New("the value is not allowed for the option")
)

// fault is the error for an invalid value. kind is one of the errors above, and text says which values are valid.
type fault struct {
	kind error
	text string
}

func (f fault) Error() string { return f.text }
func (f fault) Unwrap() error { return f.kind }

// formThrottled is how replicas are listed for throttling: as
// [partition]:[broker], or * for all (org.apache.kafka.storage.internals.log.
// ThrottledReplicaListValidator).
const formThrottled = "throttled-replicas"

// throttled matches one entry of a list of throttled replicas. Like Kafka, it accepts an empty entry.
var throttled = regexp.MustCompile(`^(?:[0-9]+:[0-9]+)?$`)

// Check reports whether Kafka would accept a value, as far as that depends on this config alone. The error is ErrType or
// ErrRange, and says which values are valid and, if it can guess, which one was meant.
func (o Option) Check(value string) error {
	f := o.faultOf(value)
	switch {
	case f.kind == nil:
		return nil
	case f.text == "":
		f.text = "must be " + o.validValues() + o.suggestion(value)
	}
	return f
}

// faultOf returns what is wrong with a value. The kind is nil for a valid value, and the text is empty if validValues explains
// the problem well enough.
func (o Option) faultOf(value string) fault {
	switch o.Type {
	case Boolean:
		if _, ok := parseBoolean(value); !ok {
			return fault{kind: ErrType}
		}
	case Short, Int, Long:
		n, ok := parseInteger(o.Type, value)
		if !ok {
			return o.noInteger(value)
		}
		return o.numberFault(float64(n), strconv.FormatInt(n, 10))
	case Double:
		n, ok := parseDouble(value)
		if !ok {
			return fault{kind: ErrNoNumber}
		}
		return o.numberFault(n, trim(value))
	case List:
		return o.listFault(Items(value))
	case Class:
		// Only the broker knows which classes exist.
		if trim(value) == "" {
			return fault{kind: ErrType}
		}
	default:
		return o.textFault(trim(value))
	}
	return fault{}
}

// noInteger says why a value is not a whole number of the config's type.
func (o Option) noInteger(value string) fault {
	n, err := strconv.ParseInt(trim(value), 10, 64)
	switch {
	case err == nil:
		return fault{kind: ErrType}
	case n == math.MaxInt64 && o.Type == Long && o.Max == "":
		// The value overflows an int64, possibly without the user's fault: kubectl apply may read a number as a double, and
		// then sends 9223372036854775807, which is Kafka's default for some configs, as 9223372036854776000.
		return fault{ErrNoNumber, fmt.Sprintf(`too large: write "%d" or less, in quotes, because kubectl and Helm round large numbers`, n)}
	default:
		return fault{kind: ErrNoNumber}
	}
}

// numberFault checks a number against the range and the list of valid values. It compares the range as doubles, like Kafka's
// ConfigDef.Range. plain is the number as text.
func (o Option) numberFault(n float64, plain string) fault {
	if limit, ok := bound(o.Min); ok && n < limit {
		return fault{kind: ErrRange}
	}
	if limit, ok := bound(o.Max); ok && n > limit {
		return fault{kind: ErrRange}
	}
	if len(o.Values) > 0 && !slices.Contains(o.Values, plain) {
		return fault{kind: ErrRange}
	}
	return fault{}
}

func bound(text string) (float64, bool) {
	if text == "" {
		return 0, false
	}
	n, err := strconv.ParseFloat(text, 64)
	return n, err == nil
}

func (o Option) textFault(value string) fault {
	if o.NotEmpty && value == "" || len(o.Values) > 0 && !o.has(value) {
		return fault{kind: ErrRange}
	}
	return fault{}
}

func (o Option) has(value string) bool {
	if o.IgnoreCase {
		return slices.ContainsFunc(o.Values, func(v string) bool { return strings.EqualFold(v, value) })
	}
	return slices.Contains(o.Values, value)
}

func (o Option) listFault(list []string) fault {
	if o.NotEmpty && len(list) == 0 {
		return fault{kind: ErrRange}
	}
	if o.Form == formThrottled {
		return throttledFault(list)
	}
	seen := make(map[string]bool, len(list))
	for _, item := range list {
		switch {
		case len(o.Values) > 0 && !o.has(item):
			return fault{ErrRange, fmt.Sprintf("%s is not one of %s%s", shown(item), strings.Join(o.Values, ", "), o.nearest(item))}
		case o.NoEmptyItem && item == "":
			return fault{ErrRange, "the list must not have empty items: remove the extra comma"}
		case o.Unique && seen[item]:
			return fault{ErrRange, fmt.Sprintf("the list must not have duplicates: write %s once", shown(item))}
		}
		seen[item] = true
	}
	return fault{}
}

func throttledFault(list []string) fault {
	if strings.Join(list, "") == "*" {
		return fault{}
	}
	if slices.ContainsFunc(list, func(item string) bool { return !throttled.MatchString(item) }) {
		return fault{kind: ErrRange}
	}
	return fault{}
}

// validValues describes the valid values, as in "must be …".
func (o Option) validValues() string {
	switch {
	case o.Type == Boolean:
		return "true or false"
	case o.Type == Class:
		return "the name of a Java class"
	case o.Form == formThrottled:
		return "* or a comma-separated list of partition:broker"
	case o.Type == List:
		return o.validList()
	case len(o.Values) > 0:
		return "one of " + strings.Join(o.Values, ", ")
	case o.Type == Double:
		return "a number" + o.bounds()
	case o.Type == Short || o.Type == Int || o.Type == Long:
		return "a whole number" + o.unit() + o.bounds()
	default:
		return "a non-empty string"
	}
}

func (o Option) validList() string {
	list := "a comma-separated list"
	if o.NotEmpty {
		list = "a non-empty, comma-separated list"
	}
	if len(o.Values) > 0 {
		list += " of " + strings.Join(o.Values, ", ")
	}
	return list
}

func (o Option) bounds() string {
	high := o.Max
	switch {
	case high != "":
	case o.Type == Short:
		high = strconv.Itoa(math.MaxInt16)
	case o.Type == Int:
		high = strconv.Itoa(math.MaxInt32)
	}
	switch {
	case o.Min != "" && high != "":
		return " from " + o.Min + " to " + high
	case o.Min != "":
		return ", " + o.Min + " or more"
	case high != "":
		return ", at most " + high
	default:
		return ""
	}
}
