package validate

import (
	"cmp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

const (
	ruleResourceRecreated = "manifest-recreated"
	ruleOneTimeAnnotation = "annotation-not-for-git"
)

// Annotations of Helm, Argo CD and Flux. Flux also accepts its settings as labels.
const (
	helmHook           = "helm.sh/hook"
	helmResourcePolicy = "helm.sh/resource-policy"
	argoHook           = "argocd.argoproj.io/hook"
	fluxPrune          = "kustomize.toolkit.fluxcd.io/prune"
	fluxForce          = "kustomize.toolkit.fluxcd.io/force"
)

// hasSyncOption reports whether Argo CD's sync-options annotation contains an option, such as "Prune=false".
func hasSyncOption(o metav1.Object, option string) bool {
	return slices.ContainsFunc(strings.Split(o.GetAnnotations()[apiv1.AnnotationArgoSyncOptions], ","), func(s string) bool { return strings.TrimSpace(s) == option })
}

func fluxSetting(o metav1.Object, name string) string {
	return strings.ToLower(cmp.Or(o.GetAnnotations()[name], o.GetLabels()[name]))
}

// isExemptFromPruning reports whether Argo CD or Flux is told to keep a resource whose manifest is removed.
func isExemptFromPruning(o metav1.Object) bool {
	return hasSyncOption(o, "Prune=false") || fluxSetting(o, fluxPrune) == "disabled"
}

// oneTimeAnnotations are the annotations that request a one-time action, such as a restart. The operator removes them after it
// has acted, so a GitOps tool that restores them would trigger the action again and again.
var oneTimeAnnotations = []string{
	apiv1.AnnotationRebalance, "strimzi.io/restart", "strimzi.io/restart-task",
	"strimzi.io/restart-connector", "strimzi.io/restart-connector-task", "strimzi.io/connector-offsets",
}

// checkGitOpsAnnotations warns about annotations that do harm each time that Helm, Argo CD or Flux applies the manifest:
// one-time requests, which would be repeated, and settings that delete and recreate the resource.
func checkGitOpsAnnotations(m *manifest, o metav1.Object, related rule.Related) (found []rule.Finding) {
	for _, name := range oneTimeAnnotations {
		value, set := o.GetAnnotations()[name]
		if set && (name != apiv1.AnnotationRebalance || slices.Contains([]string{"approve", "refresh", "stop"}, value)) {
			consequence := "the request is repeated again and again"
			if name == apiv1.AnnotationRebalance && value == "approve" {
				consequence = "every proposal starts without anyone reading it"
			}
			found = append(found, rule.Finding{
				Rule: ruleOneTimeAnnotation, Path: rule.AnnotationPath(name), Value: value,
				Message: "the operator removes this annotation, and Argo CD or Flux restores it, so " + consequence + ": keep it out of Git, and set it with kubectl annotate",
			})
		}
	}
	t, isTopic := o.(*apiv1.KafkaTopic)
	if !m.isKafkaPoolOrTopic() || isTopic && !t.Protected() && !isDeletedWithResource(t, related.TopicOperator()) {
		return found
	}
	if annotation, description := findRecreationAnnotation(o); annotation != "" {
		found = append(found, rule.Finding{
			Rule: ruleResourceRecreated, Path: rule.AnnotationPath(annotation), Value: cmp.Or(o.GetAnnotations()[annotation], o.GetLabels()[annotation]),
			Message: description + ", which can delete all its records: remove this setting",
		})
	}
	return found
}

// findRecreationAnnotation returns the annotation that makes a deployment tool delete and recreate a resource, and a description
// of when that happens. Both are empty if there is no such annotation.
func findRecreationAnnotation(o metav1.Object) (annotation, description string) {
	const recreates = " deletes the resource and creates it again "
	switch helm, argo := o.GetAnnotations()[helmHook], o.GetAnnotations()[argoHook]; {
	case helm != "" && !strings.HasPrefix(helm, "test"):
		return helmHook, "the resource is a hook, so Helm or Argo CD" + recreates + "whenever the hook runs"
	case argo != "" && argo != "Skip":
		return argoHook, "the resource is a hook, so Argo CD" + recreates + "in each sync"
	case hasSyncOption(o, "Force=true") && hasSyncOption(o, "Replace=true"):
		return apiv1.AnnotationArgoSyncOptions, "with Force=true and Replace=true, Argo CD" + recreates + "in each sync"
	case hasSyncOption(o, "Force=true"):
		return apiv1.AnnotationArgoSyncOptions, "with Force=true, Argo CD" + recreates + "if the API server rejects an update"
	case fluxSetting(o, fluxForce) == "enabled":
		return fluxForce, "Flux" + recreates + "if the API server rejects an update"
	}
	return "", ""
}
