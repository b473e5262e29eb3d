package strimzi

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// values has the allowed values of fields, separated by spaces, by the paths of the fields.
type values map[string]string

// Parts that several kinds share.
var (
	pod = values{"dnsPolicy": "ClusterFirst ClusterFirstWithHostNet Default None", "volumes[].emptyDir.medium": "Memory"}

	service    = values{"ipFamilyPolicy": "SingleStack PreferDualStack RequireDualStack", "ipFamilies[]": "IPv4 IPv6"}
	deployment = values{"template.deployment.deploymentStrategy": "RollingUpdate Recreate"}.with(pod, "template.pod")
	logging    = values{"logging.type": "inline external"}
	monitored  = values{"metricsConfig.type": "jmxPrometheusExporter strimziMetricsReporter"}.with(logging, "")
	login      = values{"authentication.type": "tls scram-sha-256 scram-sha-512 plain custom"}

	node = values{"jmxOptions.authentication.type": "password", "rack.type": "topology-label environment-variable"}.
		with(monitored, "").with(pod, "template.pod")
	worker = values{"tracing.type": "opentelemetry"}.
		with(node, "").with(pod, "template.buildPod").with(service, "template.apiService", "template.headlessService")
)

// allowed are the lists of values in the CRDs of Strimzi 1.2, by kind.
var allowed = map[string]values{
	apiv1.KindKafka: values{
		"spec.kafka.listeners[].type":                                       "internal route tlsroute loadbalancer nodeport ingress cluster-ip",
		"spec.kafka.listeners[].authentication.type":                        "tls scram-sha-512 custom",
		"spec.kafka.listeners[].configuration.externalTrafficPolicy":        "Local Cluster",
		"spec.kafka.listeners[].configuration.preferredNodePortAddressType": "ExternalIP ExternalDNS InternalIP InternalDNS Hostname",
		"spec.kafka.authorization.type":                                     "simple custom",
		"spec.kafka.tieredStorage.type":                                     "custom",
		"spec.kafka.quotas.type":                                            "kafka strimzi",
		"spec.cruiseControl.apiUsers.type":                                  "hashLoginService",
		"status.autoRebalance.state":                                        "Idle RebalanceOnScaleDown RebalanceOnScaleUp",
	}.
		with(node, "spec.kafka").
		with(service, "spec.kafka.listeners[].configuration", "spec.kafka.template.bootstrapService", "spec.kafka.template.brokersService",
			"spec.cruiseControl.template.apiService").
		with(deployment, "spec.entityOperator", "spec.cruiseControl", "spec.kafkaExporter").
		with(logging, "spec.entityOperator.topicOperator", "spec.entityOperator.userOperator").
		with(monitored, "spec.cruiseControl").
		with(values{"certificateExpirationPolicy": "renew-certificate replace-key"}, "spec.clusterCa", "spec.clientsCa").
		with(values{"mode": "add-brokers remove-brokers"}, "spec.cruiseControl.autoRebalance[]", "status.autoRebalance.modes[]"),
	apiv1.KindKafkaNodePool: values{"spec.storage.type": "ephemeral persistent-claim jbod", "spec.storage.volumes[].type": "ephemeral persistent-claim"}.
		with(values{"kraftMetadata": "shared"}, "spec.storage", "spec.storage.volumes[]").
		with(values{"roles[]": "controller broker"}, "spec", "status").
		with(pod, "spec.template.pod"),
	apiv1.KindKafkaTopic:     {"status.replicasChange.state": "pending ongoing"},
	apiv1.KindKafkaRebalance: {"spec.mode": "full add-brokers remove-brokers remove-disks"},
	apiv1.KindKafkaConnect: values{
		"spec.build.output.type":                        "docker imagestream",
		"spec.build.plugins[].artifacts[].type":         "jar tgz zip maven other",
		"spec.build.plugins[].artifacts[].includeScope": "compile provided runtime test system",
		"spec.plugins[].artifacts[].type":               "image",
	}.with(worker, "spec").with(login, "spec"),
	apiv1.KindKafkaMirrorMaker2: values{}.
		with(worker, "spec").with(login, "spec.target", "spec.mirrors[].source").
		with(values{"state": "paused stopped running"}, "spec.mirrors[].sourceConnector", "spec.mirrors[].checkpointConnector"),
	kindUser: {
		"spec.authentication.type":                       "tls tls-external scram-sha-512",
		"spec.authorization.type":                        "simple",
		"spec.authorization.acls[].type":                 "allow deny",
		"spec.authorization.acls[].resource.type":        "topic group cluster transactionalId",
		"spec.authorization.acls[].resource.patternType": "literal prefix",
		"spec.authorization.acls[].operations[]":         "Read Write Create Delete Alter Describe ClusterAction AlterConfigs DescribeConfigs IdempotentWrite All",
	},
}

// with returns a copy that also has a part at each of some paths.
func (v values) with(part values, paths ...string) values {
	all := maps.Clone(v)
	for _, path := range paths {
		for field, list := range part {
			all[strings.TrimPrefix(path+"."+field, ".")] = list
		}
	}
	return all
}

// restrict gives the fields of a CRD their allowed values. It describes those that the CRD leaves open or does not have.
func restrict(crd *unstructured.Unstructured) {
	for path, list := range allowed[kindOf(crd)] {
		field := schemaOf(crd)
		for step := range strings.SplitSeq(path, ".") {
			name, isList := strings.CutSuffix(step, "[]")
			field["type"] = "object"
			field = child(child(field, "properties", map[string]any{}), name, anyObject())
			if isList {
				field["type"] = "array"
				delete(field, keepsUnknown)
				field = child(field, "items", anyObject())
			}
		}
		var enum []any
		for value := range strings.FieldsSeq(list) {
			enum = append(enum, value)
		}
		field["type"], field["enum"] = "string", enum
		delete(field, keepsUnknown)
	}
}

func child(parent map[string]any, name string, ifMissing map[string]any) map[string]any {
	if parent[name] == nil {
		parent[name] = ifMissing
	}
	return parent[name].(map[string]any)
}

// AllowedValues returns the lists of values in a CRD, sorted, by the paths of their fields.
func AllowedValues(crd *unstructured.Unstructured) map[string][]string {
	all := map[string][]string{}
	walk(schemaOf(crd), "", func(path string, field map[string]any) {
		if list, restricted, _ := unstructured.NestedStringSlice(field, "enum"); restricted {
			all[path] = slices.Sorted(slices.Values(list))
		}
	})
	return all
}
