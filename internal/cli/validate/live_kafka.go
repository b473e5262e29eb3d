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

const ruleKafkaNotCompared = "kafka-not-compared"

// Kafka is the running cluster that topics are compared with.
type Kafka struct {
	Admin loss.Admin
	// Name is the value of the label strimzi.io/cluster on the cluster's topics. It may be empty if all manifests belong to one
	// cluster.
	Name string
	// Namespace, if set, is the namespace that the manifests of the cluster must be in.
	Namespace string
	Clock     clock.Clock
}

// liveKafka holds what was read from the running Kafka cluster. Without a connection, the *liveKafka is nil.
type liveKafka struct {
	Kafka
	// cluster is used to count the records that a change would delete. state has the topics' configs and partition counts for the
	// validation rules. Both are nil if Kafka could not be read.
	cluster *loss.Cluster
	state   *rule.Live
}

// clusterName returns the name of the cluster that a Kafka or a KafkaTopic belongs to, or an empty string if the manifest does
// not tell.
func (m *manifest) clusterName() string {
	switch {
	case m.object == nil || m.incompleteness.clusterUnknown:
	case m.kind == apiv1.KindKafkaTopic:
		return m.object.GetLabels()[apiv1.LabelCluster]
	case m.kind == apiv1.KindKafka && !m.incompleteness.hasPlaceholderAt("metadata.name") && !m.incompleteness.isPatch:
		return m.name
	}
	return ""
}

// covers reports whether the manifests that belong to the named cluster are compared with the running Kafka cluster.
func (k *liveKafka) covers(cluster string) bool {
	return k != nil && (k.Name == "" || k.Name == cluster)
}

func (k *liveKafka) stateFor(m *manifest) *rule.Live {
	if !k.covers(m.clusterName()) {
		return nil
	}
	return k.state
}

// readKafka reads the topics that the manifests name from the running cluster. A failed request causes a warning, not an error.
func readKafka(ctx context.Context, req Request, manifests []*manifest) (*liveKafka, []Message, error) {
	if req.Kafka == nil {
		return nil, nil, nil
	}
	k := &liveKafka{Kafka: *req.Kafka}
	if err := k.checkClusterName(manifests); err != nil {
		return nil, nil, err
	}
	var topics []string
	hasKafka := false // the defaults in a Kafka also affect topics that have no KafkaTopic
	for _, m := range manifests {
		if t, ok := m.object.(*apiv1.KafkaTopic); ok && k.covers(m.clusterName()) && topic.LegalName(t.EffectiveName()) {
			topics = append(topics, t.EffectiveName())
		}
		hasKafka = hasKafka || m.kind == apiv1.KindKafka && k.covers(m.clusterName())
	}
	var err error
	if k.cluster, err = loss.Read(ctx, k.Admin, topics, hasKafka); err != nil {
		return k, []Message{kafkaNotComparedWarning("the manifests were not compared with Kafka, and all figures are unknown", err)}, nil
	}
	// The previous versions of the manifests are known if they come from --old or from the Kubernetes cluster.
	k.state = &rule.Live{
		Defaults: k.cluster.Defaults, HasOldManifests: req.Old != nil || req.Cluster != nil,
		Configs: map[string]observed.TopicConfigs{}, Partitions: map[string]int64{},
	}
	return k, k.fillState(), nil
}

// fillState copies the topics' configs and partition counts into k.state. It returns warnings about the data that could not be
// read.
func (k *liveKafka) fillState() (warnings []Message) {
	var unreadTopics []string
	for name, configResult := range k.cluster.Configs {
		k.state.Partitions[name] = int64(len(k.cluster.Partitions[name]))
		if configs, ok := configResult.Get(); ok {
			k.state.Configs[name] = configs
		} else {
			unreadTopics = append(unreadTopics, name)
		}
	}
	if slices.Sort(unreadTopics); len(unreadTopics) > 0 {
		warnings = append(warnings, kafkaNotComparedWarning("the configs of "+words.NounWithNames("topic", unreadTopics,
			words.DefaultListLimit)+" were not compared with Kafka", k.cluster.Configs[unreadTopics[0]].Err()))
	}
	if err := k.cluster.DefaultsErr; err != nil {
		warnings = append(warnings, kafkaNotComparedWarning("some of the cluster's defaults could not be read", err))
	}
	return warnings
}

