package status

import (
	"fmt"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// addTopics counts the KafkaTopics by state, and lists those that are not ready. Failed topics come before pending topics.
func (c *cluster) addTopics(r *ClusterReport) {
	if !c.topicsWereRead {
		return
	}
	r.Topics = &Topics{Total: len(c.topics)}
	c.addRefusal(r)
	var pending []Item
	// If the Kafka does not exist, its KafkaTopics are either mislabeled or belong to an external cluster, which has no Kafka
	// resource. The operator writes a status for the topics of an external cluster. So if no topic has such a status
	// (topicplan.HasTopicStatus), the label must be wrong.
	noneReconciled := !slices.ContainsFunc(c.topics, topicplan.HasTopicStatus)
	for _, t := range c.topics {
		condition, hasFailed := unreadyCondition(t.Status.Conditions)
		object := apiv1.KindKafkaTopic + "/" + t.Name
		switch state := topicplan.StateOf(t); {
		case state == topicplan.StateReady:
			r.Topics.Ready++
		case state == topicplan.StatePaused:
			r.Topics.Paused++
		case state == topicplan.StateUnmanaged:
			r.Topics.Unmanaged++
		case c.hasNoKafka() && state != topicplan.StateDeleting && (condition.Reason == apiv1.ReasonKafkaNotFound || noneReconciled):
			isNew := t.Status.TopicID == "" // only a KafkaTopic that has no topic yet can safely get another label
			item := c.mislabeledItem(apiv1.KindKafkaTopic, t, isNew)
			if !hasFailed {
				item.Reason = "Pending"
			}
			item.Since = itemFromCondition(condition).Since
			r.Topics.NotReady = append(r.Topics.NotReady, item)
		case hasFailed && state != topicplan.StatePending:
			item := itemFromCondition(condition)
			item.Object = object
			item.Next = c.stepsForFailedTopic(t, item.Reason)
			if t.DeletionTimestamp != nil {
				deleting := c.deletionItem(apiv1.KindKafkaTopic, t)
				item.Message = deleting.Message + ": " + item.Message
				item.Next = append(item.Next, deleting.Next...)
			}
			r.Topics.NotReady = append(r.Topics.NotReady, item)
		case state == topicplan.StateDeleting:
			pending = append(pending, c.deletionItem(apiv1.KindKafkaTopic, t))
		default:
			pending = append(pending, Item{Reason: "Pending", Object: object, Message: "its last change has not been applied yet"})
		}
		addReplicasChange(r, object, t.Status.ReplicasChange)
	}
	// The advice for pending topics is the same for all of them, so only the first topic gets it, unless that topic already has
	// a command of its own.
	if len(pending) > 0 && !slices.ContainsFunc(pending[0].Next, func(s Step) bool { return s.Command != "" }) {
		pending[0].Next = append(c.stepsForPendingTopics(), pending[0].Next...)
	}
	r.Topics.NotReady = append(r.Topics.NotReady, pending...)
}

// addRefusal shows once why the topic controller cannot connect, which every KafkaTopic of the cluster reports.
func (c *cluster) addRefusal(r *ClusterReport) {
	for _, t := range c.topics {
		if i := slices.IndexFunc(t.Status.Conditions, topicplan.IsRefusal); i >= 0 {
			item := itemFromCondition(t.Status.Conditions[i])
			item.isRedundant = slices.ContainsFunc(r.Health.Problems, func(p Item) bool {
				return p.Reason == item.Reason || p.Reason == string(health.NotObserved)
			})
			r.Warnings = append(r.Warnings, item)
			return
		}
	}
}

// addReplicasChange adds a running or waiting change of a topic's replication factor to the report. change may be nil.
func addReplicasChange(r *ClusterReport, object string, change *apiv1.ReplicasChange) {
	if change == nil {
		return
	}
	item := Item{Reason: "ReplicasChanging", Object: object, Message: fmt.Sprint("changing the replication factor to ", change.TargetReplicas)}
	if change.Message != "" {
		item.Message += ": " + change.Message
	}
	if change.State == topicplan.ChangeOngoing {
		r.Moving = append(r.Moving, item)
	} else {
		r.Waiting = append(r.Waiting, item)
	}
}

func (c *cluster) stepsForFailedTopic(t *apiv1.KafkaTopic, reason string) []Step {
	switch reason {
	case apiv1.ReasonResourceConflict:
		// Two KafkaTopics name the same topic in Kafka. Do not suggest simply deleting t: the other KafkaTopic may have been
		// removed since t's status was written. t would then manage the topic, and deleting t would delete the topic in Kafka.
		return []Step{c.step("To leave the topic to the other resource, so that this one can be deleted safely:",
			"annotate", "kafkatopic", t.Name, apiv1.AnnotationManaged+"=false", "--overwrite")}
	case apiv1.ReasonKafkaError:
		if slices.ContainsFunc(t.Status.Conditions, topicplan.IsRefusal) && !conditions.HasFault(t.Status.Conditions) {
			return nil // the spec is not the cause
		}
		return []Step{c.step("Compare its spec with Kafka's answer:", "describe", "kafkatopic", t.Name)}
	case apiv1.ReasonNotSupported, apiv1.ReasonInvalidConfig, apiv1.ReasonConfigHeldBack, apiv1.ReasonInternalError, apiv1.ReasonKafkaNotFound:
		return []Step{c.step("Correct its manifest, or edit the KafkaTopic directly:", "edit", "kafkatopic", t.Name)}
	}
	return nil
}

func (c *cluster) stepsForPendingTopics() []Step {
	switch {
	case c.Kafka == nil || c.isOperatorDown() || c.topicOperator() == effective.Strimzi || c.lacksController(topicController):
		return nil
	case c.topicOperator() == effective.Sluice:
		return []Step{c.step("If this lasts, read the Events of the Kafka:", "get", "events", "", "--field-selector", "involvedObject.name="+c.name)}
	case slices.ContainsFunc(c.topics, topicplan.HasTopicStatus):
		return nil // some topics have a status, so a standalone topic operator must be managing them
	}
	return []Step{c.stepToAnnotateKafka("The Kafka has no topic operator. To have Sluice manage its topics:",
		apiv1.AnnotationSluiceTopics+"=true", "--overwrite")}
}
