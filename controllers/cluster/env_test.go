package cluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	clocktesting "k8s.io/utils/clock/testing"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrlfake "sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/connection"
	"github.com/sluice-kafka/sluice/controllers/cluster/fake"
	"github.com/sluice-kafka/sluice/controllers/cluster/objects"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/kube/podsets"
	"github.com/sluice-kafka/sluice/test/fakeapi"
)

var theKey = clusterKey{Namespace: "kafka", Name: "c"}

// grace is a finalizer with which the fake kubelet keeps a pod while its process stops.
const grace = "test/kubelet"

// env is a fake Kubernetes cluster with a kubelet, a fake Kafka, and a reconciler whose writes and Events are recorded. Time
// passes only when a test advances the clock.
type env struct {
	*reconciler
	t       *testing.T
	store   client.WithWatch
	kafka   *fake.Kafka
	clock   *clocktesting.FakeClock
	mu      sync.Mutex // the reconciler writes concurrently
	writes  []string
	events  []string
	nextUID int
	// metadata are the disks with a metadata log, by the UID of the PVC or of the pod.
	metadata map[types.UID]bool
	// beforeWrite, is called before each write if it is set. An error fails the write.
	beforeWrite func(write string) error
	// refusePod, returns the error with which the API server refuses a pod. It may be nil.
	refusePod func(*corev1.Pod) error
	// broken, if set, is an image whose containers do not start.
	broken string
	// busy, reports whether the kubelet has yet to start or stop a pod. It may be nil.
	busy func(pod string) bool
	// served has the kinds that the reconciler finds on the API server. If it is nil, the store's kinds are used.
	served meta.RESTMapper
	last   ctrl.Result
}

// podSetKind is the kind of Strimzi's StrimziPodSets.
var podSetKind = schema.GroupVersionKind{Group: apiv1.GroupStrimziPodSet, Version: "v1", Kind: apiv1.KindStrimziPodSet}

// kinds returns the scheme, and a mapper that knows all of its kinds except StrimziPodSet.
var kinds = sync.OnceValues(func() (*runtime.Scheme, *meta.DefaultRESTMapper) {
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		corev1.AddToScheme, appsv1.AddToScheme, networkingv1.AddToScheme, policyv1.AddToScheme, apiv1.AddToScheme,
		certmanagerv1.AddToScheme,
	} {
		if err := add(scheme); err != nil {
			panic(err) // two types under one name
		}
	}
	mapper := meta.NewDefaultRESTMapper(nil)
	for kind := range scheme.AllKnownTypes() {
		if kind.Version == "v1" {
			mapper.Add(kind, meta.RESTScopeNamespace)
		}
	}
	scheme.AddKnownTypeWithName(podSetKind, &unstructured.Unstructured{})
	scheme.AddKnownTypeWithName(podSetKind.GroupVersion().WithKind(podSetKind.Kind+"List"), &unstructured.UnstructuredList{})
	return scheme, mapper
})

func newEnv(t *testing.T, existing ...client.Object) *env {
	t.Helper()
	e := &env{t: t, kafka: fake.New(), metadata: map[types.UID]bool{}, clock: clocktesting.NewFakeClock(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC))}
	e.kafka.Now = e.clock.Now
	scheme, mapper := kinds()
	builder := ctrlfake.NewClientBuilder()
	for _, o := range []client.Object{
		&corev1.Pod{}, &corev1.ConfigMap{}, &corev1.PersistentVolumeClaim{}, &corev1.Service{}, &policyv1.PodDisruptionBudget{}, &networkingv1.NetworkPolicy{},
		&appsv1.ControllerRevision{},
	} {
		builder.WithIndex(o, metav1.ObjectNameField, func(o client.Object) []string { return []string{o.GetName()} })
	}
	store := fakeapi.Build(builder.WithRESTMapper(mapper).WithObjects(existing...), scheme,
		&apiv1.Kafka{}, &apiv1.KafkaNodePool{}, &apiv1.KafkaRebalance{}, &corev1.Pod{})
	e.store = interceptor.NewClient(store, e.interceptor())
	e.restartOperator()
	return e
}

