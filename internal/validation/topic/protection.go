package topic

import (
	"fmt"
	"maps"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// ProtectedChange is the name of the rule that refuses changes that can delete records of a protected topic, which is a topic
// whose KafkaTopic has sluice.dev/deletion-policy: protect. Package kafka has a rule with the same name for changes of a Kafka.
const ProtectedChange = "topic-protected-change"

var protectedChange = rule.Rule[update]{
	Name: ProtectedChange,
	Summary: "The change can delete records of a topic with `sluice.dev/deletion-policy: protect`. This includes a change to a default that the " +
		"topic inherits from its Kafka, a change of another resource for the same topic, and a handover to Strimzi's Topic Operator. " +
		"To go ahead, first remove the annotation in a separate change. See [Protected topics](../data-loss.md#protected-topics).",
	Needs:          rule.NeedsOldObject,
	AlwaysEnforced: "deleted records cannot be restored",
	Check:          checkProtectedChange,
}

// checkProtectedChange tries each way in which an update can delete protected records, and returns the findings of the first
// that applies. It uses the protection as it was before the update, so that a single mistaken edit cannot both lift the
// protection and delete records.
func checkProtectedChange(u update) []rule.Finding {
	if u.topic.DeletionTimestamp != nil {
		return u.refuseReturnWhileDeleted()
	}
	for _, check := range []func() []rule.Finding{u.refuseEdit, u.refuseLiftWithOtherChanges, u.refuseTakeover, u.checkLeaving} {
		if found := check(); len(found) > 0 {
			return found
		}
	}
	return nil
}

// protectorAmong returns the KafkaTopic that protects a topic: first if it is protected, or else the first protected resource
// in others, which are further KafkaTopics for the same topic. It returns nil if none is protected.
func protectorAmong(first *apiv1.KafkaTopic, others []*apiv1.KafkaTopic) *apiv1.KafkaTopic {
	if first.Protected() {
		return first
	}
	if i := slices.IndexFunc(others, (*apiv1.KafkaTopic).Protected); i >= 0 {
		return others[i]
	}
	return nil
}

// controllerProtects reports whether Sluice's topic controller will itself refuse to apply changes that delete records after
// this update. That requires that the topic is still protected, and that no other operator writes to it.
func (u update) controllerProtects() bool {
	return u.related.Guarded() && protectorAmong(u.topic, u.duplicates) != nil
}

// refuseEdit refuses an edit that can delete records of a protected topic. It also checks a resource that is paused, unmanaged or
// labeled for another cluster, because the edit takes effect as soon as the resource is applied again.
func (u update) refuseEdit() []rule.Finding {
	protector := protectorAmong(u.old, u.duplicates)
	var changes []loss.Change
	switch {
	case u.old == nil:
		protector = protectorAmong(u.topic, u.duplicates)
	case protector == nil:
	case !u.controllerProtects():
		changes = u.possibleLosses(u.old, u.topic)
	case u.sameTopic() && !reportsFailure(u.old):
		changes = slices.DeleteFunc(u.lossesBetween(u.old, u.topic, effective.Sluice), func(c loss.Change) bool { return !c.Evident() })
	}
	if protector == nil {
		return nil
	}
	// u.expected may come from a comparison with the topic's real configs in Kafka, and so include losses from drift that
	// existed before the update. Those are refused only if the update can cause a write to Kafka. An update that pauses the
	// resource is not refused for drift, because pausing is how a user prevents the loss.
	if u.observed && !apiv1.Paused(u.topic) && (u.old == nil || changesWhatIsApplied(u.old, u.topic)) {
		for _, c := range u.expected {
			if !u.mayBeKept(c) && (c.Evident() || !u.controllerProtects()) && !slices.ContainsFunc(changes, sameCause(c)) {
				changes = append(changes, c)
			}
		}
	}
	return u.refuseLosses(changes, protector)
}

// possibleLosses returns every loss that cannot be ruled out if Strimzi's Topic Operator may apply the manifest.
func (u update) possibleLosses(from, to *apiv1.KafkaTopic) []loss.Change {
	changes := u.lossesBetween(from, to, effective.Strimzi)
	if operator := u.related.TopicOperator(); operator != effective.Strimzi {
		changes = loss.Merge(changes, u.lossesBetween(from, to, operator))
	}
	return changes
}

// reportsFailure reports whether the status says that the operator has not started to manage the topic, or could not apply the
// resource. The topic's configs in Kafka may then differ from the spec.
func reportsFailure(t *apiv1.KafkaTopic) bool {
	return slices.ContainsFunc(t.Status.Conditions, func(c apiv1.Condition) bool {
		return t.Status.TopicName == "" || c.Type == apiv1.ConditionReady && c.Status != "True"
	})
}

// InEffect reports whether a topic can be assumed to match its resource. A manifest without a status is assumed to be applied.
func InEffect(t *apiv1.KafkaTopic) bool {
	return t.Managed() && !apiv1.Paused(t) && t.DeletionTimestamp == nil && (!topicplan.HasReport(t) || topicplan.Applied(t))
}

// changesWhatIsApplied reports whether an update can cause a write to the configs that decide which records are deleted.
func changesWhatIsApplied(old, t *apiv1.KafkaTopic) bool {
	inputs := func(t *apiv1.KafkaTopic) map[string]string {
		all := map[string]string{apiv1.LabelCluster: t.Labels[apiv1.LabelCluster], "topicName": t.EffectiveName()}
		for _, name := range []string{apiv1.AnnotationManaged, apiv1.AnnotationPauseReconciliation, apiv1.AnnotationUnmanagedConfig, apiv1.AnnotationKeptConfig} {
			if value, set := t.Annotations[name]; set {
				all[name] = value
			}
		}
		for _, name := range loss.Configs {
			all[name] = string(t.Spec.Config[name].Raw)
		}
		return all
	}
	return !maps.Equal(inputs(old), inputs(t))
}

// refuseLiftWithOtherChanges refuses an update that removes the protection and can also cause a write to Kafka, for example by
// unpausing the resource, while the topic in Kafka may differ from the old spec. Comparing the old and the new spec shows no
// loss in that case. But the controller would apply the spec without protection, and could so shorten the topic's real
// retention.
func (u update) refuseLiftWithOtherChanges() []rule.Finding {
	if !u.old.Protected() || u.topic.Protected() || InEffect(u.old) || !changesWhatIsApplied(u.old, u.topic) {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Forbidden: true, Path: rule.AnnotationPath(apiv1.AnnotationDeletionPolicy),
		Message: "this update lifts the protection together with other changes, while the topic may keep more records than this resource says: " +
			"keep the annotation, or remove it in a separate change",
	}}
}

