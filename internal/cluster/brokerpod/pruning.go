package brokerpod

import (
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// WithArgoCDNoPrune returns the annotations plus the Argo CD options that keep an object from being pruned, deleted with its
// Application, or shown as out of sync. Options that are already present keep their values.
//
// An object without an owner reference, such as a PVC, needs these options. With label tracking, Argo CD assigns the object
// to the Application named in the label app.kubernetes.io/instance, which Sluice sets to the Kafka's name. An Application
// with the same name as the Kafka would then prune the object, because the object is not in Git.
func WithArgoCDNoPrune(annotations map[string]string) map[string]string {
	return merge(annotations, map[string]string{
		apiv1.AnnotationArgoSyncOptions: appendMissingOptions(annotations[apiv1.AnnotationArgoSyncOptions],
			"Prune=false", "Delete=false"),
		apiv1.AnnotationArgoCompareOptions: appendMissingOptions(annotations[apiv1.AnnotationArgoCompareOptions], "IgnoreExtraneous"),
	})
}

// appendMissingOptions appends options to a comma-separated list, skipping any option whose name is already in the list.
func appendMissingOptions(list string, options ...string) string {
	name := func(option string) string {
		before, _, _ := strings.Cut(option, "=")
		return strings.TrimSpace(before)
	}
	all := strings.FieldsFunc(list, func(r rune) bool { return r == ',' })
	for _, option := range options {
		if !slices.ContainsFunc(all, func(o string) bool { return name(o) == name(option) }) {
			all = append(all, option)
		}
	}
	return strings.Join(all, ",")
}
