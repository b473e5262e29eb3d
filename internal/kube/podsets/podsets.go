// Package podsets finds out whether Strimzi runs a Kafka cluster: its pods then belong
// to StrimziPodSets.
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

var kind = schema.GroupKind{Group: apiv1.GroupStrimziPodSet, Kind: apiv1.KindStrimziPodSet}

// Served reports whether the API server serves pod sets: Strimzi is installed then, and
// may run any Kafka.
func Served(mapper meta.RESTMapper) (bool, error) {
	return served.Serves(mapper, kind)
}

// Of returns the names of the pod sets of a Kafka, sorted; none if the kind is not served.
// The reader should ask the API server, not a cache, to find out at once when Strimzi begins
// to run the same cluster.
func Of(ctx context.Context, mapper meta.RESTMapper, live client.Reader, kafka types.NamespacedName) ([]string, error) {
	mapping, err := mapper.RESTMapping(kind)
	if meta.IsNoMatchError(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("looking for StrimziPodSets of Kafka %s: %w", kafka, err)
	}
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(mapping.GroupVersionKind.GroupVersion().WithKind(apiv1.KindStrimziPodSet + "List"))
	err = live.List(ctx, list, client.InNamespace(kafka.Namespace),
		client.MatchingLabels{apiv1.LabelCluster: kafka.Name, apiv1.LabelKind: apiv1.KindKafka})
	if err != nil {
		return nil, fmt.Errorf("listing the StrimziPodSets of Kafka %s: %w", kafka, err)
	}
	var names []string
	for i := range list.Items {
		names = append(names, list.Items[i].Name)
	}
	slices.Sort(names)
	return names, nil
}
