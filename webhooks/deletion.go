package webhooks

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/decode"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// This file validates deletions. A Kafka or a KafkaTopic is protected if it has the annotation sluice.dev/deletion-policy:
// protect. Deleting another object, such as a node pool, a PVC or a namespace, can destroy protected data too. So the rules
// also need the related objects, such as the Kafka of a node pool and its topics.

// handleDeletion answers a request to delete an object.
//
// If the related objects cannot be read, the deletion of a node pool is refused, and other deletions are accepted with a
// warning. This matches the failurePolicy in the Helm chart, which applies while Sluice is down. The deletion of a protected
// Kafka or KafkaTopic is refused even then, because that check needs no related objects. So is the deletion of a topic whose
// Kafka is known to be protected, if it is unknown whether the topic is held.
func (h *handler) handleDeletion(ctx context.Context, req admission.Request, raw []byte) admission.Response {
	object, err := h.decodeDeletedObject(raw)
	if err != nil {
		return admission.Allowed("") // an object that cannot be decoded must remain deletable
	}
	result, err := h.validator.validateDeletion(ctx, object)
	var resp admission.Response
	switch {
	case err == nil, len(result.Refusals) > 0:
		resp = h.respond(req, object.GetName(), result)
	case h.kind == apiv1.KindKafkaNodePool, errors.Is(err, errHoldUnknown):
		resp = h.refuseAsUnavailable(object.GetName(), err)
	default:
		resp = h.allowUnchecked(req, object.GetName(), "metadata.name", "Sluice could not check whether this deletes protected data: "+err.Error())
	}
	if resp.Allowed {
		return resp
	}
	return resp.WithWarnings(h.holdTopics(ctx, req, object)...)
}

// decodeDeletedObject decodes the object of a deletion request. For built-in Kubernetes kinds, it decodes only the metadata. It
// also falls back to the metadata if the spec of a Kafka or a KafkaTopic cannot be decoded, because the metadata says whether
// the object is protected.
func (h *handler) decodeDeletedObject(raw []byte) (validation.Object, error) {
	object := validation.NewObject(h.kind)
	if object != nil && h.decode(raw, object) == nil {
		return object, nil
	}
	metadata := &metav1.PartialObjectMetadata{}
	err := decode.Object(raw, metadata)
	switch h.kind {
	case apiv1.KindKafka:
		return &apiv1.Kafka{ObjectMeta: metadata.ObjectMeta}, err
	case apiv1.KindKafkaTopic:
		return &apiv1.KafkaTopic{ObjectMeta: metadata.ObjectMeta}, err
	}
	return metadata, err
}

// validateDeletion validates the deletion of an object. An error means that a related object could not be read.
func (v validator) validateDeletion(ctx context.Context, object validation.Object) (rule.Result, error) {
	switch o := object.(type) {
	case *apiv1.KafkaNodePool:
		// Helm deletes the node pools right after their Kafka, and does not retry a refused deletion. The cache may not have
		// seen the Kafka's deletion yet, so relatedToPool reads the Kafka from the API server.
		return validateDeletionWithRetry(ctx, o, func() (rule.Related, error) { return v.relatedToPool(ctx, o) })
	case *apiv1.Kafka:
		if !protection.Protected(o) {
			return validateDeletionWithRetry(ctx, o, func() (rule.Related, error) { return v.relatedToKafka(ctx, o) })
		}
	case *apiv1.KafkaTopic:
		if !o.Protected() || !effective.IsManageableByAnyOperator(o) { // another KafkaTopic for the same topic may be protected
			related, err := validation.FindRelated(ctx, v.source, o, nil /* no old version */)
			var holdErr error
			related.DeletionHold, holdErr = v.holdOn(ctx, o)
			// A refusal must not wait for more reads, because the API server accepts the deletion if the answer is late.
			result := validation.ValidateDeletion(o, related)
			if err = errors.Join(err, holdErr); err == nil && len(result.Refusals) == 0 && v.apiServer != nil {
				result.Warnings = validation.ValidateDeletion(o, v.withCurrentKafka(ctx, o, related)).Warnings
			}
			return result, err
		}
	case *metav1.PartialObjectMetadata:
		related, err := v.dependentsOf(ctx, o)
		return validation.ValidateDeletion(o, related), err
	}
	return validation.ValidateDeletion(object, rule.Related{}), nil
}

