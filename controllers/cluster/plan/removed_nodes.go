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
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/validation/kafkaoption"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file handles the removal of Kafka nodes. A node is first dropped from its pool's status, and is "leaving" from then on.
// Its pod is deleted, its broker is unregistered from Kafka, and finally its other objects are deleted. A node that only loses
// the broker role, and stays as a controller, also counts as leaving.
//
// Plan.ScaleDown is the decision about brokers that are not leaving yet, because they must be emptied first. Plan.Departure, of
// type scaledown.Removal, is the decision about the leaving brokers. Its list Gone has the brokers that are unregistered. Its
// list Wait has the brokers that stay registered until the operator has confirmed that they are stopped, fenced and still empty.

// leavingNode is a node that is being removed, or that is losing its role as a broker.
type leavingNode struct {
	id int32
	// pool is the name of the node's pool; empty if it is not known.
	pool string
	// broker reports that the node may be registered with Kafka.
	broker bool
	// staysController reports that the node only loses its role as a broker.
	staysController bool
}

// findLeavingNodes adds to out.leaving the nodes that still have objects although their pool's status has dropped them, and the
// controllers that have lost the broker role but still run as brokers. current has the IDs of the nodes that the pools still
// have.
func (s *State) findLeavingNodes(out *nodeAssignment, current map[int32]bool) {
	for _, poolNodes := range out.pools {
		for _, id := range s.idsWithObjects(poolNodes.pool) {
			if current[id] {
				continue
			}
			pod := nodepool.PodName(s.Kafka.Name, poolNodes.pool.Name, id)
			broker := true
			if cm := s.ConfigMaps[pod]; cm != nil {
				broker = cm.Labels[apiv1.LabelBrokerRole] != "false"
			} else if p := s.Pods[pod]; p != nil {
				broker = p.Labels[apiv1.LabelBrokerRole] != "false"
			}
			out.leaving[id] = leavingNode{id: id, pool: poolNodes.pool.Name, broker: broker}
		}
		if poolNodes.broker || poolNodes.wasBroker {
			continue
		}
		for _, id := range poolNodes.Desired {
			if broker, _ := s.runsAsBroker(nodepool.PodName(s.Kafka.Name, poolNodes.pool.Name, id)); broker {
				out.leaving[id] = leavingNode{id: id, pool: poolNodes.pool.Name, broker: true, staysController: true}
			}
		}
	}
}

