package objects

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/stored"
)

// readReleased reads a cluster as a release left it.
func readReleased(t *testing.T, release stored.Release, file string) *plan.State {
	t.Helper()
	scheme := runtime.NewScheme()
	kinds := runtime.NewSchemeBuilder(clientgoscheme.AddToScheme, apiv1.AddToScheme, certmanagerv1.AddToScheme)
	if err := kinds.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	builder, decoder := fake.NewClientBuilder().WithScheme(scheme), serializer.NewCodecFactory(scheme).UniversalDeserializer()
	mapper := meta.NewDefaultRESTMapper([]schema.GroupVersion{certmanagerv1.SchemeGroupVersion})
	for _, line := range release.Lines(t, file, "") {
		o, kind, err := decoder.Decode(line, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		builder.WithRuntimeObjects(o)
		mapper.Add(*kind, meta.RESTScopeNamespace)
	}
	store := builder.Build()
	r := Reader{Resources: store, Objects: store, Live: store, Mapper: mapper, Certificates: true}
	s, err := r.Cluster(t.Context(), stored.Objects[apiv1.Kafka](t, release, file)[0])
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// decideReleased plans an hour after the cluster became ready, so that its certificates never expire. It
// fails the test unless the plan has exactly the nodes that run.
func decideReleased(t *testing.T, s *plan.State) (*plan.Plan, plan.Changes) {
	t.Helper()
	ready, err := time.Parse(time.RFC3339, s.Kafka.Status.Conditions[0].LastTransitionTime)
	if err != nil {
		t.Fatal(err)
	}
	observation := observed.Cluster{At: ready.Add(time.Hour), Features: observed.Known(observed.Features{MetadataVersion: s.Kafka.Status.KafkaMetadataVersion})}
	p := plan.Decide(s, observation, plan.Evidence{}, plan.Options{OperatorNamespace: "sluice", ExporterImage: "sluice:next"})
	var pods []string
	for _, node := range p.Nodes {
		pods = append(pods, node.Pod)
	}
	if len(pods) == 0 || !slices.Equal(pods, slices.Sorted(maps.Keys(s.Pods))) || len(p.Problems)+len(p.Removed) > 0 || p.NotStarted != nil {
		t.Fatalf("it plans the nodes %v and removes %v: %v, %v", pods, p.Removed, p.Problems, p.NotStarted)
	}
	changes, err := p.Changes(s)
	if err != nil {
		t.Fatal(err)
	}
	return p, changes
}

// withTodaysLogging makes the one change of a node's ConfigMap that an upgrade may cause: the log now repeats the root
// cause after each stack trace. The change restarts no node and needs no action, so the upgrade guide leaves it out.
func withTodaysLogging(s *plan.State) {
	const logging = "log4j2.properties"
	today := brokerpod.ConfigMap(brokerpod.Input{Kafka: s.Kafka, Pool: s.Pools[0]}, "", "", nil).Data[logging]
	for pod := range s.Pods {
		s.ConfigMaps[pod].Data[logging] = today
	}
}

// The plan compares the revisions and hashes of pods, the ConfigMaps of nodes and of CAs, the annotations of PVCs and
// Certificates, and the Secrets of CAs with its own. If a change has to restart the nodes, say so in docs/reference/upgrade-notes.md.
func TestSluiceUpgradeLeavesRunningClustersUnchanged(t *testing.T) {
	t.Parallel()
	for file, encrypted := range map[string]bool{"cluster.jsonl": true, "plain-cluster.jsonl": false} {
		t.Run(file, func(t *testing.T) {
			s := readReleased(t, stored.Second, file)
			withTodaysLogging(s)
			withTodaysEngineFactory(s)
			p, changes := decideReleased(t, s)
			if p.NeedsRestart(s) {
				t.Errorf("nodes restart: %+v", p.NodesToRoll(s, time.Time{}))
			}
			for _, c := range slices.Concat(append(slices.Collect(maps.Values(changes.Nodes)), changes.Certificates, changes.Kept)...) {
				if isOnlyKeptFromPruning(c) || isOnlyHashed(c) {
					continue
				}
				t.Errorf("%s %T %s: %s", c.Verb, c.Object, c.Object.GetName(), c.Reason)
			}
			c := p.Certificates
			if len(c.Reissue)+len(c.Warnings) > 0 || (c.ClientsTrust != "") != encrypted {
				t.Errorf("%d certificates are reissued, and clients trust %q: %v", len(c.Reissue), c.ClientsTrust, c.Warnings)
			}
		})
	}
}

// Release 0.2.0 stores a hash of what it applied. If the hash were computed differently, every object would be written again.
func TestOperatorUpgradeRestartsNoNodeAndOnlyAnnotatesTheHeadlessService(t *testing.T) {
	t.Parallel()
	s := readReleased(t, stored.Third, "cluster.jsonl")
	withTodaysEngineFactory(s)
	p, changes := decideReleased(t, s)
	if p.NeedsRestart(s) {
		t.Errorf("nodes restart: %+v", p.NodesToRoll(s, time.Time{}))
	}
	var written []string
	for _, c := range slices.Concat(append(slices.Collect(maps.Values(changes.Nodes)), changes.Cluster, changes.External, changes.Certificates, changes.Kept)...) {
		written = append(written, fmt.Sprintf("%s %T %s %s", c.Verb, c.Object, c.Object.GetName(), c.Object.GetAnnotations()[apiv1.AnnotationExternalAccess]))
	}
	if want := []string{"apply *v1.Service my-cluster-kafka-brokers true"}; !slices.Equal(written, want) {
		t.Errorf("the changes are %q, want %q", written, want)
	}
	if c := p.Certificates; len(c.Reissue)+len(c.Warnings) > 0 {
		t.Errorf("%d certificates are reissued: %v", len(c.Reissue), c.Warnings)
	}
}

// The external Services, the advertised addresses, the hosts in certificates, the exporter's rules and the recorded opt-ins
// all have to be read as release 0.3.0 meant them. Otherwise an upgrade would restart brokers, or open or close a port.
func TestClustersOfEarlierReleasesKeepTheirExternalAccessAndMetrics(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]struct {
		external []string
		metrics  bool
	}{
		"cluster.jsonl": {},
		"external-tls-cluster.jsonl": {external: []string{
			"my-cluster-brokers-balanced-0", "my-cluster-brokers-balanced-1", "my-cluster-dual-balanced-2", "my-cluster-kafka-balanced-bootstrap",
		}},
		"node-port-cluster.jsonl":    {external: []string{"c-brokers-out-0", "c-kafka-out-bootstrap"}, metrics: true},
		"not-opted-in-cluster.jsonl": {},
	} {
		t.Run(file, func(t *testing.T) {
			s := readReleased(t, stored.Fourth, file)
			withTodaysEngineFactory(s)
			var external []string
			for _, name := range slices.Sorted(maps.Keys(s.Services)) {
				if brokerpod.HasLabelForAnyListener(s.Services[name].Spec.Selector) {
					external = append(external, name)
				}
			}
			if !slices.Equal(external, want.external) {
				t.Errorf("the external Services are %q, want %q", external, want.external)
			}
			p, changes := decideReleased(t, s)
			for _, node := range p.Nodes {
				if exports := node.Next.Pod.Annotations[apiv1.AnnotationMetricsRulesHash] != ""; exports != want.metrics {
					t.Errorf("pod %s exports metrics: %t, want %t", node.Pod, exports, want.metrics)
				}
			}
			if p.NeedsRestart(s) {
				t.Errorf("nodes restart: %+v", p.NodesToRoll(s, time.Time{}))
			}
			for _, c := range slices.Concat(append(slices.Collect(maps.Values(changes.Nodes)), changes.Cluster, changes.External, changes.Certificates, changes.Kept)...) {
				t.Errorf("%s %T %s: %s", c.Verb, c.Object, c.Object.GetName(), c.Reason)
			}
			if c := p.Certificates; len(c.Reissue)+len(c.Warnings) > 0 {
				t.Errorf("%d certificates are reissued: %v", len(c.Reissue), c.Warnings)
			}
		})
	}
}

// In release 0.3.0, a listener overrode the templates of its Services, and a load balancer could lack the annotations of the others.
func TestSluiceUpgradeLeavesExistingLoadBalancersUnchanged(t *testing.T) {
	t.Parallel()
	s := readReleased(t, stored.Fourth, "load-balancer-cluster.jsonl")
	p, changes := decideReleased(t, s)
	if p.NeedsRestart(s) {
		t.Errorf("nodes restart: %+v", p.NodesToRoll(s, time.Time{}))
	}
	var written []string
	for _, c := range slices.Concat(append(slices.Collect(maps.Values(changes.Nodes)), changes.Cluster, changes.External, changes.Kept)...) {
		written = append(written, fmt.Sprintf("%s %T %s %s", c.Verb, c.Object, c.Object.GetName(), c.Object.GetAnnotations()[apiv1.AnnotationPrecedence]))
	}
	if want := []string{"apply *v1.Service c-kafka-brokers out=listener"}; !slices.Equal(written, want) {
		t.Errorf("the changes are %q, want %q", written, want)
	}
}

// Release 0.4.0 records the types of a broker's addresses, and whether a listener or a template takes precedence. If either
// annotation were misread, the plan would write a ConfigMap or a Service again, and could make a load balancer public.
func TestSluiceUpgradeKeepsTheRecordedAddressTypesAndServicePrecedence(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]struct{ addressTypes, precedence string }{
		"node-port-cluster.jsonl":              {"InternalIP/IPv4", ""},
		"load-balancer-cluster.jsonl":          {"LoadBalancer", "out=template"},
		"upgraded-load-balancer-cluster.jsonl": {"LoadBalancer", "out=listener"},
	} {
		t.Run(file, func(t *testing.T) {
			s := readReleased(t, stored.Fifth, file)
			if got := s.ConfigMaps["c-brokers-0"].Annotations[apiv1.AnnotationAddressTypes]; got != want.addressTypes {
				t.Errorf("the address types are %q, want %q", got, want.addressTypes)
			}
			if got := s.Services["c-kafka-brokers"].Annotations[apiv1.AnnotationPrecedence]; got != want.precedence {
				t.Errorf("the precedence is %q, want %q", got, want.precedence)
			}
			p, changes := decideReleased(t, s)
			if p.NeedsRestart(s) {
				t.Errorf("nodes restart: %+v", p.NodesToRoll(s, time.Time{}))
			}
			for _, c := range slices.Concat(append(slices.Collect(maps.Values(changes.Nodes)), changes.Cluster, changes.External, changes.Kept)...) {
				t.Errorf("%s %T %s: %s", c.Verb, c.Object, c.Object.GetName(), c.Reason)
			}
		})
	}
}

