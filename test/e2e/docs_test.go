package e2e

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/words"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// page is a page of the manual, with the setup that its commands assume.
type page struct {
	path string
	// from and until are headings. If they are set, only the blocks after from and before until are run.
	from, until string
	// prepare and then the script in before create the page's prerequisites.
	prepare func(*terminal)
	before  string
	// afterInstall is called after a block with helm install.
	afterInstall func(*terminal)
	// after is a script that verifies what the page promises.
	after string
	// dialsBrokers is for pages about --bootstrap-server and Kafka's tools. The blocks of other pages can reach only the API server.
	dialsBrokers bool
	// essential means that the following pages cannot work if this one fails.
	essential bool
}

// These headings begin the parts of the installation pages that run on another cluster.
const (
	brokerMetricsHeading    = "## Export broker metrics"
	removeFinalizersHeading = "## Removing finalizers"
)

// afterPolicies tries the ValidatingAdmissionPolicy, and a faulty upgrade with and without Helm's hooks.
const afterPolicies = `
	retains() {
		echo "{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic, metadata: {name: team-a.t}, spec: {partitions: 1, replicas: 3, config: {retention.ms: $1}}}" |
			sed '1i ---' | kubectl create --dry-run=server -n team-a -f - >answer 2>&1
	}
	for _ in $(seq 120); do retains 259200000 || break; sleep 1; done
	grep tiered-storage answer
	retains '259200000, remote.storage.enable: true'

	sed -i s/30d/30days/ policies.yaml
	generation() { kubectl get deployment sluice -n sluice -o jsonpath='{.metadata.generation}'; }
	BEFORE=$(generation)
	if helm upgrade sluice charts/sluice -n sluice --reset-then-reuse-values -f policies.yaml; then false; fi
	test "$(generation)" = "$BEFORE"
	kubectl delete job sluice-policies -n sluice --cascade=foreground

	OLD=$(kubectl get pods -n sluice -l app.kubernetes.io/name=sluice -o name)
	helm upgrade sluice charts/sluice -n sluice --reset-then-reuse-values -f policies.yaml --no-hooks
	kubectl delete -n sluice $OLD --ignore-not-found
	for _ in $(seq 300); do retains 1 || true; grep -q policy-config answer && break; sleep 1; done
	grep policy-config answer
	helm upgrade sluice charts/sluice -n sluice --reset-then-reuse-values --wait --set-json 'policies=[]'`

// These headings divide pages whose parts need different setups.
const (
	scaleUpHeading       = "## Scale up"
	ownRebalanceHeading  = "## Rebalance a cluster that Sluice runs"
	trafficHeading       = "## Balance traffic on request"
	etcdHeading          = "## After an etcd restore"
	scaleDownHeading     = "## Scale down"
	emptyDiskHeading     = "### Empty a disk"
	cordonHeading        = "### Keep new topics away"
	readmeInstallHeading = "## Mistakes are refused at `kubectl apply`"
	lostDiskHeading      = "## Replacing a lost disk"
	stopHeading          = "## Stop a cluster overnight"
)

