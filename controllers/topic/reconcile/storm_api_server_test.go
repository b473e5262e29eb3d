package reconcile_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
)

// stormAPIServer stores the KafkaTopics of a storm. Unlike the client of fake.Kubernetes it gives them
// UIDs and generations, has a watch that shows every state, and is fast enough for thousands of runs.
type stormAPIServer struct {
	// Client answers for the other kinds.
	client.Client
	storm *storm

	mu      sync.Mutex
	version int
	// resources are all that ever existed, the oldest first.
	resources []*stormResource
	unwatched []stormChange
}

// stormResource is a resource from its creation to its deletion.
type stormResource struct {
	// KafkaTopic is its latest state. A state is never changed.
	*apiv1.KafkaTopic
	gone bool
	// random decides which writes fail, whatever the order in which the resources are written.
	random *rand.Rand
}

type stormChange struct {
	state   *apiv1.KafkaTopic
	deleted bool
}

var stormKafkaTopics = apiv1.GroupVersion.WithResource("kafkatopics").GroupResource()

// existing returns the resources that exist, the oldest first.
func (a *stormAPIServer) existing() []*stormResource {
	return slices.DeleteFunc(slices.Clone(a.resources), func(r *stormResource) bool { return r.gone })
}

// named returns nil if there is no such resource.
func (a *stormAPIServer) named(name string) *stormResource {
	for _, r := range a.resources {
		if !r.gone && r.Name == name {
			return r
		}
	}
	return nil
}

// create ignores the status, as the API server does.
func (a *stormAPIServer) create(from *apiv1.KafkaTopic) *stormResource {
	kt := aTopic(from.Name, createdAfter(a.storm.env.clock.Since(fake.Start)))
	kt.UID = types.UID(fmt.Sprintf("uid-%d", len(a.resources)))
	kt.Annotations, kt.Finalizers, kt.Spec = from.Annotations, from.Finalizers, from.Spec
	r := &stormResource{KafkaTopic: kt, random: rand.New(rand.NewPCG(a.storm.random.Uint64(), 0))}
	a.resources = append(a.resources, r)
	a.store(r, kt.DeepCopy())
	return r
}

// edit changes a resource as a user.
func (a *stormAPIServer) edit(r *stormResource, change func(*apiv1.KafkaTopic)) {
	next := r.DeepCopy()
	change(next)
	if !reflect.DeepEqual(next.Spec, r.Spec) {
		next.Generation++
	}
	if !reflect.DeepEqual(next, r.KafkaTopic) {
		a.store(r, next)
	}
}

func (a *stormAPIServer) delete(r *stormResource) {
	a.edit(r, func(kt *apiv1.KafkaTopic) {
		if kt.DeletionTimestamp == nil {
			kt.DeletionTimestamp = new(metav1.NewTime(a.storm.env.clock.Now()))
			kt.Generation++
		}
	})
}

// store makes next the state of a resource. If that ends its deletion, the watch shows the state before.
func (a *stormAPIServer) store(r *stormResource, next *apiv1.KafkaTopic) {
	if !hasFinalizer(next) {
		next.ManagedFields = nil
	}
	if r.gone = next.DeletionTimestamp != nil && len(next.Finalizers) == 0; r.gone {
		next = r.DeepCopy()
	}
	a.version++
	next.ResourceVersion = strconv.Itoa(a.version)
	r.KafkaTopic = next
	a.unwatched = append(a.unwatched, stormChange{next, r.gone})
}

// deliver passes the changes to the reconciler, as the controller's watch does.
func (a *stormAPIServer) deliver() {
	e := a.storm.env
	slices.SortStableFunc(a.unwatched, func(x, y stormChange) int { return cmp.Compare(x.state.Name, y.state.Name) })
	for _, c := range a.unwatched {
		switch {
		case !c.deleted:
			e.reconciler.Observe(c.state.DeepCopy(), false)
		case e.config.UseFinalizers:
			e.reconciler.Forget(client.ObjectKeyFromObject(c.state))
		default:
			e.reconciler.Delete(c.state.DeepCopy(), false)
		}
	}
	a.unwatched = nil
}

// list begins a new watch.
func (a *stormAPIServer) list() {
	a.unwatched = nil
	for _, r := range a.existing() {
		a.storm.env.reconciler.Observe(r.DeepCopy(), true)
	}
}

