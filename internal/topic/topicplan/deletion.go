package topicplan

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// This file decides whether a topic is deleted together with its KafkaTopic ("resource"). Deleting a topic destroys its
// records, so the topic is kept unless the resource may have managed it.

// checkDeletion returns the action for a resource that is deleted or being deleted. It returns false for any other resource.
func checkDeletion(in ActionInput) (ActionPlan, bool) {
	if in.Topic.DeletionTimestamp == nil && !in.Gone {
		return ActionPlan{}, false
	}
	if !in.Gone && !slices.Contains(in.Topic.Finalizers, apiv1.FinalizerTopic) {
		return ActionPlan{Action: Nothing, Reason: "it is deleted and no longer has Sluice's finalizer"}, true
	}
	return actionForDeletedResource(in), true
}

// actionForDeletedResource decides what happens to the topic of a resource that is deleted. The action Release removes Sluice's
// finalizer and keeps the topic. An Event tells the user about that only if the user may expect the topic to be deleted.
func actionForDeletedResource(in ActionInput) ActionPlan {
	plan := ActionPlan{Action: Release}
	switch manager, hasManager := Manager(in.Claims); {
	case !in.Topic.Managed():
		plan.KeptBecause = "the resource has " + apiv1.AnnotationManaged + `: "false"`
	case policyKeepsTopic(in.Topic):
		plan.KeptBecause = "the annotation " + apiv1.AnnotationDeletionPolicy + " retains it"
	case !mayHaveManagedTopic(in):
		plan.KeptBecause = "the resource never managed it"
	case IsInternal(in.Topic.ClaimedName()):
		plan.KeptBecause, plan.ReportTopicKept = "it is internal to Kafka", true
	case len(in.Topic.ClaimedName()) > configdef.MaxStringBytes:
		plan.KeptBecause = "its name is too long to exist in Kafka"
	case hasManager && !manager.Deleting && manager.Resource != keyOf(in.Topic):
		plan.Successor = manager.Resource
		plan.KeptBecause = fmt.Sprintf("KafkaTopic %s also names it: deleting both resources can delete the topic", manager.Resource)
	case in.ProtectedBy != nil:
		plan.KeptBecause, plan.ReportTopicKept = fmt.Sprintf("KafkaTopic %s protects it", keyOf(in.ProtectedBy)), true
	case mayUndoHelmRelease(in):
		plan.ReportTopicKept, plan.OlderThanRelease = true, true
		plan.KeptBecause = "Helm took it over with records less than a day ago: to delete it, apply the resource with " +
			apiv1.AnnotationDeletionPolicy + ": delete, and delete that once it is ready"
	default:
		return ActionPlan{Action: Delete, Reason: "it is deleted"}
	}
	plan.Reason = "it is deleted, and its topic is kept because " + plan.KeptBecause
	return plan
}

// OutlivesResource reports whether Sluice always keeps the topic when its resource is deleted.
func OutlivesResource(t *apiv1.KafkaTopic) bool {
	return !t.Managed() || policyKeepsTopic(t) || IsInternal(t.ClaimedName())
}

// policyKeepsTopic reports whether the deletion policy keeps the topic. The policy is the annotation
// sluice.dev/deletion-policy, and every value except "delete" keeps the topic. That includes "protect", because a protected
// resource can still be deleted together with its namespace. It also includes an unknown value, because whoever wrote it did
// not want the default.
func policyKeepsTopic(t *apiv1.KafkaTopic) bool {
	policy := strings.TrimSpace(t.Annotations[apiv1.AnnotationDeletionPolicy])
	return policy != "" && !strings.EqualFold(policy, apiv1.DeletionPolicyDelete)
}

// ConfirmsDeletion reports whether a resource has sluice.dev/deletion-policy: delete. That is also the default, but writing
// it overrides the safeguards against a deletion that looks like an accident.
func ConfirmsDeletion(t *apiv1.KafkaTopic) bool {
	return strings.EqualFold(strings.TrimSpace(t.Annotations[apiv1.AnnotationDeletionPolicy]), apiv1.DeletionPolicyDelete)
}

