package protection_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

func wantVerdict(t *testing.T, action string, result rule.Result, want string) {
	t.Helper()
	if got := verdict(t, result); got != want {
		t.Errorf("%s: got %q, want %q", action, got, want)
	}
}

func TestNodesWithAnUnknownRoleAreGuardedLikeBrokers(t *testing.T) {
	t.Parallel()
	with := func(spec string) *apiv1.KafkaNodePool {
		return new(pool("", spec+", "+deletedDisk, "nodeIds: [0, 1, 2]"))
	}
	stored := with("replicas: 3, roles: [new]")
	related := rule.Related{Kafka: kafka(""), Pools: []apiv1.KafkaNodePool{*stored}, AllTopics: topics(protect)}
	wantVerdict(t, "deleting the pool", validation.ValidateDeletion(stored, related), "pool-deletion-replicas")
	wantVerdict(t, "deleting the Kafka", validation.ValidateDeletion(related.Kafka, related), "kafka-deletion-protected-topics")
	for spec, want := range map[string]string{
		"replicas: 2, roles: [new]": "warning", "replicas: 3, roles: [controller]": "warning", "replicas: 4, roles: [new]": "",
	} {
		wantVerdict(t, spec, validation.Validate(with(spec), stored, related, rule.Options{}), want)
	}
}

func TestStorageOfAnUnknownTypeMayHoldData(t *testing.T) {
	t.Parallel()
	const kept = "{id: 0, type: persistent-claim, size: 1Gi}"
	for storageType, removed := range map[string]string{"jbod": "{id: 1, type: new}", "new": "{id: 1, type: persistent-claim, size: 1Gi}"} {
		t.Run(storageType, func(t *testing.T) {
			with := func(volumes string) *apiv1.KafkaNodePool {
				return new(pool("", "replicas: 1, roles: [broker], storage: {type: "+storageType+", volumes: ["+volumes+"]}", "nodeIds: [0]"))
			}
			stored := with(kept + ", " + removed)
			// Neither the PVCs nor the facts show any data.
			related := rule.Related{
				Kafka: kafka("annotations: {strimzi.io/skip-broker-scaledown-check: 'true'}"), Pools: []apiv1.KafkaNodePool{*stored}, AllTopics: topics(protect),
				PVCs: map[string][]metav1.PartialObjectMetadata{"kafka": nil}, StrimziClusterFacts: &facts.Cluster{},
			}
			wantVerdict(t, "deleting the Kafka", validation.ValidateDeletion(related.Kafka, related), "kafka-deletion-protected-topics")
			wantVerdict(t, "deleting the pool", validation.ValidateDeletion(stored, related), "pool-deletion-protected-topics")

			related.Kafka = kafka(protect)
			wantVerdict(t, "removing a volume", validation.Validate(with(kept), stored, related, rule.Options{}), "pool-volume-holds-replicas")
			for pvc, want := range map[string]string{"disk-c-p-0": "pvc-protected-deletion", "disk-c-p-1": "", "disk-c-other-0": ""} {
				wantVerdict(t, "deleting "+pvc, validation.ValidateDeletion(ofKubernetes(protection.KindPVC, pvc, ""), related), want)
			}
		})
	}
}