// restartOperator replaces the reconciler by one that remembers nothing.
func (e *env) restartOperator() {
	from := objects.Reader{Resources: e.store, Objects: e.store, Live: e.store, Mapper: e.store.RESTMapper()}
	if e.served != nil {
		from.Mapper = e.served
	}
	e.reconciler = &reconciler{
		opts: Options{Clock: e.clock, Namespace: "sluice", ExporterImage: "sluice:1"}.withDefaults(), cached: from, live: from, writers: objects.NewWriters(e.store, e.store), recorder: events.Wrap(e, e.store.Scheme()),
		admins: connection.NewClients(func(connection.Endpoints) (connection.Admin, error) { return e.kafka, nil }),
	}
}

func kindOf(o runtime.Object) string {
	if kind := o.GetObjectKind().GroupVersionKind().Kind; kind != "" {
		return kind
	}
	name := fmt.Sprintf("%T", o)
	return name[strings.LastIndex(name, ".")+1:]
}

// byKubelet is the context key that marks a write as the test's own rather than the operator's.
type byKubelet struct{}

func (e *env) interceptor() interceptor.Funcs {
	record := func(ctx context.Context, format string, args ...any) error {
		if ctx.Value(byKubelet{}) != nil {
			return nil
		}
		e.mu.Lock()
		defer e.mu.Unlock()
		write := fmt.Sprintf(format, args...)
		if e.beforeWrite != nil {
			if err := e.beforeWrite(write); err != nil {
				return err
			}
		}
		e.writes = append(e.writes, write)
		return nil
	}
	return interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
			if (&client.CreateOptions{}).ApplyOptions(opts).DryRun != nil {
				return e.dryRunCreate(o)
			}
			if err := record(ctx, "create %s %s", kindOf(o), o.GetName()); err != nil {
				return err
			}
			if pod, ok := o.(*corev1.Pod); ok && e.refusePod != nil {
				if err := e.refusePod(pod); err != nil {
					return err
				}
			}
			o.SetUID(e.newUID())
			if pod, ok := o.(*corev1.Pod); ok {
				pod.CreationTimestamp = metav1.NewTime(e.clock.Now())
			}
			return c.Create(ctx, o, opts...)
		},
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
			if err := record(ctx, "patch %s %s", kindOf(o), o.GetName()); err != nil {
				return err
			}
			return c.Patch(ctx, o, p, opts...)
		},
		Apply: func(ctx context.Context, c client.WithWatch, o runtime.ApplyConfiguration, opts ...client.ApplyOption) error {
			named := o.(interface {
				GetName() string
				GetKind() string
			})
			if (&client.ApplyOptions{}).ApplyOptions(opts).DryRun != nil {
				return e.refusal(fmt.Sprintf("apply %s %s", named.GetKind(), named.GetName()))
			}
			if err := record(ctx, "apply %s %s", named.GetKind(), named.GetName()); err != nil {
				return err
			}
			return c.Apply(ctx, o, opts...)
		},
		Delete: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.DeleteOption) error {
			if err := record(ctx, "delete %s %s", kindOf(o), o.GetName()); err != nil {
				return err
			}
			return c.Delete(ctx, o, opts...)
		},
		SubResourceCreate: func(ctx context.Context, c client.Client, _ string, o, eviction client.Object, opts ...client.SubResourceCreateOption) error {
			err := e.judgeEviction(ctx, c, o.GetName(), eviction.(*policyv1.Eviction))
			if err != nil || (&client.SubResourceCreateOptions{}).ApplyOptions(opts).DryRun != nil {
				return err
			}
			if err := record(ctx, "delete %s %s", kindOf(o), o.GetName()); err != nil {
				return err
			}
			return c.Delete(ctx, o)
		},
		SubResourcePatch: func(ctx context.Context, c client.Client, sub string, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption) error {
			if err := record(ctx, "patch %s %s/%s", kindOf(o), o.GetName(), sub); err != nil {
				return err
			}
			return c.SubResource(sub).Patch(ctx, o, p, opts...)
		},
	}
}

