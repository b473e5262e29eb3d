package validation_test

import (
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

func TestPodSettingsThatCanKeepKafkaFromStartingAreReported(t *testing.T) {
	t.Parallel()
	const (
		limit   = " node-memory spec.resources.limits[memory]"
		ndots   = `template: {pod: {dnsConfig: {options: [{name: ndots, value: "3"}]}}}`
		dns     = " node-dns spec.template.pod.dnsConfig.options"
		disk    = "storage: {type: persistent-claim, size: 1Gi}, "
		fsGroup = "warn node-fs-group spec.template.pod.securityContext.fsGroup"
	)
	for name, tc := range map[string]struct {
		kafka, pool string
		ofStrimzi   bool
		want        []string
	}{
		"a tiny limit":            {pool: "resources: {limits: {memory: 64Mi}}", want: []string{"refuse" + limit}},
		"and no nodes":            {pool: "replicas: 0, resources: {limits: {memory: 64Mi}}", want: []string{"warn" + limit}},
		"a heap above the limit":  {pool: "resources: {limits: {memory: 1Gi}}, jvmOptions: {-Xms: 2g}", want: []string{"warn" + limit}},
		"a heap within the limit": {pool: "resources: {limits: {memory: 1Gi}}, jvmOptions: {-Xmx: 512m}", kafka: "jvmOptions: {-Xmx: 4g}"},
		"the heap of the Kafka": {
			pool: "resources: {limits: {memory: 1Gi}}", kafka: "jvmOptions: {-Xmx: 1g}",
			want: []string{"warn node-memory spec.kafka.jvmOptions.-Xmx", "warn" + limit},
		},
		"a small request alone":    {pool: "resources: {requests: {memory: 512Mi}}", want: []string{"warn node-memory spec.resources.requests[memory]"}},
		"with a share as the heap": {pool: "resources: {requests: {memory: 512Mi}}, jvmOptions: {-XX: {MaxRAM: 400m}}"},
		"ndots":                    {pool: ndots, want: []string{"refuse" + dns}},
		"ndots in another image":   {pool: ndots, kafka: "image: own", want: []string{"warn" + dns}},
		"ndots with host aliases": {
			pool: strings.Replace(ndots, "pod: {", "pod: {hostAliases: [{ip: 10.0.0.1, hostnames: [a]}], ", 1), want: []string{"warn" + dns},
		},
		"a user without fsGroup": {pool: disk + "template: {pod: {securityContext: {runAsUser: 7}}}", want: []string{fsGroup}},
		"that of the container":  {pool: disk + "template: {pod: {securityContext: {}}, kafkaContainer: {securityContext: {runAsUser: 7}}}", want: []string{fsGroup}},
		"that of another image":  {pool: disk + "template: {pod: {securityContext: {runAsNonRoot: true}}}", kafka: "image: own", want: []string{fsGroup}},
		"the default user":       {pool: disk + "template: {pod: {securityContext: {runAsNonRoot: true}}}"},
		"a user without a claim": {pool: "storage: {type: ephemeral}, template: {pod: {securityContext: {runAsUser: 7}}}"},
		"a variable of the scripts": {
			pool: "template: {kafkaContainer: {env: [{name: TZ}, {name: KAFKA_OPTS}]}}",
			want: []string{"warn node-environment spec.template.kafkaContainer.env[1].name"},
		},
		"nodes of Strimzi": {pool: "resources: {limits: {memory: 64Mi}}, " + ndots, kafka: ndots, ofStrimzi: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			k, p := kafka(), &apiv1.KafkaNodePool{}
			if !tc.ofStrimzi {
				k.Annotations = map[string]string{"sluice.dev/managed": "true"}
			}
			if err := yaml.UnmarshalStrict([]byte("{"+tc.kafka+"}"), &k.Spec.Kafka); err != nil {
				t.Fatal(err)
			}
			if err := yaml.UnmarshalStrict([]byte("{"+tc.pool+"}"), &p.Spec); err != nil {
				t.Fatal(err)
			}
			related := rule.Related{Kafka: k, Pools: []apiv1.KafkaNodePool{*p}}
			got := slices.Concat(said(validation.Validate(k, nil, related, rule.Options{})), said(validation.Validate(p, nil, related, rule.Options{})))
			got = slices.DeleteFunc(got, func(s string) bool { return !strings.Contains(s, " node-") })
			if !slices.Equal(got, tc.want) {
				t.Errorf("findings %q, want %q", got, tc.want)
			}
		})
	}
}
