package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// offlineLogDirs names the log directories that brokers stopped using after an error, and their disks. A broker with another
// directory keeps running without the replicas in the failed directory, and uses that directory again only after a restart
// (LogManager.handleLogDirFailure in Kafka).
func (p *Plan) offlineLogDirs(observation observed.Cluster) string {
	var offline []string
	for _, m := range p.Nodes {
		dirs, _ := observation.LogDirs[m.ID].Get()
		for _, d := range dirs {
			if d.Offline {
				offline = append(offline, fmt.Sprintf("%s of pod %s%s", d.Path, m.Pod, diskOf(m, d.Path)))
			}
		}
	}
	if len(offline) == 0 {
		return ""
	}
	return fmt.Sprintf("these log directories are offline after a disk error, and so are the replicas in them: %s. The pod's log names the error. "+
		"Repair the disk, then annotate the pod with %s: \"true\" to restart it", words.List(offline, words.Few), apiv1.AnnotationManualRollingUpdate)
}

// diskOf names the PVC of a log directory in parentheses; empty if the directory has no PVC.
func diskOf(m Node, logDir string) string {
	for _, v := range brokerconfig.Volumes(m.pool, m.Node) {
		if v.LogDir == logDir && v.ClaimName != "" {
			return " (PersistentVolumeClaim " + v.ClaimName + ")"
		}
	}
	return ""
}

// keptClasses describes the PVCs whose storage class differs from the class in their pool, because Kubernetes cannot change
// the class of a PVC. A pool that names no class is skipped: its PVCs have the class that was the default when they were
// created.
func (p *Plan) keptClasses(s *State) string {
	var kept, unbound []string
	var advice string
	for _, m := range p.Nodes {
		for _, c := range m.claims {
			live := s.Claims[c.Name]
			if live == nil || c.Spec.StorageClassName == nil {
				continue
			}
			has := ptr.Deref(live.Spec.StorageClassName, "")
			claim := fmt.Sprintf("%s (%s instead of %s)", c.Name, cmp.Or(has, "none"), *c.Spec.StorageClassName)
			switch {
			case has == *c.Spec.StorageClassName:
			case s.isPending(c.Name):
				unbound = append(unbound, claim)
			default:
				kept = append(kept, claim)
				if advice == "" || nodepool.HasControllers(m.pool) {
					advice = "in KafkaNodePool " + m.pool.Name + ", " + nodepool.AdviceForOtherDisks(m.pool)
				}
			}
		}
	}
	var messages []string
	if len(kept) > 0 {
		messages = append(messages, fmt.Sprintf("the storage class of existing disks cannot change. These PersistentVolumeClaims keep theirs: %s. Only nodes and volumes "+
			"that are added get the new class; %s", words.List(kept, words.Few), advice))
	}
	if len(unbound) > 0 {
		messages = append(messages, fmt.Sprintf("these PersistentVolumeClaims have no disk yet, and their storage class is not that of their KafkaNodePool: %s. "+
			"Delete them, then their pods: both are created again", words.List(unbound, words.Few)))
	}
	return strings.Join(messages, ". ")
}

// returnedClaims returns the old PVCs that a node would mount again after a restart, because their volumes were removed from
// its pool and later added back. In between, the broker may have recreated the partitions of these disks on its other disks,
// and Kafka does not start with two copies of a partition (LogManager.loadLog; observed with 4.3.2).
func (s *State) returnedClaims(m *Node) []string {
	var names []string
	for _, c := range m.claims {
		live := s.Claims[c.Name]
		if live != nil && live.Annotations[apiv1.AnnotationVolumeRemoved] == "true" && !slices.Contains(claimNames(s.Pods[m.Pod]), c.Name) {
			names = append(names, c.Name)
		}
	}
	return names
}

// claimNames returns the names of the PVCs that a pod mounts.
func claimNames(pod *corev1.Pod) []string {
	if pod == nil {
		return nil
	}
	var names []string
	for _, v := range pod.Spec.Volumes {
		if v.PersistentVolumeClaim != nil {
			names = append(names, v.PersistentVolumeClaim.ClaimName)
		}
	}
	return names
}

