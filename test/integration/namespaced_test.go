package integration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// tenants is a Kubernetes cluster whose users have permissions only in some namespaces.
type tenants struct {
	*testing.T
	cp *harness.ControlPlane
}

// Alice's operator is in the namespace sluice and watches a1 and a2. Bob's is in b and watches b.
func TestTwoNamespacedInstallationsWorkSideBySide(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	t.Parallel()
	e := tenants{t, controlPlane(t, harness.ControlPlaneOptions{ControllerManager: true, Audit: true})}
	for user, namespaces := range map[string][]string{"alice": {harness.Namespace, "a1", "a2", "other"}, "bob": {"b"}} {
		for _, ns := range namespaces {
			namespace(t, e.cp.Client, ns, nil)
			e.bind(user, "admin", ns)
			e.waitAllowed(user, ns, "create", rbacv1.GroupName, "roles")
			e.waitAllowed(user, ns, "create", "apps", "deployments")
			e.waitAllowed(user, ns, "list", "apps", "deployments")
		}
	}
	e.wantRefused("other", "sluice", "a1", "sluice crds")
	e.prepare(map[string]string{"a1": "alice", "a2": "alice", "b": "bob"})

	kafka := kafkatest.StartEmbedded(t, 1)
	in, alices := e.run("alice", harness.Namespace, "a1,a2", kafka.Bootstrap()[0])
	_, bobs := e.run("bob", "b", "b", kafka.Bootstrap()[0])
	e.wantRefused("other", "sluice", "a2", "a2 is already watched by the release sluice in namespace sluice")
	e.wantRefused(harness.Namespace, "second", "other", "install into another namespace")
	e.wantRefused("other", "sluice", "other", "attempting to grant RBAC permissions not currently held")

	unwatched := e.createKafka("other", func(*apiv1.Kafka) {})
	var topics []*apiv1.KafkaTopic
	for _, ns := range []string{"a1", "a2", "b"} {
		topic := &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: ns, Labels: map[string]string{apiv1.LabelCluster: topicCluster}}}
		createAll(t, in, topic)
		eventually(t, func() error { return topicReady(t, in, topic) })
		topics = append(topics, topic)
	}
	e.runClusters()

	// A cluster-wide operator reads the namespace before it leaves a topic in Kafka.
	e.must(kafka.Stop(context.Background()))
	for _, topic := range topics {
		e.must(e.cp.Client.Delete(t.Context(), topic))
	}
	for _, topic := range topics {
		gone(t, e.cp.Client, topic)
	}

	e.must(e.get("other", "c", unwatched))
	if len(unwatched.Status.Conditions) > 0 {
		t.Errorf("a Kafka that nobody watches has the conditions %+v", unwatched.Status.Conditions)
	}
	e.must(errors.Join(alices.Stop(), bobs.Stop()))
	e.wantCallsOnlyIn("a1", "a2", harness.Namespace)
	if log, err := os.ReadFile(bobs.Log); err != nil || strings.Contains(string(log), "forbidden") {
		t.Errorf("Bob's operator lacks a permission (%v):\n%s", err, log)
	}
}

func TestChartAddsKafkaPermissionsToTheViewEditAndAdminClusterRoles(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	t.Parallel()
	e := tenants{t, controlPlane(t, harness.ControlPlaneOptions{ControllerManager: true})}
	e.must(e.cp.Install(t.Context(), render(t, map[string]any{"rbac": map[string]any{"aggregateTo": []string{"view", "edit", "admin"}}})))
	for role, tc := range map[string]struct{ allowed, denied []string }{
		"view":  {[]string{"list kafkas", "watch kafkatopics"}, []string{"create kafkatopics"}},
		"edit":  {[]string{"get kafkas", "delete kafkatopics"}, []string{"patch kafkatopics/status", "create kafkas", "patch kafkanodepools/scale"}},
		"admin": {[]string{"create kafkas", "patch kafkanodepools/scale"}, []string{"update kafkatopics/status", "patch kafkas/status"}},
	} {
		user := role + "-user"
		e.bind(user, role, harness.Namespace)
		for _, request := range tc.allowed {
			verb, resource, _ := strings.Cut(request, " ")
			e.waitAllowed(user, harness.Namespace, verb, apiv1.Group, resource)
		}
		for _, request := range tc.denied {
			if verb, resource, _ := strings.Cut(request, " "); e.allowed(user, harness.Namespace, verb, apiv1.Group, resource) {
				t.Errorf("%s may %s", role, request)
			}
		}
	}
}