// startsManaging reports whether the update may cause an operator to start applying the resource to its topic.
func (u update) startsManaging() bool {
	if u.old == nil {
		return effective.MayBeManaged(u.topic) && len(u.topic.Status.Conditions) == 0 // an object with a status is not really new
	}
	return effective.MayBeManaged(u.topic) && (!effective.MayBeManaged(u.old) || u.related.Former != nil || u.old.ClaimedName() != u.topic.ClaimedName())
}

// refuseTakeover compares a resource that Strimzi may start to apply with every other resource for the same topic, because the
// topic currently matches one of them.
func (u update) refuseTakeover() []rule.Finding {
	protector := protectorAmong(u.topic, u.duplicates)
	if protector == nil || u.related.Guarded() || !u.startsManaging() {
		return nil
	}
	var changes []loss.Change
	for _, other := range u.duplicates {
		changes = loss.Merge(changes, u.possibleLosses(other, u.topic))
	}
	return u.refuseLosses(changes, protector)
}

// refuseReturnWhileDeleted refuses to make a resource managed again while it waits for its finalizer, because that could delete a
// protected topic.
func (u update) refuseReturnWhileDeleted() []rule.Finding {
	protector := protectorAmong(u.old, u.duplicates)
	if u.old == nil || protector == nil || !u.startsManaging() {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Forbidden: true, Path: rule.AnnotationPath(apiv1.AnnotationManaged),
		Message: fmt.Sprintf("this resource is being deleted, so managing the topic again could delete it, but %s: wait until the resource is gone", u.protectedBy(protector)),
	}}
}