// withCurrentKafka reads a topic's Kafka from the API server, because the same command may have deleted it a moment ago.
func (v validator) withCurrentKafka(ctx context.Context, t *apiv1.KafkaTopic, related rule.Related) rule.Related {
	ctx, cancel := context.WithTimeout(ctx, apiServerReadTimeout)
	defer cancel()
	related.TopicDeletion = &rule.TopicDeletion{At: time.Now()}
	k := client.ObjectKey{Namespace: t.Namespace, Name: t.Labels[apiv1.LabelCluster]}
	if entry := v.externalClusters.Serving(t); entry != nil {
		var link corev1.ConfigMap
		err := v.apiServer.Get(ctx, client.ObjectKey{Namespace: v.namespace, Name: effective.LinkConfigMap(entry.Name)}, &link)
		if k = effective.LinkFrom(link.Data).Kafka; err != nil || !slices.Contains(entry.Kafkas, k) {
			return related
		}
	}
	if kafka, err := get[apiv1.Kafka](ctx, v.apiServer, k.Namespace, k.Name); err == nil {
		related.Kafka, related.TopicDeletion.KafkaIsGone = kafka, kafka == nil || kafka.DeletionTimestamp != nil
	}
	return related
}

// How long the deletion of a Kafka or a node pool waits before it is refused, and how often it is checked.
const (
	deletionRetryTimeout  = time.Second
	deletionRetryInterval = 200 * time.Millisecond
)

// validateDeletionWithRetry validates a deletion, and retries for up to deletionRetryTimeout before it refuses. This helps
// tools that delete or change the related objects at the same time.
func validateDeletionWithRetry(ctx context.Context, object validation.Object, findRelated func() (rule.Related, error)) (rule.Result, error) {
	var result rule.Result
	// findRelated uses the request's context instead of the poll's, so a slow response from the API server is still used.
	err := wait.PollUntilContextTimeout(ctx, deletionRetryInterval, deletionRetryTimeout, true, func(context.Context) (bool, error) {
		related, err := findRelated()
		if err != nil {
			return false, err
		}
		result = validation.ValidateDeletion(object, related)
		return len(result.Refusals) == 0, nil
	})
	if len(result.Refusals) > 0 {
		return result, nil
	}
	return result, err
}

// uncachedKafkaSource wraps a validation.Source, and reads Kafkas from the API server instead of the cache.
type uncachedKafkaSource struct {
	validation.Source
	apiServer client.Reader
}

// Kafka implements validation.Source.
func (s uncachedKafkaSource) Kafka(ctx context.Context, namespace, name string) (*apiv1.Kafka, error) {
	return get[apiv1.Kafka](ctx, s.apiServer, namespace, name)
}

func (v validator) relatedToKafka(ctx context.Context, kafka *apiv1.Kafka) (related rule.Related, err error) {
	if related.Pools, _, err = v.source.Pools(ctx, kafka); err != nil {
		return related, err
	}
	return v.withTopicsAndPVCs(ctx, related, kafka)
}

func (v validator) relatedToPool(ctx context.Context, pool *apiv1.KafkaNodePool) (rule.Related, error) {
	related, err := validation.FindRelated(ctx, uncachedKafkaSource{Source: v.source, apiServer: v.apiServer}, pool, nil /* no old version */)
	if err != nil || related.Kafka == nil || related.Kafka.DeletionTimestamp != nil {
		return related, err
	}
	return v.withTopicsAndPVCs(ctx, related, related.Kafka)
}

func (v validator) withTopicsAndPVCs(ctx context.Context, related rule.Related, kafka *apiv1.Kafka) (_ rule.Related, err error) {
	related.ExternalClusters = v.externalClusters
	related.AllTopics, err = v.source.AllTopics(ctx, kafka)
	related.PVCs = v.pvcsOfKafkasWithProtectedTopics(ctx, related.AllTopics, *kafka)
	return related, err
}

// pvcsOfKafkasWithProtectedTopics lists the PVCs in the namespaces of the Kafkas that have a protected topic, so that the rules
// can tell whether a cluster has disks to lose. If the PVCs cannot be read, the rules use the status of the node pools instead.
func (v validator) pvcsOfKafkasWithProtectedTopics(ctx context.Context, topics []apiv1.KafkaTopic, kafkas ...apiv1.Kafka) map[string][]metav1.PartialObjectMetadata {
	var namespaces []string
	for i := range topics {
		for k := 0; k < len(kafkas) && topics[i].Protected(); k++ {
			if kafka := &kafkas[k]; v.externalClusters.IsTopicOf(&topics[i], kafka) && !slices.Contains(namespaces, kafka.Namespace) {
				namespaces = append(namespaces, kafka.Namespace)
			}
		}
	}
	return v.pvcsIn(ctx, namespaces...)
}