// dryRunCreate answers a dry-run create.
func (e *env) dryRunCreate(o client.Object) error {
	if e.refusePod != nil {
		if err := e.refusePod(o.(*corev1.Pod)); err != nil {
			return err
		}
	}
	return apierrors.NewAlreadyExists(corev1.Resource("pods"), o.GetName())
}

// refusal returns the error with which a write fails, or nil.
func (e *env) refusal(write string) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.beforeWrite == nil {
		return nil
	}
	return e.beforeWrite(write)
}

func (e *env) newUID() types.UID {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.nextUID++
	return types.UID(fmt.Sprintf("uid-%d", e.nextUID))
}

// Eventf implements events.Recorder.
func (e *env) Eventf(_, _ runtime.Object, _, reason, _, note string, args ...any) {
	e.mu.Lock()
	defer e.mu.Unlock()
	text := fmt.Sprintf(note, args...)
	if strings.HasSuffix(text, ": ") {
		e.t.Errorf("an Event that does not say why: %s", text)
	}
	e.events = append(e.events, reason+": "+text)
}

// eventReasons are the reasons of the Events since the last call.
func (e *env) eventReasons() []string {
	var reasons []string
	for _, text := range e.events {
		reason, _, _ := strings.Cut(text, ":")
		reasons = append(reasons, reason)
	}
	e.events = nil
	return reasons
}

func (e *env) takeWrites() []string {
	w := e.writes
	e.writes = nil
	return w
}

// turn advances the clock, reconciles, and then has the kubelet act.
func (e *env) turn() error {
	e.t.Helper()
	e.clock.Step(5 * time.Second)
	result, err := e.Reconcile(e.t.Context(), theKey)
	e.last = result
	e.kubelet()
	return err
}

// turns takes n turns, none of which may fail.
func (e *env) turns(n int) {
	e.t.Helper()
	for range n {
		if err := e.turn(); err != nil {
			e.t.Fatal(err)
		}
	}
}

// until takes turns until a condition is true, and fails the test if that takes too many turns.
func (e *env) until(what string, so func() bool) {
	e.t.Helper()
	for range 60 {
		if so() {
			return
		}
		e.turns(1)
	}
	e.t.Fatalf("after 60 turns not yet: %s\n%s", what, e.describe())
}

// describe summarizes the state of the cluster for a failure message.
func (e *env) describe() string {
	var b strings.Builder
	k := e.kafkaResource()
	for _, c := range k.Status.Conditions {
		fmt.Fprintf(&b, "condition %s %s: %s\n", c.Type, c.Reason, c.Message)
	}
	for _, p := range e.poolResources() {
		fmt.Fprintf(&b, "pool %s: nodeIds %v roles %v\n", p.Name, p.Status.NodeIDs, p.Status.Roles)
	}
	fmt.Fprintf(&b, "pods %v\nregistered %v\nlast writes %v\n", e.podNames(), e.kafka.Registered(), e.writes[max(0, len(e.writes)-10):])
	fmt.Fprintf(&b, "events %s\n", strings.Join(e.events[max(0, len(e.events)-10):], "\n  "))
	return b.String()
}

