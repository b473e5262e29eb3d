package rebalance

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/cluster/scaledown"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// scaledEnv joins the rebalance controller with the decisions of the cluster controller, which it
// carries out: it cordons and removes brokers, publishes the facts, and writes KafkaRebalances.
type scaledEnv struct {
	*env
	*journeys
	resource                  *apiv1.Kafka
	staying, removing, gained []int32
	// byHand are cordoned for maintenance, and draining are published as such.
	byHand, draining []int32
	guard            scaledown.Evidence
	last             autorebalance.Decision
	// notes are the Events of the Kafka.
	notes   []string
	created int
}

// newScaledEnv has the brokers and the topic of newEnv.
func newScaledEnv(t *testing.T, objects ...client.Object) *scaledEnv {
	t.Helper()
	e := &scaledEnv{env: newEnv(t, objects...), journeys: &journeys{}, staying: []int32{0, 1, 2}}
	e.resource = e.newKafka()
	e.resource.Status.KafkaVersion = "4.3.2"
	e.resource.Status.AutoRebalance = &apiv1.AutoRebalanceStatus{State: apiv1.AutoRebalanceIdle, LastTransitionTime: "2020-01-01T00:00:00Z"}
	return e
}

// spreadOver replaces the cluster by one with two brokers in each of three racks, whose names
// may be empty. Each partition has a replica in each of them.
func (e *env) spreadOver(racks ...string) {
	var brokers []simulated.Broker
	for id := range int32(6) {
		brokers = append(brokers, simulated.Broker{ID: id, Rack: racks[id/2]})
	}
	e.kafka = simulated.New(e.clock, simulated.Options{Brokers: brokers})
	for topic, size := range []int64{1e9, 3e8} {
		lists := make([][]int32, 24)
		for i := range lists {
			list := []int32{int32(i % 2), 2 + int32(i/2%2), 4 + int32(i/4%2)}
			lists[i] = slices.Concat(list[i%3:], list[:i%3])
		}
		e.kafka.Create(fmt.Sprint("topic-", topic), lists, size)
	}
}

// want is the user's change of the node pools.
func (e *scaledEnv) want(brokers ...int32) {
	all := slices.Concat(e.staying, e.removing)
	e.gained = slices.DeleteFunc(slices.Clone(brokers), func(id int32) bool { return slices.Contains(all, id) })
	e.removing = slices.DeleteFunc(all, func(id int32) bool { return slices.Contains(brokers, id) })
	e.staying = brokers
}

func (e *scaledEnv) allRebalances() (all []*apiv1.KafkaRebalance) {
	var list apiv1.KafkaRebalanceList
	e.must(e.store.List(e.t.Context(), &list))
	for i := range list.Items {
		all = append(all, &list.Items[i])
	}
	return all
}

// reconcileCluster observes, decides and acts in the order of the cluster controller.
func (e *scaledEnv) reconcileCluster() {
	ctx := e.t.Context()
	seen := observed.Cluster{
		At: e.clock.Now(), Registration: observed.From(e.kafka.DescribeCluster(ctx)), Features: observed.From(e.kafka.Features(ctx)),
		Partitions: observed.From(e.kafka.Partitions(ctx)), LogDirs: map[int32]observed.Value[[]observed.LogDir]{},
	}
	registration, _ := seen.Registration.Get()
	for _, b := range registration.Brokers {
		if b.Fenced {
			continue
		}
		seen.LogDirs[b.ID] = observed.From(e.kafka.Replicas(ctx, b.ID))
		if slices.Contains(e.removing, b.ID) || slices.Contains(e.byHand, b.ID) {
			e.kafka.Cordon(b.ID, "*")
		} else {
			e.kafka.Cordon(b.ID)
		}
	}
	down := scaledown.Decide(scaledown.Input{RemovalRequested: e.removing, Observed: seen, VersionSupportsCordons: true, PreviousEvidence: e.guard})
	e.last = autorebalance.Decide(autorebalance.Input{
		Kafka: e.resource, Rebalances: e.allRebalances(), ScaleDown: down, Staying: e.staying, JustAdded: e.gained, Observed: seen, RetryState: e.last.Memory,
	})
	e.guard, e.gained, e.resource.Status.AutoRebalance = down.Memory, nil, e.last.Status
	e.act(e.last.Action)
	if len(down.Held) == 0 && e.last.RemovalWaits == "" {
		for _, id := range e.removing {
			if _, registered := registration.Broker(id); registered {
				e.kafka.Kill(id)
				e.kafka.Unregister(id)
			}
		}
		e.removing = nil
	}
	e.publishDraining(down.Drain)
}

func (e *scaledEnv) act(action autorebalance.Action) {
	if action.Note != "" {
		e.notes = append(e.notes, action.Note)
	}
	switch r := action.Rebalance; action.Verb {
	case autorebalance.Create:
		e.created++
		r.UID, r.Generation = types.UID(fmt.Sprint("auto-", e.created)), 1
		e.must(e.store.Create(e.user(), r))
	case autorebalance.Refresh:
		e.edit(r.Name, func(now *apiv1.KafkaRebalance) { now.Spec, now.Annotations = r.Spec, r.Annotations })
	case autorebalance.Delete:
		controllerutil.RemoveFinalizer(r, apiv1.FinalizerAutoRebalance)
		e.must(e.store.Update(e.user(), r))
		e.must(client.IgnoreNotFound(e.store.Delete(e.user(), r)))
		e.collectGarbage(r.Name)
	}
}

