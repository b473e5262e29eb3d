package export

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/policy"
	"github.com/sluice-kafka/sluice/internal/words"
)

// addInheritedConfigs copies broker defaults that a topic inherits into its manifest, but only where a topic policy (an
// administrator's rule, such as a maximum retention.ms) would otherwise refuse the manifest.
//
// This is needed for an external cluster, which has no Kafka resource. The admission webhook does not know the broker defaults of
// such a cluster, so it requires the manifest to set every config that a policy limits. Other inherited values are left out, so
// that the topic keeps following the broker defaults.
func (e *exporter) addInheritedConfigs(m *manifest, configs observed.TopicConfigs) {
	copyInherited := func(name string) bool {
		config, found := configs[name]
		if !found || config.Own || config.Sensitive || e.differingDefaults[name] {
			return false
		}
		m.Spec.Config[name] = config.Value
		return true
	}
	refused := e.refusedConfigs(m)
	// cleanup.policy decides which other limits apply: for example, a compacted topic needs no retention. So try adding
	// cleanup.policy first, and keep it only if fewer configs are refused then.
	if len(refused) > 0 && copyInherited(effective.CleanupPolicy) {
		if stillRefused := e.refusedConfigs(m); len(stillRefused) < len(refused) {
			refused = stillRefused
		} else {
			delete(m.Spec.Config, effective.CleanupPolicy)
		}
	}
	for _, name := range refused {
		copyInherited(name)
	}
}

// refusedConfigs returns the configs for which the admission webhook would refuse a manifest on an external cluster. A policy
// that only warns does not count.
func (e *exporter) refusedConfigs(m *manifest) (names []string) {
	t := &apiv1.KafkaTopic{Spec: apiv1.KafkaTopicSpec{TopicName: &m.Spec.TopicName, Config: apiv1.Config{}}}
	t.Name, t.Namespace, t.Labels, t.Annotations = m.Metadata.Name, m.Metadata.Namespace, m.Metadata.Labels, m.Metadata.Annotations
	for name, text := range m.Spec.Config {
		value := t.Spec.Config[name]
		value.Raw, _ = json.Marshal(text) // any string can be encoded
		t.Spec.Config[name] = value
	}
	for _, v := range e.Policies.Check(policy.Request{
		Topic: t, Cluster: effective.Cluster{Defaults: effective.DefaultWithoutBrokerConfigs, Operator: effective.Sluice},
		Usage: func(*policy.Policy, string, string) policy.Usage { return policy.Usage{} },
	}) {
		// Keep only violations of a limit on a topic config, as opposed to a rule for the topic name, for example.
		if v.Aspect == policy.Config && !v.Policy.Warn {
			names = append(names, v.Key)
		}
	}
	return names
}

// findDifferingDefaults records in e.differingDefaults the configs for which the brokers have different defaults. These are never
// copied into a manifest: Kafka reports the default of the one broker that answered, and setting that value on the topic would
// change the effective value on the other brokers.
func (e *exporter) findDifferingDefaults(ctx context.Context, configs []string) {
	cluster, err := e.admin.DescribeCluster(ctx)
	firstSeenDefaults := map[string]string{}
	e.differingDefaults = map[string]bool{}
	for _, broker := range cluster.Brokers {
		brokerConfig, brokerErr := e.admin.BrokerConfig(ctx, broker.ID)
		if brokerErr != nil {
			err = brokerErr
			continue
		}
		defaults := effective.DefaultsFromBrokerConfigs(func(name string) (string, bool) {
			return brokerConfig[name].Value, brokerConfig[name].Value != ""
		})
		for _, name := range configs {
			if value, seen := firstSeenDefaults[name]; !seen {
				firstSeenDefaults[name] = defaults(name).Text
			} else if value != defaults(name).Text {
				e.differingDefaults[name] = true
			}
		}
	}
	if err != nil {
		e.notef("note: the inherited values are right only if all brokers have the same defaults, which could not be checked: %s", observed.Reason(err))
	}
	if names := slices.Sorted(maps.Keys(e.differingDefaults)); len(names) > 0 {
		e.notef("note: the brokers have different defaults for %s, so no inherited value is written into the manifests: set a value for each topic",
			words.List(names, words.DefaultListLimit))
	}
}
