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

// rateForm matches a rate. Its groups are the number, a prefix such as M or Mi, the unit, and a suffix such as /s. It limits
// the digits and the exponent, because ParseQuantity is very slow for huge numbers.
var rateForm = regexp.MustCompile(`^(\+?[0-9.]{1,30}(?:[eE]\+?[0-9]{1,2})?) ?((?i:[kmgtpe]i?)?)((?i:b|bits?)?)((?i:/s|/sec|ps)?)$`)

var errRate = errors.New("the value is in bytes per second: use 1MB or more, such as 50MB")

// ParseRate reads 50MB, 50mb/s, 50MiB and 50000000 as bytes per second. It refuses spellings that may mean bits, such as 50Mb
// or 50mbps.
func ParseRate(text string) (int64, error) {
	const least, most = 1e6, 1e15
	match := rateForm.FindStringSubmatch(strings.TrimSpace(text))
	if match == nil {
		return 0, errRate
	}
	number := match[1]
	prefix := match[2]
	unit := match[3]
	perSecond := match[4]
	quantity, err := resource.ParseQuantity(number + quantityPrefix(prefix))
	switch {
	case err != nil:
		return 0, errRate
	case quantity.CmpInt64(most) > 0:
		quantity.Set(most)
	}
	// An all-lowercase "50mb" is taken for bytes. After a capital prefix ("50Mb") or in "bps", a lowercase b usually means
	// bits.
	if len(unit) > 1 || unit == "b" && (prefix != strings.ToLower(prefix) || strings.EqualFold(perSecond, "ps")) {
		return 0, fmt.Errorf("that reads as bits, and the value is in bytes per second: write %s if you mean bits, or %s if you mean bytes",
			rateText(quantity.Value()/8), rateText(quantity.Value()))
	}
	if quantity.CmpInt64(least) < 0 {
		return 0, errRate
	}
	return quantity.Value(), nil
}

// quantityPrefix spells a prefix as Kubernetes does, where "m" would be a thousandth.
func quantityPrefix(prefix string) string {
	if strings.EqualFold(prefix, "k") {
		return "k"
	}
	return strings.Replace(strings.ToUpper(prefix), "I", "i", 1)
}

func rateText(bytes int64) string {
	if bytes < 1000 {
		return strconv.FormatInt(bytes, 10)
	}
	return strings.Replace(words.Size(bytes), " ", "", 1)
}
