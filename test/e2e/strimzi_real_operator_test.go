package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utilversion "k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
)

// The folders in harness.StrimziHome.
const (
	strimziOperatorFolder = "strimzi"
	strimziKafkaFolder    = "kafka"
	strimziChartFolder    = "strimzi-kafka-operator"
)

// realStrimzi is Strimzi's own operator, installed from its chart.
type realStrimzi struct {
	c    *cluster
	home string
	// kafkaVersion is that of the jars in home.
	kafkaVersion string
	// version is that of the chart.
	version *utilversion.Version
}

// isBefore12 reports whether this Strimzi neither knows templatedVolumes nor cordons brokers.
func (s realStrimzi) isBefore12() bool { return s.version.LessThan(utilversion.MajorMinor(1, 2)) }

// startKubernetesForStrimzi starts nodes that also have Strimzi's images. Neither operator is installed.
func startKubernetesForStrimzi(t *testing.T) (*cluster, realStrimzi) {
	t.Helper()
	return startKubernetesForStrimziIn(t, harness.EnvStrimzi)
}

func startKubernetesForStrimziIn(t *testing.T, variable string) (*cluster, realStrimzi) {
	t.Helper()
	home := harness.StrimziHome(t, variable)
	version, err := inspectStrimziHome(home)
	if err != nil {
		t.Fatalf("%s: %v; see test/README.md", variable, err)
	}
	release, releaseErr := chartVersion(filepath.Join(home, strimziChartFolder))
	path, err := pathForStrimzi(t.Context())
	if err := errors.Join(releaseErr, err); err != nil {
		t.Fatal(err)
	}
	c := startKubernetes(t, harness.ControlPlaneOptions{}, map[string]harness.Image{
		"images.test/strimzi/operator:local": {
			Folder: filepath.Join(home, strimziOperatorFolder), Path: "/opt/strimzi", Dir: "/opt/strimzi",
			// The operators set the JVM's cache of addresses themselves; harness.JVM says why it is short.
			Env: map[string]string{"PATH": path, "STRIMZI_HOME": "/opt/strimzi", "STRIMZI_DNS_CACHE_TTL": "1", "JAVA_OPTS": "-XX:+UseSerialGC -Xmx256m"},
		},
		"images.test/strimzi/kafka:local-kafka-" + version: {
			Folder: filepath.Join(home, strimziKafkaFolder), Path: "/opt/kafka", Dir: "/opt/kafka",
			Env: map[string]string{"PATH": path, "KAFKA_HOME": "/opt/kafka"},
		},
		// After a takeover, Sluice runs the official image of that version, which has the same jars of Kafka.
		kafka.ImageName(version): {Folder: filepath.Join(home, strimziKafkaFolder), Path: kafka.ImagePath},
	})
	c.mountEmptyDisk()
	strimzi := realStrimzi{c: c, home: home, kafkaVersion: version, version: release}
	if strimzi.isBefore12() != (variable == harness.EnvOlderStrimzi) {
		t.Fatalf("%s has Strimzi %s: versions before 1.2 belong in %s, and the others in %s", variable, release, harness.EnvOlderStrimzi, harness.EnvStrimzi)
	}
	return c, strimzi
}

// chartVersion returns the version of a packaged chart, which is that of its Strimzi release.
func chartVersion(folder string) (*utilversion.Version, error) {
	text, err := os.ReadFile(filepath.Join(folder, "Chart.yaml"))
	if err != nil {
		return nil, err
	}
	var chart struct{ Version string }
	if err := yaml.Unmarshal(text, &chart); err != nil {
		return nil, fmt.Errorf("reading Strimzi's Chart.yaml: %w", err)
	}
	version, err := utilversion.ParseGeneric(chart.Version)
	if err != nil || version.LessThan(utilversion.MajorMinor(0, 49)) {
		return nil, fmt.Errorf("STRIMZI_HOME: the chart has version %q: use the chart of a release, 0.49 or newer", chart.Version)
	}
	return version, nil
}

// inspectStrimziHome returns the version of Kafka in the folder, or what the folder lacks.
func inspectStrimziHome(home string) (kafkaVersion string, err error) {
	var found []string
	for _, pattern := range []string{
		strimziChartFolder + "/Chart.yaml",
		strimziOperatorFolder + "/bin/cluster_operator_run.sh",
		strimziKafkaFolder + "/kafka_run.sh",
		strimziKafkaFolder + "/libs/kafka-clients-*.jar",
	} {
		if found, err = filepath.Glob(filepath.Join(home, pattern)); err != nil || len(found) != 1 {
			return "", fmt.Errorf("%s must have one file %s, and has %d", home, pattern, len(found))
		}
	}
	return strings.TrimSuffix(strings.TrimPrefix(filepath.Base(found[0]), "kafka-clients-"), ".jar"), nil
}