// kubelet starts the processes of new pods and stops the processes of deleted pods. The running controllers form the quorum.
func (e *env) kubelet() {
	e.t.Helper()
	var pods corev1.PodList
	e.must(e.store.List(e.t.Context(), &pods, client.InNamespace(theKey.Namespace)))
	var voters []int32
	for i := range pods.Items {
		pod := &pods.Items[i]
		if pod.Labels[apiv1.LabelCluster] != theKey.Name || pod.Labels[apiv1.LabelManagedBy] == podsets.ManagedByStrimzi {
			continue // the pod belongs to another cluster, to another operator, or to nobody
		}
		n, err := strconv.ParseInt(pod.Name[strings.LastIndex(pod.Name, "-")+1:], 10, 32)
		if err != nil {
			e.t.Fatalf("pod %s has no node ID in its name: %v", pod.Name, err)
		}
		id := int32(n)
		started := controllerutil.ContainsFinalizer(pod, grace)
		switch {
		case (pod.DeletionTimestamp != nil || !started) && e.busy != nil && e.busy(pod.Name):
			if !started {
				continue
			}
		case pod.DeletionTimestamp != nil:
			e.kafka.Stop(id)
			controllerutil.RemoveFinalizer(pod, grace)
			e.must(e.store.Update(e.byKubelet(), pod))
			continue
		case !e.hasMetadata(pod):
			e.await(pod)
			continue
		case !started || len(pod.Status.InitContainerStatuses) > 0:
			e.start(pod, id)
		}
		if pod.Labels[apiv1.LabelControllerRole] == "true" {
			voters = append(voters, id)
		}
	}
	if len(voters) > 0 {
		e.kafka.SetQuorum(voters...)
	}
}

// hasMetadata reports whether a node may start. A controller needs a metadata log, or the permission to format an empty
// disk.
func (e *env) hasMetadata(pod *corev1.Pod) bool {
	e.t.Helper()
	if pod.Labels[apiv1.LabelControllerRole] != "true" {
		return true
	}
	disk, file := pod.UID, e.mustConfigMap(pod.Name)[brokerpod.KeyServerConfig]
	for _, v := range pod.Spec.Volumes {
		if v.PersistentVolumeClaim != nil && strings.Contains(file, "metadata.log.dir=/var/lib/kafka/"+v.Name+"/") {
			if c := get[corev1.PersistentVolumeClaim](e, v.PersistentVolumeClaim.ClaimName); c != nil {
				disk = c.UID
			}
		}
	}
	if pod.Annotations[apiv1.AnnotationStart] == "true" {
		e.metadata[disk] = true
	}
	return e.metadata[disk]
}

// await keeps a pod waiting in its init container.
func (e *env) await(pod *corev1.Pod) {
	e.t.Helper()
	if len(pod.Status.InitContainerStatuses) > 0 {
		return
	}
	controllerutil.AddFinalizer(pod, grace)
	e.must(e.store.Update(e.byKubelet(), pod))
	pod.Status = corev1.PodStatus{Phase: corev1.PodPending, PodIP: "10.0.0.1", InitContainerStatuses: []corev1.ContainerStatus{{
		Name: pod.Spec.InitContainers[0].Name, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}},
	}}}
	e.must(e.store.Status().Update(e.byKubelet(), pod))
}

func (e *env) start(pod *corev1.Pod, id int32) {
	e.t.Helper()
	cm := e.mustConfigMap(pod.Name)
	e.kafka.Format(e.kafkaResource().Status.ClusterID, strings.TrimSpace(cm[brokerpod.KeyMetadataVersion]))
	starts := e.broken == "" || pod.Spec.Containers[0].Image != e.broken
	if starts && pod.Labels[apiv1.LabelBrokerRole] == "true" {
		e.kafka.Start(id, pod.Annotations[apiv1.AnnotationKafkaVersion], cm[brokerpod.KeyServerConfig])
	}
	controllerutil.AddFinalizer(pod, grace)
	pod.Spec.NodeName = "node-1"
	e.must(e.store.Update(e.byKubelet(), pod))
	e.ready(e.byKubelet(), pod, starts)
}

