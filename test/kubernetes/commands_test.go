package kubernetes

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
)

// Namespaces that the tests create and delete, beside sluice.
const (
	namespace  = "sluice-test"
	privileged = "sluice-test-privileged"
)

// useCluster makes the named context the only one that commands can reach, and refuses a cluster that is in use.
func useCluster(t *testing.T) {
	t.Helper()
	if os.Getenv(envContext) == "" || os.Getenv(envImage) == "" {
		t.Fatalf("set both %s and %s, or neither to use the tests' own cluster", envContext, envImage)
	}
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	t.Setenv("ONLY", kubeconfig)
	run(t, `umask 077; kubectl config view --minify --flatten --context "$CONTEXT" > "$ONLY"`)
	for name, value := range map[string]string{"KUBECONFIG": kubeconfig, "BUILT": "out/image", "PREVIOUS": "out/previous"} {
		t.Setenv(name, value)
	}
	const namespaces = "sluice " + namespace + " " + privileged
	if used := run(t, "kubectl get namespace "+namespaces+" --ignore-not-found -o name; kubectl api-resources --api-group kafka.strimzi.io -o name"); used != "" {
		t.Fatalf("the cluster is in use, it has %s: name a new one", strings.Fields(used))
	}
	t.Cleanup(func() {
		if t.Failed() {
			out, _ := try("set +e; kubectl get pods -A; kubectl describe kafka -A; kubectl logs -n sluice deployment/sluice --tail 40")
			t.Log(out)
		}
		run(t, "helm uninstall sluice -n sluice --ignore-not-found --wait; kubectl delete namespace "+namespaces+" --ignore-not-found --timeout 5m; "+
			"kubectl get crd -o name | sed -n '/kafka.strimzi.io$/p' | xargs -r kubectl delete")
	})
	run(t, `kubectl create namespace `+namespace+`; kubectl config set-context --current --namespace `+namespace+`
		kubectl label namespace `+namespace+` pod-security.kubernetes.io/enforce=restricted
		crane push "$BUILT" "$IMAGE:`+chartVersion(t)+`"`)
}

func chartVersion(t *testing.T) string {
	t.Helper()
	return run(t, `sed -n 's/^appVersion: //p' charts/sluice/Chart.yaml | tr -d '"'`)
}

// try runs a script as a user would in the root of the repository, and returns all that it prints.
func try(script string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Minute)
	defer cancel()
	out, err := exec.CommandContext(ctx, "sh", "-ec", script).CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func run(t *testing.T, script string) string {
	t.Helper()
	out, err := try(script)
	if err != nil {
		t.Fatalf("%s\n%v: %s", script, err, out)
	}
	return out
}

// askEvery is how often kubectl drain asks for an eviction, and how often the tests look.
const askEvery = 3 * time.Second

func await(t *testing.T, what string, done func() bool) {
	t.Helper()
	if wait.PollUntilContextTimeout(t.Context(), askEvery, 10*time.Minute, true, func(context.Context) (bool, error) { return done(), nil }) != nil {
		t.Fatalf("waited in vain for %s", what)
	}
}

// during checks something repeatedly for a time.
func during(t *testing.T, d time.Duration, check func()) {
	t.Helper()
	end := time.Now().Add(d)
	await(t, fmt.Sprint("the end of ", d), func() bool {
		check()
		return time.Now().After(end)
	})
}

// startCertManager runs cert-manager's controllers beside the node of the tests, outside of a pod.
// Another cluster has to have cert-manager.
func startCertManager(t *testing.T) {
	t.Helper()
	if os.Getenv("CERT_MANAGER_CRDS") == "" {
		run(t, "kubectl get crd certificates.cert-manager.io")
		return
	}
	run(t, `kubectl create -f "$CERT_MANAGER_CRDS"; kubectl wait -f "$CERT_MANAGER_CRDS" --for condition=Established`)
	cmd := exec.CommandContext(t.Context(), "cert-manager", "--kubeconfig", os.Getenv("KUBECONFIG"))
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Wait() // it is killed
		run(t, `kubectl delete -f "$CERT_MANAGER_CRDS"`)
	})
}

// scriptsOf returns a guide's blocks of commands, with the names of the test's cluster.
func scriptsOf(t *testing.T, guide string) (scripts []string) {
	t.Helper()
	page, err := os.ReadFile(guide)
	if err != nil {
		t.Fatal(err)
	}
	names := strings.NewReplacer("my-cluster", "c", "-n kafka", "-n "+namespace)
	for _, block := range fenced.FindAllStringSubmatch(string(page), -1) {
		if strings.HasPrefix(block[0], "```sh\n") {
			scripts = append(scripts, names.Replace(block[1]))
		}
	}
	return scripts
}
