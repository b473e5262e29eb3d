package harness

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// CreateBrokerPod creates a broker pod for a Kafka whose brokers are local processes on loopback, because the operator connects
// only to the addresses of pods. The API server shows the pod as running.
func CreateBrokerPod(ctx context.Context, c client.Client, namespace, kafka string) error {
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: kafka + "-brokers-0", Labels: map[string]string{
			// The label strimzi.io/pod-name is omitted, because the pod needs no templated volumes.
			apiv1.LabelCluster: kafka, apiv1.LabelKind: apiv1.KindKafka, apiv1.LabelComponentType: apiv1.ComponentKafka,
		}},
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "kafka", Image: "none"}}},
	}
	if err := c.Create(ctx, pod); err != nil {
		return fmt.Errorf("making the pod of the brokers of %s: %w", kafka, err)
	}
	err := EditStatus(ctx, c, pod, func() {
		pod.Status.Phase, pod.Status.PodIP, pod.Status.PodIPs = corev1.PodRunning, "127.0.0.1", []corev1.PodIP{{IP: "127.0.0.1"}}
	})
	if err != nil {
		return fmt.Errorf("having the pod of the brokers of %s run: %w", kafka, err)
	}
	return nil
}