// findStaleRegistrations adds to out.leaving the brokers that are still registered with Kafka although no pool has them as
// brokers. Such a node is either only a controller by now, or it is fenced and has no pod.
func (s *State) findStaleRegistrations(out *nodeAssignment, current map[int32]bool, registered observed.Registration) {
	controllers := map[int32]string{}
	for _, poolNodes := range out.pools {
		if poolNodes.broker || poolNodes.wasBroker {
			continue
		}
		for _, id := range poolNodes.Desired {
			controllers[id] = poolNodes.pool.Name
		}
	}
	pods := s.podsForScaleDown()
	for _, b := range registered.Brokers {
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

func (l nodeAssignment) leavingBrokers() []int32 {
	var ids []int32
	for id, n := range l.leaving {
		if n.broker {
			ids = append(ids, id)
		}
	}
	return slices.Sorted(slices.Values(ids))
}

// brokersToRestore returns the leaving brokers whose removal must be undone because they have replicas, as a map from ID to pool
// name. A node whose pool is not known is left out.
func (l nodeAssignment) brokersToRestore(d scaledown.Removal) map[int32]string {
	poolByID := map[int32]string{}
	for _, v := range d.Restore {
		if pool := l.leaving[v.ID].pool; pool != "" {
			poolByID[v.ID] = pool
		}
	}
	return poolByID
}

// brokersToRemove returns the brokers that are to be removed, and the brokers that are to lose the broker role. Neither change
// is recorded in the pools' statuses yet.
func (l nodeAssignment) brokersToRemove(s *State) (removing, losingRole []int32) {
	for _, poolNodes := range l.pools {
		for _, id := range poolNodes.Removed {
			broker, hasPod := s.runsAsBroker(nodepool.PodName(s.Kafka.Name, poolNodes.pool.Name, id))
			if broker || !hasPod && (poolNodes.wasBroker || poolNodes.broker) {
				removing = append(removing, id)
			}
		}
		losingRole = append(losingRole, poolNodes.LosingBrokerRole...)
	}
	slices.Sort(removing)
	slices.Sort(losingRole)
	return removing, losingRole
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
	for _, r := range s.controllerRevisionsOf(pod) {
		add(r)
	}
	if cm := s.ConfigMaps[pod]; cm != nil {
		add(cm)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Claims)) {
		if pvc := s.Claims[name]; l.shouldDeletePVC(s, pvc) {
			add(pvc)
		}
	}
	return changes
}

// shouldDeletePVC reports whether a PVC is deleted with the node.
func (l leavingNode) shouldDeletePVC(s *State, pvc *corev1.PersistentVolumeClaim) bool {
	id, ok := nodeIDOf(pvc, s.Kafka.Name, l.pool)
	isOfNode := ok && id == l.id && pvc.Labels[apiv1.LabelPoolName] == l.pool
	return isOfNode && pvc.DeletionTimestamp == nil && s.isDeletedWithNode(pvc) && !s.isRetainedByPool(pvc)
}

// Deletions returns the changes that delete the remaining objects of removed nodes, grouped by node. A broker is included
// only once it is unregistered. unregistered lists the brokers that this reconciliation has just unregistered.
func (p *Plan) Deletions(s *State, unregistered []int32) [][]Change {
	ids := slices.Concat(p.Departure.Gone, unregistered)
	for id, l := range p.nodeAssignment.leaving {
		if !l.broker {
			ids = append(ids, id)
		}
	}
	deletions := make([][]Change, 0, len(ids))
	for _, id := range brokerids.Union(ids) {
		deletions = append(deletions, p.nodeAssignment.leaving[id].deletions(s))
	}
	return deletions
}

// PoolOf names the pool of a leaving node; empty if it is not known.
func (p *Plan) PoolOf(leaving int32) string { return p.nodeAssignment.leaving[leaving].pool }

// retainPVCsOfRemovedNodes returns the patches that keep the PVCs of removed nodes if their pool has deleteClaim: false. A user
// may set that field in the same change as the scale-down. The PVCs are then still owned by the Kafka, and without the patches
// they would be deleted, either with the Kafka or by the operator.
func (p *Plan) retainPVCsOfRemovedNodes(s *State) []Change {
	nodes := map[string]bool{}
	for _, n := range p.Nodes {
		nodes[n.Pod] = true
	}
	var changes []Change
	for _, name := range slices.Sorted(maps.Keys(s.Claims)) {
		pvc := s.Claims[name]
		if nodes[pvc.Labels[apiv1.LabelPodName]] || !s.isDeletedWithNode(pvc) || !s.isRetainedByPool(pvc) {
			continue
		}
		desired := pvc.DeepCopy()
		desired.OwnerReferences = nil
		metav1.SetMetaDataAnnotation(&desired.ObjectMeta, apiv1.AnnotationDeleteClaim, "false")
		if patched, why := brokerpod.UpdatedPVC(pvc, desired); patched != nil {
			changes = append(changes, Change{Verb: Patch, Object: patched, Live: pvc, Reason: fmt.Sprint(why)})
		}
	}
	return changes
}

// isDeletedWithNode reports whether a PVC is deleted with its node, which is the case if the Kafka owns the PVC.
func (s *State) isDeletedWithNode(pvc *corev1.PersistentVolumeClaim) bool {
	return slices.ContainsFunc(pvc.OwnerReferences, func(o metav1.OwnerReference) bool { return o.UID == s.Kafka.UID })
}

// isRetainedByPool reports whether a PVC's pool has deleteClaim: false. It reads the pool, because the PVC's owner reference may
// not reflect that setting yet.
func (s *State) isRetainedByPool(pvc *corev1.PersistentVolumeClaim) bool {
	pool := s.Pool(pvc.Labels[apiv1.LabelPoolName])
	if pool == nil {
		return false
	}
	id, ok := nodeIDOf(pvc, s.Kafka.Name, pool.Name)
	node := nodepool.Node{ID: id, Pod: nodepool.PodName(s.Kafka.Name, pool.Name, id)}
	return ok && slices.ContainsFunc(brokerconfig.Volumes(pool, node), func(v brokerconfig.Volume) bool {
		return v.ClaimName == pvc.Name && !v.DeleteClaim
	})
}

// finishRemovingLastBrokers treats all leaving brokers that wait for Kafka as gone if the cluster has no broker left, neither
// running nor desired. Unregistering them would need a running broker, so the wait would never end.
func (p *Plan) finishRemovingLastBrokers(s *State) {
	for _, n := range p.Nodes {
		if n.Broker {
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
	for _, poolNodes := range p.nodeAssignment.pools {
		if len(poolNodes.Removed)+len(poolNodes.LosingBrokerRole) > 0 {
			return true
		}
	}
	return false
}

// decideScaleDown decides which brokers to cordon, to drain and to keep.
func (p *Plan) decideScaleDown(s *State, in scaledown.Input) scaledown.Decision {
	staying, _ := p.nodeAssignment.desiredBrokers()
	annotated, _ := nodepool.ParseBrokerList(s.Kafka.Annotations[apiv1.AnnotationCordon]) // validate reports an invalid list
	remaining := scaledown.Remaining{Brokers: slices.DeleteFunc(staying, annotated.Contains)}
	remaining.DefaultFactor, _ = kafkaoption.Int(s.Kafka.Spec.Kafka.Config, "default.replication.factor")
	return scaledown.Decide(in).WithPostponedCordons(in, remaining, func(id int32) bool {
		if config, known := in.Observed.Configs[id].Get(); known {
			return config[observed.CordonedLogDirs].Value == "*"
		}
		return slices.ContainsFunc(s.Pools, func(pool *apiv1.KafkaNodePool) bool {
			return s.configsOf(nodepool.PodName(s.Kafka.Name, pool.Name, id))[observed.CordonedLogDirs] == "*"
		})
	})
}

// explainBlockedScaleDown says why brokers are not removed yet, and who has to move their replicas. It is empty if no removal
// waits.
func explainBlockedScaleDown(kafka *apiv1.Kafka, scaleDown scaledown.Decision, noRebalancer bool) string {
	switch {
	case !autorebalance.Enabled(kafka, apiv1.ModeRemoveBrokers):
		return scaleDown.Message(scaledown.UserMovesReplicas)
	case noRebalancer:
		return scaleDown.Message(scaledown.NobodyMovesReplicas)
	}
	return scaleDown.Message(scaledown.SluiceMovesReplicas)
}

// describeLeftoverRemoveNodeIDs returns a warning if the pool's annotation strimzi.io/remove-node-ids lists existing nodes
// although no scale-down is in progress. The annotation may be left over from an earlier scale-down, and would then apply to
// newer nodes with the same IDs.
func (n poolNodes) describeLeftoverRemoveNodeIDs() string {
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
		apiv1.AnnotationRemoveNodeIDs, words.List(ids, words.DefaultListLimit),
		words.Kubectl("annotate", "kafkanodepool", []string{n.pool.Name}, n.pool.Namespace, apiv1.AnnotationRemoveNodeIDs+"-"))
}

// describeRemovalAwaitingRebalance returns a warning if brokers are already empty, but their removal still waits for a
// rebalance.
func (p *Plan) describeRemovalAwaitingRebalance() string {
	// RemovalWaits is a message that says why empty brokers must wait for a rebalance, or "".
	if p.Rebalance.RemovalWaits == "" || len(p.ScaleDown.Held) > 0 || !p.removesNodes() {
		return ""
	}
	return "these brokers are empty and will be removed soon: " + p.Rebalance.RemovalWaits
}
