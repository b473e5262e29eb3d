package plan

import (
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/cluster/scaledown"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/words"
)

// leavingNode is a node that is being removed, or that is losing its role as a broker.
type leavingNode struct {
	id int32
	// pool of the node; empty if it is not known.
	pool string
	// broker reports that the node may be registered with Kafka.
	broker bool
	// staysController reports that the node only loses its role as a broker.
	staysController bool
}

// findLeaving finds the nodes that still have objects but are no longer in their pool's status, and the controllers that
// have lost the broker role but still run as brokers.
func (s *State) findLeaving(out *layout, current map[int32]bool) {
	for _, n := range out.pools {
		for _, id := range s.idsInUse(n.pool) {
			if current[id] {
				continue
			}
			pod := nodepool.PodName(s.Kafka.Name, n.pool.Name, id)
			broker := true
			if cm := s.ConfigMaps[pod]; cm != nil {
				broker = cm.Labels[apiv1.LabelBrokerRole] != "false"
			} else if p := s.Pods[pod]; p != nil {
				broker = p.Labels[apiv1.LabelBrokerRole] != "false"
			}
			out.leaving[id] = leavingNode{id: id, pool: n.pool.Name, broker: broker}
		}
		if n.broker || n.wasBroker {
			continue
		}
		for _, id := range n.Desired {
			if broker, _ := s.runsAsBroker(nodepool.PodName(s.Kafka.Name, n.pool.Name, id)); broker {
				out.leaving[id] = leavingNode{id: id, pool: n.pool.Name, broker: true, staysController: true}
			}
		}
	}
}

// findUnknownBrokers finds brokers that are registered with Kafka, but are no longer brokers in
// Kubernetes.
func (s *State) findUnknownBrokers(out *layout, current map[int32]bool, known observed.Registration) {
	controllers := map[int32]string{}
	for _, n := range out.pools {
		if n.broker || n.wasBroker {
			continue
		}
		for _, id := range n.Desired {
			controllers[id] = n.pool.Name
		}
	}
	pods := s.guardedPods()
	for _, b := range known.Brokers {
		if _, found := out.leaving[b.ID]; found {
			continue
		}
		pool, isController := controllers[b.ID]
		_, hasPod := pods[b.ID]
		if isController || b.Fenced && !current[b.ID] && !hasPod {
			out.leaving[b.ID] = leavingNode{id: b.ID, pool: pool, broker: true, staysController: isController}
		}
	}
}

func (l layout) leavingBrokers() []int32 {
	var ids []int32
	for id, n := range l.leaving {
		if n.broker {
			ids = append(ids, id)
		}
	}
	return slices.Sorted(slices.Values(ids))
}

// poolsToRestore returns the leaving brokers whose removal must be undone because they have replicas, as a map from ID to pool
// name. A node whose pool is not known is left out.
func (l layout) poolsToRestore(d scaledown.Removal) map[int32]string {
	back := map[int32]string{}
	for _, v := range d.Restore {
		if pool := l.leaving[v.ID].pool; pool != "" {
			back[v.ID] = pool
		}
	}
	return back
}

// brokersToRemove returns the brokers that are to be removed, and the brokers that are to lose the broker role. Neither change
// is recorded in the pools' statuses yet.
func (l layout) brokersToRemove(s *State) (removing, losing []int32) {
	for _, n := range l.pools {
		for _, id := range n.Removed {
			broker, running := s.runsAsBroker(nodepool.PodName(s.Kafka.Name, n.pool.Name, id))
			if broker || !running && (n.wasBroker || n.broker) {
				removing = append(removing, id)
			}
		}
		losing = append(losing, n.UsedToBeBroker...)
	}
	slices.Sort(removing)
	slices.Sort(losing)
	return removing, losing
}

// deletions are the changes that delete a node's remaining objects; none while it has a pod.
func (l leavingNode) deletions(s *State) []Change {
	pod := nodepool.PodName(s.Kafka.Name, l.pool, l.id)
	if l.staysController || s.Pool(l.pool) == nil || s.Pods[pod] != nil {
		return nil
	}
	var changes []Change
	add := func(o client.Object) {
		changes = append(changes, Change{Verb: Remove, Object: o, Reason: "its node is gone"})
	}
	for _, r := range s.revisionsOf(pod) {
		add(r)
	}
	if cm := s.ConfigMaps[pod]; cm != nil {
		add(cm)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Claims)) {
		if claim := s.Claims[name]; l.deletes(s, claim) {
			add(claim)
		}
	}
	return changes
}

// deletes reports whether a PVC is deleted with the node.
func (l leavingNode) deletes(s *State, claim *corev1.PersistentVolumeClaim) bool {
	id, ok := nodeIDOf(claim, s.Kafka.Name, l.pool)
	isOfNode := ok && id == l.id && claim.Labels[apiv1.LabelPoolName] == l.pool
	return isOfNode && claim.DeletionTimestamp == nil && s.isDeletedWithNode(claim) && !s.outlivesNode(claim)
}

// Deletions returns the changes that delete the remaining objects of removed nodes, grouped by node. A broker is included
// only once it is unregistered. unregistered lists the brokers that this reconciliation has just unregistered.
func (p *Plan) Deletions(s *State, unregistered []int32) [][]Change {
	ids := map[int32]bool{}
	for _, id := range slices.Concat(p.Departure.Gone, unregistered) {
		ids[id] = true
	}
	for id, l := range p.layout.leaving {
		if !l.broker {
			ids[id] = true
		}
	}
	deletions := make([][]Change, 0, len(ids))
	for _, id := range slices.Sorted(maps.Keys(ids)) {
		deletions = append(deletions, p.layout.leaving[id].deletions(s))
	}
	return deletions
}

