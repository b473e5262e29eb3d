package validation_test

import (
	"fmt"
	"strings"
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// withSpec gives a Kafka the fields of a spec, in YAML without its outer braces.
func withSpec(t *testing.T, spec string) mod[apiv1.Kafka] {
	return func(k *apiv1.Kafka) { decode(t, []byte("{"+spec+"}"), &k.Spec) }
}

func withListener(fields string) string {
	return "kafka: {listeners: [{name: a, port: 9094, " + fields + "}]}"
}

func configured(listenerType, configuration string) string {
	return withListener(fmt.Sprintf("type: %s, tls: true, configuration: {%s}", listenerType, configuration))
}

func TestSettingsThatOnlyStrimziRejectsAreRefusedOnlyInStrimziClusters(t *testing.T) {
	t.Parallel()
	const (
		at         = " spec.kafka.listeners[0].configuration."
		option     = "refuse kafka-listener-option" + at
		incomplete = "refuse kafka-listener-incomplete" + at
		setting    = "refuse kafka-setting-rejected spec."
		reference  = "refuse logging-metrics-incomplete spec."
		hosts      = "bootstrap: {host: h}, hostTemplate: 'h{nodeId}'"
		reporter   = "kafka: {metricsConfig: {type: strimziMetricsReporter, values: {allowList: %s}}}"
	)
	const unreadable = "refuse kafka-field-unreadable spec.kafka.listeners[0].configuration"
	alsoBySluice := map[string][]string{
		configured("nodeport", "advertisedPortTemplate: '9000 + {nodeID}'"):                       {unreadable},
		configured("nodeport", "advertisedPortTemplate: '1) + (2'"):                               {unreadable},
		configured("internal", "brokerCertChainAndKey: {secretName: s, certificate: c, key: ''}"): {unreadable + ".brokerCertChainAndKey"},
	}
	for spec, want := range map[string][]string{
		configured("internal", "bootstrap: {nodePort: 31094}, useServiceDnsDomain: true"):                               {option + "bootstrap.nodePort"},
		configured("nodeport", "brokers: [{broker: 0, nodePort: 31094}, {broker: 1, host: h}]"):                         {option + "brokers[1].host"},
		configured("nodeport", "useServiceDnsDomain: false, createBootstrapService: false"):                             {option + "useServiceDnsDomain", option + "createBootstrapService"},
		configured("internal", "createBootstrapService: true, finalizers: [], bootstrap: {labels: {}}"):                 nil,
		configured("internal", "class: null, Class: nginx"):                                                             nil,
		configured("internal", "ipFamilies: []"):                                                                        {option + "ipFamilies"},
		configured("loadbalancer", "bootstrap: {nodePort: 31094}, class: a"):                                            nil,
		configured("nodeport", "advertisedPortTemplate: '9000 + ({nodeId} * 2)'"):                                       nil,
		configured("nodeport", "advertisedPortTemplate: '9000 + {nodeID}'"):                                             {option + "advertisedPortTemplate"},
		configured("ingress", hosts):                                                                                    nil,
		configured("tlsroute", hosts):                                                                                   {incomplete + "parentRefs"},
		withListener("type: ingress, tls: true"):                                                                        {incomplete + "bootstrap.host", incomplete + "hostTemplate"},
		withListener("type: route, tls: false"):                                                                         {"refuse kafka-listener-incomplete spec.kafka.listeners[0].tls"},
		configured("internal", "brokerCertChainAndKey: {secretName: s, certificate: c, key: ''}"):                       {incomplete + "brokerCertChainAndKey.key"},
		withListener("type: internal, configuration: {brokerCertChainAndKey: {secretName: s, certificate: c, key: k}}"): {option + "brokerCertChainAndKey"},

		"kafka: {config: {log.cleanup.policy: [compact, delete]}}":                                                                 {setting + "kafka.config[log.cleanup.policy]"},
		"kafka: {config: {config.providers: 'env,strimzienv'}}":                                                                    {setting + "kafka.config[config.providers]"},
		"kafka: {config: {default.replication.factor: '${env:FACTOR}'}}":                                                           {"warn kafka-setting-rejected spec.kafka.config[default.replication.factor]"},
		"kafka: {quotas: {type: strimzi, minAvailableBytesPerVolume: 1}}":                                                          nil,
		"kafka: {quotas: {type: strimzi, minAvailableBytesPerVolume: 1, minAvailableRatioPerVolume: 0.1}}":                         {setting + "kafka.quotas.minAvailableRatioPerVolume"},
		"kafka: {tieredStorage: {type: custom}}":                                                                                   {setting + "kafka.tieredStorage.remoteStorageManager"},
		"cruiseControl: {config: {goals: [a, b], num: {windows: 1}, c: 1}}":                                                        {setting + "cruiseControl.config[goals]", setting + "cruiseControl.config[num]"},
		"cruiseControl: {apiUsers: {valueFrom: {secretKeyRef: {name: s}}}}":                                                        {setting + "cruiseControl.apiUsers.valueFrom.secretKeyRef.key"},
		"cruiseControl: {}, kafka: {config: {cruise.control.metrics.topic.num.partitions: many}}":                                  {setting + "kafka.config[cruise.control.metrics.topic.num.partitions]"},
		"cruiseControl: {}, kafka: {config: {cruise.control.metrics.topic.min.insync.replicas: 2}}":                                {setting + "kafka.config[cruise.control.metrics.topic.min.insync.replicas]"},
		"cruiseControl: {}, kafka: {config: {cruise.control.metrics.topic.min.insync.replicas: 2, default.replication.factor: 2}}": nil,

		"kafkaExporter: {template: {pod: {volumes: [{name: A_b}, {name: ab}]}, container: {securityContext: {}, volumeMounts: [{name: ab, mountPath: /mnt/a}, {name: ab, mountPath: /opt}]}}}": {
			setting + "kafkaExporter.template.pod.volumes[0].name", setting + "kafkaExporter.template.container.volumeMounts[1].mountPath",
		},
		"entityOperator: {userOperator: {}, template: {pod: {volumes: [{name: ab}, {name: ab}]}}}": {
			setting + "entityOperator.template.pod.volumes[1].name",
		},
		"entityOperator: {userOperator: {}, template: {topicOperatorContainer: {volumeMounts: [{mountPath: /opt}]}, pod: {metadata: {labels: {strimzi.io/a: b}}}}}": {
			"warn label-reserved spec.entityOperator.template.pod.metadata.labels[strimzi.io/a]",
		},
		configured("route", "bootstrap: {annotations: {strimzi.io/a: b}}"): {"warn label-reserved" + at + "bootstrap.annotations[strimzi.io/a]"},
		configured("nodeport", "advertisedPortTemplate: '1) + (2'"):        {option + "advertisedPortTemplate"},

		"kafka: {logging: {type: inline}}":                                                                      nil,
		"entityOperator: {userOperator: {logging: {type: external}}}":                                           {reference + "entityOperator.userOperator.logging.valueFrom.configMapKeyRef"},
		"cruiseControl: {metricsConfig: {type: jmxPrometheusExporter, valueFrom: {configMapKeyRef: {key: k}}}}": {reference + "cruiseControl.metricsConfig.valueFrom.configMapKeyRef.name"},
		fmt.Sprintf(reporter, "[]"):                                                                             {reference + "kafka.metricsConfig.values.allowList"},
		fmt.Sprintf(reporter, "['(?!a).*+', '*_total']"):                                                        {"warn logging-metrics-incomplete spec.kafka.metricsConfig.values.allowList[1]"},
		"kafkaExporter: {resources: {limits: {cpu: 0}}}":                                                        {"refuse resources-amount spec.kafkaExporter.resources.limits[cpu]"},
		"cruiseControl: {jvmOptions: {-Xms: 2g, -Xmx: 1g}}":                                                     {"refuse jvm-heap spec.cruiseControl.jvmOptions.-Xms"},
		"kafka: {template: {pod: {metadata: {annotations: {strimzi.io/a: b}}}, brokersService: {metadata: {annotations: {strimzi.io/a: b}}}}}": {
			"warn label-reserved spec.kafka.template.pod.metadata.annotations[strimzi.io/a]",
		},
	} {
		t.Run(spec, func(t *testing.T) {
			t.Parallel()
			validate := func(k, old *apiv1.Kafka) rule.Result {
				return validation.Validate(k, old, rule.Related{}, rule.Options{})
			}
			k := kafka(withSpec(t, spec))
			wantFindings(t, validate(k, nil), want...)
			wantFindings(t, validate(kafka(withSpec(t, spec), brokerOption("num.partitions", "3")), k))
			wantFindings(t, rule.Result{Refusals: validate(kafka(withSpec(t, spec), bySluice), nil).Refusals}, alsoBySluice[spec]...)
			var warnings []string
			for _, w := range want {
				warnings = append(warnings, strings.Replace(w, "refuse", "warn", 1))
			}
			wantFindings(t, validate(kafka(withSpec(t, spec), oldAPI), nil), warnings...)
		})
	}
}

func TestKafkaAndPoolCombinationsThatStrimziRejectsAreReported(t *testing.T) {
	t.Parallel()
	const hostsAt = " join-pools-rejected spec.kafka.listeners[0].configuration.brokers"
	hosts := configured("ingress", "bootstrap: {host: h}, brokers: [{broker: 3, host: a}, {broker: 4, host: b}]")
	twoDisks := func(p *apiv1.KafkaNodePool) {
		decode(t, []byte("{type: jbod, volumes: [{id: 0}, {id: 1}]}"), &p.Spec.Storage)
	}
	ownHeap := func(p *apiv1.KafkaNodePool) { p.Spec.JVMOptions = &apiv1.JVMOptions{} }
	for name, tc := range map[string]struct {
		spec string
		pool *apiv1.KafkaNodePool
		want []string
	}{
		"a host for each broker":            {hosts, pool("a", 2, nodeIDs(3, 4)), nil},
		"a broker that leaves needs none":   {hosts, pool("a", 2, nodeIDs(3, 4, 5)), nil},
		"a broker without a host":           {hosts, pool("a", 2, nodeIDs(3, 5)), []string{"refuse" + hostsAt}},
		"fewer hosts than brokers":          {hosts, pool("a", 3), []string{"refuse" + hostsAt}},
		"files do not show the IDs":         {hosts, pool("a", 2), []string{"warn" + hostsAt}},
		"Cruise Control with one broker":    {"cruiseControl: {}", pool("a", 1), []string{"refuse join-pools-rejected spec.cruiseControl"}},
		"Cruise Control with two":           {"cruiseControl: {}", pool("a", 2), nil},
		"two disks with old metadata":       {"kafka: {metadataVersion: '3.6'}", pool("a", 1, twoDisks), []string{"refuse join-pools-rejected spec.kafka.metadataVersion"}},
		"two disks with the first for them": {"kafka: {metadataVersion: '3.7'}", pool("a", 1, twoDisks), nil},
		"a heap that the nodes get":         {"kafka: {jvmOptions: {-Xmx: 2Gi}}", pool("a", 1), []string{"refuse jvm-heap spec.kafka.jvmOptions.-Xmx"}},
		"a heap that the pool replaces":     {"kafka: {jvmOptions: {-Xmx: 2Gi}}", pool("a", 1, ownHeap), []string{"warn jvm-heap spec.kafka.jvmOptions.-Xmx"}},
		"more in-sync replicas than brokers": {"kafka: {config: {transaction.state.log.min.isr: 2, min.insync.replicas: 2}}", pool("a", 1), []string{
			"refuse join-replication-factor spec.kafka.config[transaction.state.log.min.isr]", "warn join-replication-factor spec.kafka.config[min.insync.replicas]",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tc.pool.Spec.Roles = []string{apiv1.RoleBroker, apiv1.RoleController}
			related := rule.Related{Pools: []apiv1.KafkaNodePool{*tc.pool}, FromSameManifests: true}
			wantFindings(t, validation.Validate(kafka(withSpec(t, tc.spec)), nil, related, rule.Options{}), tc.want...)
			if !strings.Contains(tc.spec, "jvmOptions") {
				wantFindings(t, rule.Result{Refusals: validation.Validate(kafka(withSpec(t, tc.spec), bySluice), nil, related, rule.Options{}).Refusals})
			}
		})
	}
}

func TestNewBrokerWithoutAnIngressHostCausesAWarning(t *testing.T) {
	t.Parallel()
	related := rule.Related{Kafka: kafka(settled, withSpec(t, configured("ingress", "bootstrap: {host: h}, brokers: [{broker: 0, host: a}, {broker: 1, host: b}]")))}
	scale := func(to int64) rule.Result {
		return validation.Validate(pool("a", to, nodeIDs(0)), pool("a", 1, nodeIDs(0)), related, rule.Options{})
	}
	wantFindings(t, scale(2))
	wantFindings(t, scale(3), "warn join-pools-rejected spec")
	wantText(t, scale(3), "has no host for broker 2")
}

func TestNodePoolIsRefusedOnlyIfItsResourcesOrStorageCannotWork(t *testing.T) {
	t.Parallel()
	const (
		zero  = "resources: {requests: {cpu: 0}}"
		above = "resources: {requests: {cpu: 2}, limits: {cpu: 1}}"
		cpu   = " resources-amount spec.resources.requests[cpu]"
		disk  = "storage: {type: jbod, volumes: [{id: 0, type: persistent-claim, size: 1Gi}]}"
	)
	for name, tc := range map[string]struct {
		kafka     *apiv1.Kafka
		old, spec string
		want      string
	}{
		"zero beside Strimzi":             {kafka: kafka(), spec: zero, want: "refuse" + cpu},
		"zero in a cluster of Sluice":     {kafka: kafka(bySluice), spec: zero, want: "warn" + cpu},
		"zero in an unknown cluster":      {spec: zero, want: "warn" + cpu},
		"a request above its limit":       {kafka: kafka(bySluice), spec: above, want: "refuse" + cpu},
		"the same without nodes":          {kafka: kafka(bySluice), spec: "replicas: 0, " + above, want: "warn" + cpu},
		"a volume without an ID":          {spec: strings.Replace(disk, "id: 0, ", "", 1), want: "refuse pool-volume-id-missing spec.storage.volumes[0].id"},
		"storage that is removed":         {old: disk, want: "refuse pool-storage-type-changed spec.storage"},
		"its type is removed":             {old: disk, spec: strings.Replace(disk, "type: jbod, ", "", 1), want: "refuse pool-storage-type-changed spec.storage.type"},
		"the type of a volume is removed": {old: disk, spec: strings.Replace(disk, "type: persistent-claim, ", "", 1), want: "refuse pool-storage-type-changed spec.storage.volumes[0].type"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			with := func(spec string) *apiv1.KafkaNodePool {
				return pool("a", 1, func(p *apiv1.KafkaNodePool) { decode(t, []byte("{"+spec+"}"), &p.Spec) })
			}
			var old *apiv1.KafkaNodePool
			if tc.old != "" {
				old = with(tc.old)
			}
			wantFindings(t, validation.Validate(with(tc.spec), old, rule.Related{Kafka: tc.kafka}, rule.Options{}), tc.want)
		})
	}
}

func TestTopicGetsAWarningIfItHasMoreReplicasThanBrokers(t *testing.T) {
	t.Parallel()
	related := rule.Related{Pools: []apiv1.KafkaNodePool{*pool("a", 1), *pool("b", 1)}, HasAllPools: true}
	wantFindings(t, validation.Validate(topic(replicas(2)), nil, related, rule.Options{}))
	wantFindings(t, validation.Validate(topic(replicas(3)), nil, related, rule.Options{}), "warn topic-replicas-above-brokers spec.replicas")
	related.HasAllPools = false
	wantFindings(t, validation.Validate(topic(replicas(3)), nil, related, rule.Options{}))
}

func TestSluiceWarnsThatItIgnoresTheWatchedNamespaceOfTheTopicOperator(t *testing.T) {
	t.Parallel()
	watching := func(namespace string) rule.Result {
		k := kafka(bySluice, withSpec(t, "entityOperator: {topicOperator: {watchedNamespace: "+namespace+"}}"))
		return validation.Validate(k, nil, rule.Related{}, rule.Options{})
	}
	wantFindings(t, watching("kafka"))
	wantFindings(t, watching("shop"), "warn kafka-field-without-effect spec.entityOperator.topicOperator.watchedNamespace")
}
