package status

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/cluster/stuckpod"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file finds the pods of a Kafka that are down or missing, and groups them by cause, such as a failed Kubernetes Node (a
// "machine"), an unbound PVC or a finalizer.

// downPod is a pod that is not ready, or that is terminating.
type downPod struct {
	*corev1.Pod
	machine machine
}

// kafkaPods holds the pods of a Kafka that are down or missing, and the objects that may explain why.
type kafkaPods struct {
	wereRead bool
	down     []downPod
	// missing are the names of the pods that the node pools list, but that do not exist.
	missing        []string
	podSetErrors   []Item
	pvcs           map[string]*corev1.PersistentVolumeClaim
	storageClasses observed.Value[[]storagev1.StorageClass]
}

func isDown(pod *corev1.Pod) bool { return pod.DeletionTimestamp != nil || !conditions.PodReady(pod) }

// queryByKafkaNodeLabels returns the query for the pods, PVCs or Services of this cluster's brokers and controllers. Strimzi and
// Sluice use the same labels for these objects.
func (c *cluster) queryByKafkaNodeLabels(resource string) Query {
	return Query{Resource: resource, Namespace: c.namespace, Labels: map[string]string{apiv1.LabelCluster: c.name, apiv1.LabelName: c.name + "-kafka"}}
}

// readPods finds the pods that are down or missing. It does so even if the Kafka's status says Ready, because the operator may be
// down or minutes behind.
func (c *cluster) readPods(ctx context.Context, r *reader) {
	// For a Kafka that is known to be ready, a failure to read the pods is not worth reporting.
	if c.isReady() && !c.isKafkaStatusStale() {
		r = r.ignoringFailures()
	}
	var pods corev1.PodList
	if c.pods.wereRead = r.list(ctx, c.queryByKafkaNodeLabels("pods"), &pods); !c.pods.wereRead {
		return
	}
	for _, pool := range c.Pools {
		for _, id := range nodepool.ValidIDs(pool.Status.NodeIDs) {
			name := nodepool.PodName(c.name, pool.Name, id)
			if !slices.ContainsFunc(pods.Items, func(pod corev1.Pod) bool { return pod.Name == name }) {
				c.pods.missing = append(c.pods.missing, name)
			}
		}
	}
	if slices.ContainsFunc(pods.Items, func(pod corev1.Pod) bool { return pod.Spec.NodeName == "" }) {
		c.readPVCs(ctx, r)
	}
	c.pods.down = readDownPods(ctx, r, pods.Items, c.pods.pvcs)
}

// readDownPods returns the pods that are down, and reads the Node of each. pvcs holds the namespace's PVCs by name, and may be
// nil.
func readDownPods(ctx context.Context, r *reader, pods []corev1.Pod, pvcs map[string]*corev1.PersistentVolumeClaim) (all []downPod) {
	var down []*corev1.Pod
	for i := range pods {
		if isDown(&pods[i]) {
			down = append(down, &pods[i])
		}
	}
	machines := observed.MapConcurrently(down, func(pod *corev1.Pod) machine {
		return readMachine(ctx, r.ignoringFailures(), pod, stuckpod.PVCs(pod, pvcs))
	})
	for _, pod := range down {
		all = append(all, downPod{pod, machines[pod]})
	}
	return all
}

// cause is a reason why pods are down. groupByCause appends the names of the affected pods to its message.
type cause struct {
	Item
	// key identifies the cause, for example "Node/worker-1". Pods with the same key are reported together. An empty key means
	// that no cause was found.
	key string
}

// groupByCause groups the pods by cause. It returns one Item for each cause, and the pods for which causeOf finds no cause.
func groupByCause(pods []downPod, causeOf func(downPod) cause) (items []Item, unexplained []downPod) {
	var causes []cause
	podNamesByCause := map[string][]string{}
	for _, pod := range pods {
		podCause := causeOf(pod)
		switch {
		case podCause.key == "":
			unexplained = append(unexplained, pod)
			continue
		case podNamesByCause[podCause.key] == nil:
			causes = append(causes, podCause)
		}
		podNamesByCause[podCause.key] = append(podNamesByCause[podCause.key], pod.Name)
	}
	for _, podCause := range causes {
		podCause.Pods = podNamesByCause[podCause.key]
		podCause.Message += ". This affects " + words.NounWithNames("pod", podCause.Pods, words.DefaultListLimit)
		items = append(items, podCause.Item)
	}
	return items, unexplained
}