// returnedDisks returns a warning about the nodes that are not restarted because they would mount the old PVC of a volume that
// was removed and added back.
func (p *Plan) returnedDisks() string {
	var claims, pods []string
	for _, m := range p.Nodes {
		if len(m.returnedClaims) > 0 {
			claims, pods = append(claims, m.returnedClaims...), append(pods, m.Pod)
		}
	}
	if len(pods) == 0 {
		return ""
	}
	return fmt.Sprintf("these PersistentVolumeClaims date from before their volume was removed: %s. Kafka does not start with two copies of a partition, "+
		"so these pods are not changed: %s. To start with an empty volume, delete the claims or give the volume another id", words.List(claims, words.Few), words.List(pods, words.Few))
}

// terminatingClaims returns the PVCs of a running pod that are being deleted. Kubernetes removes them as soon as no pod uses
// them.
func (s *State) terminatingClaims(pod *corev1.Pod) []string {
	if !IsLive(pod) {
		return nil
	}
	var names []string
	for _, name := range claimNames(pod) {
		if claim := s.Claims[name]; claim != nil && claim.DeletionTimestamp != nil {
			names = append(names, name)
		}
	}
	return names
}

// terminatingDisks says which nodes are not restarted because that would delete their disks.
func (p *Plan) terminatingDisks(s *State) string {
	var claims, pods []string
	for _, m := range p.Nodes {
		if names := s.terminatingClaims(s.Pods[m.Pod]); len(names) > 0 {
			claims, pods = append(claims, names...), append(pods, m.Pod)
		}
	}
	if len(pods) == 0 {
		return ""
	}
	return fmt.Sprintf("these PersistentVolumeClaims were deleted, and their data is lost when their pods stop: %s. These pods are therefore not restarted: %s. "+
		"To keep the data, set persistentVolumeReclaimPolicy: Retain on the PersistentVolumes. To get empty disks, delete the pods one by one "+
		"once other nodes have all of the data", words.List(claims, words.Few), words.List(pods, words.Few))
}

// otherClustersDisks names the PVCs that are annotated with the ID of another Kafka cluster. Their pods are created anyway,
// because Kafka compares the IDs itself, and the annotation may be wrong.
func (p *Plan) otherClustersDisks(s *State) string {
	var names []string
	for _, m := range p.Nodes {
		for _, c := range m.claims {
			id := ""
			if live := s.Claims[c.Name]; live != nil {
				id = live.Annotations[apiv1.AnnotationClusterID]
			}
			if id != "" && s.Kafka.Status.ClusterID != "" && id != s.Kafka.Status.ClusterID {
				names = append(names, c.Name)
			}
		}
	}
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("these PersistentVolumeClaims were kept from another Kafka cluster, and Kafka does not start on their disks: %s. "+
		"Delete each of them with its pod for an empty disk", words.List(names, words.Few))
}

// Admission does not let a pool drop a volume that holds replicas. If the volume was dropped while admission was off, the
// brokers keep the volume until it is empty.

// volumesInUse lists the volumes that were removed from a broker's pool, so that a restart would unmount them, although they
// hold or may hold replicas. Kafka would replace these replicas with empty ones, even if there is no other copy.
func (s *State) volumesInUse(m *Node, observation observed.Cluster) []string {
	pod := s.Pods[m.Pod]
	if !IsLive(pod) || pod.Labels[apiv1.LabelBrokerRole] != "true" || s.Kafka.Annotations[apiv1.AnnotationSkipScaleDownCheck] == "true" {
		return nil
	}
	var kept []string
	next := brokerconfig.Volumes(m.pool, m.Node)
	for _, mount := range brokerpod.KafkaContainer(pod).VolumeMounts {
		dir, claim := brokerconfig.LogDirAt(mount.MountPath, m.ID), claimNameOf(pod, mount.Name)
		stays := func(v brokerconfig.Volume) bool { return v.LogDir == dir && v.ClaimName == claim }
		if dir == "" || s.isPending(claim) || slices.ContainsFunc(next, stays) {
			continue
		}
		if holds := replicasIn(dir, m.ID, observation); holds != "" {
			kept = append(kept, fmt.Sprintf("%s of broker %d (%s)", mount.Name, m.ID, holds))
		}
	}
	return kept
}