// pvcsIn returns the metadata of the Kafka clusters' PVCs, by namespace. A namespace whose PVCs cannot be listed is left out
// without an error, because the rules can do without them.
func (v validator) pvcsIn(ctx context.Context, namespaces ...string) map[string][]metav1.PartialObjectMetadata {
	if v.pvcsUnreadable || v.apiServer == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, apiServerReadTimeout)
	defer cancel()
	pvcs := map[string][]metav1.PartialObjectMetadata{}
	for _, namespace := range namespaces {
		found := metav1.PartialObjectMetadataList{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: protection.KindPVC + "List"}}
		if v.apiServer.List(ctx, &found, client.InNamespace(namespace), client.HasLabels{apiv1.LabelCluster}) == nil {
			pvcs[namespace] = found.Items
		}
	}
	return pvcs
}

// apiServerReadTimeout limits the reads from the API server in pvcsIn and dependentsOf. The API server accepts the deletion of
// a PVC, a namespace or a CRD unchecked if Sluice does not answer within three seconds. So it is better to fall back to the
// cache than to answer late.
const apiServerReadTimeout = time.Second

// dependentsOf finds the resources that may depend on a PVC, a pod, a namespace or a CRD. It uses the cache only if the API
// server fails, so that changes take effect at once: a Kafka is protected as soon as it is annotated, and a PVC can be deleted
// as soon as its Kafka node has left the node pool.
func (v validator) dependentsOf(ctx context.Context, object *metav1.PartialObjectMetadata) (rule.Related, error) {
	apiServerCtx, cancel := context.WithTimeout(ctx, apiServerReadTimeout)
	defer cancel()
	related, err := readKafkasAndPools(apiServerCtx, v.apiServer, object)
	if err != nil {
		related, err = readKafkasAndPools(ctx, v.cache, object)
	}
	if object.Kind == protection.KindPod && protection.Protected(related.Kafka) {
		related.PVCs = v.pvcsIn(ctx, object.Namespace)
	}
	if err != nil || object.Kind != protection.KindCRD && object.Kind != protection.KindNamespace {
		return related, err
	}
	var topics apiv1.KafkaTopicList // read from the cache, because there can be too many to list from the API server
	err = list(ctx, v.cache, &topics)
	related.AllTopics, related.ExternalClusters = topics.Items, v.externalClusters
	if protection.CRDOwnsDisks(object.Name) {
		related.PVCs = v.pvcsOfKafkasWithProtectedTopics(apiServerCtx, related.AllTopics, related.Kafkas...)
	}
	return related, err
}

// readKafkasAndPools reads the Kafkas and the pools that the rules for a PVC, a pod, a namespace or a CRD need.
func readKafkasAndPools(
	ctx context.Context, reader client.Reader, object *metav1.PartialObjectMetadata,
) (related rule.Related, err error) {
	var kafkas apiv1.KafkaList
	var pools apiv1.KafkaNodePoolList
	switch object.Kind {
	case protection.KindPVC, protection.KindPod:
		cluster := object.Labels[apiv1.LabelCluster]
		if related.Kafka, err = get[apiv1.Kafka](ctx, reader, object.Namespace, cluster); protection.Protected(related.Kafka) {
			err = list(ctx, reader, &pools, client.InNamespace(object.Namespace), client.MatchingLabels{apiv1.LabelCluster: cluster})
		}
	case protection.KindNamespace:
		err = list(ctx, reader, &kafkas, client.InNamespace(object.Name))
	case protection.KindCRD:
		err = errors.Join(list(ctx, reader, &kafkas), list(ctx, reader, &pools))
	}
	related.Kafkas, related.Pools = kafkas.Items, pools.Items
	return related, err
}

// list lists objects without copying them. If the kind is not installed, it leaves the list empty and returns no error.
func list(ctx context.Context, reader client.Reader, into client.ObjectList, opts ...client.ListOption) error {
	if err := reader.List(ctx, into, append(opts, withoutCopying)...); client.IgnoreNotFound(err) != nil && !meta.IsNoMatchError(err) {
		return fmt.Errorf("reading the %s: %w", reflect.TypeOf(into).Elem().Name(), err)
	}
	return nil
}