func (e tenants) must(err error) {
	e.Helper()
	if err != nil {
		e.Fatal(err)
	}
}

func (e tenants) get(ns, name string, into client.Object) error {
	return e.cp.Client.Get(e.Context(), client.ObjectKey{Namespace: ns, Name: name}, into)
}

func (e tenants) bind(user, role, ns string) {
	e.Helper()
	e.must(e.cp.Client.Create(e.Context(), &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: user + "-" + role},
		RoleRef:    rbacv1.RoleRef{Kind: "ClusterRole", Name: role},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.UserKind, Name: user}},
	}))
}

func (e tenants) allowed(user, ns, verb, group, resource string) bool {
	e.Helper()
	resource, subresource, _ := strings.Cut(resource, "/")
	review := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
		User:               user,
		ResourceAttributes: &authorizationv1.ResourceAttributes{Namespace: ns, Verb: verb, Group: group, Resource: resource, Subresource: subresource},
	}}
	e.must(e.cp.Client.Create(e.Context(), review))
	return review.Status.Allowed
}

func (e tenants) waitAllowed(user, ns, verb, group, resource string) {
	e.Helper()
	eventually(e.T, func() error {
		if !e.allowed(user, ns, verb, group, resource) {
			return fmt.Errorf("%s may not %s %s in %s", user, verb, resource, ns)
		}
		return nil
	})
}

// prepare does the part of the cluster's administrator, for the user of each namespace. With the
// CRDs of cert-manager, the operators also create Certificates.
func (e tenants) prepare(users map[string]string) {
	e.Helper()
	installCRDs(e.T, e.cp)
	_, err := envtest.InstallCRDs(e.cp.Config, envtest.CRDInstallOptions{Paths: []string{certManagerCRDs(e.T)}})
	e.must(err)
	_, chart, err := harness.Helm(e.Context(), os.Stderr)
	e.must(err)
	role, err := os.ReadFile(filepath.Join(chart, "installer-role.yaml"))
	e.must(err)
	e.must(e.cp.Client.Create(e.Context(), object(e.T, role, "")))
	for ns, user := range users {
		e.bind(user, "sluice-installer", ns)
		e.waitAllowed(user, ns, "patch", apiv1.Group, "kafkas/status")
	}
}

func watching(namespaces string) string {
	return "--set=webhook.enabled=false,crds.install=false,metrics.secure=false,watchNamespaces={" + namespaces + "}"
}

func (e tenants) wantRefused(ns, release, watched, want string) {
	e.Helper()
	_, err := e.cp.HelmInstallAs(e.Context(), os.Stderr, "alice", ns, release, watching(watched))
	if err == nil || !strings.Contains(err.Error(), want) {
		e.Fatalf("error %v, want %q", err, want)
	}
}

func (e tenants) run(user, ns, watched, bootstrap string) (*harness.Installation, *harness.Operator) {
	e.Helper()
	in, err := e.cp.HelmInstallAs(e.Context(), os.Stderr, user, ns, "sluice", watching(watched),
		"--set=topics.onUnreachable=orphan,topics.orphanAfter=1s",
		"--set=externalClusters[0].name="+topicCluster,
		"--set=externalClusters[0].namespaces={"+watched+"}",
		"--set=externalClusters[0].bootstrapServers={"+bootstrap+"}")
	e.must(err)
	op, err := in.StartOperator(e.Context())
	e.must(err)
	e.Cleanup(op.Kill)
	return in, op
}

