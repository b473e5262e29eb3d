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

// This file guards protected topics, which are topics whose KafkaTopic has sluice.dev/deletion-policy: protect. It uses these
// terms:
//   - A "loss" is a config change that can make Kafka delete records, such as a shorter retention.
//   - "Duplicates" are other KafkaTopics that name the same topic in Kafka.
//   - The "protector" is the KafkaTopic that has the annotation: the validated resource or one of its duplicates.
//   - A "takeover" happens when an operator starts to apply a KafkaTopic to a topic that already exists. Strimzi then resets
//     the configs that the spec lacks, which can be a loss. Sluice keeps these configs.
//
// Sluice's topic controller checks for losses itself. Strimzi's Topic Operator does not, so the rules are stricter wherever
// Strimzi may write to the topics.
//
// A loss can depend on config values that are unknown. It is "possible" if it cannot be ruled out, "likely" if it happens with
// Kafka's built-in defaults in place of the unknown defaults, and "evident" if it is likely and the config's old and new values
// are both known.
//
// KafkaTopic.EffectiveName is the topic name that the spec asks for. ClaimedName is the name of the topic that the resource
// already manages, or else EffectiveName. The two names differ only if a user tries to rename an existing topic.
// KafkaTopic.Managed says whether Sluice may apply a resource. effective.IsManageableByAnyOperator says whether at least one of
// Sluice and Strimzi may apply it. The two results differ only for a spelling such as strimzi.io/managed: "False", which
// Strimzi does not recognize.

// ProtectedChange is the name of the rule that refuses changes that can delete records of a protected topic. Package kafka has
// a rule with the same name for changes of a Kafka.
const ProtectedChange = "topic-protected-change"

var protectedChange = rule.Rule[topicUpdate]{
	Name: ProtectedChange,
	Summary: "The change can delete records of a topic with `sluice.dev/deletion-policy: protect`. This includes a change to a default that the " +
		"topic inherits from its Kafka, inheriting a default that the brokers may not have yet, a change of another resource for the same topic, and a handover to Strimzi's Topic Operator. " +
		"To go ahead, first remove the annotation in a separate change. See [Protected topics](../data-loss.md#protected-topics).",
	Needs:                 rule.NeedsOldObject,
	AlwaysEnforcedBecause: "deleted records cannot be restored",
	Check:                 checkProtectedChange,
}

// checkProtectedChange tries each way in which an update can delete protected records, and returns the findings of the first
// that applies. It uses the protection as it was before the update, so that a single mistaken edit cannot both lift the
// protection and delete records.
func checkProtectedChange(u topicUpdate) []rule.Finding {
	if u.topic.DeletionTimestamp != nil {
		return u.refuseManagingDuringDeletion()
	}
	for _, check := range []func() []rule.Finding{
		u.refuseLossyEdit, u.refuseUnprotectWithOtherChanges, u.refuseLossyTakeover, u.checkEndOfManagement,
	} {
		if found := check(); len(found) > 0 {
			return found
		}
	}
	return nil
}

// findProtector returns the KafkaTopic that protects a topic, or nil if there is none. It checks preferred first, and then
// others, which are its duplicates.
func findProtector(preferred *apiv1.KafkaTopic, others []*apiv1.KafkaTopic) *apiv1.KafkaTopic {
	if preferred.Protected() {
		return preferred
	}
	if i := slices.IndexFunc(others, (*apiv1.KafkaTopic).Protected); i >= 0 {
		return others[i]
	}
	return nil
}

// isProtectedBySluiceController reports whether, after this update, Sluice's topic controller will itself hold back changes
// that delete records. It does so if the topic is still protected and no other operator writes to it.
func (u topicUpdate) isProtectedBySluiceController() bool {
	return u.related.SluiceIsOnlyTopicOperator() && findProtector(u.topic, u.duplicates) != nil
}