func kafkaNotComparedWarning(problem string, err error) Message {
	return fileMessage(File{}, 0, Warning, ruleKafkaNotCompared, problem+": "+observed.Reason(err))
}

// checkClusterName returns an error unless it is clear which manifests belong to the running cluster. Otherwise topics could be
// compared with topics of the same name in another cluster.
func (k *liveKafka) checkClusterName(manifests []*manifest) error {
	seen := map[string]bool{}
	for _, m := range manifests {
		seen[m.clusterName()] = true
		if k.Namespace != "" && m.clusterName() == k.Name && m.object.GetNamespace() != k.Namespace {
			return fmt.Errorf("%s is in the namespace %s, but would be compared with the Kafka in %s: name the namespace of its Kafka with --kafka-namespace",
				words.Quote(m.name), words.Quote(m.object.GetNamespace()), k.Namespace)
		}
	}
	delete(seen, "")
	names := plainText(words.List(slices.Sorted(maps.Keys(seen)), words.DefaultListLimit))
	switch {
	case k.Name == "" && len(seen) > 1:
		return fmt.Errorf("the manifests belong to several clusters (%s): use --cluster to name the cluster at --bootstrap-server", names)
	case k.Name != "" && !seen[k.Name]:
		return fmt.Errorf("--cluster=%s: no manifest belongs to this cluster: use the value of the label %s (found: %s)",
			words.Command(k.Name), apiv1.LabelCluster, cmp.Or(names, "none"))
	}
	return nil
}

// isAboutClusterDefault reports whether a message is about a change to a cluster-wide default, such as log.retention.ms, in a
// Kafka resource. m.recordLosses normally has an entry for each topic that would lose records, but it is empty if the Kafka user
// cannot see any topic that inherits the default. The rule's name is therefore checked too.
func (m *Message) isAboutClusterDefault() bool {
	return m.Kind == apiv1.KindKafka && (len(m.recordLosses) > 0 || m.Rule == "kafka-default-deletes-records")
}

// addLostRecordCounts counts the records that each reported change would delete, and appends the result to the change's
// message. For a changed cluster-wide default, the count is marked as incomplete if some topics could not be checked.
func (k *liveKafka) addLostRecordCounts(ctx context.Context, messages []Message) {
	describeUncheckedTopics := sync.OnceValue(func() string {
		if k.cluster == nil {
			return ""
		}
		return k.cluster.ExplainWhyIncomplete(ctx)
	})
	isIncomplete := func(m *Message) bool { return m.isAboutClusterDefault() && describeUncheckedTopics() != "" }
	var lossMessages []*Message
	var changes [][]loss.Change
	for i := range messages {
		if m := &messages[i]; k.covers(m.cluster) && (len(m.recordLosses) > 0 || isIncomplete(m)) {
			lossMessages, changes = append(lossMessages, m), append(changes, m.recordLosses)
		}
	}
	if len(lossMessages) == 0 {
		return
	}
	figures := slices.Repeat([]*loss.Impact{loss.NotCounted("Kafka could not be read")}, len(lossMessages))
	if k.cluster != nil {
		figures = k.cluster.Count(ctx, k.Clock, changes)
	}
	for i, m := range lossMessages {
		if m.Loss = figures[i]; isIncomplete(m) {
			m.Loss = m.Loss.WithUncheckedTopics(describeUncheckedTopics())
		}
		m.addClause(m.Loss.Describe(k.Clock.Now()))
	}
}
