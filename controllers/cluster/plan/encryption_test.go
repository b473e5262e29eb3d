package plan

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

func TestTLSBetweenNodesIsEnabledOrDisabledOneMigrationStageAtATime(t *testing.T) {
	const plain, encrypted = brokerconfig.Plain, brokerconfig.Encrypted
	for _, test := range []struct {
		name          string
		stages        []brokerconfig.EncryptionStage
		annotation    string
		noCertManager bool
		want          brokerconfig.EncryptionStage
	}{
		{name: "new cluster", want: encrypted},
		{name: "new cluster without cert-manager", noCertManager: true, want: plain},
		{name: "new cluster that should be plain", annotation: "false", want: plain},
		{name: "plain cluster, upgraded", stages: []brokerconfig.EncryptionStage{plain, plain}, want: plain},
		{name: "first step", stages: []brokerconfig.EncryptionStage{plain, plain}, annotation: "true", want: brokerconfig.TemporaryPortsOpen},
		{name: "first step without cert-manager", stages: []brokerconfig.EncryptionStage{plain}, annotation: "true", noCertManager: true, want: plain},
		{name: "within a step", stages: []brokerconfig.EncryptionStage{brokerconfig.ConnectsToTemporaryPorts, brokerconfig.TemporaryPortsOpen}, annotation: "true", want: brokerconfig.ConnectsToTemporaryPorts},
		{name: "the annotation is gone", stages: []brokerconfig.EncryptionStage{brokerconfig.ConnectsToTemporaryPorts, brokerconfig.ConnectsToTemporaryPorts}, want: brokerconfig.UsualPortsEncrypted},
		{name: "back", stages: []brokerconfig.EncryptionStage{brokerconfig.ConnectsToTemporaryPorts, brokerconfig.TemporaryPortsOpen}, annotation: "false", want: brokerconfig.TemporaryPortsOpen},
		{name: "back from the end", stages: []brokerconfig.EncryptionStage{encrypted, encrypted}, annotation: "false", want: brokerconfig.ConnectsToUsualPorts},
		{name: "back without cert-manager", stages: []brokerconfig.EncryptionStage{encrypted, encrypted}, annotation: "false", noCertManager: true, want: brokerconfig.ConnectsToUsualPorts},
		{name: "cert-manager is gone", stages: []brokerconfig.EncryptionStage{encrypted, encrypted}, noCertManager: true, want: encrypted},
		{name: "a pod created by hand", stages: []brokerconfig.EncryptionStage{encrypted, plain, encrypted}, want: encrypted},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := &State{Kafka: &apiv1.Kafka{}, Pods: map[string]*corev1.Pod{}, NoCertManager: test.noCertManager}
			if test.annotation != "" {
				s.Kafka.Annotations = map[string]string{apiv1.AnnotationEncryption: test.annotation}
			}
			for i, stage := range test.stages {
				s.Pods[string(rune('a'+i))] = &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Env: []corev1.EnvVar{{Name: brokerconfig.EnvEncryption, Value: stage.String()}}}}}}
			}
			if got := (&Plan{}).decideEncryption(s).stage; got != test.want {
				t.Errorf("nodes get the stage %s, want %s", got, test.want)
			}
		})
	}
}

// Its pods wait for their certificates. They are not replaced by plain ones if cert-manager is removed meanwhile.
func TestANewClusterThatAsksForEncryptionWaitsForCertManager(t *testing.T) {
	s := &State{Kafka: &apiv1.Kafka{}, Secrets: map[string]*corev1.Secret{}, Pods: map[string]*corev1.Pod{"a": {}}, NoCertManager: true}
	s.Kafka.Annotations = map[string]string{apiv1.AnnotationSluiceManaged: "true", apiv1.AnnotationEncryption: "true"}
	s.Kafka.Status.ClusterID = clusterIDFor(s.Kafka.UID)
	if e := (&Plan{}).decideEncryption(s); e.stage != brokerconfig.Encrypted || !strings.HasSuffix(e.refusal, "install cert-manager") {
		t.Errorf("without cert-manager: %+v", e)
	}
	s.NoCertManager = false
	if e := (&Plan{}).decideEncryption(s); e.stage != brokerconfig.Encrypted || e.refusal != "" {
		t.Errorf("with cert-manager: %+v", e)
	}
}

func TestUserIsToldWhatToDoWhenCertManagerIsUnavailable(t *testing.T) {
	for _, lowest := range []brokerconfig.EncryptionStage{brokerconfig.Plain, brokerconfig.ConnectsToUsualPorts} {
		for name, test := range map[string]struct {
			secrets map[string]*corev1.Secret
			want    string
		}{
			"not installed": {map[string]*corev1.Secret{}, "install cert-manager"},
			"not permitted": {nil, "clusters.certificates"},
		} {
			p, s := &Plan{encryption: encryption{stage: lowest, lowestStageInUse: lowest, targetStage: lowest}}, &State{Kafka: &apiv1.Kafka{}, Secrets: test.secrets, NoCertManager: true}
			if _, message := p.describeEncryptionProgress(s); !strings.Contains(message, test.want) {
				t.Errorf("%s, %s: %q does not say %q", lowest, name, message, test.want)
			}
		}
	}
}

func TestWarningSaysAuthorizationIsNotEnforcedUntilNodesUseTLS(t *testing.T) {
	for lowest := brokerconfig.Plain; lowest <= brokerconfig.Encrypted; lowest++ {
		p, s := &Plan{encryption: encryption{lowestStageInUse: lowest}}, &State{Kafka: &apiv1.Kafka{}}
		if message := p.describeUnenforcedAuthorization(s); message != "" {
			t.Errorf("%s: without authorization it says %q", lowest, message)
		}
		s.Kafka.Spec.Kafka.Authorization = &apiextensionsv1.JSON{Raw: []byte(`{"type":"simple"}`)}
		if reported := p.describeUnenforcedAuthorization(s) != ""; reported != (lowest < brokerconfig.UsualPortsEncrypted) {
			t.Errorf("%s: reported: %v", lowest, reported)
		}
	}
}