// refuseLossyEdit refuses an edit that can delete records of a protected topic. It also checks a resource that is paused,
// unmanaged or labeled for another cluster, because the edit takes effect as soon as the resource is applied again.
func (u topicUpdate) refuseLossyEdit() []rule.Finding {
	protector := findProtector(u.old, u.duplicates)
	var changes []loss.Change
	switch {
	case u.old == nil:
		protector = findProtector(u.topic, u.duplicates)
	case protector == nil:
		// The topic was not protected before the update.
	case !u.isProtectedBySluiceController():
		// Nothing checks the change after admission, so every possible loss is refused.
		changes = u.possibleLosses(u.old, u.topic)
	case u.refersToSameTopic() && !statusShowsNotApplied(u.old):
		// The controller checks the change again, so only evident losses are refused: those whose old and new values are both
		// known.
		changes = slices.DeleteFunc(u.lossesBetween(u.old, u.topic, effective.Sluice), func(c loss.Change) bool { return !c.IsLikelyWithKnownValues() })
	}
	if protector == nil {
		return nil
	}
	// Add the losses that a comparison with the topic's real configs in Kafka found. They can come from drift that existed
	// before the update, so they count only if the update can cause a write to Kafka. They do not count for a paused resource,
	// because pausing is how a user prevents such a loss.
	if u.comparedWithKafka && !apiv1.Paused(u.topic) && (u.old == nil || mayWriteRetentionConfigs(u.old, u.topic)) {
		for _, c := range u.lossesUnderManagingOperator {
			if !u.sluiceMayKeepConfig(c) && (c.IsLikelyWithKnownValues() || !u.isProtectedBySluiceController()) &&
				!slices.ContainsFunc(changes, hasSameCauseAs(c)) {
				changes = append(changes, c)
			}
		}
	}
	return u.refuseLosses(changes, protector)
}

// possibleLosses returns every loss that cannot be ruled out when a topic changes from the manifest "from" to the manifest
// "to". It combines the losses under the operator that manages the topic according to the Kafka resource with the losses under
// Strimzi's Topic Operator. In contrast, topicUpdate.lossesUnderManagingOperator considers only the managing operator.
func (u topicUpdate) possibleLosses(from, to *apiv1.KafkaTopic) []loss.Change {
	changes := u.lossesBetween(from, to, effective.Strimzi)
	if operator := u.related.TopicOperator(); operator != effective.Strimzi {
		changes = loss.Merge(changes, u.lossesBetween(from, to, operator))
	}
	if defaults := u.defaultsBeforeRollout(); defaults != nil {
		// A loss under the new default is reported instead, because waiting for that default would not help.
		for _, c := range u.lossesByInheriting(from, to, effective.Strimzi, defaults) {
			if !slices.ContainsFunc(changes, hasSameCauseAs(c)) {
				changes = append(changes, c)
			}
		}
	}
	return changes
}

// statusShowsNotApplied reports whether the status says that the operator has not started to manage the topic, or could not
// apply the resource. The topic's configs in Kafka may then differ from the spec.
func statusShowsNotApplied(t *apiv1.KafkaTopic) bool {
	return slices.ContainsFunc(t.Status.Conditions, func(c apiv1.Condition) bool {
		return t.Status.TopicName == "" || c.Type == apiv1.ConditionReady && c.Status != "True"
	})
}

// IsSpecApplied reports whether a topic can be assumed to match its resource. A manifest without a status is assumed to be applied.
func IsSpecApplied(t *apiv1.KafkaTopic) bool {
	return t.Managed() && !apiv1.Paused(t) && t.DeletionTimestamp == nil && (!topicplan.HasTopicStatus(t) || topicplan.AllConfigsApplied(t))
}

// mayWriteRetentionConfigs reports whether an update can make an operator write the configs that decide which records are
// deleted. That is the case if the update changes one of these configs, the topic that the resource refers to, or an annotation
// that controls what the operator applies.
func mayWriteRetentionConfigs(old, t *apiv1.KafkaTopic) bool {
	relevantFields := func(t *apiv1.KafkaTopic) map[string]string {
		all := map[string]string{apiv1.LabelCluster: t.Labels[apiv1.LabelCluster], "topicName": t.EffectiveName()}
		for _, name := range []string{apiv1.AnnotationManaged, apiv1.AnnotationPauseReconciliation, apiv1.AnnotationUnmanagedConfig, apiv1.AnnotationKeptConfig} {
			if value, set := t.Annotations[name]; set {
				all[name] = value
			}
		}
		for _, name := range loss.CleanupConfigNames {
			all[name] = string(t.Spec.Config[name].Raw)
		}
		return all
	}
	return !maps.Equal(relevantFields(old), relevantFields(t))
}

