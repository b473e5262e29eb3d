package plan

import (
	"slices"

	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/cluster/rolling"
)

// A cluster has one PodDisruptionBudget (PDB) for all of its pods. The PDB is "open" while it allows one eviction at a time. It
// is "closed" while it refuses all evictions, because its minAvailable is the number of all pods. In the names of this file,
// Budget means the PDB. Three methods return changes to it:
//
//   - BudgetChanges creates the PDB and keeps it up to date, without asking Kafka whether evictions are safe.
//   - BudgetFor opens or closes the PDB, once the caller has determined which evictions are safe.
//   - BudgetBeforePods closes the PDB, and is called before missing pods are created.

// ReasonEvictionUnsafe is the reason of the condition that says why the PDB is closed.
const ReasonEvictionUnsafe = "EvictionUnsafe"

// Budget returns the cluster's PDB; nil if it has none.
func (s *State) Budget() *policyv1.PodDisruptionBudget {
	return s.Budgets[brokerpod.BudgetName(s.Kafka.Name)]
}

// BudgetChanges returns the changes to the PDB that do not depend on the state of Kafka. A closed PDB stays closed.
func (p *Plan) BudgetChanges(s *State) ([]Change, error) {
	if b := s.Budget(); b != nil && minAvailable(b) == p.expectedPodCount(s) {
		return p.pdbChangesForSpec(s, b.Spec)
	}
	return p.BudgetFor(s, rolling.Evictions{Open: true})
}

// BudgetFor returns the changes after which the PDB allows exactly the given evictions.
func (p *Plan) BudgetFor(s *State, e rolling.Evictions) ([]Change, error) {
	return p.pdbChangesForSpec(s, brokerpod.BudgetSpec(s.Kafka.Name, p.expectedPodCount(s), e))
}

// pdbChangesForSpec returns the changes that give the PDB a spec. While the resources are invalid or paused, the PDB's metadata
// stays as it is.
func (p *Plan) pdbChangesForSpec(s *State, spec policyv1.PodDisruptionBudgetSpec) (changes []Change, err error) {
	pods, livePDB := p.expectedPodCount(s), s.Budget()
	if pods == 0 {
		return nil, nil
	}
	if len(p.Problems) > 0 {
		if livePDB == nil || equality.Semantic.DeepEqual(livePDB.Spec, spec) {
			return nil, nil
		}
		return []Change{pdbSpecChange(livePDB, spec, "the set of pods that may be evicted has changed")}, nil
	}
	pdb, err := brokerpod.DisruptionBudget(s.Kafka, pods)
	if err != nil {
		return nil, err
	}
	pdb.Spec = spec
	if err := appendApply(&changes, pdb, liveObject(s.Budgets, pdb.Name)); err != nil {
		return nil, err
	}
	if len(changes) == 0 && !equality.Semantic.DeepEqual(livePDB.Spec, spec) {
		changes = []Change{{Verb: Apply, Object: pdb, Live: livePDB, Reason: "the set of pods that may be evicted has changed"}}
	}
	return changes, nil
}

// BudgetBeforePods returns the change that closes the PDB before missing pods are recreated. While a pod is missing, Kubernetes
// refuses evictions anyway. But the new pod becomes ready before its replicas are in sync, and an open PDB would then allow an
// eviction. Closing the PDB first is safe even if the operator crashes right after it creates the pod.
func (p *Plan) BudgetBeforePods(s *State) []Change {
	pods, missing := 0, false
	for _, n := range p.Nodes {
		if s.Pods[n.Pod] != nil || s.hadPod(n.Pod) {
			pods++
			missing = missing || s.Pods[n.Pod] == nil
		}
	}
	if b := s.Budget(); missing && b != nil && minAvailable(b) < pods {
		return []Change{CloseBudget(s.Kafka.Name, b, pods, "a pod is recreated")}
	}
	return nil
}

// CloseBudget returns the change after which the PDB refuses all evictions. pods is the number of the cluster's pods.
func CloseBudget(cluster string, b *policyv1.PodDisruptionBudget, pods int, why string) Change {
	return pdbSpecChange(b, brokerpod.BudgetSpec(cluster, pods, rolling.Evictions{}), why)
}

// pdbSpecChange returns a change to only the spec of a PDB. It copies the metadata, because a server-side apply removes the
// fields that it leaves out.
func pdbSpecChange(b *policyv1.PodDisruptionBudget, spec policyv1.PodDisruptionBudgetSpec, why string) Change {
	changed := &policyv1.PodDisruptionBudget{Spec: spec, ObjectMeta: metav1.ObjectMeta{
		Name: b.Name, Namespace: b.Namespace, Labels: b.Labels, Annotations: b.Annotations, OwnerReferences: b.OwnerReferences,
	}}
	return Change{Verb: Apply, Object: changed.DeepCopy(), Live: b, Reason: why}
}

func minAvailable(b *policyv1.PodDisruptionBudget) int {
	if b.Spec.MinAvailable == nil {
		return 0
	}
	return b.Spec.MinAvailable.IntValue()
}

// NodesToEvict returns the Kafka nodes that the PDB counts: the given nodes, except for new nodes that cannot get a pod. The
// caller then decides which of these nodes could safely be evicted. pods is the number of pods that the PDB covers.
func (p *Plan) NodesToEvict(s *State, nodes []rolling.Node) (counted []rolling.Node, pods int) {
	getsNoPod := map[int32]bool{}
	for _, n := range p.Nodes {
		getsNoPod[n.ID] = s.getsNoPod(n)
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(n rolling.Node) bool { return getsNoPod[n.ID] }), p.expectedPodCount(s)
}

// getsNoPod reports whether a node is new and cannot be created. If the PDB counted such a node, one pod would always be
// missing, and no pod could ever be evicted. n.Incomplete means that the pod lacks an address, a certificate or another object.
func (s *State) getsNoPod(n Node) bool {
	return s.Pods[n.Pod] == nil && (n.Incomplete || n.DesiredPod == nil) && !s.hadPod(n.Pod)
}

// expectedPodCount returns how many pods exist once this reconciliation has created the missing pods. The PDB uses this number
// rather than the desired number of nodes. In a scale-down, the desired number drops before the brokers are empty, so the
// PDB would allow one more eviction for each leaving broker.
func (p *Plan) expectedPodCount(s *State) int {
	names := map[string]bool{}
	for name := range s.Pods {
		names[name] = true
	}
	for _, n := range p.Nodes {
		if !s.getsNoPod(n) {
			names[n.Pod] = true
		}
	}
	for _, n := range p.Removed {
		delete(names, n.Pod)
	}
	// Pods of leaving nodes that still terminate do not count.
	for _, l := range p.nodeAssignment.leaving {
		if !l.staysController {
			delete(names, nodepool.PodName(s.Kafka.Name, l.pool, l.id))
		}
	}
	return len(names)
}
