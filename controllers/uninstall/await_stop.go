package uninstall

import (
	"context"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// stopTimeout is longer than the grace period of the operator's pods.
	stopTimeout      = 2 * time.Minute
	stopPollInterval = time.Second
)

// waitForOperatorToStop waits until the operator's pods have stopped. The uninstall Job then removes Sluice's finalizers from
// KafkaTopics, KafkaNodePools and KafkaRebalances, which a running operator would add again. It fails at once if the
// operator's Deployment exists and is not being deleted. That happens with tools that ignore Helm's hook annotations, and so
// run the uninstall Job when they install the chart.
func (r finalizerRemover) waitForOperatorToStop(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	for waitingFor := ""; ; {
		pod, err := r.findRunningPod(ctx)
		if err != nil || pod == "" {
			return err
		}
		if pod != waitingFor {
			waitingFor = pod
			fmt.Fprintf(r.Out, "Waiting for pod %s/%s to stop\n", r.Namespace, pod)
		}
		select {
		case <-r.Clock.After(stopPollInterval):
		case <-ctx.Done():
			return fmt.Errorf("pod %s/%s has not stopped, and would add Sluice's finalizers to the resources again: delete the pod first: %w", r.Namespace, pod, ctx.Err())
		}
	}
}

// findRunningPod returns the name of an operator pod that has not stopped yet, or "" if there is none. It fails if the operator
// is still installed.
func (r finalizerRemover) findRunningPod(ctx context.Context) (string, error) {
	deployments, pods := &appsv1.DeploymentList{}, &corev1.PodList{}
	for _, list := range []client.ObjectList{deployments, pods} {
		if err := r.client.List(ctx, list, client.InNamespace(r.Namespace), client.MatchingLabels{"app.kubernetes.io/name": "sluice"}); err != nil {
			return "", fmt.Errorf("checking that the operator in namespace %s has stopped: %w", r.Namespace, err)
		}
	}
	if i := slices.IndexFunc(deployments.Items, func(d appsv1.Deployment) bool { return d.DeletionTimestamp == nil }); i >= 0 {
		return "", fmt.Errorf("the operator is still installed (Deployment %s/%s) and needs its finalizers: uninstall it first", r.Namespace, deployments.Items[i].Name)
	}
	for _, pod := range pods.Items {
		// The deletion timestamp is the end of the grace period. After that time the pod counts as stopped, because on an
		// unreachable node it would never go away.
		if pod.DeletionTimestamp == nil || pod.DeletionTimestamp.After(r.Clock.Now()) {
			return pod.Name, nil
		}
	}
	return "", nil
}
