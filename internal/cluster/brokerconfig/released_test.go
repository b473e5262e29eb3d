package brokerconfig_test

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/test/stored"
)

// An unknown stage counts as plain, so renaming a stage would remove the encryption from a running cluster.
func TestEncryptionStageIsReadFromKafkaPodsThatAnOlderSluiceCreated(t *testing.T) {
	var got []brokerconfig.EncryptionStage
	for variable := range strings.FieldsSeq(string(stored.Second.File(t, "encryption-stages"))) {
		name, value, _ := strings.Cut(variable, "=")
		pod := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Env: []corev1.EnvVar{{Name: name, Value: value}}}}}}
		got = append(got, brokerconfig.EncryptionOf(pod))
	}
	want := []brokerconfig.EncryptionStage{
		brokerconfig.Plain, brokerconfig.TemporaryPortsOpen, brokerconfig.ConnectsToTemporaryPorts, brokerconfig.UsualPortsEncrypted, brokerconfig.ConnectsToUsualPorts, brokerconfig.Encrypted,
	}
	if !slices.Equal(got, want) {
		t.Errorf("the stages are read as %v, want %v", got, want)
	}
}
