package rebalance

import (
	"cmp"
	"errors"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
)

// ParseRate reads 50MB, 50MB/s, 50MiB and 50000000 as bytes per second.
func ParseRate(text string) (int64, error) {
	if text == "" {
		return 0, nil
	}
	number := strings.TrimSuffix(strings.TrimSuffix(text, "/s"), "B")
	if strings.HasSuffix(number, "K") {
		number = strings.TrimSuffix(number, "K") + "k"
	}
	quantity, err := resource.ParseQuantity(number)
	if err != nil || quantity.Value() < 1_000_000 {
		return 0, errors.New("--throttle=" + text + ": the value is in bytes per second: use 1MB or more, such as 50MB")
	}
	return quantity.Value(), nil
}

// rate is how fast a broker is expected to copy.
func rate(opts Options) int64 { return cmp.Or(opts.Throttle, executor.MaxRate) }
