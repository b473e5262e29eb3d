package validation_test

import (
	"encoding/json"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// hostile builds objects of about size bytes in the forms that are most expensive to validate.
var hostile = map[string]func(size int) (kind, object string){
	"a long name of a mirror's cluster before many secrets": func(size int) (string, string) {
		return apiv1.KindKafkaMirrorMaker2, fmt.Sprintf(`{"spec":{"mirrors":[{"source":{"alias":%q,"tls":{"trustedCertificates":[%s]}}}]}}`,
			strings.Repeat("a", size/2), each(size/2, `{"secretName":"s%d"}`))
	},
	"many disks with many labels": func(size int) (string, string) {
		return apiv1.KindKafkaNodePool, fmt.Sprintf(`{"spec":{"roles":["broker"],"storage":{"type":"jbod","volumes":[%s]},"template":{"persistentVolumeClaim":{"metadata":{"labels":{%s}}}}}}`,
			each(size/2, `{"id":%d,"type":"persistent-claim","size":"1Gi"}`), each(size/2, `"l%d":""`))
	},
	"many options that an annotation leaves alone": func(size int) (string, string) {
		return apiv1.KindKafkaTopic, fmt.Sprintf(`{"metadata":{"annotations":{"sluice.dev/unmanaged-config":%q}},"spec":{"config":{%s}}}`,
			each(size/2, `n%d`), each(size/2, `"n%d":1`))
	},
	"many unknown options": func(size int) (string, string) {
		return apiv1.KindKafkaTopic, fmt.Sprintf(`{"spec":{"config":{%s}}}`, each(size, `"n%d":1`))
	},
	"many owned options": func(size int) (string, string) {
		return apiv1.KindKafka, fmt.Sprintf(`{"metadata":{"annotations":{"sluice.dev/managed":"true"}},"spec":{"kafka":{"config":{%s}}}}`, each(size, `"listener.%d":1`))
	},
	"many listeners": func(size int) (string, string) {
		return apiv1.KindKafka, fmt.Sprintf(`{"metadata":{"annotations":{"sluice.dev/managed":"true"}},"spec":{"kafka":{"listeners":[%s]}}}`, each(size, `{"name":"a","port":%d,"type":"internal"}`))
	},
	"many brokers of a listener": func(size int) (string, string) {
		return apiv1.KindKafka, fmt.Sprintf(`{"spec":{"kafka":{"listeners":[{"name":"a","type":"ingress","configuration":{"brokers":[%s]}}]}}}`, each(size, `{"nodePort":%d}`))
	},
	"many load balancers with many annotations": func(size int) (string, string) {
		return apiv1.KindKafka, fmt.Sprintf(`{"spec":{"kafka":{"template":{"perPodService":{"metadata":{"annotations":{%s}}}},"listeners":[%s]}}}`,
			each(size/10, `"a%d":""`), each(size, `{"name":"a%d","type":"loadbalancer"}`))
	},
	"many listeners without hosts": func(size int) (string, string) {
		return apiv1.KindKafka, fmt.Sprintf(`{"spec":{"kafka":{"listeners":[%s]}}}`, each(size, `{"name":"a%d","type":"tlsroute","configuration":{"brokers":[]}}`))
	},
	"many expressions for metrics": func(size int) (string, string) {
		return apiv1.KindKafka, fmt.Sprintf(`{"spec":{"kafka":{"metricsConfig":{"type":"strimziMetricsReporter","values":{"allowList":[%s]}}}}}`, each(size, `"(?i)\\pL%d"`))
	},
	"many reserved labels below a long name": func(size int) (string, string) {
		return apiv1.KindKafka, fmt.Sprintf(`{"spec":{"entityOperator":{"topicOperator":{"template":{%q:{"metadata":{"labels":{%s}}}}}}}}`,
			strings.Repeat("a", size/2), each(size/2, `"strimzi.io/%d":""`))
	},
	"many volumes and mounts": func(size int) (string, string) {
		return apiv1.KindKafkaNodePool, fmt.Sprintf(`{"spec":{"roles":["broker"],"template":{"pod":{"templatedVolumes":[%s],"volumes":[%s]},"kafkaContainer":{"volumeMounts":[%s]}}}}`,
			each(size/3, `{"name":"v%d","secret":{"secretName":"x-{nodeId}"}}`), each(size/3, `{"name":"v%d","csi":{}}`), each(size/3, `{"name":"v%d","mountPath":"/x"}`))
	},
	"a long text that is expanded for many nodes": func(size int) (string, string) {
		return apiv1.KindKafkaNodePool, fmt.Sprintf(`{"spec":{"replicas":1000,"roles":["broker"],"template":{"pod":{"templatedVolumes":[{"name":"v","secret":{"secretName":"s","items":[{"key":"k","path":"{nodeId}%s"}]}}]}}}}`,
			strings.Repeat("x", size))
	},
	"a long text that is expanded for many workers": func(size int) (string, string) {
		return apiv1.KindKafkaConnect, fmt.Sprintf(`{"spec":{"replicas":1000,"template":{"pod":{"templatedVolumes":[{"name":"v","secret":{"secretName":"s","items":[{"key":"k","path":"{nodeId}%s"}]}}]}}}}`,
			strings.Repeat("x", size))
	},
	"many texts that are expanded": func(size int) (string, string) {
		return apiv1.KindKafkaConnect, fmt.Sprintf(`{"spec":{"replicas":1000,"template":{"pod":{"templatedVolumes":[{"name":"v","secret":{"secretName":"s","items":[%s]}}]}}}}`,
			each(size, `{"key":"k%d","path":"{nodeId}"}`))
	},
	"many templates for rebalances": func(size int) (string, string) {
		return apiv1.KindKafka, fmt.Sprintf(`{"metadata":{"annotations":{"sluice.dev/managed":"true"}},"spec":{"cruiseControl":{"autoRebalance":[%s]}}}`, each(size, `{"mode":"full","template":{"name":"t%d"}}`))
	},
	"an annotation that is no YAML": func(size int) (string, string) {
		return apiv1.KindKafkaConnect, fmt.Sprintf(`{"metadata":{"annotations":{"sluice.dev/pod-templated-volumes":%q}}}`, strings.Repeat("[", size))
	},
	"an annotation of many volumes": func(size int) (string, string) {
		return apiv1.KindKafkaConnect, fmt.Sprintf(`{"metadata":{"annotations":{"sluice.dev/pod-templated-volumes":%q}}}`, "["+each(size, `{name: V%d}`)+"]")
	},
	"an annotation of aliases": func(size int) (string, string) {
		text := "- &a " + strings.Repeat("x", size/2) + "\n- [" + strings.Repeat("*a,", size/2/3) + "]\n"
		return apiv1.KindKafkaConnect, fmt.Sprintf(`{"metadata":{"annotations":{"sluice.dev/pod-templated-volumes":%q}}}`, text)
	},
	"node IDs in very many ranges": func(int) (string, string) {
		return apiv1.KindKafkaNodePool, fmt.Sprintf(`{"metadata":{"annotations":{"strimzi.io/next-node-ids":%q}},"spec":{"replicas":1,"roles":["broker"]}}`,
			"["+strings.TrimSuffix(strings.Repeat("0-19999,", 1000), ",")+"]")
	},
	"removed disks": func(size int) (string, string) {
		return apiv1.KindKafkaNodePool, fmt.Sprintf(`{"metadata":{"name":"p"},"spec":{"roles":["broker"],"storage":{"type":"jbod","volumes":[%s]}},"status":{"roles":["broker"],"nodeIds":[%s]}}`,
			each(size/2, `{"id":%d,"type":"persistent-claim","size":"1Gi"}`), each(size/2, `%d`))
	},
	"an annotation that counts for many pools": func(size int) (string, string) {
		return apiv1.KindKafka, fmt.Sprintf(`{"metadata":{"annotations":{"sluice.dev/pod-templated-volumes":%q}}}`, "["+each(min(size, 60_000), `{name: V%d}`)+"]")
	},
	"volumes that many pools get": func(size int) (string, string) {
		return apiv1.KindKafka, fmt.Sprintf(`{"spec":{"kafka":{"template":{"pod":{"volumes":[%s]},"kafkaContainer":{"volumeMounts":[%s]}}}}}`,
			each(size/2, `{"name":"v%d"}`), each(size/2, `{"name":"v%d"}`))
	},
	"a long alias before many options and connectors": func(size int) (string, string) {
		return apiv1.KindKafkaMirrorMaker2, fmt.Sprintf(`{"spec":{"target":{"alias":%q},"mirrors":[{"source":{"alias":%[1]q,"config":{%s}}},%s]}}`,
			strings.Repeat("a", size/4), each(size/4, `"o%d":[]`), each(size/4, `{"sourceConnector":{"tasksMax":%d}}`))
	},
	"many patterns of topics": func(size int) (string, string) {
		return apiv1.KindKafkaMirrorMaker2, fmt.Sprintf(`{"spec":{"mirrors":[%s]}}`, each(size, `{"topicsPattern":"%d`+strings.Repeat(`\\pL`, 100)+`"}`))
	},
	"many misspelled annotations": func(size int) (string, string) {
		keys := each(size/2, `"sluice.dev/%d`+strings.Repeat("x", 50)+`":""`)
		return apiv1.KindKafkaNodePool, fmt.Sprintf(`{"metadata":{"annotations":{%s}},"spec":{"template":{"pod":{"metadata":{"labels":{%[1]s}}}}}}`, keys)
	},
	"an annotation in many templates": func(size int) (string, string) {
		return apiv1.KindKafkaConnect, fmt.Sprintf(`{"spec":{"template":{%s}}}`, each(size, `"t%d":{"metadata":{"annotations":{"sluice.dev/managed":""}}}`))
	},
	"many roles": func(size int) (string, string) {
		return apiv1.KindKafkaNodePool, fmt.Sprintf(`{"spec":{"roles":[%s]}}`, each(size, `"r%d"`))
	},
	"many brokers to rebalance": func(size int) (string, string) {
		return apiv1.KindKafkaRebalance, fmt.Sprintf(`{"spec":{"mode":"remove-brokers","brokers":[%s],"goals":[%s]}}`, each(size/2, `%d`), each(size/2, `"g%d"`))
	},
}

// each repeats a part with a number in it until there are size bytes.
func each(size int, format string) string {
	var parts []string
	for n, i := 0, 0; n < size; i++ {
		parts = append(parts, fmt.Sprintf(format, i))
		n += len(parts[i]) + 1
	}
	return strings.Join(parts, ",")
}

func validateAny(t testing.TB, kind, object string) rule.Result {
	t.Helper()
	seen := &facts.Cluster{HighestFactor: &facts.TopicFactor{Topic: "t", Factor: 3}}
	for i := range int32(1000) {
		seen.Brokers = append(seen.Brokers, facts.Broker{ID: i, Volumes: []facts.Volume{{ID: 0, Replicas: 1}}})
	}
	sluice := kafka(func(k *apiv1.Kafka) { k.Annotations = map[string]string{apiv1.AnnotationSluiceManaged: "true"} })
	switch kind {
	case apiv1.KindKafka:
		k := of[apiv1.Kafka](t, object)
		var pools []apiv1.KafkaNodePool
		for i := range 200 {
			pools = append(pools, *pool(fmt.Sprint("p", i), 1))
		}
		return validation.Validate(k, nil, rule.Related{SluiceClusterFacts: seen, Pools: pools}, rule.Options{})
	case apiv1.KindKafkaNodePool:
		p := of[apiv1.KafkaNodePool](t, object)
		validation.Validate(&apiv1.KafkaNodePool{ObjectMeta: p.ObjectMeta, Spec: apiv1.KafkaNodePoolSpec{Storage: &apiv1.Storage{SingleVolume: apiv1.SingleVolume{Type: "jbod"}}}}, p,
			rule.Related{Kafka: sluice, SluiceClusterFacts: seen, HasAllPools: true}, rule.Options{})
		return validation.Validate(p, nil, rule.Related{Kafka: sluice, SluiceClusterFacts: seen, HasAllPools: true}, rule.Options{})
	case apiv1.KindKafkaTopic:
		return validation.Validate(of[apiv1.KafkaTopic](t, object), nil, rule.Related{Kafka: sluice}, rule.Options{})
	case apiv1.KindKafkaConnect:
		return validation.Validate(of[apiv1.KafkaConnect](t, object), nil, rule.Related{}, rule.Options{})
	case apiv1.KindKafkaMirrorMaker2:
		return validation.Validate(of[apiv1.KafkaMirrorMaker2](t, object), nil, rule.Related{}, rule.Options{})
	case apiv1.KindKafkaRebalance:
		return validation.Validate(of[apiv1.KafkaRebalance](t, object), nil, rule.Related{SluiceClusterFacts: seen}, rule.Options{})
	}
	t.Fatalf("no rules for kind %q", kind)
	return rule.Result{}
}

func of[T any](t testing.TB, object string) *T {
	t.Helper()
	obj := new(T)
	if err := json.Unmarshal([]byte(object), obj); err != nil {
		t.Fatal(err)
	}
	return obj
}

// timeLimit is a time limit that only disproportionate work exceeds. The work normally takes less than a second, but can take
// some hundred times as long with the race detector on a busy machine.
const timeLimit = 3 * time.Minute

// The objects have an eighth of the size that the API server accepts. Quadratic work would take gigabytes or minutes.
func TestValidationCostIsProportionalToObjectSize(t *testing.T) {
	const (
		size        = 160_000
		mostPerByte = 2500
	)
	for name, build := range hostile {
		t.Run(name, func(t *testing.T) {
			kind, object := build(size)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			start := time.Now()
			r := validateAny(t, kind, object)
			_, _ = r.Errors(), r.WarningTexts()
			took := time.Since(start)
			runtime.ReadMemStats(&after)
			perByte := (after.TotalAlloc - before.TotalAlloc) / uint64(len(object))
			if perByte > mostPerByte || took > timeLimit {
				t.Errorf("%d bytes took %v and allocated %d for each", len(object), took, perByte)
			}
		})
	}
}