// checkLeaving checks an update after which a resource is no longer applied to its topic, because it becomes unmanaged or its
// cluster label changes. Another KafkaTopic may then take the topic over, or the topic stays behind without protection.
func (u update) checkLeaving() []rule.Finding {
	if u.related.Former == nil {
		return u.refuseSuccessor(!effective.MayBeManaged(u.topic))
	}
	former := u
	former.related, former.duplicates, former.expected = *u.related.Former, duplicatesOf(u.old, u.related.Former.Topics), nil
	if found := former.refuseSuccessor(true); len(found) > 0 {
		return found
	}
	if !u.old.Protected() || u.old.Status.TopicName == "" || u.old.Labels[apiv1.LabelCluster] == "" || former.related.Clusters != nil {
		return nil
	}
	f := rule.Finding{Path: rule.ClusterLabelPath(), Value: u.topic.Labels[apiv1.LabelCluster], Message: fmt.Sprintf(
		"the topic %s stays in the cluster %s, and this resource no longer protects it there", u.old.Status.TopicName, u.old.Labels[apiv1.LabelCluster])}
	if former.related.TopicOperator() == effective.Strimzi && effective.MayBeManaged(u.old) {
		// This is refused, because changing the label back later would make Strimzi apply the resource to the topic again, and
		// no rule would check that for a loss of records.
		f.Severity, f.Forbidden = rule.Refuse, true
		f.Message += fmt.Sprintf(`: if this is intended, first annotate the resource %s: "false" in a separate change`, apiv1.AnnotationManaged)
	}
	return []rule.Finding{f}
}

// refuseSuccessor refuses to let a resource stop managing a protected topic if Strimzi would then apply another KafkaTopic for
// the same topic, whose configs can delete records. leaves says whether the resource stops managing the topic. Strimzi applies
// the oldest managed KafkaTopic, so nothing changes if an older one exists.
func (u update) refuseSuccessor(leaves bool) []rule.Finding {
	protector := protectorAmong(u.old, u.duplicates)
	if !leaves || !effective.MayBeManaged(u.old) || protector == nil || u.related.Guarded() {
		return nil
	}
	for _, other := range u.duplicates {
		if !effective.MayBeManaged(other) {
			continue
		}
		if other.CreationTimestamp.Before(&u.old.CreationTimestamp) {
			return nil
		}
		if changes := u.possibleLosses(u.old, other); len(changes) > 0 {
			c := changes[0]
			return []rule.Finding{{
				Severity: rule.Refuse, Forbidden: true, Path: rule.AnnotationPath(apiv1.AnnotationManaged), Losses: changes[:1],
				Message: fmt.Sprintf("KafkaTopic %s would take the topic over, so %s %s and %s, but %s: first give that resource the same configs",
					qualifiedName(other), c.Config, c.Transition(), c.Consequence(), u.protectedBy(protector)),
			}}
		}
	}
	return nil
}

func sameCause(c loss.Change) func(loss.Change) bool {
	return func(other loss.Change) bool { return other.Cause == c.Cause }
}

func (u update) refuseLosses(changes []loss.Change, protector *apiv1.KafkaTopic) (found []rule.Finding) {
	for _, c := range changes {
		counted := c
		if i := slices.IndexFunc(u.expected, sameCause(c)); i >= 0 {
			counted = u.expected[i]
		}
		unknown := ""
		if !c.Likely && u.related.Kafka == nil && !u.related.External {
			unknown = "; the change may be harmless, but its cluster is unknown (sluice validate needs the Kafka's manifest, or --external-cluster)"
		}
		found = append(found, rule.Finding{
			Severity: rule.Refuse, Forbidden: true, Path: topicConfigPath(c.Config), Element: c.Config, Value: c.To.Text, Losses: []loss.Change{counted},
			Message: fmt.Sprintf("%s, so %s, but %s: if this is intended, first remove the annotation %s in a separate change%s",
				c.Transition(), c.Consequence(), u.protectedBy(protector), apiv1.AnnotationDeletionPolicy, unknown),
		})
	}
	return found
}

func (u update) protectedBy(protector *apiv1.KafkaTopic) string {
	if slices.Contains(u.duplicates, protector) {
		return "KafkaTopic " + qualifiedName(protector) + " protects the topic"
	}
	return "the topic is protected"
}
