package integration

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"k8s.io/client-go/rest"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// oldMistakes are stored beside liveObjects. The user "tenant" may list only the topics of one namespace.
const oldMistakes = `---
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata: {name: second, namespace: live, labels: {strimzi.io/cluster: live}}
spec: {topicName: orders}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaRebalance
metadata: {name: shrink, namespace: live, labels: {strimzi.io/cluster: live}}
spec: {mode: remove-brokers, brokers: [2, 3]}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata: {name: zero, namespace: shop, labels: {strimzi.io/cluster: live}}
spec: {topicName: orders, partitions: 0}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: topics, namespace: shop}
rules: [{apiGroups: [kafka.strimzi.io], resources: [kafkatopics], verbs: [list]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: topics, namespace: shop}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: topics}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: tenant}]
`

func TestValidateCommandReportsMistakesInResourcesAlreadyInTheAPIServer(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Admission)
	t.Parallel()
	cp := controlPlane(t, harness.ControlPlaneOptions{})
	report := func(kubeconfig, args string) (string, int) {
		return validate(t, append([]string{"--kubeconfig", kubeconfig, "--kube-context", "sluice"}, strings.Fields(args)...)...)
	}
	if out, code := report(cp.Kubeconfig, "-A"); code != 2 || !strings.Contains(out, "does not serve kafka.strimzi.io/v1") {
		t.Errorf("without CRDs it exits with %d:\n%s", code, out)
	}
	installCRDs(t, cp)
	namespace(t, cp.Client, "live", nil)
	namespace(t, cp.Client, "shop", nil)
	createDocuments(t, cp.Client, liveObjects+oldMistakes)
	publish(t, cp.Client)
	reader := limitedUser(t, cp)
	tenant := kubeconfigWith(t, cp.Kubeconfig, func(k *clientcmdapi.Config) { k.AuthInfos["sluice"].Impersonate = "tenant" })
	for i := range 500 { // the topic zero is on the second page
		topic := faultyTopic("shop", fmt.Sprint("valid-", i))
		topic.Spec.Partitions = nil
		if err := cp.Client.Create(t.Context(), topic); err != nil {
			t.Fatal(err)
		}
	}

	const zero = "KafkaTopic shop/zero: spec.partitions: "
	for name, test := range map[string]struct {
		kubeconfig, args string
		code             int
		want, not        []string
	}{
		"all namespaces": {
			kubeconfig: cp.Kubeconfig, args: "-A", code: 1,
			want: []string{"\nerror: " + zero, "warning: KafkaTopic live/payments: spec.partition: ", "error: KafkaTopic live/second: spec.topicName: ",
				"[rebalance-removes-too-many]", "[join-role-missing]", "506 objects checked in 2 namespaces: 4 errors"},
			not: []string{"live/payments: spec.topicName", "shop/zero: spec.topicName"},
		},
		"one namespace": {kubeconfig: cp.Kubeconfig, args: "-n shop", code: 1, want: []string{zero, "501 objects checked in 1 namespace: 1 error, 0 warnings"}},
		"warn only":     {kubeconfig: cp.Kubeconfig, args: "-n shop --warn-only", want: []string{"warning: " + zero + "would be refused"}},
		"JSON": {
			kubeconfig: cp.Kubeconfig, args: "-A -o json", code: 1,
			want: []string{`"objects": 506`, `"namespace": "shop"`, `"rule": "topic-partitions-range"`}, not: []string{`"line"`, `"file"`},
		},
		"JUnit": {
			kubeconfig: cp.Kubeconfig, args: "-A -o junit", code: 1,
			want: []string{`name="stored resources" tests="506" failures="4"`, `<failure message="` + zero},
		},
		"GitHub":             {kubeconfig: cp.Kubeconfig, args: "-A -o github", code: 1, want: []string{"::error title=sluice%3A topic-partitions-range::" + zero}},
		"without ConfigMaps": {kubeconfig: reader, args: "-A", code: 1, want: []string{zero, "note: rules that need", `cannot list resource "configmaps"`}},
		"only topics": {
			kubeconfig: tenant, args: "-n shop", code: 2,
			want: []string{zero, "error: Kafka resources were not checked", "incomplete: no permission to list Kafka, KafkaNodePool, KafkaRebalance"},
		},
		"no permission": {kubeconfig: tenant, args: "-A", code: 2, want: []string{`User "tenant" cannot list resource "kafkatopics"`, "with -n"}},
		"no API server": {kubeconfig: unreachable(t), args: "-A", code: 2, want: []string{"connection refused"}, not: []string{"checked"}},
	} {
		out, code := report(test.kubeconfig, test.args)
		ok := code == test.code
		for _, part := range test.want {
			ok = ok && strings.Contains(out, part)
		}
		for _, part := range test.not {
			ok = ok && !strings.Contains(out, part)
		}
		if !ok {
			t.Errorf("%s: want exit code %d with %q and without %q, got %d:\n%.4000s", name, test.code, test.want, test.not, code, out)
		}
	}

	counted, reads := countingReads(t, cp)
	if out, _ := report(counted, "-A"); reads.Load() != 8 {
		t.Errorf("%d requests for objects, want one for each of 7 kinds and one for the second page:\n%s", reads.Load(), out)
	}
}

// countingReads returns a kubeconfig whose requests for objects are counted. Those for discovery are not.
func countingReads(t *testing.T, cp *harness.ControlPlane) (string, *atomic.Int32) {
	t.Helper()
	target, err := url.Parse(cp.Config.Host)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(target)
	if proxy.Transport, err = rest.TransportFor(cp.Config); err != nil {
		t.Fatal(err)
	}
	var reads atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, "/v1/") {
			reads.Add(1)
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return kubeconfigWith(t, cp.Kubeconfig, func(k *clientcmdapi.Config) { k.Clusters["sluice"] = &clientcmdapi.Cluster{Server: server.URL} }), &reads
}

func createDocuments(t *testing.T, c client.Client, documents string) {
	t.Helper()
	objects, err := harness.DecodeYAML(strings.NewReader(documents))
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range objects {
		if err := c.Create(t.Context(), o); err != nil {
			t.Fatal(err)
		}
	}
}