// The headless Service is the only record of the precedence once the Services of a listener are deleted.
func TestLoadBalancersOfAnEarlierReleaseAreRecreatedWithTheSameScheme(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]string{"load-balancer-cluster.jsonl": "public", "upgraded-load-balancer-cluster.jsonl": "internal"} {
		t.Run(file, func(t *testing.T) {
			s := readReleased(t, stored.Fifth, file)
			wantSchemes := map[string]string{"c-kafka-out-bootstrap": want, "c-brokers-out-0": want, "c-brokers-out-1": want}
			for name := range wantSchemes {
				delete(s.Services, name)
			}
			changes, err := plan.Decide(s, observed.Cluster{}, plan.Evidence{}, plan.Options{OperatorNamespace: "sluice"}).Changes(s)
			if err != nil {
				t.Fatal(err)
			}
			schemes := map[string]string{}
			for _, c := range changes.External {
				schemes[c.Object.GetName()] = c.Object.GetAnnotations()["example.com/scheme"]
			}
			if !maps.Equal(schemes, wantSchemes) {
				t.Errorf("the Services get the schemes %v, want %v", schemes, wantSchemes)
			}
		})
	}
}

// The revision stays the same, so neither an upgrade nor a rollback restarts a pod for the default anti-affinity.
func TestPodOfAnEarlierReleaseGetsAntiAffinityWhenItIsRecreated(t *testing.T) {
	t.Parallel()
	s := readReleased(t, stored.Fourth, "cluster.jsonl")
	const name = "my-cluster-brokers-0"
	released := s.Pods[name]
	if a := released.Spec.Affinity; a != nil && a.PodAntiAffinity != nil {
		t.Fatalf("the released pod has the affinity %v", a)
	}
	delete(s.Pods, name)
	p := plan.Decide(s, observed.Cluster{}, plan.Evidence{}, plan.Options{OperatorNamespace: "sluice"})
	next := p.Nodes[slices.IndexFunc(p.Nodes, func(n plan.Node) bool { return n.Pod == name })].DesiredPod
	if a := next.Spec.Affinity; a == nil || a.PodAntiAffinity == nil || brokerpod.Revision(next) != brokerpod.Revision(released) {
		t.Errorf("revision %s became %s, with the affinity %v", brokerpod.Revision(released), brokerpod.Revision(next), a)
	}
}

