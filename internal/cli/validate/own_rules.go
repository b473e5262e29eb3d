package validate

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// OwnRules describes the rules that only `sluice validate` checks, and the admission webhooks do not. Unlike the descriptions of
// the admission rules, these leave the fields for the affected kinds and for examples empty.
//
// ChecksPartialManifests is an enum. By default, a rule applies only to complete manifests. With rule.IncludingPatches, it
// also applies to templates and kustomize patches, because it judges a single value.
func OwnRules() []rule.Description {
	return []rule.Description{
		{Name: ruleDuplicateKey, ChecksPartialManifests: rule.IncludingPatches,
			Summary: "A key appears twice in a YAML mapping, and only the last value is used. " +
				"Remove one of the keys, or add the `---` that is missing between two objects. This is a warning."},
		{Name: ruleKind, ChecksPartialManifests: rule.IncludingPatches,
			Summary: "`kind` or `apiVersion` is missing or misspelled, or Strimzi has removed the API version. " +
				"For example, write `KafkaTopic` instead of `KafkaTopics`. A kind or version that may be newer than Sluice only causes a warning."},
		{Name: ruleInvalidMetadata, ChecksPartialManifests: rule.IncludingPatches, Summary: "Kubernetes would reject the resource's name, a label or an annotation. For example, a name cannot " +
			"contain `_` or uppercase letters. If a topic needs such a name, put it in `spec.topicName`."},
		{Name: ruleObjectTwice, Summary: "A file defines an object twice, and only the last definition is used. " +
			"Rename or remove one of the definitions. This is a warning."},
		{Name: ruleSyntax, Summary: "The document cannot be read as YAML. Besides syntax errors, the causes include indentation with tabs or " +
			"non-breaking spaces, a Markdown code fence, and aliases that expand to more than 3 MiB. Correct the file, or skip it with `--exclude`."},
		{Name: ruleTooLarge, Summary: "The file or document exceeds a size limit, so it was not checked. " +
			"Split the file, or skip it with `--exclude` if it contains no Strimzi resources."},
		{Name: ruleWrongType, ChecksPartialManifests: rule.IncludingPatches,
			Summary: "A value has the wrong type. For example, `partitions` must be a number without quotes, " +
				"whereas an annotation value such as `false` needs quotes to be a string."},
		{Name: ruleTopicRemoved, Summary: "The manifest of a topic is removed, renamed or dropped from a kustomization. When a tool such as Argo CD or Flux prunes the resource, the " +
			"topic is deleted. To keep the topic, first apply the annotation `strimzi.io/managed: \"false\"`. This is a warning, and the check needs `--old`."},
		{Name: ruleKafkaRemoved, Summary: "The manifest of a Kafka is removed or renamed, so pruning stops the cluster. The message says whether its disks are " +
			"deleted too. This is a warning, and the check needs `--old`."},
		{Name: rulePoolRemoved, Summary: "The manifest of a node pool with nodes is removed or renamed. The message says whether its disks are deleted too. " +
			"Scale the pool to 0 first. This is a warning, and the check needs `--old`."},
		// This rule is about the number of KRaft controllers in each node pool.
		{Name: ruleControllersChanged, Summary: "The pools of a cluster have other controllers than in the old files, but the voters of a running quorum cannot " +
			"change. This is a warning, and the check needs `--old`."},
		{Name: ruleMoved, Summary: "The manifests of topics or of a Kafka move to another folder. If the folders belong to different Argo CD Applications or Flux Kustomizations, the old " +
			"one prunes the resources, which deletes their records. This is a warning, and the check needs `--old`."},
		{Name: ruleResourceRecreated, ChecksPartialManifests: rule.IncludingPatches, Summary: "An annotation makes Helm, Argo CD or Flux delete a Kafka, a node pool or a topic and create it again, " +
			"because the resource is a hook or its replacement is forced. This is a warning."},
		{Name: ruleOneTimeAnnotation, ChecksPartialManifests: rule.IncludingPatches, Summary: "A manifest has an annotation that asks for something once, such as `strimzi.io/rebalance`. The operator removes " +
			"it, and a GitOps tool restores it, so the request is repeated. This is a warning."},
		{Name: ruleNotCompared, Summary: "Files have changed in a way that the command does not compare, such as patches, Helm values or resources of other kinds. " +
			"Review these files, or render both revisions and compare the results. This is a note, and the check needs `--old`."},
		{Name: ruleKafkaNotCompared, Summary: "The Kafka cluster could not be reached, or the user lacks a permission. The manifests " +
			"were still checked, but warnings and figures that depend on the cluster may be missing. This is a warning."},
		{Name: rulePolicySkipped, Summary: "A policy depends on the namespace or the cluster of a topic, and the manifest does not name it. " +
			"Pass the namespace with `-n`, or check the rendered manifests. This is a warning."},
		// A templated volume names a different object for each Kafka node, through variables such as {nodeId}.
		{Name: ruleVolumeObjectMissing, Summary: "A templated volume refers to a Secret, ConfigMap or PVC that does not exist. The pod cannot start " +
			"until you create the object or correct the name. This is a warning, and the check needs `--kube-context`."},
	}
}

// ownRules caches the result of OwnRules, because descriptionOfRule runs for every finding.
var ownRules = OwnRules()

// descriptionOfRule returns the description of the rule that produced a finding. It searches OwnRules first, and then the
// admission rules.
func descriptionOfRule(f rule.Finding) rule.Description {
	if i := slices.IndexFunc(ownRules, func(d rule.Description) bool { return d.Name == f.Rule }); i >= 0 {
		return ownRules[i]
	}
	return validation.RuleOf(f)
}