// The pages of a list share a Kubernetes cluster, and each continues where the previous one ended.
var (
	pagesWithoutBrokers = []page{
		{path: "docs/guides/scaling.md", until: scaleUpHeading, before: `
			helm install sluice charts/sluice -n sluice --create-namespace --wait --set image.repository="$IMAGE" -f charts/sluice/values-admission.yaml
			kubectl create namespace kafka
			grep -v sluice.dev/managed examples/kafka-cluster.yaml | kubectl apply -f -
			kubectl patch kafka my-cluster -n kafka --type merge -p '{"spec":{"entityOperator":{"topicOperator":{}}}}'`},
		{path: "docs/guides/rebalancing.md", until: ownRebalanceHeading},
		{path: "docs/guides/topic-operator.md"},
		{path: "docs/guides/templated-volumes.md"},
		{path: "docs/guides/validate.md", before: `
			mkdir -p topics chart/templates overlays/prod
			sed 's/partitions: 12/partitions: 0/' examples/topics.yaml > topics/orders.yaml
			tee chart/templates/topics.yaml < examples/topics.yaml > overlays/prod/topics.yaml
			echo '{apiVersion: v2, name: shop, version: 1.0.0}' > chart/Chart.yaml
			echo 'resources: [topics.yaml]' > overlays/prod/kustomization.yaml`},
		{path: "docs/guides/policies.md", after: afterPolicies},
		{path: "docs/guides/warn-only.md"},
		{path: "docs/guides/prometheus.md", until: brokerMetricsHeading, before: prometheusCRDs},
		{path: "docs/reference/conditions.md"},
		{path: "docs/reference/health.md", after: `
			kubectl get serviceaccount sluice -n sluice
			timeout 120 sh -c 'until kubectl auth can-i get nodes --as system:serviceaccount:sluice:sluice; do sleep 1; done'
			kubectl delete clusterrole,clusterrolebinding sluice-nodes`},
		// TestGitOpsWithArgoCDAndFluxWorksAsDocumented runs these manifests with Argo CD itself.
		{path: "docs/guides/gitops.md", prepare: installGitOpsCRDs, before: "kubectl create namespace argocd; kubectl create namespace flux-system"},
		{path: "docs/guides/troubleshooting.md"},
		{path: "docs/reference/upgrade-notes.md"},
		{path: "docs/guides/upgrade.md"},
		{path: "docs/guides/credentials.md", prepare: startKafkaWithACLs, dialsBrokers: true},
		{path: "docs/reference/configuration.md"},
		{path: "docs/reference/annotations.md"},
		{path: "docs/explanation/security.md"},
		{path: "docs/guides/install.md", before: "helm uninstall sluice -n sluice --wait"},
		{path: "docs/reference/installation.md", until: removeFinalizersHeading, before: strimziChart},
	}
	pagesWithBrokers = []page{
		{path: "docs/guides/clusters.md", until: stopHeading, prepare: (*terminal).install, essential: true},
		{path: "docs/guides/topics.md"},
		// Here the operator runs in pods, so the suggested command can bring it back.
		{path: "docs/guides/status.md", after: `
			shows() { timeout 300 sh -c 'until sluice status -n kafka -o json | grep -q "$0"; do sleep 1; done' "$1"; sluice status -n kafka; }
			kubectl scale deployment sluice -n sluice --replicas=0
			shows '"state":"Down".*"webhooks":{"state":"Down"'
			sluice status -n kafka | grep 'kubectl scale' | sh
			shows '"webhooks":{"state":"Running".*"state":"Healthy"'`},
		{path: "docs/guides/recovery.md", from: etcdHeading, after: `
			timeout 300 sh -c 'until kubectl annotate kafkatopic orders -n kafka --dry-run=server checked=true; do sleep 1; done'`},
		{path: "docs/guides/replication-factor.md", after: `
			kubectl wait kafkatopic orders -n kafka --for=jsonpath='{.status.replicas}'=2 --timeout=5m`},
		{path: "docs/reference/topics.md", from: "## Handing a topic over to another resource", before: `
			ID=$(kubectl get kafkatopic orders -n kafka -o jsonpath='{.status.topicId}')`, after: `
			kafka-topics.sh --bootstrap-server "$BOOTSTRAP" --describe --topic orders | grep -F "TopicId: ${ID:?}"`},
		{path: "docs/guides/helm-terraform.md", before: shopRelease, after: "helm uninstall shop -n kafka --wait"},
		{path: "docs/guides/deleting-clusters.md"},
		// This topic has no resource, and a name that Kubernetes does not allow.
		{path: "docs/guides/export.md", before: `
			TOPICS=Shipments
			kafka-topics.sh --bootstrap-server "$BOOTSTRAP" --create --topic Shipments --partitions 2 --config retention.ms=86400000`, after: `
			kubectl annotate -n kafka -f exported sluice.dev/deletion-policy-
			kubectl delete -n kafka -f exported`},
		{path: "docs/guides/keeping-balanced.md", from: trafficHeading},
		{path: "docs/guides/rebalancing.md", from: ownRebalanceHeading, before: `
			kubectl annotate kafka my-cluster -n kafka sluice.dev/auto-rebalance=none
			kubectl wait kafka my-cluster -n kafka --for=condition=Ready --timeout=10m
			kubectl scale kafkanodepool brokers -n kafka --replicas=4
			kubectl wait pod my-cluster-brokers-103 -n kafka --for=create --timeout=5m
			kubectl wait pod/my-cluster-brokers-103 kafka/my-cluster -n kafka --for=condition=Ready --timeout=10m`},
		{path: "docs/guides/rolling-restart.md", after: "bash -n examples/rolling-restart.sh"}, // an integration test runs the script
		{path: "docs/guides/keeping-balanced.md", until: trafficHeading},
		{path: "docs/guides/recovery.md", until: etcdHeading, prepare: loseControllerDisks, before: `
			kubectl wait pod -n kafka -l strimzi.io/controller-role=true --timeout=5m \
				--for=jsonpath='{.status.initContainerStatuses[?(@.name=="await-metadata")].state.running.startedAt}'
			kubectl wait kafka my-cluster -n kafka --for=condition=Ready=False --timeout=5m`},
		{path: "docs/guides/external-kafka.md"},
		{path: "docs/guides/uninstall.md"},
		{path: "docs/reference/installation.md", from: removeFinalizersHeading},
		{path: "docs/guides/topic-only.md", before: `kubectl apply -n kafka -f "$REPOSITORY/test/integration/testdata/topic-operator.yaml"`},
	}
	tutorials = []page{
		{path: "docs/guides/install-command.md", after: "source <(sluice completion bash); complete -p sluice"},
		{path: commandTutorial, prepare: startTutorialBrokers, dialsBrokers: true},
		{path: "docs/getting-started/own-cluster.md"},
	}
	maintenancePages = []page{
		{path: "docs/guides/upgrade-kafka.md", before: writeRecords + rollBack, after: "BROKERS='100 101 102'" + awaitInSync},
		{path: "docs/guides/lost-machine.md", from: lostDiskHeading,
			before: "kubectl annotate kafka my-cluster -n kafka sluice.dev/deletion-policy=protect", after: "BROKERS='100 101 102'" + awaitInSync},
		{path: "docs/guides/lost-machine.md", until: lostDiskHeading, prepare: loseMachine, after: "BROKERS='100 101 103'" + awaitInSync + readRecords},
		{path: "docs/guides/spreading.md", before: "POD=my-cluster-brokers-100", after: `
			test "$(kubectl get pod my-cluster-brokers-100 -n kafka -o jsonpath='{.spec.nodeName}')" != "$NODE"`},
		// The cluster is still protected. All of its pods must be new afterward.
		{path: "docs/guides/clusters.md", from: stopHeading, before: `
			kubectl get pods -n kafka -l strimzi.io/cluster=my-cluster -o custom-columns=:.metadata.uid --no-headers >old-pods
			test -s old-pods`, after: `
			kubectl get pods -n kafka -l strimzi.io/cluster=my-cluster -o custom-columns=:.metadata.uid --no-headers >new-pods
			if grep -Fxf old-pods new-pods; then false; fi` + readRecords},
	}
	// TestExternalAccessKeepsWorkingThroughUpgradesAndListenerChanges in test/kubernetes runs these, because they need kube-proxy
	// and Sluice's image.
	pagesOnARealNode     = []page{{path: "docs/guides/external-access.md"}, {path: "docs/guides/prometheus.md", from: brokerMetricsHeading}}
	pagesWithCertManager = []page{
		{path: "docs/guides/tls.md"},
		{path: "docs/reference/certificates.md", after: `
			kubectl wait certificate my-user -n kafka --for=jsonpath='{.status.revision}'=2 --timeout=5m`},
		{path: "docs/guides/takeover.md", before: strimziChart + leftByStrimzi, after: `
			test "$(kubectl get pvc -n kafka -l app.kubernetes.io/managed-by=sluice -o jsonpath='{.items[*].metadata.uid}')" = "${CLAIMS:?}"
			test -z "$(kubectl get pods,configmaps -n kafka -l app.kubernetes.io/managed-by=strimzi-cluster-operator -o name)"`},
	}
)

