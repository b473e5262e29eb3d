package policy

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/big"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/words"
)

// A topic policy is an organization's own rule for topics. This file implements a policy's limits on a single value, such as
// "retention.ms: {min: 1h, max: 30d}". The package effective, which finds the effective values of topic configs, knows their
// units and which values mean "unlimited".

// bound limits the value of a topic config, or the number of partitions or replicas. All values are in the form that Kafka
// reads, such as milliseconds instead of 30d.
type bound struct {
	// Option is Kafka's definition of the config. It supplies Name, Type, Default and Values, and also Min and Check, which
	// concern the values that Kafka itself accepts.
	configdef.Option
	// policyMin and policyMax are the policy's limits, or empty if they are not set. lowest and highest are the same limits as
	// numbers.
	policyMin, policyMax string
	lowest, highest      float64
	oneOf, noneOf        []string
	// required means that the KafkaTopic must set the value, instead of inheriting the cluster's default.
	required bool
}

func (b *bound) limitsValue() bool {
	return b.policyMin != "" || b.policyMax != "" || len(b.oneOf)+len(b.noneOf) > 0
}

func (b *bound) isNumeric() bool {
	return b.Type == configdef.Short || b.Type == configdef.Int || b.Type == configdef.Long || b.Type == configdef.Double
}

// toNumber converts a value for comparison. A retention of -1, which is unlimited, becomes the highest number. The result is
// NaN if the value is not a number.
func (b *bound) toNumber(value string) float64 {
	if n, err := strconv.Atoi(value); err == nil && n >= 0 { // far quicker than ParseFloat
		return float64(n)
	}
	if b.Type == configdef.Double {
		value = strings.TrimRight(value, "fFdD") // Java accepts these suffixes
	}
	n, err := strconv.ParseFloat(value, 64)
	switch {
	case err != nil:
		return math.NaN()
	case n < 0 && effective.NegativeIsUnlimited(b.Name):
		return effective.Unlimited
	}
	return n
}

func (b *bound) isSameValue(x, y string) bool {
	switch {
	case x == y:
		return true
	case b.isNumeric():
		return b.toNumber(x) == b.toNumber(y)
	case b.Type == configdef.List && !strings.Contains(x+y, ","):
		return false
	case b.Type == configdef.List:
		return sets.New(configdef.Items(x)...).Equal(sets.New(configdef.Items(y)...))
	}
	return b.Type.Same(x, y)
}

// breach describes how a value violates a bound. The zero value means that there is no violation.
type breach struct {
	// requirement is the part of the message after "the policy NAME", such as "allows at most 30 days".
	requirement string
	// excess is how far the value lies below the minimum or above the maximum.
	excess float64
	// offendingValue is set for violations that excess cannot measure, such as a value that is not in oneOf. An update may keep
	// an existing violation, but a change to a different offendingValue counts as a new violation.
	offendingValue string
	// suggestionSuffix is " or more" or " or less". It follows the suggested value in the message.
	suggestionSuffix string
}

// findBreach returns how a value violates the bound, or the zero breach if the value is allowed.
func (b *bound) findBreach(value string) breach {
	equalsValue := func(listed string) bool { return b.isSameValue(listed, value) }
	isContainedInValue := func(listed string) bool {
		return equalsValue(listed) ||
			b.Type == configdef.List && listed != "" && sets.New(configdef.Items(value)...).HasAll(configdef.Items(listed)...)
	}
	switch {
	case len(b.oneOf) > 0 && !slices.ContainsFunc(b.oneOf, equalsValue):
		return breach{requirement: "allows only " + b.describe(b.oneOf...), offendingValue: value}
	case slices.ContainsFunc(b.noneOf, isContainedInValue):
		return breach{requirement: "does not allow that", offendingValue: value}
	case b.policyMin == "" && b.policyMax == "":
		return breach{}
	}
	switch n := b.toNumber(value); {
	case math.IsNaN(n):
		return breach{requirement: "requires a number", offendingValue: value}
	case b.policyMin != "" && n < b.lowest:
		return breach{requirement: "requires at least " + b.describe(b.policyMin), excess: b.lowest - n, suggestionSuffix: " or more"}
	case b.policyMax != "" && n > b.highest:
		return breach{requirement: "allows at most " + b.describe(b.policyMax), excess: n - b.highest, suggestionSuffix: " or less"}
	}
	return breach{}
}

