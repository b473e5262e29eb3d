package volumes

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/volumes/volumerestarts"
)

// gatherer reads clusters, from caches or from the API server.
type gatherer struct {
	// owners reads the Kafka, KafkaNodePool, KafkaConnect and KafkaMirrorMaker2 resources. sets reads StrimziPodSets and
	// namespaces, and pods reads pods.
	owners, sets, pods client.Reader
	// podSets is the served version of the StrimziPodSet kind.
	podSets schema.GroupVersionKind
}

// gather reads a cluster's resources, StrimziPodSets and pods. A resource that is not found is left nil. Any other error is
// returned, so that a failed read is never mistaken for a deleted resource.
func (g gatherer) gather(ctx context.Context, k key) (*volumerestarts.Cluster, error) {
	observed := &volumerestarts.Cluster{Component: k.component}
	if err := g.gatherOwners(ctx, k, observed); err != nil {
		return nil, err
	}
	ns := newNamespaceMetadata()
	if err := g.sets.Get(ctx, client.ObjectKey{Name: k.namespace}, ns); err != nil {
		return nil, fmt.Errorf("reading namespace %s: %w", k.namespace, err)
	}
	observed.AdmissionDisabled = ns.Labels[apiv1.LabelAdmission] == apiv1.AdmissionDisabled
	return observed, g.gatherPods(ctx, k, observed)
}

func (g gatherer) gatherOwners(ctx context.Context, k key, observed *volumerestarts.Cluster) (err error) {
	switch k.component {
	case apiv1.ComponentKafkaConnect:
		observed.Owners.Connect, err = get[apiv1.KafkaConnect](ctx, g.owners, k)
	case apiv1.ComponentMirrorMaker2:
		observed.Owners.MirrorMaker2, err = get[apiv1.KafkaMirrorMaker2](ctx, g.owners, k)
	default:
		if observed.Owners.Kafka, err = get[apiv1.Kafka](ctx, g.owners, k); err != nil {
			return err
		}
		var pools apiv1.KafkaNodePoolList
		err = g.owners.List(ctx, &pools, client.InNamespace(k.namespace), client.MatchingLabels{apiv1.LabelCluster: k.name})
		if err != nil {
			return fmt.Errorf("listing the node pools of Kafka %s/%s: %w", k.namespace, k.name, err)
		}
		observed.Pools = make(map[string]*apiv1.KafkaNodePool, len(pools.Items))
		for i := range pools.Items {
			observed.Pools[pools.Items[i].Name] = &pools.Items[i]
		}
	}
	return err
}

// gatherPods reads the cluster's pod sets, and the pods that were created from them.
func (g gatherer) gatherPods(ctx context.Context, k key, observed *volumerestarts.Cluster) error {
	sets := &unstructured.UnstructuredList{}
	sets.SetGroupVersionKind(g.podSets.GroupVersion().WithKind(g.podSets.Kind + "List"))
	err := g.sets.List(ctx, sets, client.InNamespace(k.namespace),
		client.MatchingLabels{apiv1.LabelCluster: k.name, apiv1.LabelKind: kindOf(k.component)})
	if err != nil {
		return fmt.Errorf("listing the StrimziPodSets of %s %s/%s: %w", k.component, k.namespace, k.name, err)
	}
	if len(sets.Items) == 0 {
		return nil // without a pod set, pods with these labels are not Strimzi's: anyone can set labels
	}
	var pods corev1.PodList
	err = g.pods.List(ctx, &pods, client.InNamespace(k.namespace),
		client.MatchingLabels{apiv1.LabelCluster: k.name, apiv1.LabelComponentType: k.component})
	if err != nil {
		return fmt.Errorf("listing the pods of %s %s/%s: %w", k.component, k.namespace, k.name, err)
	}
	live := make(map[string]*corev1.Pod, len(pods.Items))
	for i := range pods.Items {
		live[pods.Items[i].Name] = &pods.Items[i]
	}
	for i := range sets.Items {
		set := &sets.Items[i]
		entries, _, err := unstructured.NestedSlice(set.Object, "spec", "pods")
		if err != nil {
			return fmt.Errorf("reading StrimziPodSet %s/%s: %w", k.namespace, set.GetName(), err)
		}
		for j, entry := range entries {
			name, pod, err := readEntry(entry)
			if err != nil {
				ctrl.LoggerFrom(ctx).Info("Ignoring a pod whose entry in its StrimziPodSet cannot be read",
					"podSet", set.GetName(), "index", j, "pod", name, "reason", err.Error())
			}
			p := volumerestarts.Pod{Name: name, Entry: pod, Set: set.GetName()}
			if made := live[name]; made != nil && isOwnedByPodSet(made, set) {
				p.Live = made
			} else {
				p.NameTaken = made != nil
			}
			observed.Pods = append(observed.Pods, p)
		}
	}
	return nil
}

// isOwnedByPodSet reports whether a pod belongs to a pod set.
func isOwnedByPodSet(pod *corev1.Pod, set metav1.Object) bool {
	return slices.ContainsFunc(pod.OwnerReferences, func(r metav1.OwnerReference) bool { return r.UID == set.GetUID() })
}

// get reads one resource; it returns nil if it does not exist.
func get[T any, P interface {
	*T
	client.Object
}](ctx context.Context, from client.Reader, k key) (P, error) {
	obj := P(new(T))
	err := from.Get(ctx, client.ObjectKey{Namespace: k.namespace, Name: k.name}, obj)
	switch {
	case err == nil:
		return obj, nil
	case apierrors.IsNotFound(err):
		return nil, nil
	}
	return nil, fmt.Errorf("reading %s %s/%s: %w", kindOf(k.component), k.namespace, k.name, err)
}