// shopRelease installs a chart with one topic, and prepares its next version, which adds partitions.
const shopRelease = `
mkdir -p chart/templates kafka
echo '{apiVersion: v2, name: shop, version: 1.0.0}' > chart/Chart.yaml
echo 'partitions: 3' > chart/values.yaml
cat > chart/templates/carts.yaml <<END
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata: {name: carts, namespace: kafka, labels: {strimzi.io/cluster: my-cluster}}
spec:
  partitions: {{ .Values.partitions }}
END
helm install shop ./chart -n kafka
cp -r chart previous-chart
echo 'partitions: 6' > chart/values.yaml
helm template shop ./chart > kafka/carts.yaml`

// strimziChart stands in for Strimzi's chart. It has only the kind StrimziPodSet, without its schema.
const strimziChart = `
STRIMZI_CHART=$PWD/strimzi-chart
mkdir -p "$STRIMZI_CHART/crds"
echo '{apiVersion: v2, name: stand-in, version: 1.0.0}' > "$STRIMZI_CHART/Chart.yaml"
cat > "$STRIMZI_CHART/crds/podsets.yaml" <<END
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: strimzipodsets.core.strimzi.io}
spec:
  group: core.strimzi.io
  scope: Namespaced
  names: {kind: StrimziPodSet, plural: strimzipodsets}
  versions:
    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
END`

