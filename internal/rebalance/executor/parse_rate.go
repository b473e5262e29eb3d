package executor

import (
	"errors"
	"regexp"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
)

// rateForm bounds the digits: reading a quantity with a large exponent takes very long.
var rateForm = regexp.MustCompile(`^\+?[0-9.]{1,30}([a-zA-Z]{1,2}|[eE]\+?[0-9]{1,2})?$`)

// ParseRate reads 50MB, 50MB/s, 50MiB and 50000000 as bytes per second.
func ParseRate(text string) (int64, error) {
	const least, most = 1e6, 1e15
	number := strings.TrimSuffix(strings.TrimSuffix(text, "/s"), "B")
	if strings.HasSuffix(number, "K") {
		number = strings.TrimSuffix(number, "K") + "k"
	}
	if rateForm.MatchString(number) {
		if quantity, err := resource.ParseQuantity(number); err == nil && quantity.CmpInt64(least) >= 0 {
			if quantity.CmpInt64(most) > 0 {
				return most, nil
			}
			return quantity.Value(), nil
		}
	}
	return 0, errors.New("the value is in bytes per second: use 1MB or more, such as 50MB")
}
