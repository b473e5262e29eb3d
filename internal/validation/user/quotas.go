package user

import (
	"fmt"
	"math"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
)

var quotaOutOfRange = rule.Rule[input]{
	Name:                   "user-quota",
	Summary:                "A quota must be greater than 0. Byte rates and the request percentage must be less than 2³¹.",
	ChecksPartialManifests: rule.IncludingPatches,
	Check:                  checkQuotas,
}

// quotaMaximums has the largest value of each quota, which follows from its Java type in Strimzi's KafkaUserQuotas.
var quotaMaximums = []struct {
	name    string
	maximum float64
}{
	{"producerByteRate", math.MaxInt32}, {"consumerByteRate", math.MaxInt32}, {"requestPercentage", math.MaxInt32},
	{"controllerMutationRate", math.MaxFloat64},
}

// checkQuotas reports quotas that are 0 or too large; the CRD's schema already refuses negative values. A KRaft cluster rejects
// a quota of 0 (ClientQuotaControlManager in Kafka), but a cluster with ZooKeeper accepts it. Only API versions before v1 can
// describe such a cluster, so 0 is only a warning with those versions.
func checkQuotas(in input) []rule.Finding {
	if !in.spec.Has("quotas") {
		return nil
	}
	var found []rule.Finding
	for _, q := range quotaMaximums {
		value := in.spec.Get("quotas").Get(q.name)
		switch n, ok := value.Number(); {
		case !ok:
		case n == 0 && untyped.HasAPIVersionBeforeV1(in.user.TypeMeta):
			found = append(found, value.Warn("with KRaft, Kafka rejects a quota of 0: raise it, or remove it for no limit"))
		case n == 0:
			found = append(found, value.Refuse("Kafka rejects a quota of 0: raise it, or remove it for no limit"))
		case n > q.maximum:
			found = append(found, value.Refuse(fmt.Sprintf("the user operator cannot read a number above %.0f: lower it, or remove it for no limit",
				q.maximum)))
		}
	}
	return found
}