// leftByStrimzi gives the running nodes the labels and owners that they have under Strimzi.
const leftByStrimzi = `
helm install strimzi "$STRIMZI_CHART" -n kafka
kubectl annotate kafka my-cluster -n kafka sluice.dev/managed-
until test -z "$(kubectl get kafkanodepools -n kafka -o jsonpath='{.items[*].metadata.finalizers}')"; do sleep 1; done
CLAIMS=$(kubectl get pvc -n kafka -o jsonpath='{.items[*].metadata.uid}')
own() {
	OWNER=$(kubectl get "$1" -n kafka -o jsonpath='apiVersion: {.apiVersion}, kind: {.kind}, name: {.metadata.name}, uid: {.metadata.uid}')
	kubectl patch -n kafka $(kubectl get "$2" -n kafka -l "strimzi.io/pool-name=$POOL" -o name) --type merge \
		-p "metadata: {labels: {app.kubernetes.io/managed-by: strimzi-cluster-operator}, ownerReferences: [{$OWNER}]}"
}
for POOL in brokers controllers; do
	kubectl create -n kafka -f - <<END
apiVersion: core.strimzi.io/v1
kind: StrimziPodSet
metadata: {name: my-cluster-$POOL, labels: {strimzi.io/cluster: my-cluster, strimzi.io/kind: Kafka}}
END
	own "strimzipodset/my-cluster-$POOL" pods
	own "kafkanodepool/$POOL" configmaps,pvc
done`

// prometheusCRDs creates the kinds of the Prometheus Operator, without their schemas.
const prometheusCRDs = `
for KIND in ServiceMonitor PrometheusRule; do
	kubectl create -f - <<END
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ${KIND,,}s.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: $KIND, plural: ${KIND,,}s}
  versions:
    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
END
done
kubectl wait crd --all --for=condition=Established`

func TestPagesWithBrokersWorkAsWritten(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Docs, suite.StartsFirst)
	c := startKubernetes(t, harness.ControlPlaneOptions{}, nil)
	c.mountEmptyDisk()
	c.follow(pagesWithBrokers)
}

func TestPagesWithoutBrokersWorkAsWritten(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Docs)
	startKubernetes(t, harness.ControlPlaneOptions{}, nil).follow(pagesWithoutBrokers)
}

func TestTutorialsWorkAsWritten(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Docs)
	c := startKubernetes(t, harness.ControlPlaneOptions{}, nil)
	c.mountEmptyDisk()
	c.follow(tutorials)
}

func TestPagesWithCertManagerWorkAsWritten(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Docs)
	example := filepath.Join(repositoryRoot(t), "examples", "kafka-cluster.yaml")
	startCluster(t, clusterOptions{encrypted: true, example: example}).follow(pagesWithCertManager)
}