// refuseUnprotectWithOtherChanges refuses an update that both removes the protection and can cause a write to Kafka, if the
// topic in Kafka may differ from the old spec.
//
// For example, a paused resource says 1 day of retention, while the topic really has 30 days. An update removes the protection
// and unpauses the resource. The old and the new spec are equal, but the controller would then delete 29 days of records.
func (u topicUpdate) refuseUnprotectWithOtherChanges() []rule.Finding {
	if !u.old.Protected() || u.topic.Protected() || IsSpecApplied(u.old) || !mayWriteRetentionConfigs(u.old, u.topic) {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, ShowAsForbiddenField: true, Path: rule.AnnotationPath(apiv1.AnnotationDeletionPolicy),
		Message: "this update lifts the protection together with other changes, while the topic in Kafka might retain more records than spec.config allows: " +
			"keep the annotation, or remove it in a separate change",
	}}
}

// startsManaging reports whether the update may cause an operator to start applying the resource to its topic.
func (u topicUpdate) startsManaging() bool {
	if u.old == nil {
		return effective.IsManageableByAnyOperator(u.topic) && len(u.topic.Status.Conditions) == 0 // a resource with a status was managed before
	}
	return effective.IsManageableByAnyOperator(u.topic) &&
		(!effective.IsManageableByAnyOperator(u.old) || u.related.InPreviousCluster != nil || u.old.ClaimedName() != u.topic.ClaimedName())
}

// refuseLossyTakeover refuses to let Strimzi start applying this resource to a protected topic if that can delete records. The
// topic's current configs come from one of the duplicates, so the resource is compared with each of them.
func (u topicUpdate) refuseLossyTakeover() []rule.Finding {
	protector := findProtector(u.topic, u.duplicates)
	if protector == nil || u.related.SluiceIsOnlyTopicOperator() || !u.startsManaging() {
		return nil
	}
	var changes []loss.Change
	for _, other := range u.duplicates {
		changes = loss.Merge(changes, u.possibleLosses(other, u.topic))
	}
	return u.refuseLosses(changes, protector)
}

// refuseManagingDuringDeletion refuses to make a resource managed again while it waits for its finalizer, because that could
// delete a protected topic.
func (u topicUpdate) refuseManagingDuringDeletion() []rule.Finding {
	protector := findProtector(u.old, u.duplicates)
	if u.old == nil || protector == nil || !u.startsManaging() {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, ShowAsForbiddenField: true, Path: rule.AnnotationPath(apiv1.AnnotationManaged),
		Message: fmt.Sprintf("this resource is being deleted, so managing the topic again could delete it, but %s: wait until the resource is gone",
			u.describeProtection(protector)),
	}}
}

// checkEndOfManagement checks an update after which a resource is no longer applied to its topic, because it becomes unmanaged
// or its cluster label changes. A duplicate may then take the topic over, or the topic stays behind without protection.
func (u topicUpdate) checkEndOfManagement() []rule.Finding {
	if u.related.InPreviousCluster == nil {
		return u.refuseLossySuccessor(!effective.IsManageableByAnyOperator(u.topic))
	}
	// The cluster label changes. related.InPreviousCluster has the objects of the cluster that the old label names.
	inOldCluster := u
	inOldCluster.related, inOldCluster.duplicates, inOldCluster.lossesUnderManagingOperator =
		*u.related.InPreviousCluster, duplicatesOf(u.old, u.related.InPreviousCluster.Topics), nil
	if found := inOldCluster.refuseLossySuccessor(true); len(found) > 0 {
		return found
	}
	// No protected topic stays behind if the resource was unprotected, had no topic yet, or named no existing cluster.
	// (Clusters is set only if the label matches no Kafka.)
	if !u.old.Protected() || u.old.Status.TopicName == "" || u.old.Labels[apiv1.LabelCluster] == "" ||
		inOldCluster.related.Clusters != nil {
		return nil
	}
	f := rule.Finding{Path: rule.ClusterLabelPath(), Value: u.topic.Labels[apiv1.LabelCluster], Message: fmt.Sprintf(
		"the topic %s stays in the cluster %s, and this resource no longer protects it there", u.old.Status.TopicName, u.old.Labels[apiv1.LabelCluster])}
	if inOldCluster.related.TopicOperator() == effective.Strimzi && effective.IsManageableByAnyOperator(u.old) {
		// This is refused, because changing the label back later would make Strimzi apply the resource to the topic again, and
		// no rule would check that for a loss of records.
		f.Severity, f.ShowAsForbiddenField = rule.Refuse, true
		f.Message += fmt.Sprintf(`: if this is intended, first annotate the resource %s: "false" in a separate change`, apiv1.AnnotationManaged)
	}
	return []rule.Finding{f}
}