func (e tenants) createKafka(ns string, change func(*apiv1.Kafka)) *apiv1.Kafka {
	e.Helper()
	kafka := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "c", Annotations: map[string]string{apiv1.AnnotationSluiceManaged: "true"}}}
	kafka.Spec.Kafka.Listeners = []apiv1.KafkaListener{{Name: "plain", Port: 9092, Type: apiv1.ListenerInternal}}
	change(kafka)
	for _, o := range []client.Object{clusterPool(ns, "brokers", 3, apiv1.RoleBroker), clusterPool(ns, "controllers", 1, apiv1.RoleController), kafka} {
		e.must(e.cp.Client.Create(e.Context(), o))
	}
	return kafka
}

// runClusters gives work to the cluster and rebalance controllers. No node runs the pods.
func (e tenants) runClusters() {
	e.Helper()
	plain := func(k *apiv1.Kafka) { k.Annotations[apiv1.AnnotationEncryption] = "false" }
	kafka, pod := e.createKafka("a1", plain), &corev1.Pod{}
	e.createKafka("b", plain)
	e.createKafka("a2", func(*apiv1.Kafka) {})
	rebalance := &apiv1.KafkaRebalance{ObjectMeta: metav1.ObjectMeta{Namespace: "a1", Name: "r", Labels: map[string]string{apiv1.LabelCluster: "c"}}}
	e.must(e.cp.Client.Create(e.Context(), rebalance))
	eventually(e.T, func() error {
		var certificates certmanagerv1.CertificateList
		e.must(errors.Join(e.cp.Client.List(e.Context(), &certificates, client.InNamespace("a2")), e.get("a1", "r", rebalance)))
		if len(certificates.Items) == 0 || len(rebalance.Status.Conditions) == 0 {
			return fmt.Errorf("%d Certificates, and the rebalance has %+v", len(certificates.Items), rebalance.Status)
		}
		return errors.Join(e.get("a1", "c-brokers-0", pod), e.get("b", "c-brokers-0", &corev1.Pod{}))
	})

	// A cluster-wide operator reads the rack from the node of a pod.
	binding := &corev1.Binding{ObjectMeta: metav1.ObjectMeta{Name: pod.Name}, Target: corev1.ObjectReference{Kind: "Node", Name: "node-1"}}
	e.must(e.cp.Client.SubResource("binding").Create(e.Context(), pod, binding))
	base := kafka.DeepCopy()
	kafka.Spec.Kafka.Rack = &apiv1.Rack{TopologyKey: corev1.LabelTopologyZone}
	e.must(e.cp.Client.Patch(e.Context(), kafka, client.MergeFrom(base)))
	eventually(e.T, func() error {
		e.must(e.get("a1", "c", kafka))
		if !strings.Contains(fmt.Sprint(kafka.Status.Conditions), "spec.kafka.rack: a namespaced installation") {
			return fmt.Errorf("no condition refuses the rack: %+v", kafka.Status.Conditions)
		}
		return nil
	})
}

// wantCallsOnlyIn checks the audit log of Alice's operator. The namespaces are sorted.
func (e tenants) wantCallsOnlyIn(want ...string) {
	e.Helper()
	calls, err := e.cp.Calls()
	e.must(err)
	var namespaces []string
	for _, call := range calls {
		namespaces = append(namespaces, call.Namespace)
		if call.Forbidden {
			e.Errorf("forbidden: %+v", call)
		}
	}
	slices.Sort(namespaces)
	if got := slices.Compact(namespaces); !slices.Equal(got, want) {
		e.Errorf("calls in the namespaces %q, want %q", got, want)
	}
	e.Logf("%d distinct calls", len(calls))
}