// TestEveryDocumentedCommandIsTestedUnlessItsPageExemptsIt also fails if GitHub would cut off a line of code in the README.
// It needs no cluster.
func TestEveryDocumentedCommandIsTestedUnlessItsPageExemptsIt(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Docs)
	paths := []string{readme}
	if err := fs.WalkDir(os.DirFS(repositoryRoot(t)), "docs", func(path string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(path, ".md") {
			paths = append(paths, path)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	listed := slices.Concat(pagesWithoutBrokers, pagesWithBrokers, pagesWithCertManager, pagesOnARealNode, maintenancePages, tutorials,
		guidesOnTheTutorialCluster, pagesWithKafkasTools, []page{{path: readme, from: readmeInstallHeading}, {path: strimziTutorial}, {path: otherDisksGuide}})
	run, notRun := 0, 0
	for _, path := range paths {
		for _, b := range readBlocks(t, path) {
			switch {
			case b.whyNotRun() != "":
				t.Logf("%s:%d is not run: %s", path, b.line, b.whyNotRun())
				notRun++
			case b.mark == markBeside && path != besidePage:
				t.Errorf("%s:%d: the scenes beside Strimzi run only the commands of %s", path, b.line, besidePage)
			case slices.ContainsFunc(listed, func(p page) bool {
				return p.path == path && slices.ContainsFunc(p.blocks(t), func(other block) bool { return other.line == b.line })
			}):
				run++
			default:
				t.Errorf("%s:%d: nothing runs these commands: add the page to a list in docs_test.go", path, b.line)
			}
		}
	}
	t.Logf("%d blocks are run, %d are not", run, notRun)
	if notRun > maxNotRun {
		t.Errorf("at most %d blocks may be marked as not run: make the new ones run", maxNotRun)
	}
	for _, line := range wideCodeLines(readPage(t, readme)) {
		t.Errorf("%s: GitHub cuts off this line: break it after at most %d characters:\n%s", readme, maxCodeWidth, line)
	}
}

// maxNotRun limits the blocks marked "not run", so that they remain an exception.
const maxNotRun = 6

// follow runs the pages. It continues after a block that fails, because clusters take long to start.
func (c *cluster) follow(pages []page) {
	for _, p := range pages {
		passed := c.t.Run(filepath.Base(p.path), func(t *testing.T) {
			term := openTerminal(t, *c)
			if p.prepare != nil {
				p.prepare(term)
			}
			term.mustRun(p.before)
			reader := term
			if !p.dialsBrokers {
				reader = term.outsideKubernetes()
			}
			for _, b := range p.blocks(t) {
				if b.whyNotRun() != "" || b.mark == markBeside {
					continue
				}
				if err := reader.runBlock(b); err != nil {
					t.Errorf("%s:%d: %v", p.path, b.line, err)
				}
				if p.afterInstall != nil && strings.Contains(b.script, "helm install") {
					p.afterInstall(term)
				}
			}
			term.mustRun(p.after)
		})
		if p.essential && !passed {
			c.t.Fatalf("the pages after %s were not run, because they depend on it", p.path)
		}
	}
}

// blocks returns the command blocks between the headings from and until.
func (p page) blocks(t *testing.T) []block {
	t.Helper()
	lines := strings.Split(readPage(t, p.path), "\n")
	lineOf := func(heading string) int {
		i := slices.Index(lines, heading)
		if i < 0 {
			t.Fatalf("%s has no heading %q", p.path, heading)
		}
		return i + 1
	}
	return slices.DeleteFunc(readBlocks(t, p.path), func(b block) bool {
		return p.from != "" && b.line < lineOf(p.from) || p.until != "" && b.line > lineOf(p.until)
	})
}

var disablesControllers = regexp.MustCompile(`(?s)helm upgrade .*controllers[=:]`)

func (term *terminal) runBlock(b block) (err error) {
	if !disablesControllers.MatchString(b.script) {
		return b.check(term.run(b.script))
	}
	term.mustRun("OLD_PODS=$(kubectl get pods -n sluice -o name)")
	term.plane.Unaudited(func() {
		if err = b.check(term.run(b.script)); err == nil {
			_, err = term.run(`for POD in $OLD_PODS; do kubectl wait -n sluice "$POD" --for=delete --timeout=5m; done`)
		}
	})
	return err
}

func readPage(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(repositoryRoot(t), path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func readBlocks(t *testing.T, path string) []block {
	t.Helper()
	blocks, err := parseBlocks(readPage(t, path))
	if err != nil {
		t.Errorf("%s: %v", path, err)
	}
	return blocks
}

func repositoryRoot(t *testing.T) string {
	t.Helper()
	root, err := harness.Root()
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// mountEmptyDisk gives the PVCs their own disk, because the pages use the default disk limit, which this machine's
// disk may exceed.
func (c *cluster) mountEmptyDisk() { c.mountDisk(4 << 30) }

// mountDisk returns the folder of a disk that all PVCs share.
func (c *cluster) mountDisk(bytes int64) string {
	dir := filepath.Join(c.plane.Dir, "nodes", "claims")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		c.t.Fatal(err)
	}
	unmount, err := harness.MountDisk(dir, bytes)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() {
		c.nodes.Stop()
		if err := unmount(); err != nil {
			c.t.Error(err)
		}
	})
	return dir
}

func startKafkaWithACLs(term *terminal) {
	started := kafkatest.Start(term.t, kafka.Options{Authorize: true})
	term.mustRun("BOOTSTRAP=" + started.BootstrapServers[0])
}

// installGitOpsCRDs installs the real CRDs of Argo CD and Flux, without their controllers.
func installGitOpsCRDs(term *terminal) {
	paths, err := harness.GitOpsCRDs(term.t.Context())
	if err != nil {
		term.t.Fatal(err)
	}
	term.mustRun(words.Command("kubectl", "apply", "--server-side", "-f", strings.Join(paths, ",")) + "\nkubectl wait crd --all --for=condition=Established")
}

func loseControllerDisks(term *terminal) {
	term.loseDisks(podOf("controllers", 0), podOf("controllers", 1), podOf("controllers", 2))
}
