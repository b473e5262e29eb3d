// Package podsets finds out whether Strimzi runs a Kafka cluster, by looking for the StrimziPodSets that own Strimzi's pods.
package podsets

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/served"
)

var podSetKind = schema.GroupKind{Group: apiv1.GroupStrimziPodSet, Kind: apiv1.KindStrimziPodSet}

// IsCRDInstalled reports whether the API server serves the kind StrimziPodSet. If so, Strimzi is installed, and may run any Kafka.
func IsCRDInstalled(mapper meta.RESTMapper) (bool, error) {
	return served.IsKindInstalled(mapper, podSetKind)
}

// Of returns the sorted names of a Kafka's StrimziPodSets, or nil if that kind is not served. apiReader should read from the
// API server, not a cache, so that Sluice notices at once when Strimzi begins to run the same cluster.
func Of(ctx context.Context, mapper meta.RESTMapper, apiReader client.Reader, kafka types.NamespacedName) ([]string, error) {
	sets := &metav1.PartialObjectMetadataList{}
	if err := listPodSets(ctx, mapper, apiReader, kafka, sets); err != nil {
		return nil, err
	}
	var names []string
	for i := range sets.Items {
		names = append(names, sets.Items[i].Name)
	}
	slices.Sort(names)
	return names, nil
}

func listPodSets(ctx context.Context, mapper meta.RESTMapper, apiReader client.Reader, kafka types.NamespacedName,
	into client.ObjectList) error {
	mapping, err := mapper.RESTMapping(podSetKind)
	if meta.IsNoMatchError(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("looking for StrimziPodSets of Kafka %s: %w", kafka, err)
	}
	into.GetObjectKind().SetGroupVersionKind(mapping.GroupVersionKind.GroupVersion().WithKind(apiv1.KindStrimziPodSet + "List"))
	err = apiReader.List(ctx, into, client.InNamespace(kafka.Namespace),
		client.MatchingLabels{apiv1.LabelCluster: kafka.Name, apiv1.LabelKind: apiv1.KindKafka})
	if client.IgnoreNotFound(err) != nil { // the mapper still has the kind after Strimzi was removed
		return fmt.Errorf("listing the StrimziPodSets of Kafka %s: %w", kafka, err)
	}
	return nil
}
