package sequences

import (
	"context"
	"errors"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
)

// StrimziModel behaves like Strimzi's Topic Operator 1.2 with finalizers, as far as names, configs and deletions go
// (BatchingTopicController). TestProtectedTopicLosesNoRecordsBesideStrimzisTopicOperator compares the two after every step.
type StrimziModel struct {
	Client    client.Client
	Kafka     Admin
	Namespace string
	// StartsInReverse is the order of the first reconciliation. Strimzi takes the latest events first (BatchingLoop.offer),
	// so the order in which it meets the resources after a start depends on timing.
	StartsInReverse bool
	// known are the resources that it has seen for each topic. It forgets one only when that is deleted or relabeled.
	known map[string][]metav1.ObjectMeta
}

func managedByStrimzi(t *apiv1.KafkaTopic) bool { return t.Annotations[managed] != "false" }

// ReconcileAll reconciles each resource once, in the order of their names, and reports whether one of them changed.
func (m *StrimziModel) ReconcileAll(ctx context.Context) (changed bool, err error) {
	var list apiv1.KafkaTopicList
	if err := m.Client.List(ctx, &list, client.InNamespace(m.Namespace)); err != nil {
		return false, err
	}
	slices.SortFunc(list.Items, func(a, b apiv1.KafkaTopic) int { return strings.Compare(a.Name, b.Name) })
	if m.StartsInReverse {
		slices.Reverse(list.Items)
		m.StartsInReverse, changed = false, true
	}
	for i := range list.Items {
		t, version := &list.Items[i], list.Items[i].ResourceVersion
		if err := m.reconcile(ctx, t); err != nil {
			return false, err
		}
		changed = changed || t.ResourceVersion != version || t.DeletionTimestamp != nil && len(t.Finalizers) == 0
	}
	return changed, nil
}

func (m *StrimziModel) reconcile(ctx context.Context, t *apiv1.KafkaTopic) error {
	name := t.EffectiveName()
	switch {
	case t.Labels[apiv1.LabelCluster] != Cluster:
		m.forget(t)
		return nil
	case !managedByStrimzi(t) && t.DeletionTimestamp != nil:
		return m.release(ctx, t)
	case !managedByStrimzi(t):
		return m.report(ctx, t, apiv1.ConditionUnmanaged, "")
	case t.Status.TopicName != "" && t.Status.TopicName != name:
		return m.report(ctx, t, apiv1.ConditionReady, apiv1.ReasonNotSupported)
	case t.DeletionTimestamp != nil:
		// Strimzi neither checks the topic's ID nor looks for another resource.
		if _, err := m.Kafka.DeleteTopics(ctx, []kafka.TopicDeletion{{Name: name}}); err != nil {
			return err
		}
		return m.release(ctx, t)
	case !m.isOldest(t):
		return m.report(ctx, t, apiv1.ConditionReady, apiv1.ReasonResourceConflict)
	case apiv1.Paused(t):
		return m.report(ctx, t, apiv1.ConditionReconciliationPaused, "")
	}
	if old := t.DeepCopy(); controllerutil.AddFinalizer(t, apiv1.FinalizerTopic) {
		if err := m.Client.Patch(ctx, t, client.MergeFrom(old)); err != nil {
			return err
		}
	}
	refusal, err := m.apply(ctx, name, textsOf(t.Spec.Config))
	if err != nil {
		return err
	}
	if refusal != nil {
		return m.report(ctx, t, apiv1.ConditionReady, apiv1.ReasonKafkaError)
	}
	return m.report(ctx, t, apiv1.ConditionReady, "")
}

// apply writes only the values that differ from those in effect, and resets every other config of the topic.
func (m *StrimziModel) apply(ctx context.Context, name string, desired Fields) (refusal, err error) {
	described, err := m.Kafka.DescribeTopicConfigs(ctx, []string{name})
	if err != nil {
		return nil, err
	}
	if errors.Is(described[name].Err, kafka.ErrUnknownTopic) {
		created, err := m.Kafka.CreateTopics(ctx, []kafka.NewTopic{{Name: name, Partitions: -1, ReplicationFactor: -1, Config: desired}})
		return created[name].Err, err
	}
	change := kafka.TopicConfigChange{Name: name}
	for config, e := range described[name].Entries {
		if value, set := desired[config]; set && value != e.Value || !set && e.Dynamic {
			change.Ops = append(change.Ops, kafka.ConfigOp{Name: config, Value: value, Delete: !set})
		}
	}
	if len(change.Ops) == 0 {
		return nil, described[name].Err
	}
	answers, err := m.Kafka.AlterTopicConfigs(ctx, []kafka.TopicConfigChange{change})
	return answers[name], err
}

// isOldest remembers the resource. After a start, a newer resource is applied if the operator meets it first.
func (m *StrimziModel) isOldest(t *apiv1.KafkaTopic) bool {
	if m.known == nil {
		m.known = map[string][]metav1.ObjectMeta{}
	}
	name := t.EffectiveName()
	if !slices.ContainsFunc(m.known[name], func(o metav1.ObjectMeta) bool { return o.UID == t.UID }) {
		m.known[name] = append(m.known[name], t.ObjectMeta)
	}
	return !slices.ContainsFunc(m.known[name], func(o metav1.ObjectMeta) bool { return o.CreationTimestamp.Before(&t.CreationTimestamp) })
}

func (m *StrimziModel) forget(t *apiv1.KafkaTopic) {
	if name := t.EffectiveName(); m.known != nil {
		m.known[name] = slices.DeleteFunc(m.known[name], func(o metav1.ObjectMeta) bool { return o.UID == t.UID })
	}
}

func (m *StrimziModel) release(ctx context.Context, t *apiv1.KafkaTopic) error {
	m.forget(t)
	old := t.DeepCopy()
	controllerutil.RemoveFinalizer(t, apiv1.FinalizerTopic)
	return client.IgnoreNotFound(m.Client.Patch(ctx, t, client.MergeFrom(old)))
}

// report replaces the conditions with one that is true unless there is a reason.
func (m *StrimziModel) report(ctx context.Context, t *apiv1.KafkaTopic, condition, reason string) error {
	old, status := t.DeepCopy(), &t.Status
	c := apiv1.Condition{Type: condition, Status: "True", Reason: reason}
	if reason != "" {
		c.Status = "False"
	}
	status.ObservedGeneration, status.Conditions = t.Generation, []apiv1.Condition{c}
	switch {
	case !managedByStrimzi(t):
		status.TopicName, status.TopicID = "", ""
	case status.TopicName == "":
		status.TopicName = t.EffectiveName()
	}
	if status.TopicName == old.Status.TopicName && status.ObservedGeneration == old.Status.ObservedGeneration && slices.Equal(status.Conditions, old.Status.Conditions) {
		return nil
	}
	if status.TopicID = ""; condition == apiv1.ConditionReady && reason != apiv1.ReasonResourceConflict {
		topics, err := m.Kafka.DescribeTopics(ctx, []string{status.TopicName})
		if err != nil {
			return err
		}
		status.TopicID = topics[status.TopicName].ID
	}
	return m.Client.Status().Patch(ctx, t, client.MergeFrom(old))
}