// claimNameOf returns the name of the PVC behind a pod's volume; empty if the volume has no PVC.
func claimNameOf(pod *corev1.Pod, volume string) string {
	for _, v := range pod.Spec.Volumes {
		if v.Name == volume && v.PersistentVolumeClaim != nil {
			return v.PersistentVolumeClaim.ClaimName
		}
	}
	return ""
}

// isPending reports whether a PVC is not bound yet, and thus holds no data.
func (s *State) isPending(claim string) bool {
	c := s.Claims[claim]
	return c != nil && c.Status.Phase == corev1.ClaimPending
}

// replicasIn describes the replicas in a log directory; empty if there are none. The contents of a failed disk are unknown,
// so it counts as empty only if every partition of its broker has an in-sync replica on another broker.
func replicasIn(dir string, broker int32, observation observed.Cluster) string {
	dirs, ok := observation.LogDirs[broker].Get()
	if !ok {
		if hasReplicasElsewhere(broker, observation) {
			return ""
		}
		return "its broker does not report what it holds"
	}
	i := slices.IndexFunc(dirs, func(d observed.LogDir) bool { return strings.TrimSuffix(d.Path, "/") == dir })
	switch {
	case i < 0:
		return ""
	case dirs[i].Offline && !hasReplicasElsewhere(broker, observation):
		return "it is offline, and may hold the only replicas in sync"
	case dirs[i].Replicas > 0:
		return fmt.Sprintf("replicas: %d", dirs[i].Replicas)
	}
	return ""
}

// hasReplicasElsewhere reports whether every partition of a broker has an in-sync replica on another broker.
func hasReplicasElsewhere(broker int32, observation observed.Cluster) bool {
	partitions, ok := observation.Partitions.Get()
	return ok && !slices.ContainsFunc(partitions, func(p observed.Partition) bool {
		return slices.Contains(p.Replicas, broker) && !slices.ContainsFunc(p.InSync, func(id int32) bool { return id != broker })
	})
}

// volumesInUse says which brokers are not changed because they would lose volumes.
func (p *Plan) volumesInUse(s *State, observation observed.Cluster) string {
	var kept []string
	for i := range p.Nodes {
		kept = append(kept, s.volumesInUse(&p.Nodes[i], observation)...)
	}
	if len(kept) == 0 {
		return ""
	}
	return fmt.Sprintf("node pools no longer list volumes that hold replicas, which would be lost: %s. These brokers keep their volumes and are not restarted. "+
		"Put the volumes back, and empty them first with a KafkaRebalance of mode %s. To lose the replicas, annotate the Kafka with %s: \"true\"",
		words.List(kept, words.Few), apiv1.ModeRemoveDisks, apiv1.AnnotationSkipScaleDownCheck)
}

// removedVolumes returns the changes that annotate each mounted PVC with whether the next restart removes its volume from the
// pod. returnedClaims reads that annotation if the volume is added back later.
func (p *Plan) removedVolumes(s *State) []Change {
	var changes []Change
	for _, m := range p.Nodes {
		pod := s.Pods[m.Pod]
		if m.Next.Pod == nil || !IsLive(pod) {
			continue
		}
		next := claimNames(m.Next.Pod)
		for _, name := range claimNames(pod) {
			claim := s.Claims[name]
			if claim == nil || claim.Status.Phase == corev1.ClaimPending {
				continue // nothing was ever written to it
			}
			removed := !slices.Contains(next, name)
			if removed == (claim.Annotations[apiv1.AnnotationVolumeRemoved] == "true") {
				continue
			}
			changed := claim.DeepCopy()
			metav1.SetMetaDataAnnotation(&changed.ObjectMeta, apiv1.AnnotationVolumeRemoved, strconv.FormatBool(removed))
			changes = append(changes, Change{Verb: Patch, Object: changed, Live: claim, Reason: "its volume is removed from the node, or no longer removed"})
		}
	}
	return changes
}
