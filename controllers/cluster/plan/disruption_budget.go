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

// ReasonEvictionUnsafe is the reason of the condition that says why the PodDisruptionBudget (PDB) is closed. A closed PDB
// refuses evictions, because its minAvailable is the number of all pods.
const ReasonEvictionUnsafe = "EvictionUnsafe"

// Budget returns the cluster's PodDisruptionBudget (PDB); nil if it has none.
func (s *State) Budget() *policyv1.PodDisruptionBudget {
	return s.Budgets[brokerpod.BudgetName(s.Kafka.Name)]
}

// BudgetChanges returns the changes to the PDB that do not depend on the state of Kafka. A closed PDB stays closed.
func (p *Plan) BudgetChanges(s *State) ([]Change, error) {
	if b := s.Budget(); b != nil && minAvailable(b) == p.existingPods(s) {
		return p.budgetWith(s, b.Spec)
	}
	return p.BudgetFor(s, rolling.Evictions{Open: true})
}

// BudgetFor returns the changes after which the PDB allows exactly the given evictions.
func (p *Plan) BudgetFor(s *State, e rolling.Evictions) ([]Change, error) {
	return p.budgetWith(s, brokerpod.BudgetSpec(s.Kafka.Name, p.existingPods(s), e))
}

// budgetWith returns the changes that give the PDB a spec. While the resources are invalid or paused, the PDB's metadata
// stays as it is.
func (p *Plan) budgetWith(s *State, spec policyv1.PodDisruptionBudgetSpec) (changes []Change, err error) {
	pods, was := p.existingPods(s), s.Budget()
	if pods == 0 {
		return nil, nil
	}
	if len(p.Problems) > 0 {
		if was == nil || equality.Semantic.DeepEqual(was.Spec, spec) {
			return nil, nil
		}
		return []Change{withSpec(was, spec, "other pods may be evicted")}, nil
	}
	budget, err := brokerpod.DisruptionBudget(s.Kafka, pods)
	if err != nil {
		return nil, err
	}
	budget.Spec = spec
	if err := appendApply(&changes, budget, live(s.Budgets, budget.Name)); err != nil {
		return nil, err
	}
	if len(changes) == 0 && !equality.Semantic.DeepEqual(was.Spec, spec) {
		changes = []Change{{Verb: Apply, Object: budget, Live: was, Reason: "other pods may be evicted"}}
	}
	return changes, nil
}

// BudgetBeforePods returns the change that closes the PDB if pods are missing. While a pod is missing, Kubernetes refuses
// evictions anyway. But the new pod becomes ready before its replicas are in sync, and an open PDB would then allow an
// eviction. Closing the PDB first is safe even if the operator crashes right after it creates the pod.
func (p *Plan) BudgetBeforePods(s *State) []Change {
	pods, missing := 0, false
	for _, m := range p.Nodes {
		if s.Pods[m.Pod] != nil || s.hadPod(m.Pod) {
			pods++
			missing = missing || s.Pods[m.Pod] == nil
		}
	}
	if b := s.Budget(); missing && b != nil && minAvailable(b) < pods {
		return []Change{CloseBudget(s.Kafka.Name, b, pods, "a pod is recreated")}
	}
	return nil
}

// CloseBudget returns the change after which the PDB refuses all evictions. pods is the number of the cluster's pods.
func CloseBudget(cluster string, b *policyv1.PodDisruptionBudget, pods int, why string) Change {
	return withSpec(b, brokerpod.BudgetSpec(cluster, pods, rolling.Evictions{}), why)
}

// withSpec changes only the spec of a PDB. It copies the metadata, because an apply removes the fields that it leaves out.
func withSpec(b *policyv1.PodDisruptionBudget, spec policyv1.PodDisruptionBudgetSpec, why string) Change {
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

// NodesToEvict returns the given nodes without the new nodes that cannot get a pod, and the number of pods that the PDB covers.
func (p *Plan) NodesToEvict(s *State, nodes []rolling.Node) (counted []rolling.Node, pods int) {
	without := map[int32]bool{}
	for _, m := range p.Nodes {
		without[m.ID] = s.getsNoPod(m)
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(n rolling.Node) bool { return without[n.ID] }), p.existingPods(s)
}

// getsNoPod reports whether a node is new and cannot be created. If the PDB counted such a node, one pod would always be
// missing, and no pod could ever be evicted.
func (s *State) getsNoPod(m Node) bool {
	return s.Pods[m.Pod] == nil && (m.Incomplete || m.DesiredPod == nil) && !s.hadPod(m.Pod)
}

// existingPods returns how many pods exist once this reconciliation has created the missing pods. The PDB uses this number
// rather than the desired number of nodes. In a scale-down, the desired number drops before the brokers are empty, so the
// PDB would allow one more eviction for each leaving broker.
func (p *Plan) existingPods(s *State) int {
	names := map[string]bool{}
	for name := range s.Pods {
		names[name] = true
	}
	for _, m := range p.Nodes {
		if !s.getsNoPod(m) {
			names[m.Pod] = true
		}
	}
	for _, n := range p.Removed {
		delete(names, n.Pod)
	}
	// Pods of leaving nodes that still terminate do not count.
	for _, l := range p.layout.leaving {
		if !l.staysController {
			delete(names, nodepool.PodName(s.Kafka.Name, l.pool, l.id))
		}
	}
	return len(names)
}
