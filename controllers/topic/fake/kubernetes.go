package fake

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	fakeclient "sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Kubernetes is a fake API server with KafkaTopics. It records the writes of the controller and its Events, and fails on
// demand.
type Kubernetes struct {
	T      testing.TB
	Client client.WithWatch
	// Schema simulates the installed KafkaTopic CRD. Like a real API server, the fake prunes the optional status fields that the
	// CRD lacks.
	Schema *Schema
	// Changed, if set, is called after Create, Change and Delete, so that a test can pass the change to the controller in place
	// of a watch.
	Changed func()

	mu     sync.Mutex
	writes []string
	// Events has the recorded Events, each as "reason: message".
	Events []string
	// FailWrite, if set, can make a write fail. Its argument names the write in the format of TakeWrites.
	FailWrite func(write string) error
	// AfterWrite, if set, is called after a patch of a resource's metadata has been applied, but before the controller gets the
	// response.
	AfterWrite func(write string)
	// FailRead, if set, makes the next metadata-only read fail. The controller makes such reads where it must bypass its cache.
	FailRead error
	// Reads counts the metadata-only reads.
	Reads int
}

// NewKubernetes returns an empty fake API server whose KafkaTopic CRD has both optional status fields, partitions and replicas.
func NewKubernetes(t testing.TB) *Kubernetes {
	t.Helper()
	k := &Kubernetes{T: t, Schema: &Schema{Fields: []string{"partitions", "replicas"}}}
	scheme := runtime.NewScheme()
	if err := errors.Join(apiv1.AddToScheme(scheme), corev1.AddToScheme(scheme), coordinationv1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	k.Client = fakeclient.NewClientBuilder().WithScheme(scheme).WithStatusSubresource(&apiv1.KafkaTopic{}).WithReturnManagedFields().
		WithInterceptorFuncs(interceptor.Funcs{Get: k.read, Patch: k.patch, SubResourcePatch: k.patchStatus}).Build()
	return k
}

func (k *Kubernetes) read(ctx context.Context, c client.WithWatch, name client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	if _, metadata := o.(*metav1.PartialObjectMetadata); metadata {
		k.mu.Lock()
		k.Reads++
		err := k.FailRead
		k.FailRead = nil
		k.mu.Unlock()
		if err != nil {
			return err
		}
	}
	return c.Get(ctx, name, o, opts...)
}

func (k *Kubernetes) patch(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
	if err := k.recordWrite("finalizer " + o.GetName()); err != nil {
		return err
	}
	if err := c.Patch(ctx, o, p, opts...); err != nil {
		return err
	}
	if k.AfterWrite != nil {
		k.AfterWrite("finalizer " + o.GetName())
	}
	return nil
}

func (k *Kubernetes) patchStatus(ctx context.Context, c client.Client, sub string, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption) error {
	if err := k.recordWrite(sub + " " + o.GetName()); err != nil {
		return err
	}
	if err := c.SubResource(sub).Patch(ctx, o, p, opts...); err != nil {
		return err
	}
	return k.Schema.prune(ctx, c, o.(*apiv1.KafkaTopic))
}

func (k *Kubernetes) recordWrite(write string) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.FailWrite != nil {
		if err := k.FailWrite(write); err != nil {
			return err
		}
	}
	k.writes = append(k.writes, write)
	return nil
}

// Eventf implements events.EventRecorder.
func (k *Kubernetes) Eventf(_, _ runtime.Object, _, reason, _, note string, args ...any) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.Events = append(k.Events, reason+": "+fmt.Sprintf(note, args...))
}

// CountEvents counts the Events of a reason.
func (k *Kubernetes) CountEvents(reason string) int {
	k.mu.Lock()
	defer k.mu.Unlock()
	n := 0
	for _, event := range k.Events {
		if strings.HasPrefix(event, reason+": ") {
			n++
		}
	}
	return n
}

// TakeEvents returns the Events since TakeEvents was last called.
func (k *Kubernetes) TakeEvents() []string {
	k.mu.Lock()
	defer k.mu.Unlock()
	events := k.Events
	k.Events = nil
	return events
}

// TakeWrites returns the controller's writes since TakeWrites was last called, sorted. A patch of the metadata appears as
// "finalizer NAME", and a patch of the status as "status NAME", where NAME is the name of the KafkaTopic.
func (k *Kubernetes) TakeWrites() []string {
	k.mu.Lock()
	defer k.mu.Unlock()
	writes := k.writes
	k.writes = nil
	slices.Sort(writes)
	return writes
}

// Create creates resources as a user would.
func (k *Kubernetes) Create(topics ...*apiv1.KafkaTopic) {
	k.T.Helper()
	for _, kt := range topics {
		if err := k.Client.Create(k.T.Context(), kt); err != nil {
			k.T.Fatal(err)
		}
	}
	k.notifyChanged()
}

