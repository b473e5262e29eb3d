package status

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/stuckpod"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

func (c *cluster) readPVCs(ctx context.Context, r *reader) {
	var pvcs corev1.PersistentVolumeClaimList
	// List all PVCs in the namespace, because a pod can also mount PVCs that the user has created (through templatedVolumes), and
	// those lack the cluster's labels.
	r.list(ctx, Query{Resource: "persistentvolumeclaims", Namespace: c.namespace}, &pvcs)
	c.pods.pvcs = map[string]*corev1.PersistentVolumeClaim{}
	for i := range pvcs.Items {
		c.pods.pvcs[pvcs.Items[i].Name] = &pvcs.Items[i]
	}
	var classes storagev1.StorageClassList
	if r.ignoringFailures().list(ctx, Query{Resource: "storageclasses"}, &classes) {
		c.pods.storageClasses = observed.Known(classes.Items)
	}
}

// volumeCause returns a cause if a volume keeps the pod from being scheduled, and an empty cause otherwise.
func (c *cluster) volumeCause(pod downPod) cause {
	if pvc := stuckpod.AwaitedPVC(pod.Pod, c.pods.pvcs); pvc != nil {
		return c.unboundPVCCause(pvc)
	}
	schedulerMessage := stuckpod.UnschedulableMessage(pod.Pod)
	item := Item{Reason: "VolumeNodeAffinity"}
	// The pod's local volume is on a known Node, but the scheduler cannot put the pod there.
	if m := pod.machine; m.pinnedPVC != nil && schedulerMessage != "" {
		item.Object = "Node/" + m.name
		item.Message = "only this machine has the volume of PVC " + m.pinnedPVC.Name + ", but the scheduler says: " + schedulerMessage
		item.Next = []Step{c.clusterScopedStep("Check that the machine is ready, is not cordoned, and has room:", "describe", "node", m.name)}
		return cause{Item: item, key: item.Object}
	}
	// No single Node is known, but the scheduler's message may still blame the node affinity of a bound volume. IsTiedByVolume
	// reports whether the message does, which means that the pod can run only on the Nodes that can reach the volume.
	pvcs := stuckpod.PVCs(pod.Pod, c.pods.pvcs)
	i := slices.IndexFunc(pvcs, func(pvc *corev1.PersistentVolumeClaim) bool { return pvc.Spec.VolumeName != "" })
	if i < 0 || !stuckpod.IsTiedByVolume(pod.Pod) {
		return cause{}
	}
	item.Object = "PersistentVolumeClaim/" + pvcs[i].Name
	item.Message = "the pod can run only on the machine or in the zone that has its volumes"
	if node := pvcs[i].Annotations[stuckpod.AnnotationSelectedNode]; node != "" {
		item.Message += ", and this one was created for Node " + node
	}
	item.Message += ". The scheduler says: " + schedulerMessage
	item.Next = []Step{
		c.clusterScopedStep("The node affinity names the machine or the zone:", "describe", "pv", pvcs[i].Spec.VolumeName),
		c.clusterScopedStep("Check that a Node there is ready and is not cordoned:", "get", "nodes"),
	}
	return cause{Item: item, key: item.Object}
}

// noProvisioner is the provisioner of a StorageClass whose volumes an administrator creates.
const noProvisioner = "kubernetes.io/no-provisioner"

// unboundPVCCause explains why a PVC is not bound. All unbound PVCs of one StorageClass are reported as a single cause.
func (c *cluster) unboundPVCCause(pvc *corev1.PersistentVolumeClaim) cause {
	className, classDescription := ptr.Deref(pvc.Spec.StorageClassName, ""), stuckpod.DescribeClass(pvc)
	classes, known := c.pods.storageClasses.Get()
	provisioner := pvc.Annotations[stuckpod.AnnotationProvisioner]
	var classNames []string
	for i := range classes {
		if classNames = append(classNames, classes[i].Name); classes[i].Name == className {
			provisioner = cmp.Or(provisioner, classes[i].Provisioner)
		}
	}
	item := Item{Reason: "UnboundPVC", Object: "PersistentVolumeClaim/" + pvc.Name, Since: pvc.CreationTimestamp.UTC()}
	item.Next = []Step{c.step("If this lasts, read the Events of the PVC:", "describe", "pvc", pvc.Name)}
	advice := "Create the StorageClass, or recreate the PVC with another class."
	if c.runBy() == runBySluice && pvc.Labels[apiv1.LabelCluster] == c.name { // only Sluice applies a changed class; Strimzi ignores it
		advice = "Correct the class in spec.storage of the node pool. Then delete the unbound PVCs and their pods, because a PVC keeps its class."
	}
	chooseClass := []Step{c.clusterScopedStep(advice+" To list the classes:", "get", "storageclasses")}
	var why string
	switch {
	case className == "":
		why = "it has no StorageClass, and no PersistentVolume fits it"
		item.Next = chooseClass
	case known && !slices.Contains(classNames, className):
		why = classDescription + " does not exist"
		if similar := words.QuotedWithinOneTypo(className, classNames); len(similar) > 0 {
			why += " (did you mean " + similar[0] + "?)"
		}
		item.Next = chooseClass
	case provisioner == noProvisioner:
		why = classDescription + " creates no volumes, and no free PersistentVolume fits"
		item.Next = []Step{c.clusterScopedStep("Create a PersistentVolume of this class on a machine that can run the pod. To list those that exist:",
			"get", "pv")}
	case provisioner != "":
		why = fmt.Sprintf("the driver %s of %s has not created a volume yet", provisioner, classDescription)
		item.Next[0].Advice = "If this lasts, check that the driver is running, and read the Events of the PVC:"
	default:
		why = classDescription + " has not provided a volume yet"
	}
	item.Message = "the PVC is not bound, because " + why
	return cause{Item: item, key: classDescription}
}