// isOnlyKeptFromPruning reports whether a change adds the annotations for Argo CD to a PVC, and nothing else.
func isOnlyKeptFromPruning(c plan.Change) bool {
	live, ok := c.Live.(*corev1.PersistentVolumeClaim)
	if !ok {
		return false
	}
	want := live.DeepCopy()
	want.Annotations = brokerpod.WithArgoCDNoPrune(want.Annotations)
	return reflect.DeepEqual(c.Object, want)
}

// isOnlyHashed reports whether a change gives an Issuer or a Certificate the hash of what was applied, and nothing else.
func isOnlyHashed(c plan.Change) bool {
	var same bool
	switch live := c.Live.(type) {
	case *certmanagerv1.Issuer:
		same = reflect.DeepEqual(live.Spec, c.Object.(*certmanagerv1.Issuer).Spec)
	case *certmanagerv1.Certificate:
		same = reflect.DeepEqual(live.Spec, c.Object.(*certmanagerv1.Certificate).Spec)
	}
	annotations := maps.Clone(c.Object.GetAnnotations())
	delete(annotations, apiv1.AnnotationApplied)
	return same && maps.Equal(annotations, c.Live.GetAnnotations()) && maps.Equal(c.Object.GetLabels(), c.Live.GetLabels())
}

// docs/reference/upgrade-notes.md announces this restart.
func TestPodsRestartAndKeepTheirPVCsWhenTheOldestSluiceIsUpgraded(t *testing.T) {
	t.Parallel()
	s := readReleased(t, stored.First, "cluster.jsonl")
	p, changes := decideReleased(t, s)
	for i, node := range p.Nodes {
		if node.Next.Pod == nil || brokerpod.Revision(s.Pods[node.Pod]) == "" {
			t.Fatalf("pod %s has no revision, or no successor: %v", node.Pod, node.Err)
		}
		for _, c := range changes.Nodes[i] {
			if _, isRevision := c.Object.(*appsv1.ControllerRevision); c.Verb == plan.Remove || c.Verb == plan.Create && !isRevision {
				t.Errorf("%s %T %s: %s", c.Verb, c.Object, c.Object.GetName(), c.Reason)
			}
		}
		for _, claim := range node.Next.Claims {
			if s.Claims[claim.Name] == nil || claim.Annotations[apiv1.AnnotationClusterID] != s.Kafka.Status.ClusterID {
				t.Errorf("pod %s gets the claim %s with %v", node.Pod, claim.Name, claim.Annotations)
			}
		}
	}
	if !p.NeedsRestart(s) {
		t.Error("no node restarts")
	}
}

