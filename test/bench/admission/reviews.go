package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/bench/workload"
)

// review is the body of a request to a webhook.
type review struct {
	name, webhook string
	goal          float64
	body          []byte
	// reads are the objects that any webhook would have to read from the API server. A pod's volumes cannot change after its
	// creation, and a cache may not have their latest list yet.
	reads []client.Object
}

// The goals, as ratios to a webhook that does nothing.
const forKafka, forOthers = 2, 1.5

// reviews returns an AdmissionReview for each kind of request, with objects as the API server completes them: among others with
// managedFields, which are about as large as the rest.
func (b *bench) reviews(ctx context.Context) ([]review, error) {
	topic, newTopic := workload.Topic(stored, 0), workload.Topic(stored, b.topics)
	kafka, newKafka, pod := workload.Kafka(stored), workload.Kafka(fresh), workload.Pod(stored)
	for _, o := range []client.Object{newTopic, newKafka, pod} {
		if err := b.client.Create(ctx, o, client.DryRunAll); err != nil {
			return nil, fmt.Errorf("creating %T %s in a dry run: %w", o, o.GetName(), err)
		}
	}
	for _, o := range []client.Object{topic, kafka} {
		if err := b.client.Get(ctx, client.ObjectKeyFromObject(o), o); err != nil {
			return nil, fmt.Errorf("reading %T %s: %w", o, o.GetName(), err)
		}
	}
	complete := pod.DeepCopy()
	// Remove the volumes that Sluice's webhook has added.
	pod.Spec.Volumes = nil
	delete(pod.Annotations, apiv1.AnnotationTemplatedVolumesHash)

	all := []review{
		{name: "topic-create", webhook: "kafkatopics", goal: forOthers},
		{name: "topic-update", webhook: "kafkatopics", goal: forOthers},
		{name: "kafka-create", webhook: "kafkas", goal: forKafka},
		{name: "kafka-update", webhook: "kafkas", goal: forKafka},
		{name: "pod-create", webhook: "pods", goal: forOthers},
		{name: "pod-create-templated", webhook: "pods", goal: forOthers, reads: []client.Object{kafka, workload.NodePools(stored)[1]}},
	}
	for i, objects := range [][2]client.Object{
		{newTopic}, {workload.SetTopicOption(topic, 1), topic}, {newKafka}, {workload.SetKafkaOption(kafka, 1), kafka}, {complete}, {pod},
	} {
		body, err := b.reviewOf(objects[0], objects[1])
		if err != nil {
			return nil, err
		}
		all[i].body = body
	}
	return all, nil
}

// scaleDownOfALargePool stores a cluster with its facts, and returns the request that removes ten of its brokers. It waits
// until admission answers with the figures.
func (b *bench) scaleDownOfALargePool(ctx context.Context) (review, error) {
	kafka, pool, published, err := workload.LargeCluster("large")
	if err != nil {
		return review{}, err
	}
	status := pool.Status
	if err := errors.Join(b.client.Create(ctx, kafka), b.client.Create(ctx, pool), b.client.Create(ctx, published)); err != nil {
		return review{}, fmt.Errorf("storing a large cluster: %w", err)
	}
	pool.Status = status
	if err := b.client.Status().Update(ctx, pool); err != nil {
		return review{}, fmt.Errorf("storing the node IDs of a large pool: %w", err)
	}
	scaledDown := pool.DeepCopy()
	*scaledDown.Spec.Replicas -= 10
	body, bodyErr := b.reviewOf(scaledDown, pool)
	webhook, err := b.endpoint(ctx, "kafkanodepools.sluice.dev")
	if err := errors.Join(bodyErr, err); err != nil {
		return review{}, err
	}
	var answer []byte
	err = wait.PollUntilContextTimeout(ctx, 100*time.Millisecond, time.Minute, true, func(ctx context.Context) (done bool, err error) {
		answer, err = webhook.send(ctx, body)
		return bytes.Contains(answer, []byte("15,000 replicas of 1 TB")), err
	})
	if err != nil {
		return review{}, fmt.Errorf("waiting for the figures of a scale-down in %.500s: %w", answer, err)
	}
	return review{name: "pool-scale-down", webhook: "kafkanodepools", goal: forKafka, body: body}, nil
}

// reviewOf returns the request to create an object or, if there is an old one, to update
// it.
func (b *bench) reviewOf(object, old client.Object) ([]byte, error) {
	gvk, err := b.client.GroupVersionKindFor(object)
	if err != nil {
		return nil, err
	}
	request := &admissionv1.AdmissionRequest{
		UID: "1", Kind: metav1.GroupVersionKind(gvk), Name: object.GetName(), Namespace: object.GetNamespace(), Operation: admissionv1.Create,
	}
	if request.Object, err = raw(object, gvk.GroupVersion().String(), gvk.Kind); err != nil {
		return nil, err
	}
	if old != nil {
		request.Operation = admissionv1.Update
		if request.OldObject, err = raw(old, gvk.GroupVersion().String(), gvk.Kind); err != nil {
			return nil, err
		}
	}
	return json.Marshal(admissionv1.AdmissionReview{
		TypeMeta: metav1.TypeMeta{APIVersion: admissionv1.SchemeGroupVersion.String(), Kind: "AdmissionReview"}, Request: request,
	})
}

// raw writes an object with its kind, which clients leave out of what they read.
func raw(o client.Object, version, kind string) (runtime.RawExtension, error) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err != nil {
		return runtime.RawExtension{}, err
	}
	fields["apiVersion"], fields["kind"] = version, kind
	data, err := json.Marshal(fields)
	return runtime.RawExtension{Raw: data}, err
}
