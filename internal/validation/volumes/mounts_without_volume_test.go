package volumes

import (
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

func TestErrorForAMountWithoutAVolumeSaysWhereToDefineIt(t *testing.T) {
	const (
		mount   = "kafkaContainer: {volumeMounts: [{name: creds, mountPath: /mnt/creds}]}"
		other   = "[{name: other, secret: {secretName: s}}]"
		dropped = "before Strimzi 1.2, the API server drops templatedVolumes"
	)
	tests := map[string]struct {
		kafka, pool string
		want, not   string
	}{
		"the pool's field may have been dropped": {
			pool: "spec: {template: {pod: {}, " + mount + "}}", want: dropped,
		},
		"the Kafka's field may have been dropped": {
			kafka: "spec: {kafka: {template: {pod: {}}}}", pool: "spec: {template: {" + mount + "}}", want: dropped,
		},
		"the field is there": {
			pool: "spec: {template: {pod: {templatedVolumes: " + other + "}, " + mount + "}}", want: "add it to spec.template.pod.templatedVolumes", not: dropped,
		},
		"the field would hide the list in the annotation": {
			pool: "{metadata: {annotations: {sluice.dev/pod-templated-volumes: '" + other + "'}}, spec: {template: {pod: {}, " + mount + "}}}",
			want: "add it to metadata.annotations[sluice.dev/pod-templated-volumes]", not: "templatedVolumes",
		},
		"there is no pod template that could have had the field": {
			pool: "spec: {template: {" + mount + "}}", want: "add it to a pod template", not: dropped,
		},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			kafka, pool := &apiv1.Kafka{}, &apiv1.KafkaNodePool{}
			for text, into := range map[string]any{tt.kafka: kafka, tt.pool: pool} {
				if err := yaml.Unmarshal([]byte(text), into); err != nil {
					t.Fatal(err)
				}
			}
			var refusals []string
			for _, f := range CheckPool(pool, rule.Related{Kafka: kafka}) {
				if f.Severity == rule.Refuse {
					refusals = append(refusals, f.Message)
				}
			}
			if len(refusals) != 1 || !strings.Contains(refusals[0], tt.want) || tt.not != "" && strings.Contains(refusals[0], tt.not) {
				t.Errorf("refusals are %q, want one with %q and without %q", refusals, tt.want, tt.not)
			}
		})
	}
}