// pathForStrimzi returns the PATH of Strimzi's pods, or which program of its images this machine lacks.
func pathForStrimzi(ctx context.Context) (string, error) {
	for _, program := range []string{"/usr/bin/tini", "curl", "netstat", "openssl"} {
		if _, err := exec.LookPath(program); err != nil {
			return "", fmt.Errorf("the scripts of Strimzi need %s: install it", program)
		}
	}
	java, path := "java", os.Getenv("PATH")
	if home := os.Getenv("JAVA_HOME"); home != "" {
		java, path = filepath.Join(home, "bin", "java"), filepath.Join(home, "bin")+":"+path
	}
	if found, err := exec.LookPath(java); err == nil && strings.HasPrefix(found, "/tmp/") {
		return "", fmt.Errorf("the pods have their own /tmp, and would not find %s: set JAVA_HOME to another folder", found)
	}
	out, err := exec.CommandContext(ctx, java, "--version").Output()
	if err != nil {
		return "", fmt.Errorf("asking %s for its version: %w", java, err)
	}
	if major, _ := strconv.Atoi(regexp.MustCompile(`\d+`).FindString(string(out))); major < 21 {
		return "", fmt.Errorf("%s is Java %d, and Strimzi needs 21 or newer: set JAVA_HOME", java, major)
	}
	return path, nil
}

// strimziValues name the images of the nodes. Strimzi removes an empty broker in a periodic
// reconciliation, by default every two minutes. No probe ends the operator on a busy machine.
const strimziValues = `
defaultImageRegistry: images.test
defaultImageTag: local
watchAnyNamespace: true
fullReconciliationIntervalMs: 15000
operationTimeoutMs: 900000
leaderElection: {enable: false}
readinessProbe: {initialDelaySeconds: 2, periodSeconds: 2}
livenessProbe: {initialDelaySeconds: 86400}
`

const strimziNamespace = "strimzi"

// run has a script of an administrator use Strimzi's chart, which is in $STRIMZI_CHART.
func (s realStrimzi) run(t *testing.T, script string) {
	t.Helper()
	term := openTerminal(t, *s.c)
	term.env = append(term.env, "STRIMZI_CHART="+filepath.Join(s.home, strimziChartFolder), "STRIMZI_VALUES="+strimziValues)
	term.mustRun(script)
}

// install returns when the cluster operator is ready.
func (s realStrimzi) install(t *testing.T, flags ...string) {
	t.Helper()
	s.run(t, `helm install strimzi "$STRIMZI_CHART" -n `+strimziNamespace+` --create-namespace `+strings.Join(flags, " ")+
		` --wait --timeout 15m --values - <<<"$STRIMZI_VALUES"`)
}

// installAfterSluice first replaces the CRDs of Sluice, as docs/reference/installation.md says.
func (s realStrimzi) installAfterSluice(t *testing.T) {
	t.Helper()
	s.run(t, `kubectl apply --server-side --force-conflicts -f "$STRIMZI_CHART/crds"`)
	s.install(t, "--skip-crds")
}

// quickProbes notice soon that a container is ready, and do not end it on a busy machine.
const quickProbes = `
readinessProbe: {initialDelaySeconds: 5, periodSeconds: 3, timeoutSeconds: 120}
livenessProbe: {initialDelaySeconds: 86400}
`

func (s realStrimzi) adapt(o *unstructured.Unstructured) {
	if o.GetKind() != apiv1.KindKafka {
		return
	}
	add := func(fields string, path ...string) {
		found, _, _ := unstructured.NestedFieldNoCopy(o.Object, path...)
		if section, ok := found.(map[string]any); ok {
			fromYAML(fields, &section)
		}
	}
	add(quickProbes+"version: "+s.kafkaVersion, "spec", "kafka")
	for _, operator := range []string{"topicOperator", "userOperator"} {
		add(quickProbes, "spec", "entityOperator", operator)
	}
	add("startupProbe: {periodSeconds: 3, timeoutSeconds: 120, failureThreshold: 1000}", "spec", "entityOperator", "topicOperator")
}

// hold stops the operator. If it were only paused, it would go on with resources that it had read before.
func (s realStrimzi) hold(t *testing.T) {
	t.Helper()
	s.scaleOperator(t, 0)
	in := *s.c
	in.t = t
	in.await(2*time.Minute, func(ctx context.Context) error {
		pods := &corev1.PodList{}
		if err := in.client.List(ctx, pods, client.InNamespace(strimziNamespace)); err != nil || len(pods.Items) == 0 {
			return err
		}
		return fmt.Errorf("pod %s is still there", pods.Items[0].Name)
	})
}

func (s realStrimzi) release(t *testing.T) {
	t.Helper()
	s.scaleOperator(t, 1)
}

// breakBroker has Strimzi restart the broker with a flag that the JVM refuses. The reconciliation then fails after one operation
// timeout. For a broker that it has not restarted itself, Strimzi tries again for many minutes before it gives up.
func (s realStrimzi) breakBroker(t *testing.T) { s.setUnknownFlag(t, "true") }

func (s realStrimzi) repairBroker(t *testing.T) { s.setUnknownFlag(t, nil) }

func (s realStrimzi) setUnknownFlag(t *testing.T, value any) {
	t.Helper()
	s.c.in(t).patchPool("brokers", map[string]any{"spec": map[string]any{"jvmOptions": map[string]any{"-XX": map[string]any{"NoSuchFlag": value}}}})
}

func (s realStrimzi) restartSluice(t *testing.T) {
	t.Helper()
	s.c.in(t).restartSluice()
}

func (s realStrimzi) scaleOperator(t *testing.T, replicas int) {
	t.Helper()
	cmd := kubectl(t, s.c.plane, "scale", "deployment", "strimzi-cluster-operator", "-n", strimziNamespace, "--replicas="+strconv.Itoa(replicas))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("scaling Strimzi's operator to %d: %v\n%s", replicas, err, out)
	}
}