func (e *scaledEnv) publishDraining(brokers []int32) {
	if slices.Equal(brokers, e.draining) {
		return
	}
	e.draining = brokers
	published := facts.Cluster{ObservedAt: e.clock.Now(), Brokers: []facts.Broker{}}
	for _, id := range brokers {
		published.Brokers = append(published.Brokers, facts.Broker{ID: id, Draining: true})
	}
	cm, err := facts.Encode(namespace, "my-cluster", published)
	e.must(err)
	e.must(client.IgnoreNotFound(e.store.Delete(e.user(), cm)))
	e.must(e.store.Create(e.user(), cm))
}

// collectGarbage deletes the ConfigMaps of a KafkaRebalance if it is gone.
func (e *scaledEnv) collectGarbage(name string) {
	if e.get(name) != nil {
		return
	}
	var list corev1.ConfigMapList
	e.must(e.store.List(e.t.Context(), &list))
	for i := range list.Items {
		if owner := metav1.GetControllerOf(&list.Items[i]); owner != nil && owner.Name == name {
			e.must(e.store.Delete(e.user(), &list.Items[i]))
		}
	}
	_, err := e.reconcile(name)
	e.must(err)
}

// round lets each controller work once.
func (e *scaledEnv) round() {
	began := e.clock.Now()
	e.reconcileCluster()
	for _, r := range e.allRebalances() {
		// It reports its failures in the status, and tries again.
		_, _ = e.reconcile(r.Name)
		e.collectGarbage(r.Name)
		e.follow(e.env)
	}
	e.kafka.Step(max(0, 5*time.Second-e.clock.Since(began)))
}

func (e *scaledEnv) runFor(d time.Duration) {
	for began := e.clock.Now(); e.clock.Since(began) < d; {
		e.round()
	}
}

func (e *scaledEnv) runUntil(what string, so func() bool) {
	e.t.Helper()
	for began := e.clock.Now(); e.clock.Since(began) < 2*time.Hour; {
		if e.round(); so() {
			return
		}
	}
	e.t.Fatalf("after two hours not yet: %s; the Kafka says %q; Events %q", what, e.says(), e.notes)
}

// runToTheEnd returns when no broker is left to remove or to fill.
func (e *scaledEnv) runToTheEnd() {
	e.t.Helper()
	e.runUntil("the scaling has ended", func() bool {
		status := e.last.Status
		return status.State == apiv1.AutoRebalanceIdle && len(status.Modes)+len(e.removing) == 0 &&
			!slices.ContainsFunc(e.allRebalances(), func(r *apiv1.KafkaRebalance) bool { return metav1.GetControllerOf(r) != nil })
	})
}

// says is the text of the Kafka's conditions.
func (e *scaledEnv) says() string {
	return strings.TrimSpace(e.last.Moving + " " + e.last.Warning.Reason + " " + e.last.Warning.Message)
}

func (e *scaledEnv) wantSaid(parts ...string) {
	e.t.Helper()
	for _, part := range parts {
		if !strings.Contains(e.says(), part) {
			e.t.Fatalf("the Kafka does not say %q, but %q; Events %q", part, e.says(), e.notes)
		}
	}
}

// journeys are the brokers that each partition has been on.
type journeys struct {
	visited map[observed.TopicPartition][]int32
	now     []observed.Partition
	// fewestRacks that any partition was assigned to.
	fewestRacks int
}

// follow notes where the partitions are, or are being moved.
func (j *journeys) follow(e *env) {
	registration, err := e.kafka.DescribeCluster(e.t.Context())
	e.must(err)
	j.now, err = e.kafka.Partitions(e.t.Context())
	e.must(err)
	if j.visited == nil {
		j.visited, j.fewestRacks = map[observed.TopicPartition][]int32{}, len(registration.Brokers)
	}
	for _, p := range j.now {
		of, racks := observed.TopicPartition{Topic: p.Topic, Partition: p.ID}, map[string]bool{}
		for _, id := range p.Replicas {
			if b, _ := registration.Broker(id); !slices.Contains(p.Removing, id) {
				racks[b.Rack] = true
			}
			if !slices.Contains(j.visited[of], id) {
				j.visited[of] = append(j.visited[of], id)
			}
		}
		j.fewestRacks = min(j.fewestRacks, len(racks))
	}
}

// detours are the copies that did not stay, of partitions that began with three replicas.
func (j *journeys) detours() (out []string) {
	for _, p := range j.now {
		visited := j.visited[observed.TopicPartition{Topic: p.Topic, Partition: p.ID}]
		if slices.ContainsFunc(visited[3:], func(id int32) bool { return !slices.Contains(p.Replicas, id) }) {
			out = append(out, fmt.Sprintf("%s-%d was on %v, and is on %v", p.Topic, p.ID, visited, p.Replicas))
		}
	}
	return out
}