// mayHaveManagedTopic reports whether this resource may have managed the topic. If it returns false, the topic is kept. If it
// returns true, the topic may still be kept: unless there is proof of ownership (see ProvesOwnership), the controller first
// checks in Kafka that the topic never had records.
func mayHaveManagedTopic(in ActionInput) bool {
	// Recorded is set for the resource that this process remembers as the topic's manager.
	seenManaging := slices.ContainsFunc(in.Claims, func(c Claim) bool { return c.Recorded && c.Resource == keyOf(in.Topic) })
	switch {
	case seenManaging:
		// This process has seen the resource manage the topic, even if the status does not say so yet.
		return true
	case in.Moved:
		// The resource has moved here from another Kafka cluster, so its status and finalizer refer to that cluster.
		return false
	case managesNoTopic(in.Topic):
		// The resource manages no topic, and the topic name in its spec may belong to another resource's topic.
		return false
	case in.Topic.Status.TopicName != "":
		return true
	default:
		// Sluice adds its finalizer right before it creates a topic, or once it has taken one over, and writes the status after
		// that. A finalizer that someone else added proves nothing: manifests that are exported from a cluster include it, and
		// the topic may be older than the resource.
		return FinalizerAddedBySluice(in.Topic)
	}
}

// managesNoTopic reports whether the status of a resource says that it manages no topic.
func managesNoTopic(t *apiv1.KafkaTopic) bool {
	hasNoTopic := t.Status.TopicName == ""
	return slices.ContainsFunc(t.Status.Conditions, func(c apiv1.Condition) bool {
		renamedWhileUnmanaged := c.Type == apiv1.ConditionUnmanaged && t.Status.TopicName != t.EffectiveName()
		pausedFromTheStart := hasNoTopic && c.Type == apiv1.ConditionReconciliationPaused
		lostToAnother := hasNoTopic && c.Type == apiv1.ConditionReady && c.Reason == apiv1.ReasonResourceConflict
		return renamedWhileUnmanaged || pausedFromTheStart || lostToAnother
	})
}

// ProvesOwnership reports whether the status alone, without asking Kafka, proves that the resource manages the topic that it
// names.
func ProvesOwnership(t *apiv1.KafkaTopic) bool {
	return t.Status.TopicName != "" && (t.Status.TopicID != "" || wasReady(t))
}

// StatusSaysManages reports whether the status says that the resource manages the topic with this ID. Normally the IDs are compared. If
// Kafka has no topic IDs, id is empty, and a topic name in the status suffices. If only the status lacks an ID, it must also be
// Ready: Strimzi's topic operator does not always write an ID, and writes the name even of a topic that it never reached.
func StatusSaysManages(t *apiv1.KafkaTopic, id string) bool {
	in := t.Status
	switch {
	case in.TopicName == "":
		return false
	case in.TopicID != "" && id != "":
		return in.TopicID == id
	default:
		return id == "" || wasReady(t)
	}
}

// wasReady reports whether the status has Ready=True, for any generation.
func wasReady(t *apiv1.KafkaTopic) bool {
	return slices.ContainsFunc(t.Status.Conditions, func(c apiv1.Condition) bool {
		return c.Type == apiv1.ConditionReady && c.Status == "True"
	})
}

// FinalizerAddedBySluice reports whether Sluice added the finalizer. Strimzi's topic operator uses a finalizer with the same name.
func FinalizerAddedBySluice(t *apiv1.KafkaTopic) bool {
	return slices.ContainsFunc(t.ManagedFields, func(e metav1.ManagedFieldsEntry) bool {
		return e.Manager == apiv1.FieldManager && includesSluiceFinalizer(e)
	})
}

// finalizerFieldKey is the key of Sluice's finalizer in managedFields.
const finalizerFieldKey = `v:"` + apiv1.FinalizerTopic + `"`

// includesSluiceFinalizer reports whether a managedFields entry includes Sluice's finalizer.
func includesSluiceFinalizer(e metav1.ManagedFieldsEntry) bool {
	if e.FieldsV1 == nil {
		return false
	}
	// The finalizers can be recorded as a set or as an atomic list. Each item of a set has its own key, whereas an atomic list
	// has no keys, and its manager owns all of its items (FieldsV1 in Kubernetes' apimachinery).
	var fields struct {
		Metadata struct {
			Finalizers map[string]json.RawMessage `json:"f:finalizers"`
		} `json:"f:metadata"`
	}
	if err := json.Unmarshal(e.FieldsV1.GetRawBytes(), &fields); err != nil {
		return false
	}
	finalizers := fields.Metadata.Finalizers
	_, owned := finalizers[finalizerFieldKey]
	return owned || finalizers != nil && len(finalizers) == 0
}
