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

// stateInherited copies config values that a topic inherits from the brokers into its manifest, if the topic policies would
// otherwise refuse the manifest. This is needed for an external cluster, which has no Kafka resource: the admission webhook does
// not know its broker defaults, and so requires the manifest to state every config that a policy limits. No other inherited
// values are added, because a value in the manifest no longer follows the cluster's default.
func (e *exporter) stateInherited(m *manifest, configs observed.TopicConfigs) {
	state := func(name string) bool {
		config, shown := configs[name]
		if !shown || config.Own || config.Sensitive || e.unevenDefaults[name] {
			return false
		}
		m.Spec.Config[name] = config.Value
		return true
	}
	refused := e.refusedConfigs(m)
	// cleanup.policy decides which other limits apply: for example, a compacted topic needs no retention. So try stating it
	// first, and keep it only if fewer configs are refused then.
	if len(refused) > 0 && state(effective.CleanupPolicy) {
		if fewer := e.refusedConfigs(m); len(fewer) < len(refused) {
			refused = fewer
		} else {
			delete(m.Spec.Config, effective.CleanupPolicy)
		}
	}
	for _, name := range refused {
		state(name)
	}
}

// refusedConfigs returns the configs for which admission would refuse a manifest on an external cluster. A policy that
// only warns does not count.
func (e *exporter) refusedConfigs(m *manifest) (names []string) {
	t := &apiv1.KafkaTopic{Spec: apiv1.KafkaTopicSpec{TopicName: &m.Spec.TopicName, Config: apiv1.Config{}}}
	t.Name, t.Namespace, t.Labels, t.Annotations = m.Metadata.Name, m.Metadata.Namespace, m.Metadata.Labels, m.Metadata.Annotations
	for name, text := range m.Spec.Config {
		value := t.Spec.Config[name]
		value.Raw, _ = json.Marshal(text) // any string can be encoded
		t.Spec.Config[name] = value
	}
	for _, v := range e.Policies.Check(policy.Request{
		Topic: t, Cluster: effective.Cluster{Defaults: effective.UnknownDefaults, Operator: effective.Sluice},
		Usage: func(*policy.Policy, string, string) policy.Usage { return policy.Usage{} },
	}) {
		if v.Aspect == policy.Config && !v.Policy.Warn {
			names = append(names, v.Key)
		}
	}
	return names
}

// findUnevenDefaults records in e.unevenDefaults the configs for which the brokers have different defaults. These are never
// copied into a manifest: Kafka reports the default of the one broker that answered, and setting that value on the topic would
// change the effective value on the other brokers.
func (e *exporter) findUnevenDefaults(ctx context.Context, configs []string) {
	cluster, err := e.admin.DescribeCluster(ctx)
	first := map[string]string{}
	e.unevenDefaults = map[string]bool{}
	for _, broker := range cluster.Brokers {
		ofBroker, brokerErr := e.admin.BrokerConfig(ctx, broker.ID)
		if brokerErr != nil {
			err = brokerErr
			continue
		}
		defaults := effective.DefaultsFrom(func(name string) (string, bool) { return ofBroker[name].Value, ofBroker[name].Value != "" })
		for _, name := range configs {
			if value, seen := first[name]; !seen {
				first[name] = defaults(name).Text
			} else if value != defaults(name).Text {
				e.unevenDefaults[name] = true
			}
		}
	}
	if err != nil {
		e.notef("note: the inherited values are right only if all brokers have the same defaults, which could not be checked: %s", observed.Reason(err))
	}
	if uneven := slices.Sorted(maps.Keys(e.unevenDefaults)); len(uneven) > 0 {
		e.notef("note: the brokers have different defaults for %s, so no inherited value is stated: choose one for each topic", words.List(uneven, words.Few))
	}
}