// addPodDownCauses adds to the report why the Kafka's pods are down, and stores the pods without a known cause in
// c.unexplainedPods.
func (c *cluster) addPodDownCauses(r *ClusterReport) {
	r.PodDownCauses, c.unexplainedPods = groupByCause(c.pods.down, c.causeOf)
	missing := slices.DeleteFunc(slices.Clone(c.pods.missing), c.awaitsLoadBalancer)
	for _, item := range c.pods.podSetErrors {
		r.PodDownCauses = append(r.PodDownCauses, item)
		missing = slices.DeleteFunc(missing, func(pod string) bool { return slices.Contains(item.Pods, pod) })
	}
	r.allDownPodsHaveACause = len(c.unexplainedPods)+len(missing) == 0 && len(c.pods.down)+len(c.pods.missing) > 0
	if c.isKafkaStatusStale() && c.isOperatorDown() && len(c.unexplainedPods)+len(missing) > 0 {
		r.PodDownCauses = append(r.PodDownCauses, c.unexplainedPodsItem(missing))
	}
}

func (c *cluster) causeOf(pod downPod) cause {
	linkToGuides := c.runBy() == runBySluice // the recovery guide covers only pods that Sluice runs
	if found := c.machineCause(pod, c.podsReadAt, linkToGuides); found.key != "" {
		return found
	}
	if isStuckTerminating(pod.Pod, c.podsReadAt) && len(pod.Finalizers) > 0 {
		item := c.deletionItem("Pod", pod)
		return cause{Item: item, key: item.Object}
	}
	return c.volumeCause(pod)
}

// maxPodRemovalTime is how long a working kubelet may take to remove a terminating pod after its grace period has ended.
const maxPodRemovalTime = time.Minute

func isStuckTerminating(pod *corev1.Pod, now time.Time) bool {
	return pod.DeletionTimestamp != nil && now.Sub(pod.DeletionTimestamp.Time) > maxPodRemovalTime
}

// unexplainedPodsItem returns a report entry that lists the pods that are missing or down without a known cause. Normally the Kafka's
// PodsNotReady condition says this, but the operator cannot write that condition while it is down itself.
func (c *cluster) unexplainedPodsItem(missing []string) Item {
	item := Item{Reason: reasonPodsNotReady, Next: c.stepsToInspectPod()}
	var states []string
	for _, name := range missing {
		item.Pods = append(item.Pods, name)
		states = append(states, name+" (missing)")
	}
	for _, pod := range c.unexplainedPods {
		item.Pods = append(item.Pods, pod.Name)
		states = append(states, pod.Name)
	}
	item.Message = "No pod is created or replaced while the operator is down, and these pods are not ready: " + words.List(states, words.DefaultListLimit)
	return item
}

// stepsToInspectPod returns a suggested kubectl command that inspects the first pod that is down without a known cause.
func (c *cluster) stepsToInspectPod() []Step {
	if len(c.unexplainedPods) == 0 {
		return nil
	}
	pod := c.unexplainedPods[0]
	for _, container := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if !container.Ready && container.LastTerminationState.Terminated != nil {
			return []Step{c.step("Read the log of the container that ended:", "logs", "", pod.Name, "-c", container.Name, "--previous", "--tail=20")}
		}
	}
	return []Step{c.step("If the problem persists, read the Events of the pod:", "describe", "pod", pod.Name)}
}

// stepsToDescribePods returns a command that describes those of the pods that exist, or the Kafka if none does.
func (c *cluster) stepsToDescribePods(advice string, pods ...string) []Step {
	existing := slices.DeleteFunc(slices.Clone(pods), func(pod string) bool { return slices.Contains(c.pods.missing, pod) })
	if len(existing) == 0 {
		advice = "Pod " + pods[0] + " does not exist. If this lasts, check that " + c.runBy() + " is running, and read the conditions of the Kafka:"
		return []Step{c.step(advice, "describe", "kafka", c.name)}
	}
	return []Step{c.step(advice, "describe", "pod", existing[0], existing[1:]...)}
}

func (p kafkaPods) isDownOrMissing(name string) bool {
	return slices.Contains(p.missing, name) || slices.ContainsFunc(p.down, func(pod downPod) bool { return pod.Name == name })
}
