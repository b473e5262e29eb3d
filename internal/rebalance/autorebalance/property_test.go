package autorebalance_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
)

// world simulates the cluster controller, the rebalance controller and a user. It has the KafkaRebalances, and the
// brokers 0 to 4, some of which are leaving.
type world struct {
	random     *rand.Rand
	at         time.Time
	status     *apiv1.AutoRebalanceStatus
	rebalances map[string]*apiv1.KafkaRebalance
	memory     autorebalance.Attempts
	going      []int32
	holds      map[int32]bool
	log        []string
}

// reconcileCluster is one reconciliation of the cluster controller. It reports whether the removal may continue.
func (w *world) reconcileCluster() bool {
	in := input(leaving(w.going...))
	in.Kafka.Status.AutoRebalance = w.status
	if slices.ContainsFunc(w.going, func(id int32) bool { return w.holds[id] }) {
		in.ScaleDown.Drain = w.going
	}
	for _, name := range []string{addition, removal} {
		if r := w.rebalances[name]; r != nil {
			in.Rebalances = append(in.Rebalances, r.DeepCopy())
		}
	}
	w.at = w.at.Add(5 * time.Second)
	in.Observed.At, in.RetryState = w.at, w.memory
	d := autorebalance.Decide(in)
	w.memory = d.Memory
	w.apply(d.Action)
	w.status = d.Status
	w.log = append(w.log, fmt.Sprintf("%v holding %v: %s", w.going, w.holds, summary(d)))
	return len(in.ScaleDown.Drain) == 0 && d.RemovalWaits == ""
}

func (w *world) apply(a autorebalance.Action) {
	switch a.Verb {
	case autorebalance.Create:
		a.Rebalance.Generation = 1
		w.rebalances[a.Rebalance.Name] = a.Rebalance
	case autorebalance.Refresh:
		a.Rebalance.Generation++
		w.rebalances[a.Rebalance.Name] = a.Rebalance
	case autorebalance.Delete:
		r := w.rebalances[a.Rebalance.Name]
		r.Finalizers = slices.DeleteFunc(r.Finalizers, func(f string) bool { return f == apiv1.FinalizerAutoRebalance })
		w.delete(r)
	}
}

func (w *world) delete(r *apiv1.KafkaRebalance) {
	if r.DeletionTimestamp == nil {
		r.DeletionTimestamp = &metav1.Time{Time: w.at}
	}
	if len(r.Finalizers) == 0 {
		delete(w.rebalances, r.Name)
	}
}

// reconcileRebalances is one step of the rebalance controller.
func (w *world) reconcileRebalances(r *apiv1.KafkaRebalance) {
	if r.DeletionTimestamp != nil {
		r.Finalizers = slices.DeleteFunc(r.Finalizers, func(f string) bool { return f == apiv1.FinalizerRebalance })
		w.delete(r)
		return
	}
	if r.Annotations[apiv1.AnnotationRebalanceAutoApproval] != "true" || r.IsTemplate() {
		return // it would wait for ever
	}
	state := apiv1.RebalanceNew
	if action := r.Annotations[apiv1.AnnotationRebalance]; action == apiv1.RebalanceStop {
		state = apiv1.RebalanceStopped
	} else if action == "" && r.Status.ObservedGeneration == r.Generation {
		switch r.State() {
		case apiv1.RebalanceNew, apiv1.RebalancePendingProposal:
			state = apiv1.RebalanceProposalReady
		case apiv1.RebalanceProposalReady:
			state = apiv1.RebalanceRebalancing
			r.Finalizers = append(r.Finalizers, apiv1.FinalizerRebalance)
		case apiv1.RebalanceRebalancing:
			state = apiv1.RebalanceReady
			for _, id := range r.Spec.Brokers {
				w.holds[int32(id)] = r.Spec.Mode == apiv1.ModeAddBrokers
			}
		default:
			state = r.State()
		}
	}
	delete(r.Annotations, apiv1.AnnotationRebalance)
	w.set(r, state)
}

func (w *world) set(r *apiv1.KafkaRebalance, state apiv1.RebalanceState) {
	r.Status.ObservedGeneration = r.Generation
	r.Status.Conditions = []apiv1.Condition{{Type: string(state), Status: "True"}}
}

// disturb does something that a user, another operator or a crash may do.
func (w *world) disturb() {
	name := []string{addition, removal}[w.random.IntN(2)]
	r := w.rebalances[name]
	states := []apiv1.RebalanceState{"New", "PendingProposal", "ProposalReady", "Rebalancing", "Stopped", "Ready", "NotReady", "ReconciliationPaused"}
	switch w.random.IntN(9) {
	case 0:
		w.memory = autorebalance.Attempts{}
	case 1:
		w.status = &apiv1.AutoRebalanceStatus{State: []string{idle, down, up, "RebalanceOnImbalance", ""}[w.random.IntN(5)]}
	case 2:
		w.status = nil
	case 3:
		delete(w.rebalances, name)
	case 4:
		w.going = [][]int32{{3}, {4}, {3, 4}, {2, 3}, nil}[w.random.IntN(5)]
	case 5:
		w.holds[int32(w.random.IntN(5))] = true
	case 6:
		if r != nil {
			w.set(r, states[w.random.IntN(len(states))])
		}
	case 7:
		if r != nil {
			w.delete(r)
		}
	case 8:
		left := &apiv1.KafkaRebalance{ObjectMeta: metav1.ObjectMeta{Name: name, Generation: 1, Labels: map[string]string{apiv1.LabelCluster: "c"}, Annotations: map[string]string{}}}
		left.Spec.Mode = strings.TrimPrefix(name, "c-auto-rebalancing-")
		left.Spec.Brokers = []int64{int64(w.random.IntN(5))}
		w.set(left, states[w.random.IntN(len(states))])
		w.rebalances[name] = left
	}
}

// Whatever happened before, a scale-down ends once no one interferes any more.
func TestScaleDownFinishesAfterAnyRandomSequenceOfDisturbances(t *testing.T) {
	t.Parallel()
	for seed := range uint64(3000) {
		w := &world{random: rand.New(rand.NewPCG(seed, 0)), at: start, rebalances: map[string]*apiv1.KafkaRebalance{}, holds: map[int32]bool{}}
		for range w.random.IntN(40) {
			w.disturb()
			w.reconcileCluster()
			for _, r := range []string{addition, removal} {
				if r := w.rebalances[r]; r != nil && w.random.IntN(2) == 0 {
					w.reconcileRebalances(r)
				}
			}
		}
		w.going, w.holds[3], w.holds[4] = []int32{3, 4}, true, true
		w.log = append(w.log, "3 and 4 leave")
		ended := false
		for range 100 { // pauses after failures included
			ended = w.reconcileCluster()
			if ended {
				break
			}
			for _, name := range []string{addition, removal} {
				r := w.rebalances[name]
				if r == nil {
					continue
				}
				if name == removal && (r.State() == apiv1.RebalanceStopped || r.State() == apiv1.RebalancePaused) {
					r.Annotations[apiv1.AnnotationRebalance] = apiv1.RebalanceRefresh // as the warning says
				}
				w.reconcileRebalances(r)
			}
		}
		if !ended {
			t.Fatalf("seed %d: brokers 3 and 4 never go:\n%s", seed, strings.Join(w.log[max(0, len(w.log)-30):], "\n"))
		}
	}
}
