package plan

import (
	"encoding/json"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// Older versions only warned of these settings, or accepted them.
func TestReconciliationToleratesInvalidSecuritySettingsThatOlderReleasesAccepted(t *testing.T) {
	t.Parallel()
	raw := func(text string) *apiextensionsv1.JSON { return &apiextensionsv1.JSON{Raw: []byte(text)} }
	kafka := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "orders", Annotations: map[string]string{
		apiv1.AnnotationSluiceManaged: "true", apiv1.AnnotationEncryption: "yes",
	}}}
	kafka.Spec.ClusterCA = raw(`{"validityDays":30,"renewalDays":30}`)
	kafka.Spec.Kafka.Authorization = raw(`{"type":"simple","superUsers":["a;b"]}`)
	kafka.Spec.Kafka.Listeners = []apiv1.KafkaListener{{Name: "clients", Port: 9093, Type: apiv1.ListenerInternal, Authentication: raw(`{"type":"tls"}`)}}
	if refused := validation.Validate(kafka, nil, rule.Related{}, rule.Options{}).Errors(); len(refused) != 4 {
		t.Errorf("admission refuses %v", refused)
	}
	if faults, _, _ := validate(&State{Kafka: kafka}, kafka); len(faults) > 0 {
		t.Errorf("the cluster stands still:\n%s", strings.Join(faults, "\n"))
	}
}

func TestReconciliationContinuesIfTheImageTagContradictsTheKafkaVersion(t *testing.T) {
	t.Parallel()
	kafka := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Name: "orders", Annotations: map[string]string{apiv1.AnnotationSluiceManaged: "true"}}}
	kafka.Spec.Kafka.Version, kafka.Spec.Kafka.Image = "4.3.2", "example.com/kafka:4.1.0"
	if refused := validation.Validate(kafka, nil, rule.Related{}, rule.Options{}).Errors(); len(refused) != 1 {
		t.Errorf("admission refuses %v", refused)
	}
	if faults, _, _ := validate(&State{Kafka: kafka}, kafka); len(faults) > 0 {
		t.Errorf("the cluster stands still:\n%s", strings.Join(faults, "\n"))
	}
}

// Older versions accepted these settings, and ran the other pools and disks.
func TestReconciliationToleratesInvalidNodePoolSettingsThatOlderReleasesAccepted(t *testing.T) {
	t.Parallel()
	kafka := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Name: "orders", Annotations: map[string]string{apiv1.AnnotationSluiceManaged: "true"}}}
	pool := &apiv1.KafkaNodePool{ObjectMeta: metav1.ObjectMeta{Name: "nodes", Labels: map[string]string{apiv1.LabelCluster: "orders"}}}
	if err := json.Unmarshal([]byte(`{"replicas": 1, "roles": ["broker", "controller"], "jvmOptions": {"-Xmx": "2Gi"},
		"resources": {"requests": {"cpu": 2}, "limits": {"cpu": 1}},
		"storage": {"type": "jbod", "volumes": [{"id": 0, "type": "ephemeral"}, {"type": "ephemeral"}]}}`), &pool.Spec); err != nil {
		t.Fatal(err)
	}
	if refused := validation.Validate(pool, nil, rule.Related{Kafka: kafka}, rule.Options{}).Errors(); len(refused) != 3 {
		t.Errorf("admission refuses %v", refused)
	}
	if faults, _, _ := validate(&State{Kafka: kafka, Pools: []*apiv1.KafkaNodePool{pool}}, kafka); len(faults) > 0 {
		t.Errorf("the cluster stands still:\n%s", strings.Join(faults, "\n"))
	}
}

// Authorization needs encrypted connections between nodes. Without them, ACLs would not be enforced.
func TestDisablingEncryptionIsInvalidWhileAuthorizationIsEnabled(t *testing.T) {
	t.Parallel()
	kafka := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "orders", Annotations: map[string]string{
		apiv1.AnnotationSluiceManaged: "true", apiv1.AnnotationEncryption: "false",
	}}}
	kafka.Spec.Kafka.Authorization = &apiextensionsv1.JSON{Raw: []byte(`{"type":"simple"}`)}
	if faults, _, _ := validate(&State{Kafka: kafka}, kafka); len(faults) != 1 || !strings.Contains(faults[0], apiv1.AnnotationEncryption) {
		t.Errorf("faults: %v", faults)
	}
}
