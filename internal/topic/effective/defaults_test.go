package effective_test

import (
	"slices"
	"testing"

	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

// BuiltIn and DefaultsFromKafkaSpec take no version, which is right only while this holds.
func TestDefaultsOfTopicConfigsDoNotDependOnTheKafkaVersion(t *testing.T) {
	t.Parallel()
	for _, name := range configdef.TopicConfigNames() {
		newest, _ := configdef.NewestTopicConfig(name)
		for _, version := range configdef.Versions() {
			option, ok := configdef.Topic(version, name)
			if ok && (ptr.Deref(option.Default, "") != effective.BuiltIn(name).Text || !slices.Equal(option.Synonyms, newest.Synonyms)) {
				t.Errorf("%s differs in Kafka %s", name, version)
			}
		}
	}
}

func TestTopicConfigDefaultsAreDerivedFromTheBrokerConfigs(t *testing.T) {
	t.Parallel()
	broker := map[string]string{"log.roll.hours": " 2", "message.max.bytes": "5000", "log.retention.minutes": "-5", "compression.type": "${env:CODEC}"}
	defaults := effective.DefaultsFromBrokerConfigs(func(name string) (string, bool) { return broker[name], broker[name] != "" })
	for config, want := range map[string]string{
		"segment.ms": "7200000", "max.message.bytes": "5000", "retention.ms": "-1", "min.insync.replicas": "1", "compression.type": "", "no.such.config": "",
	} {
		if got := defaults(config); got.Text != want || got.Known != (want != "") {
			t.Errorf("%s: got %+v, want %q", config, got, want)
		}
	}
}
