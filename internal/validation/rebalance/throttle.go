package rebalance

import (
	"fmt"
	"strconv"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var settingNegative = rule.Rule[input]{
	Name:                   "rebalance-setting-negative",
	Summary:                "Throttles and concurrency limits cannot be negative.",
	ChecksPartialManifests: rule.IncludingPatches,
	Check:                  checkSettingNegative,
}

func checkSettingNegative(in input) []rule.Finding {
	spec := in.rebalance.Spec
	var found []rule.Finding
	for _, f := range []struct {
		name  string
		value int64
	}{
		{"concurrentPartitionMovementsPerBroker", spec.ConcurrentPartitionMovementsPerBroker},
		{"concurrentIntraBrokerPartitionMovements", spec.ConcurrentIntraBrokerPartitionMovements},
		{"concurrentLeaderMovements", spec.ConcurrentLeaderMovements},
		{"replicationThrottle", spec.ReplicationThrottle},
	} {
		if f.value < 0 {
			found = append(found, rule.Finding{
				Severity: rule.Refuse, Path: field.NewPath("spec", f.name), Value: strconv.FormatInt(f.value, 10),
				Message: "must not be negative; leave it out for the default",
			})
		}
	}
	return found
}

// lowestThrottle is the lowest replication throttle that causes no warning, in bytes per second. A user who sets less has most
// likely mistaken the unit for megabytes per second.
const lowestThrottle = 1_000_000

var throttleLow = rule.Rule[input]{
	Name:    "rebalance-throttle-low",
	Summary: "The replication throttle is in bytes per second, and a very low value may keep the rebalance from finishing.",
	Check:   checkThrottleLow,
}

func checkThrottleLow(in input) []rule.Finding {
	throttle := in.rebalance.Spec.ReplicationThrottle
	if throttle <= 0 || throttle >= lowestThrottle {
		return nil
	}
	return []rule.Finding{{
		Path: field.NewPath("spec", "replicationThrottle"), Value: strconv.FormatInt(throttle, 10),
		Message: fmt.Sprintf("the unit is bytes per second, and with so few a rebalance may never finish: set at least %d, which is 1 MB/s", lowestThrottle),
	}}
}