func TestOldPVCIsNotRemountedIfAnOlderSluiceRemovedItsVolume(t *testing.T) {
	t.Parallel()
	for id, restarts := range map[int64]bool{1: false, 2: true} {
		s := readReleased(t, stored.Second, "plain-cluster.jsonl")
		storage := s.Pools[0].Spec.Storage
		added := *storage.Volumes[0].DeepCopy()
		added.ID = &id
		storage.Volumes = append(storage.Volumes, added)
		if p, _ := decideReleased(t, s); p.NeedsRestart(s) != restarts {
			t.Errorf("the node gets volume %d: %t, want %t", id, !restarts, restarts)
		}
	}
}

func TestControllerRevisionsOfEarlierReleasesAreDecodedCompletely(t *testing.T) {
	t.Parallel()
	for _, from := range []struct {
		release stored.Release
		file    string
	}{
		{stored.Second, "cluster.jsonl"}, {stored.Second, "plain-cluster.jsonl"},
		{stored.Fourth, "external-tls-cluster.jsonl"}, {stored.Fourth, "node-port-cluster.jsonl"},
		{stored.Fifth, "node-port-cluster.jsonl"}, {stored.Fifth, "load-balancer-cluster.jsonl"},
		{stored.Sixth, "plain-cluster.jsonl"},
	} {
		pods := stored.Objects[corev1.Pod](t, from.release, from.file)
		for _, r := range stored.Objects[appsv1.ControllerRevision](t, from.release, from.file) {
			parts, err := brokerpod.DecodeControllerRevision(r)
			if err != nil {
				t.Fatal(err)
			}
			stored.WantKept(t, r.Data.Raw, parts)
			if !slices.ContainsFunc(pods, func(pod *corev1.Pod) bool { return brokerpod.ControllerRevisionName(pod) == r.Name }) {
				t.Errorf("no pod finds its ControllerRevision %s", r.Name)
			}
		}
	}
}

func TestSluiceUpgradeChangesNothingInAClusterWithTheDefaultSpreading(t *testing.T) {
	t.Parallel()
	s := readReleased(t, stored.Sixth, "plain-cluster.jsonl")
	p, changes := decideReleased(t, s)
	if p.NeedsRestart(s) || changes.Any() {
		t.Errorf("nodes restart: %+v; changes: %+v", p.NodesToRoll(s, time.Time{}), changes)
	}
}