// suggest returns a value that satisfies the bound, preferably the value nearest to current. If current is empty, Kafka's
// default takes its place. The result is false if no candidate satisfies the bound.
func (b *bound) suggest(current string) (string, bool) {
	current = cmp.Or(current, ptr.Deref(b.Default, ""))
	nearest := b.policyMax
	if b.toNumber(current) < b.lowest {
		nearest = b.policyMin
	}
	candidates := slices.Concat([]string{current}, b.oneOf, []string{nearest, ptr.Deref(b.Default, "")},
		b.Values, []string{"true", "false"})
	for _, excluded := range b.noneOf {
		if n, err := strconv.ParseInt(excluded, 10, 64); err == nil && n >= 0 {
			candidates = append(candidates, strconv.FormatInt(n+1, 10))
		}
	}
	const gibibyte = "1073741824" // a candidate for a size such as retention.bytes, whose default is unlimited
	for _, candidate := range append(candidates, gibibyte, b.policyMin, b.policyMax, b.Min) {
		if candidate != "" && b.Check(candidate) == nil && b.findBreach(candidate) == (breach{}) {
			return candidate, true
		}
	}
	return "", false
}

func (b *bound) describe(values ...string) string {
	described := make([]string, len(values))
	for i, value := range values {
		described[i] = effective.Describe(b.Name, value)
	}
	return words.OneOf(described)
}

// describeAllowedValues describes the allowed values, as in "at least 1 hour and at most 30 days".
func (b *bound) describeAllowedValues() string {
	var parts []string
	for _, part := range []struct {
		words  string
		values []string
	}{{"", b.oneOf}, {"at least ", strings.Fields(b.policyMin)}, {"at most ", strings.Fields(b.policyMax)}, {"anything but ", b.noneOf}} {
		if len(part.values) > 0 {
			parts = append(parts, part.words+b.describe(part.values...))
		}
	}
	return strings.Join(parts, " and ")
}

// units maps the suffix of a config name to the units that its values may use.
var units = map[string]map[string]int64{
	".ms": {"ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000, "d": 86_400_000, "w": 604_800_000, "y": 365 * 86_400_000},
	".bytes": {
		"B": 1, "kB": 1e3, "KB": 1e3, "MB": 1e6, "GB": 1e9, "TB": 1e12,
		"KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "TiB": 1 << 40, "Ki": 1 << 10, "Mi": 1 << 20, "Gi": 1 << 30, "Ti": 1 << 40,
	},
}

// numberWithUnit matches a number with an optional unit, such as 30d. It also matches 2.592e+09, which is how Helm can write a
// large number.
var numberWithUnit = regexp.MustCompile(`^(\d{1,20}(?:\.\d{1,20})?(?:e\+?\d{1,2})?) ?([A-Za-z]*)$`)

// parseValue converts a value of a policy, such as 30d, to the form that Kafka reads.
func (b *bound) parseValue(written string) (string, error) {
	if written == "unlimited" && effective.NegativeIsUnlimited(b.Name) {
		return "-1", nil
	}
	unitFactors := units[path.Ext(b.Name)]
	if parts := numberWithUnit.FindStringSubmatch(written); parts != nil && b.isNumeric() && (unitFactors != nil || parts[2] == "") {
		factor, ok := unitFactors[parts[2]]
		if !ok && parts[2] != "" {
			names := slices.SortedFunc(maps.Keys(unitFactors), func(x, y string) int {
				return cmp.Or(cmp.Compare(unitFactors[x], unitFactors[y]), cmp.Compare(x, y))
			})
			return "", fmt.Errorf("the unit %s is unknown: use %s", parts[2], words.OneOf(names))
		}
		n, _ := new(big.Rat).SetString(parts[1])
		if n.Mul(n, big.NewRat(max(factor, 1), 1)).IsInt() {
			written = n.RatString()
		}
	}
	return written, b.Check(written)
}