// refuseLossySuccessor refuses to let a resource stop managing a protected topic if Strimzi would then apply a duplicate whose
// configs can delete records. Strimzi applies the oldest managed KafkaTopic. If a managed duplicate is older than this
// resource, Strimzi already applies that duplicate, and nothing changes.
func (u topicUpdate) refuseLossySuccessor(stopsManaging bool) []rule.Finding {
	protector := findProtector(u.old, u.duplicates)
	if !stopsManaging || !effective.IsManageableByAnyOperator(u.old) || protector == nil || u.related.SluiceIsOnlyTopicOperator() {
		return nil
	}
	for _, other := range u.duplicates {
		if !effective.IsManageableByAnyOperator(other) {
			continue
		}
		if other.CreationTimestamp.Before(&u.old.CreationTimestamp) {
			return nil
		}
		if changes := u.possibleLosses(u.old, other); len(changes) > 0 {
			c := changes[0]
			return []rule.Finding{{
				Severity: rule.Refuse, ShowAsForbiddenField: true, Path: rule.AnnotationPath(apiv1.AnnotationManaged), RecordLosses: changes[:1],
				Message: fmt.Sprintf("KafkaTopic %s would take the topic over, so %s %s and %s, but %s: first give that resource the same configs",
					qualifiedName(other), c.Config, c.Transition(), c.Consequence(), u.describeProtection(protector)),
			}}
		}
	}
	return nil
}

func hasSameCauseAs(c loss.Change) func(loss.Change) bool {
	return func(other loss.Change) bool { return other.Cause == c.Cause }
}

// refuseLosses returns one refusal for each loss in changes.
func (u topicUpdate) refuseLosses(changes []loss.Change, protector *apiv1.KafkaTopic) (found []rule.Finding) {
	for _, c := range changes {
		// Prefer the entry of lossesUnderManagingOperator with the same cause, so that this refusal and the warning about that
		// cause refer to the same loss.
		reportedLoss := c
		if i := slices.IndexFunc(u.lossesUnderManagingOperator, hasSameCauseAs(c)); i >= 0 {
			reportedLoss = u.lossesUnderManagingOperator[i]
		}
		unknownClusterHint := ""
		if !c.Likely && u.related.Kafka == nil && !u.related.External {
			unknownClusterHint = "; the change may be harmless, but its cluster is unknown (sluice validate needs the Kafka's manifest, or --external-cluster)"
		}
		fix := "if this is intended, first remove the annotation " + apiv1.AnnotationDeletionPolicy + " in a separate change"
		if u.isCausedByPendingDefault(c) {
			fix = "the brokers may not have the Kafka's current default yet, so keep this config until the Kafka is ready, and remove it in a later change"
		}
		found = append(found, rule.Finding{
			Severity: rule.Refuse, ShowAsForbiddenField: true, Path: topicConfigPath(c.Config), DedupKey: c.Config, Value: c.To.Text,
			RecordLosses: []loss.Change{reportedLoss},
			Message:      fmt.Sprintf("%s, so %s, but %s: %s%s", c.Transition(), c.Consequence(), u.describeProtection(protector), fix, unknownClusterHint),
		})
	}
	return found
}

func (u topicUpdate) describeProtection(protector *apiv1.KafkaTopic) string {
	if slices.Contains(u.duplicates, protector) {
		return "KafkaTopic " + qualifiedName(protector) + " protects the topic"
	}
	return "the topic is protected"
}