// Get implements client.Client.
func (a *stormAPIServer) Get(ctx context.Context, k key, o client.Object, opts ...client.GetOption) error {
	kt, is := o.(*apiv1.KafkaTopic)
	if !is {
		return a.Client.Get(ctx, k, o, opts...)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	r := a.named(k.Name)
	if r == nil {
		return apierrors.NewNotFound(stormKafkaTopics, k.Name)
	}
	r.DeepCopyInto(kt)
	return nil
}

// Patch implements client.Client.
func (a *stormAPIServer) Patch(_ context.Context, o client.Object, p client.Patch, _ ...client.PatchOption) error {
	return a.patch(o.(*apiv1.KafkaTopic), p, func(next, patched *apiv1.KafkaTopic) {
		if hasFinalizer(patched) && !hasFinalizer(next) {
			fake.FinalizedByStrimzi(next)
			next.ManagedFields[0].Manager = apiv1.FieldManager
		}
		next.Finalizers, next.Annotations = patched.Finalizers, patched.Annotations
	})
}

// Status implements client.Client.
func (a *stormAPIServer) Status() client.SubResourceWriter { return stormStatusWriter{api: a} }

type stormStatusWriter struct {
	client.SubResourceWriter
	api *stormAPIServer
}

// Patch implements client.SubResourceWriter.
func (w stormStatusWriter) Patch(_ context.Context, o client.Object, p client.Patch, _ ...client.SubResourcePatchOption) error {
	return w.api.patch(o.(*apiv1.KafkaTopic), p, func(next, patched *apiv1.KafkaTopic) { next.Status = patched.Status })
}

// patch answers a merge patch of the operator. take copies the fields that the request may change.
func (a *stormAPIServer) patch(answer *apiv1.KafkaTopic, p client.Patch, take func(next, patched *apiv1.KafkaTopic)) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	s, r := a.storm, a.named(answer.Name)
	switch {
	case s.dead:
		return context.Canceled
	case r == nil:
		return apierrors.NewNotFound(stormKafkaTopics, answer.Name)
	case r.random.Float64() < s.rough:
		s.happened("failed write", "%s", r.Name)
		return apierrors.NewServiceUnavailable("as the storm wants it")
	}
	patched, err := stormPatched(r.KafkaTopic, p)
	if err != nil {
		return err
	}
	if patched.ResourceVersion != r.ResourceVersion {
		s.happened("conflict", "%s", r.Name)
		return apierrors.NewConflict(stormKafkaTopics, r.Name, errors.New("the object has been modified"))
	}
	before, next := r.KafkaTopic, r.DeepCopy()
	take(next, patched)
	a.store(r, next)
	s.note("    Sluice writes %s", stormDescribe(next))
	s.oracle.resourceWritten(r, before)
	if r.random.Float64() < s.rough/2 {
		s.happened("lost answer of the API server", "%s", r.Name)
		return apierrors.NewTimeoutError("as the storm wants it", 0)
	}
	next.DeepCopyInto(answer)
	return nil
}

func stormPatched(kt *apiv1.KafkaTopic, p client.Patch) (*apiv1.KafkaTopic, error) {
	var object, patch any
	stored, err1 := json.Marshal(kt)
	sent, err2 := p.Data(kt)
	if err := errors.Join(err1, err2, json.Unmarshal(stored, &object), json.Unmarshal(sent, &patch)); err != nil {
		return nil, err
	}
	merged, err := json.Marshal(stormMerge(object, patch))
	patched := &apiv1.KafkaTopic{}
	return patched, errors.Join(err, json.Unmarshal(merged, patched))
}

// stormMerge is MergePatch of RFC 7386.
func stormMerge(target, patch any) any {
	changes, is := patch.(map[string]any)
	if !is {
		return patch
	}
	fields, is := target.(map[string]any)
	if !is {
		fields = map[string]any{}
	}
	for name, value := range changes {
		if value == nil {
			delete(fields, name)
		} else {
			fields[name] = stormMerge(fields[name], value)
		}
	}
	return fields
}

// Eventf implements events.EventRecorder.
func (a *stormAPIServer) Eventf(regarding, _ runtime.Object, _, reason, _, note string, args ...any) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, r := range a.resources {
		if kt, is := regarding.(*apiv1.KafkaTopic); is && kt.UID == r.UID && !a.storm.dead {
			a.storm.note("    Event %s on %s: %s", reason, r.Name, fmt.Sprintf(note, args...))
			a.storm.oracle.eventRecorded(r, reason)
		}
	}
}

// stormConfig returns spec.config, in which a storm has only strings.
func stormConfig(kt *apiv1.KafkaTopic) map[string]string {
	options := map[string]string{}
	for name, value := range kt.Spec.Config {
		options[name] = strings.Trim(string(value.Raw), `"`)
	}
	return options
}

func stormDescribe(kt *apiv1.KafkaTopic) string {
	var b strings.Builder
	b.WriteString(kt.Name)
	if kt.Spec.Partitions != nil {
		fmt.Fprintf(&b, " partitions=%d", *kt.Spec.Partitions)
	}
	if kt.Spec.Replicas != nil {
		fmt.Fprintf(&b, " replicas=%d", *kt.Spec.Replicas)
	}
	fmt.Fprintf(&b, " config=%v annotations=%v finalizer=%t topicId=%q", stormConfig(kt), kt.Annotations, hasFinalizer(kt), kt.Status.TopicID)
	for _, c := range kt.Status.Conditions {
		fmt.Fprintf(&b, " [%s=%s %s %.130s]", c.Type, c.Status, c.Reason, c.Message)
	}
	return b.String()
}