func (e *env) ready(ctx context.Context, pod *corev1.Pod, yes bool) {
	e.t.Helper()
	status := corev1.ConditionFalse
	if yes {
		status = corev1.ConditionTrue
	}
	pod.Status = corev1.PodStatus{
		Phase: corev1.PodRunning, PodIP: "10.0.0.1",
		Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: status}},
	}
	e.must(e.store.Status().Update(ctx, pod))
}

// kill stops a broker's process, and keeps its pod from becoming ready again.
func (e *env) kill(id int32, pod string) {
	e.t.Helper()
	e.kafka.Stop(id)
	e.ready(e.byKubelet(), get[corev1.Pod](e, pod), false)
}

func (e *env) must(err error) {
	e.t.Helper()
	if err != nil {
		e.t.Fatal(err)
	}
}

// get reads an object from the store; nil if it does not exist.
func get[T any, P interface {
	*T
	client.Object
}](e *env, name string) P {
	e.t.Helper()
	o := P(new(T))
	err := e.store.Get(e.t.Context(), clusterKey{Namespace: theKey.Namespace, Name: name}, o)
	if client.IgnoreNotFound(err) != nil {
		e.t.Fatal(err)
	}
	if err != nil {
		return nil
	}
	return o
}

func (e *env) kafkaResource() *apiv1.Kafka { return get[apiv1.Kafka](e, theKey.Name) }

func (e *env) poolResources() []apiv1.KafkaNodePool {
	e.t.Helper()
	var list apiv1.KafkaNodePoolList
	e.must(e.store.List(e.t.Context(), &list, client.InNamespace(theKey.Namespace)))
	return list.Items
}

func names[T any, P interface {
	*T
	client.Object
}](items []T) []string {
	var out []string
	for i := range items {
		out = append(out, P(&items[i]).GetName())
	}
	slices.Sort(out)
	return out
}

func (e *env) podNames() []string {
	e.t.Helper()
	var list corev1.PodList
	e.must(e.store.List(e.t.Context(), &list, client.InNamespace(theKey.Namespace)))
	return names(list.Items)
}

func (e *env) objectNames() map[string][]string {
	e.t.Helper()
	var (
		configMaps corev1.ConfigMapList
		claims     corev1.PersistentVolumeClaimList
		services   corev1.ServiceList
		budgets    policyv1.PodDisruptionBudgetList
		policies   networkingv1.NetworkPolicyList
		revisions  appsv1.ControllerRevisionList
	)
	for _, l := range []client.ObjectList{&configMaps, &claims, &services, &budgets, &policies, &revisions} {
		e.must(e.store.List(e.t.Context(), l, client.InNamespace(theKey.Namespace)))
	}
	return map[string][]string{
		"pods": e.podNames(), "configMaps": names(configMaps.Items), "claims": names(claims.Items),
		"services": names(services.Items), "budgets": names(budgets.Items), "policies": names(policies.Items),
		"revisions": names(revisions.Items),
	}
}

// edit changes a user's resource, as its user would.
func edit[T any, P interface {
	*T
	client.Object
}](e *env, name string, change func(P)) {
	e.t.Helper()
	o := get[T, P](e, name)
	change(o)
	o.SetGeneration(o.GetGeneration() + 1)
	e.must(e.store.Update(e.byKubelet(), o))
}

func (e *env) scale(pool string, replicas int64) {
	e.t.Helper()
	edit(e, pool, func(p *apiv1.KafkaNodePool) { p.Spec.Replicas = &replicas })
}

func (e *env) annotate(name, annotation, value string) {
	e.t.Helper()
	edit(e, name, func(k *apiv1.Kafka) {
		k.Annotations = maps.Clone(k.Annotations)
		if value == "" {
			delete(k.Annotations, annotation)
		} else {
			k.Annotations[annotation] = value
		}
	})
}

// condition returns the message of a condition that is true, and whether there is one.
func (e *env) condition(kind, reason string) (string, bool) {
	return e.conditionWith("True", kind, reason)
}

