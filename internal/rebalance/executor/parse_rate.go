package executor

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/sluice-kafka/sluice/internal/words"
)

// ratePattern matches a rate. Its groups are the number, a prefix such as M or Mi, the unit, and a suffix such as /s. It limits
// the digits and the exponent, because ParseQuantity is very slow for huge numbers.
var ratePattern = regexp.MustCompile(`^(\+?[0-9.]{1,30}(?:[eE]\+?[0-9]{1,2})?) ?((?i:[kmgtpe]i?)?)((?i:b|bits?)?)((?i:/s|/sec|ps)?)$`)

var errInvalidRate = errors.New("the value is in bytes per second: use 1MB or more, such as 50MB")

// ParseRate parses a replication throttle such as 50MB, 50mb/s, 50MiB or 50000000, and returns it in bytes per second. It
// refuses rates below 1MB, and spellings that may mean bits, such as 50Mb or 50mbps.
func ParseRate(text string) (int64, error) {
	const lowestRate, highestRate = 1e6, 1e15
	match := ratePattern.FindStringSubmatch(strings.TrimSpace(text))
	if match == nil {
		return 0, errInvalidRate
	}
	number := match[1]
	prefix := match[2]
	unit := match[3]
	perSecond := match[4]
	quantity, err := resource.ParseQuantity(number + quantityPrefix(prefix))
	switch {
	case err != nil:
		return 0, errInvalidRate
	case quantity.CmpInt64(highestRate) > 0:
		quantity.Set(highestRate)
	}
	// An all-lowercase "50mb" is taken for bytes. After a capital prefix ("50Mb") or in "bps", a lowercase b usually means
	// bits.
	if len(unit) > 1 || unit == "b" && (prefix != strings.ToLower(prefix) || strings.EqualFold(perSecond, "ps")) {
		return 0, fmt.Errorf("that reads as bits, and the value is in bytes per second: write %s if you mean bits, or %s if you mean bytes",
			formatRate(quantity.Value()/8), formatRate(quantity.Value()))
	}
	if quantity.CmpInt64(lowestRate) < 0 {
		return 0, errInvalidRate
	}
	return quantity.Value(), nil
}

// quantityPrefix converts a unit prefix to its spelling in a Kubernetes quantity. For example, "m" becomes "M", because
// Kubernetes would read "m" as a thousandth.
func quantityPrefix(prefix string) string {
	if strings.EqualFold(prefix, "k") {
		return "k"
	}
	return strings.Replace(strings.ToUpper(prefix), "I", "i", 1)
}

func formatRate(bytes int64) string {
	if bytes < 1000 {
		return strconv.FormatInt(bytes, 10)
	}
	return strings.Replace(words.Size(bytes), " ", "", 1)
}