// PoolOf names the pool of a leaving node; empty if it is not known.
func (p *Plan) PoolOf(leaving int32) string { return p.layout.leaving[leaving].pool }

// keptClaims returns the changes that protect the PVCs of removed nodes from being deleted, either with their Kafka or by
// the operator. This is needed because a user may set deleteClaim: false in the same change as the scale-down.
func (p *Plan) keptClaims(s *State) []Change {
	nodes := map[string]bool{}
	for _, m := range p.Nodes {
		nodes[m.Pod] = true
	}
	var changes []Change
	for _, name := range slices.Sorted(maps.Keys(s.Claims)) {
		claim := s.Claims[name]
		if nodes[claim.Labels[apiv1.LabelPodName]] || !s.isDeletedWithNode(claim) || !s.outlivesNode(claim) {
			continue
		}
		desired := claim.DeepCopy()
		desired.OwnerReferences = nil
		metav1.SetMetaDataAnnotation(&desired.ObjectMeta, apiv1.AnnotationDeleteClaim, "false")
		if kept, why := brokerpod.ClaimChange(claim, desired); kept != nil {
			changes = append(changes, Change{Verb: Patch, Object: kept, Live: claim, Reason: fmt.Sprint(why)})
		}
	}
	return changes
}

// isDeletedWithNode reports whether a PVC is deleted with its node, which is the case if the Kafka owns the PVC.
func (s *State) isDeletedWithNode(claim *corev1.PersistentVolumeClaim) bool {
	for _, o := range claim.OwnerReferences {
		if o.UID == s.Kafka.UID {
			return true
		}
	}
	return false
}

// outlivesNode reports whether a PVC's pool has deleteClaim: false. It reads the pool, because the PVC's owner reference may
// not reflect that setting yet.
func (s *State) outlivesNode(claim *corev1.PersistentVolumeClaim) bool {
	pool := s.Pool(claim.Labels[apiv1.LabelPoolName])
	if pool == nil {
		return false
	}
	id, ok := nodeIDOf(claim, s.Kafka.Name, pool.Name)
	node := nodepool.Node{ID: id, Pod: nodepool.PodName(s.Kafka.Name, pool.Name, id)}
	return ok && slices.ContainsFunc(brokerconfig.Volumes(pool, node), func(v brokerconfig.Volume) bool {
		return v.ClaimName == claim.Name && !v.DeleteClaim
	})
}

// releaseLastBrokers completes the removal of a cluster's last brokers without Kafka: if no broker runs
// or is desired, none can answer or unregister them.
func (p *Plan) releaseLastBrokers(s *State) {
	for _, m := range p.Nodes {
		if m.Broker {
			return
		}
	}
	for _, pod := range s.Pods {
		if pod.Labels[apiv1.LabelBrokerRole] == "true" {
			return
		}
	}
	for _, v := range p.Departure.Wait {
		p.Departure.Gone = append(p.Departure.Gone, v.ID)
	}
	p.Departure.Wait = nil
}

// removesNodes reports whether any node has to be removed, or to lose its role as a broker.
func (p *Plan) removesNodes() bool {
	for _, n := range p.layout.pools {
		if len(n.Removed)+len(n.UsedToBeBroker) > 0 {
			return true
		}
	}
	return false
}

// heldMessageFor says why brokers are not removed yet, and who has to move their replicas. It is empty if no removal waits.
func heldMessageFor(kafka *apiv1.Kafka, guard scaledown.Decision, nobodyMoves bool) string {
	switch {
	case !autorebalance.Enabled(kafka, apiv1.ModeRemoveBrokers):
		return guard.Message(scaledown.MovesUser)
	case nobodyMoves:
		return guard.Message(scaledown.MovesNobody)
	}
	return guard.Message(scaledown.MovesSluice)
}

// chosenForRemoval returns a warning if the pool's annotation strimzi.io/remove-node-ids lists existing nodes although no
// scale-down is in progress. The annotation may be left over from an earlier scale-down, and would then apply to newer nodes
// with the same IDs.
func (n poolNodes) chosenForRemoval() string {
	listed, err := nodepool.ParseIDs(n.pool.Annotations[apiv1.AnnotationRemoveNodeIDs])
	if err != nil || len(n.Removed) > 0 {
		return ""
	}
	var ids []string
	for _, id := range n.Current {
		if listed.Contains(id) {
			ids = append(ids, fmt.Sprint(id))
		}
	}
	if len(ids) == 0 {
		return ""
	}
	return fmt.Sprintf("the annotation %s is still set: the next scale-down removes these nodes first: %s. If it was for an earlier scale-down, remove it: %s",
		apiv1.AnnotationRemoveNodeIDs, words.List(ids, words.Few),
		words.Kubectl("annotate", "kafkanodepool", []string{n.pool.Name}, n.pool.Namespace, apiv1.AnnotationRemoveNodeIDs+"-"))
}

// removalWaits says which rebalance the removal of empty brokers waits for; empty if it waits for none.
func (p *Plan) removalWaits() string {
	if p.Rebalance.RemovalWaits == "" || len(p.ScaleDown.Held) > 0 || !p.removesNodes() {
		return ""
	}
	return "brokers are empty and are removed soon: " + p.Rebalance.RemovalWaits
}
