package validate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"k8s.io/utils/clock"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/topic"
	"github.com/sluice-kafka/sluice/internal/words"
)

const ruleKafkaUnread = "kafka-not-compared"

// Kafka is the running cluster that topics are compared with.
type Kafka struct {
	Admin loss.Admin
	// Name is the label strimzi.io/cluster of its topics. It may be empty if all manifests belong to one cluster.
	Name  string
	Clock clock.Clock
}

// liveKafka is what was read from a Kafka. Its methods accept nil, for a run without one.
type liveKafka struct {
	Kafka
	// cluster and state are nil if the Kafka could not be read.
	cluster *loss.Cluster
	state   *rule.Live
}

// clusterName returns the name of the cluster that a Kafka or a KafkaTopic belongs to, if the manifest says it.
func (m *manifest) clusterName() string {
	switch {
	case m.object == nil || m.gaps.unplaced:
	case m.kind == apiv1.KindKafkaTopic:
		return m.object.GetLabels()[apiv1.LabelCluster]
	case m.kind == apiv1.KindKafka && !m.gaps.hasPlaceholderAt("metadata.name") && !m.gaps.patch:
		return m.name
	}
	return ""
}

// covers reports whether the manifests of a cluster are compared with the Kafka.
func (k *liveKafka) covers(cluster string) bool {
	return k != nil && (k.Name == "" || k.Name == cluster)
}

func (k *liveKafka) stateFor(m *manifest) *rule.Live {
	if !k.covers(m.clusterName()) {
		return nil
	}
	return k.state
}

// readKafka reads the topics that the manifests name. What Kafka does not tell is a warning, and no error.
func readKafka(ctx context.Context, req Request, manifests []*manifest) (*liveKafka, []Message, error) {
	if req.Kafka == nil {
		return nil, nil, nil
	}
	k := &liveKafka{Kafka: *req.Kafka}
	if err := k.checkName(manifests); err != nil {
		return nil, nil, err
	}
	var topics []string
	hasKafka := false // whose defaults also reach the topics without a resource
	for _, m := range manifests {
		if t, ok := m.object.(*apiv1.KafkaTopic); ok && k.covers(m.clusterName()) && topic.LegalName(t.EffectiveName()) {
			topics = append(topics, t.EffectiveName())
		}
		hasKafka = hasKafka || m.kind == apiv1.KindKafka && k.covers(m.clusterName())
	}
	var err error
	if k.cluster, err = loss.Read(ctx, k.Admin, topics, hasKafka); err != nil {
		return k, []Message{notCompared("the manifests were not compared with Kafka, and all figures are unknown", err)}, nil
	}
	k.state = &rule.Live{
		Defaults: k.cluster.Defaults, KnowsOld: req.Old != nil || req.Cluster != nil,
		Configs: map[string]observed.TopicConfigs{}, Partitions: map[string]int64{},
	}
	return k, k.fillState(), nil
}

// fillState returns warnings about what is missing.
func (k *liveKafka) fillState() (warnings []Message) {
	var unread []string
	for name, described := range k.cluster.Configs {
		k.state.Partitions[name] = int64(len(k.cluster.Partitions[name]))
		if configs, ok := described.Get(); ok {
			k.state.Configs[name] = configs
		} else {
			unread = append(unread, name)
		}
	}
	if slices.Sort(unread); len(unread) > 0 {
		warnings = append(warnings, notCompared("the configs of "+words.Named("topic", unread, words.Few)+" were not compared with Kafka", k.cluster.Configs[unread[0]].Err()))
	}
	if err := k.cluster.DefaultsErr; err != nil {
		warnings = append(warnings, notCompared("some of the cluster's defaults could not be read", err))
	}
	return warnings
}

func notCompared(what string, err error) Message {
	return fileMessage(File{}, 0, Warning, ruleKafkaUnread, what+": "+observed.Reason(err))
}

// checkName keeps the topics of one cluster from being compared with their namesakes in another.
func (k *liveKafka) checkName(manifests []*manifest) error {
	seen := map[string]bool{}
	for _, m := range manifests {
		seen[m.clusterName()] = true
	}
	delete(seen, "")
	names := plainText(words.List(slices.Sorted(maps.Keys(seen)), words.Few))
	switch {
	case k.Name == "" && len(seen) > 1:
		return fmt.Errorf("the manifests belong to several clusters (%s): say which one --bootstrap-server leads to with --cluster", names)
	case k.Name != "" && !seen[k.Name]:
		return fmt.Errorf("--cluster=%s: no manifest belongs to this cluster: use the value of the label %s (found: %s)",
			words.Command(k.Name), apiv1.LabelCluster, cmp.Or(names, "none"))
	}
	return nil
}

// reachesAllTopics reports whether a message is about a default of a Kafka. It has no losses if no topic that inherits
// the default is visible.
func (m *Message) reachesAllTopics() bool {
	return m.Kind == apiv1.KindKafka && (len(m.losses) > 0 || m.Rule == "kafka-default-deletes-records")
}

// addFigures counts the records that the messages are about.
func (k *liveKafka) addFigures(ctx context.Context, messages []Message) {
	unchecked := sync.OnceValue(func() string {
		if k.cluster == nil {
			return ""
		}
		return k.cluster.Unchecked(ctx)
	})
	isIncomplete := func(m *Message) bool { return m.reachesAllTopics() && unchecked() != "" }
	var counted []*Message
	var changes [][]loss.Change
	for i := range messages {
		if m := &messages[i]; k.covers(m.cluster) && (len(m.losses) > 0 || isIncomplete(m)) {
			counted, changes = append(counted, m), append(changes, m.losses)
		}
	}
	if len(counted) == 0 {
		return
	}
	figures := slices.Repeat([]*loss.Figures{loss.NotCounted("Kafka could not be read")}, len(counted))
	if k.cluster != nil {
		figures = k.cluster.Count(ctx, k.Clock, changes)
	}
	for i, m := range counted {
		if m.Loss = figures[i]; isIncomplete(m) {
			m.Loss = m.Loss.Incomplete(unchecked())
		}
		m.addClause(m.Loss.Describe(k.Clock.Now()))
	}
}