// Get returns the KafkaTopic with this name in the tests' namespace, which is called "ns".
func (k *Kubernetes) Get(name string) *apiv1.KafkaTopic {
	k.T.Helper()
	kt := &apiv1.KafkaTopic{}
	if err := k.Client.Get(k.T.Context(), client.ObjectKey{Namespace: "ns", Name: name}, kt); err != nil {
		k.T.Fatal(err)
	}
	return kt
}

// Exists reports whether a resource exists.
func (k *Kubernetes) Exists(name string) bool {
	k.T.Helper()
	err := k.Client.Get(k.T.Context(), client.ObjectKey{Namespace: "ns", Name: name}, &apiv1.KafkaTopic{})
	if err != nil && !apierrors.IsNotFound(err) {
		k.T.Fatal(err)
	}
	return err == nil
}

// Change edits a KafkaTopic as a user would. It always increments the generation, because controller-runtime's fake client,
// unlike a real API server, does not do so when the spec changes.
func (k *Kubernetes) Change(name string, edit func(*apiv1.KafkaTopic)) {
	k.T.Helper()
	kt := k.Get(name)
	edit(kt)
	kt.Generation++
	if err := k.Client.Update(k.T.Context(), kt); err != nil {
		k.T.Fatal(err)
	}
	k.notifyChanged()
}

// Delete deletes resources as a user would.
func (k *Kubernetes) Delete(names ...string) {
	k.T.Helper()
	for _, name := range names {
		if err := k.Client.Delete(k.T.Context(), k.Get(name)); err != nil {
			k.T.Fatal(err)
		}
	}
	k.notifyChanged()
}

// CreateObject creates an object of any kind.
func (k *Kubernetes) CreateObject(o client.Object) {
	k.T.Helper()
	if err := k.Client.Create(k.T.Context(), o); err != nil {
		k.T.Fatal(err)
	}
}

// DeleteObject deletes an object of any kind.
func (k *Kubernetes) DeleteObject(o client.Object) {
	k.T.Helper()
	if err := k.Client.Delete(k.T.Context(), o); err != nil {
		k.T.Fatal(err)
	}
}

// CreateNamespace creates the tests' namespace, "ns". onUnreachable is the value of its annotation sluice.dev/on-unreachable,
// which says whether the deletion of a KafkaTopic waits for an unreachable Kafka.
func (k *Kubernetes) CreateNamespace(onUnreachable string, finalizers ...string) {
	k.T.Helper()
	k.CreateObject(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{
		Name: "ns", Annotations: map[string]string{apiv1.AnnotationOnUnreachable: onUnreachable}, Finalizers: finalizers,
	}})
}

func (k *Kubernetes) notifyChanged() {
	k.T.Helper()
	if k.Changed != nil {
		k.Changed()
	}
}

// Patience is the timeout for a test that waits for another goroutine. It expires only in a failing test, so it can be long
// enough for a very slow machine.
const Patience = 2 * time.Minute

// Await polls a condition until it is true, and fails the test after Patience.
func (k *Kubernetes) Await(what string, condition func() bool) {
	k.T.Helper()
	for deadline := time.Now().Add(Patience); !condition(); {
		if time.Now().After(deadline) {
			k.T.Fatalf("waited in vain until %s", what)
		}
		<-time.After(time.Millisecond)
	}
}

// WantReady fails the test unless the named KafkaTopics have Ready=True for their current generation.
func (k *Kubernetes) WantReady(names ...string) {
	k.T.Helper()
	for _, name := range names {
		kt := k.Get(name)
		if c := MainCondition(kt); c.Type != apiv1.ConditionReady || c.Status != "True" || kt.Status.ObservedGeneration != kt.Generation {
			k.T.Errorf("%s: condition %+v at generation %d of %d, want Ready", name, c, kt.Status.ObservedGeneration, kt.Generation)
		}
	}
}

// WantReason fails the test unless a KafkaTopic has Ready=False with this reason. It returns the condition's message.
func (k *Kubernetes) WantReason(name, reason string) string {
	k.T.Helper()
	c := MainCondition(k.Get(name))
	if c.Type != apiv1.ConditionReady || c.Status != "False" || c.Reason != reason {
		k.T.Errorf("%s: condition %+v, want Ready=False with the reason %s", name, c, reason)
	}
	return c.Message
}

// MainCondition returns the first condition of a KafkaTopic, or the zero value if it has no conditions.
func MainCondition(kt *apiv1.KafkaTopic) apiv1.Condition {
	if len(kt.Status.Conditions) == 0 {
		return apiv1.Condition{}
	}
	return kt.Status.Conditions[0]
}

// WithoutWaiting returns a context that is canceled as soon as its Done method is called. A function that would block on the
// context therefore returns at once, while a function that has a result ready still returns it. cancel must be the cancel
// function of ctx.
func WithoutWaiting(ctx context.Context, cancel context.CancelFunc) context.Context {
	return cancelOnDoneContext{ctx, cancel}
}

type cancelOnDoneContext struct {
	context.Context
	cancel context.CancelFunc
}

// Done implements context.Context.
func (c cancelOnDoneContext) Done() <-chan struct{} {
	c.cancel()
	return c.Context.Done()
}
