package plan

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/emptydisks"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// metadataVolume returns the name of the volume that holds a node's metadata log. The name comes from the node's
// configuration file or, if the node is being restored from its disks, from the annotation of a PVC.
func (s *State) metadataVolume(pool *apiv1.KafkaNodePool, node nodepool.Node) string {
	if name := brokerconfig.MetadataVolume(s.optionsOf(node.Pod)); name != "" {
		return name
	}
	for _, v := range brokerconfig.Volumes(pool, node) {
		if c := s.Claims[v.ClaimName]; c != nil && c.Annotations[apiv1.AnnotationMetadataLog] == "true" {
			return v.Name
		}
	}
	return ""
}

// metadataVolumes are the IDs of the JBOD volumes on which each pool's nodes have their metadata
// logs, by the pool's name.
func (p *Plan) metadataVolumes() map[string][]int64 {
	all := map[string][]int64{}
	for _, m := range p.Nodes {
		if m.pool.Spec.Storage == nil || m.pool.Spec.Storage.Type != apiv1.StorageJBOD {
			continue
		}
		for _, v := range brokerconfig.Volumes(m.pool, m.Node) {
			if v.Metadata && v.Name == m.MetadataVolume && !slices.Contains(all[m.Pool], v.ID) {
				all[m.Pool] = append(all[m.Pool], v.ID)
			}
		}
	}
	return all
}

// keptMetadataLogs returns a warning about the nodes whose metadata log is not on the volume that has kraftMetadata: shared.
// Sluice never moves an existing metadata log. The result is empty if there are no such nodes.
func (p *Plan) keptMetadataLogs() string {
	var messages []string
	for _, m := range p.Nodes {
		volumes := brokerconfig.Volumes(m.pool, m.Node)
		desired := slices.IndexFunc(volumes, func(v brokerconfig.Volume) bool { return v.Shared })
		is := slices.IndexFunc(volumes, func(v brokerconfig.Volume) bool { return v.Metadata })
		if desired >= 0 && !volumes[is].Shared {
			messages = append(messages, fmt.Sprintf("KafkaNodePool %s: the metadata log of node %d stays on volume %d because Kafka does not start after it is moved: "+
				"remove kraftMetadata from volume %d", m.Pool, m.ID, volumes[is].ID, volumes[desired].ID))
		}
	}
	return strings.Join(messages, "; ")
}

// findEphemeralMetadata sets losesMetadata on the controllers whose restart would lose the cluster's metadata. That is the case
// if a controller's metadata log is on an ephemeral volume and the cluster has fewer than three controllers, so that the
// remaining controllers are not a majority from which the log could be restored.
func (p *Plan) findEphemeralMetadata() {
	var ephemeral []*Node
	controllers := 0
	for i := range p.Nodes {
		m := &p.Nodes[i]
		if !m.Controller {
			continue
		}
		controllers++
		if slices.ContainsFunc(brokerconfig.Volumes(m.pool, m.Node), func(v brokerconfig.Volume) bool { return v.Metadata && v.ClaimName == "" }) {
			ephemeral = append(ephemeral, m)
		}
	}
	for _, m := range ephemeral {
		m.losesMetadata = controllers < 3
	}
}

// ephemeralMetadata says which pods are not restarted because the cluster's metadata is lost with them.
func (p *Plan) ephemeralMetadata(s *State) string {
	var names, outdated []string
	for _, m := range p.Nodes {
		if !m.losesMetadata {
			continue
		}
		names = append(names, m.Pod)
		if pod := s.Pods[m.Pod]; m.Next.Pod != nil && IsLive(pod) && brokerpod.Revision(pod) != brokerpod.Revision(m.Next.Pod) {
			outdated = append(outdated, m.Pod)
		}
	}
	if len(names) == 0 {
		return ""
	}
	message := fmt.Sprintf("the cluster's metadata is on ephemeral volumes, and all topics are lost when these pods are deleted: %s. "+
		"To keep topics, create the cluster with storage of type persistent-claim", words.List(names, words.Few))
	if len(outdated) > 0 {
		message += fmt.Sprintf(". A change needs a restart of %s, which is left to you: delete the pod to start with an empty cluster", words.List(outdated, words.Few))
	}
	return message
}

// runsControllers reports whether all controllers are ready.
func (p *Plan) runsControllers(s *State) bool {
	runs := false
	for _, m := range p.Nodes {
		if m.Controller {
			if pod := s.Pods[m.Pod]; !podIsReady(pod) {
				return false
			}
			runs = true
		}
	}
	return runs
}

// newPod returns the pod to create for a node. In a new cluster, a controller's pod is permitted to format its empty disk.
// Otherwise a controller without a metadata log waits for that permission, so that lost disks do not result in an empty
// cluster.
func (n *Node) newPod(s *State) *corev1.Pod {
	if !n.Controller || !s.isNew() {
		return n.DesiredPod
	}
	return PermitFormatting(n.DesiredPod)
}

// PermitFormatting returns a copy of a controller's pod that may format an empty disk.
func PermitFormatting(pod *corev1.Pod) *corev1.Pod {
	pod = pod.DeepCopy()
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, apiv1.AnnotationStart, "true")
	return pod
}

// ControllerPods returns the controller pods that wait for permission to format their disks, and the pods that have the
// permission but no longer need it.
func (p *Plan) ControllerPods(s *State) (waiting, done []*corev1.Pod) {
	for _, m := range p.Nodes {
		pod := s.Pods[m.Pod]
		switch {
		case !m.Controller || !IsLive(pod):
		case brokerpod.AwaitsMetadata(pod):
			waiting = append(waiting, pod)
		case podIsReady(pod) && pod.Annotations[apiv1.AnnotationStart] == "true":
			done = append(done, pod)
		}
	}
	return waiting, done
}

// awaitsFiles reports whether a pod waits before it starts Kafka, either for a metadata log or because a user has annotated it
// with sluice.dev/start=false. The user may be copying files to or from its disk.
func awaitsFiles(pod *corev1.Pod) bool {
	return IsLive(pod) && (brokerpod.AwaitsMetadata(pod) || pod.Annotations[apiv1.AnnotationStart] == "false")
}

// FormattingInput is the observed state that decides whether controllers may format their disks. The
// caller adds the quorum.
func (p *Plan) FormattingInput(s *State, observation observed.Cluster) emptydisks.Input {
	in := emptydisks.Input{
		Controllers: map[int32]emptydisks.State{}, New: s.isNew(), Ephemeral: len(s.Claims) == 0,
		Quorum: observed.Unknown[observed.Quorum](observation.Registration.Err()),
	}
	for _, m := range p.Nodes {
		if !m.Controller {
			continue
		}
		switch pod := s.Pods[m.Pod]; {
		case pod != nil && brokerpod.AwaitsMetadata(pod):
			in.Controllers[m.ID] = emptydisks.Waiting
		case podIsReady(pod):
			in.Controllers[m.ID] = emptydisks.Ready
		default:
			in.Controllers[m.ID] = emptydisks.Down
		}
	}
	return in
}

// MetadataMissing says why controllers wait instead of formatting their disks, and what to do.
func MetadataMissing(waiting []*corev1.Pod, why string) string {
	var names []string
	for _, pod := range waiting {
		names = append(names, pod.Name)
	}
	return fmt.Sprintf("these controllers have no metadata log on their disks, and wait because the cluster could lose all of its topics if they started: %s. "+
		"Controllers that have the log must run first (%s). If they cannot, restore the disks, or copy the log from another node: "+
		"see docs/guides/recovery.md under \"When controllers lost their disks\"", words.List(names, words.Few), why)
}