// unready is like condition, but looks for Ready=False.
func (e *env) unready(reason string) (string, bool) {
	return e.conditionWith("False", apiv1.ConditionReady, reason)
}

func (e *env) conditionWith(status, kind, reason string) (string, bool) {
	for _, c := range e.kafkaResource().Status.Conditions {
		if c.Type == kind && c.Status == status && (reason == "" || c.Reason == reason) {
			return c.Message, true
		}
	}
	return "", false
}

func (e *env) isReady() bool {
	_, ok := e.condition(apiv1.ConditionReady, "")
	return ok
}

// newKafka is a managed Kafka of version 4.3.1.
func newKafka() *apiv1.Kafka {
	return &apiv1.Kafka{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: theKey.Namespace, Name: theKey.Name, UID: "the-kafka", Generation: 1,
			Annotations: map[string]string{apiv1.AnnotationSluiceManaged: "true"},
		},
		Spec: apiv1.KafkaSpec{Kafka: apiv1.KafkaClusterSpec{
			Version:   "4.3.1",
			Listeners: []apiv1.KafkaListener{{Name: "plain", Port: 9092, Type: apiv1.ListenerInternal}},
		}},
	}
}

func newPool(name string, replicas int64, roles ...string) *apiv1.KafkaNodePool {
	storage := &apiv1.Storage{}
	storage.Type, storage.Size, storage.DeleteClaim = apiv1.StoragePersistentClaim, "1Gi", true
	return &apiv1.KafkaNodePool{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: theKey.Namespace, Name: name, UID: types.UID("pool-" + name), Generation: 1,
			Labels: map[string]string{apiv1.LabelCluster: theKey.Name},
		},
		Spec: apiv1.KafkaNodePoolSpec{Replicas: &replicas, Roles: roles, Storage: storage},
	}
}

// running returns a converged cluster with three controllers, 100 to 102, and the given number of brokers, whose IDs start
// at 0.
func running(t *testing.T, brokers int64) *env {
	t.Helper()
	return runningAt(t, brokers, "4.3.1", "")
}

// runningAt is like running, but with a given Kafka version and metadata version.
func runningAt(t *testing.T, brokers int64, version, metadataVersion string) *env {
	t.Helper()
	kafka := newKafka()
	kafka.Spec.Kafka.Version, kafka.Spec.Kafka.MetadataVersion = version, metadataVersion
	return startedCluster(t, kafka, 3, brokers)
}

// startedCluster returns a cluster that has started, with the given numbers of controllers and brokers.
func startedCluster(t *testing.T, kafka *apiv1.Kafka, voters, brokers int64) *env {
	t.Helper()
	controllers := newPool("controllers", voters, apiv1.RoleController)
	controllers.Annotations = map[string]string{apiv1.AnnotationNextNodeIDs: "[100-199]"}
	e := newEnv(t, kafka, controllers, newPool("brokers", brokers, apiv1.RoleBroker))
	e.turns(4)
	if !e.isReady() {
		t.Fatalf("the cluster did not come up:\n%s", e.describe())
	}
	e.takeWrites()
	e.eventReasons()
	e.kafka.TakeCalls()
	return e
}

// byKubelet returns a context for writes that must not be recorded as the operator's.
func (e *env) byKubelet() context.Context { return context.WithValue(e.t.Context(), byKubelet{}, true) }

func (e *env) podOf(name string) *corev1.Pod {
	e.t.Helper()
	pod := get[corev1.Pod](e, name)
	if pod == nil {
		e.t.Fatalf("there is no pod %s", name)
	}
	return pod
}

func (e *env) mustConfigMap(name string) map[string]string {
	e.t.Helper()
	cm := get[corev1.ConfigMap](e, name)
	if cm == nil {
		e.t.Fatalf("there is no ConfigMap %s", name)
	}
	return cm.Data
}

func isReady(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp == nil && slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}
