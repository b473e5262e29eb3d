package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/test/port"
	"github.com/sluice-kafka/sluice/test/suite"
)

// Installation is the chart installed in a control plane, with what is needed
// to run its operator as a process of this machine.
type Installation struct {
	*ControlPlane
	// WebhookPort is the loopback port that the webhook configurations point to.
	WebhookPort int
	// Executable is the path of the operator's binary, as built by Binary.
	Executable string
	// Chart, if set, is the folder of the chart that Upgrade installs in place of charts/sluice.
	Chart string
	// APIServer, if set, has the address and the CA with which operators find the
	// API server, in place of the control plane's own.
	APIServer *rest.Config

	objects    []*unstructured.Unstructured
	deployment *appsv1.Deployment
	configMaps map[string]*corev1.ConfigMap
}

// DefaultGOGC is the garbage collector setting for the product, so that it runs as it does for users. The tests and the API
// servers have spare memory, and collect garbage less often.
const DefaultGOGC = "GOGC=100"

// Operator is a running `sluice operator` process.
type Operator struct {
	// MetricsURL serves its metrics in Prometheus' text form.
	MetricsURL string
	// Log is the path of its log.
	Log string

	// ready is the URL that answers with 200 once the operator is ready.
	ready string
	// token is sent to the metrics server if that requires authentication.
	token   string
	process *process
}

// InstallChart renders the chart, installs it, and builds the operator's binary. The webhook configurations name a port of this
// machine in place of the Service, because there is no pod network.
func (cp *ControlPlane) InstallChart(ctx context.Context, out io.Writer, values map[string]any) (*Installation, error) {
	in, err := cp.PrepareChart(ctx)
	if err != nil {
		return nil, err
	}
	return in, in.Upgrade(ctx, out, values)
}

// PrepareChart is InstallChart without the installation: for Upgrade, or for Helm
// itself.
func (cp *ControlPlane) PrepareChart(ctx context.Context) (*Installation, error) {
	webhook, err := FreePort()
	if err != nil {
		return nil, err
	}
	in := &Installation{ControlPlane: cp, WebhookPort: webhook}
	in.Executable, err = Binary(ctx)
	return in, err
}

// reachable returns the chart values that make the API server call a process of this machine.
func (in *Installation) reachable(values map[string]any) map[string]any {
	all := maps.Clone(values)
	if all == nil {
		all = map[string]any{}
	}
	webhook := map[string]any{"url": map[string]any{"host": net.JoinHostPort("127.0.0.1", strconv.Itoa(in.WebhookPort))}}
	given, _ := all["webhook"].(map[string]any)
	maps.Copy(webhook, given)
	all["webhook"] = webhook
	return all
}

// Upgrade installs the chart again with other values, as `helm upgrade` would. Objects that are no longer rendered are deleted
// last. Running operators keep their arguments, and operators that start later get the new arguments.
func (in *Installation) Upgrade(ctx context.Context, out io.Writer, values map[string]any) error {
	objects, err := renderChartAt(ctx, out, in.Chart, in.reachable(values))
	if err != nil {
		return err
	}
	old := in.objects
	if err := in.remember(objects); err != nil {
		return err
	}
	if err := in.Install(ctx, objects); err != nil {
		return err
	}
	for _, o := range old {
		if slices.ContainsFunc(objects, func(n *unstructured.Unstructured) bool { return sameObject(o, n) }) {
			continue
		}
		if err := in.Client.Delete(ctx, o.DeepCopy()); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("deleting %s %s, which the chart no longer renders: %w", o.GetKind(), o.GetName(), err)
		}
	}
	return nil
}

func sameObject(a, b *unstructured.Unstructured) bool {
	return a.GroupVersionKind() == b.GroupVersionKind() && client.ObjectKeyFromObject(a) == client.ObjectKeyFromObject(b)
}

// Binary builds the product's binary, once for each process, and returns its path.
func Binary(ctx context.Context) (string, error) {
	binary.Lock()
	defer binary.Unlock()
	if binary.path != "" {
		return binary.path, nil
	}
	root, err := Root()
	if err != nil {
		return "", err
	}
	path := filepath.Join(root, "bin", "sluice")
	if !suite.Prepared() {
		if err := build(ctx, root, path); err != nil {
			return "", err
		}
	}
	binary.path = path
	return path, nil
}

var binary struct {
	sync.Mutex
	path string
}

// Stamped builds the product's binary at a path, stamped with the given release version.
func Stamped(ctx context.Context, path, version string) error {
	root, err := Root()
	if err != nil {
		return err
	}
	return build(ctx, root, path, "-ldflags", "-X main.version="+version)
}

func build(ctx context.Context, root, path string, flags ...string) error {
	cmd := exec.CommandContext(ctx, "go", append(append([]string{"build", "-o", path}, flags...), "./cmd/sluice")...)
	cmd.Dir = root
	if raw, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("building sluice: %w\n%s", err, raw)
	}
	return nil
}

// remember keeps the rendered Deployment and ConfigMaps: the operator's
// arguments, environment and files come from them, so that what is tested is
// what the chart says.
func (in *Installation) remember(objects []*unstructured.Unstructured) error {
	in.objects, in.deployment, in.configMaps = objects, nil, map[string]*corev1.ConfigMap{}
	for _, o := range objects {
		switch o.GetKind() {
		case "Deployment":
			in.deployment = &appsv1.Deployment{}
			if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, in.deployment); err != nil {
				return err
			}
		case "ConfigMap":
			cm := &corev1.ConfigMap{}
			if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, cm); err != nil {
				return err
			}
			in.configMaps[cm.Name] = cm
		}
	}
	if in.deployment == nil {
		return errors.New("the chart renders no Deployment")
	}
	return nil
}

// StartOperator runs the chart's operator under the chart's own roles and
// returns when it is ready. Extra arguments come last and win.
func (in *Installation) StartOperator(ctx context.Context, extra ...string) (*Operator, error) {
	name := fmt.Sprintf("operator-%d", in.started.Add(1))
	dir := filepath.Join(in.Dir, name)
	pod := in.deployment.Spec.Template.Spec
	kubeconfig, err := in.accountKubeconfig(ctx, dir, in.deployment.Namespace, pod.ServiceAccountName, cmp.Or(in.APIServer, in.Config))
	if err != nil {
		return nil, err
	}
	metrics, err := FreePort()
	if err != nil {
		return nil, err
	}
	health, err := FreePort()
	if err != nil {
		return nil, err
	}
	container := pod.Containers[0]
	args, err := in.arguments(dir, container)
	if err != nil {
		return nil, err
	}
	op := &Operator{
		MetricsURL: fmt.Sprintf("http://127.0.0.1:%d/metrics", metrics),
		Log:        filepath.Join(dir, "log"),
		ready:      fmt.Sprintf("http://127.0.0.1:%d/readyz", health),
	}
	// The debug endpoints are served only to authorized clients.
	debugged := slices.Contains(append(args, extra...), "--enable-debug=true")
	if debugged {
		op.MetricsURL = strings.Replace(op.MetricsURL, "http:", "https:", 1)
		if op.token, err = in.adminToken(ctx); err != nil {
			return nil, err
		}
	}
	args = append(args,
		"--kubeconfig="+kubeconfig,
		"--webhook-port="+strconv.Itoa(in.WebhookPort),
		"--webhook-bind-address=127.0.0.1",
		"--webhook-shutdown-delay=0",
		"--metrics-bind-address=127.0.0.1:"+strconv.Itoa(metrics),
		"--metrics-secure="+strconv.FormatBool(debugged),
		"--health-probe-bind-address=127.0.0.1:"+strconv.Itoa(health),
	)
	cmd := exec.Command(in.Executable, append(args, extra...)...)
	cmd.Env = append(os.Environ(), DefaultGOGC)
	for _, e := range container.Env {
		if e.Value != "" {
			cmd.Env = append(cmd.Env, e.Name+"="+e.Value)
		}
	}
	// These variables come from the downward API, which only a kubelet would fill in.
	cmd.Env = append(cmd.Env, "POD_NAMESPACE="+in.deployment.Namespace, "POD_NAME="+name)
	return op.run(ctx, cmd)
}

// run starts the process and returns when the operator is ready.
func (o *Operator) run(ctx context.Context, cmd *exec.Cmd) (*Operator, error) {
	var err error
	if o.process, err = startProcess(cmd, o.Log); err != nil {
		return nil, err
	}
	if err := o.WaitReady(ctx); err != nil {
		o.Kill()
		return nil, err
	}
	return o, nil
}

// arguments returns the container's arguments, with the mount paths of volumes replaced by local folders that hold their files.
func (in *Installation) arguments(dir string, c corev1.Container) ([]string, error) {
	args := append([]string{}, c.Args...)
	// No DNS server keeps old addresses here. The charts of earlier releases do not have the flag.
	if i := slices.Index(args, "--settle-time=1m"); i >= 0 {
		args[i] = "--settle-time=0s"
	}
	for _, v := range in.deployment.Spec.Template.Spec.Volumes {
		files := in.filesOf(v)
		if len(files) == 0 {
			continue
		}
		folder := filepath.Join(dir, v.Name)
		if err := os.MkdirAll(folder, 0o755); err != nil {
			return nil, err
		}
		for name, text := range files {
			if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o644); err != nil {
				return nil, err
			}
		}
		for _, m := range c.VolumeMounts {
			if m.Name == v.Name {
				args = replacePaths(args, m.MountPath, folder)
			}
		}
	}
	return args, nil
}

// filesOf returns the files of a volume that has a ConfigMap, or annotations of the pod.
func (in *Installation) filesOf(v corev1.Volume) map[string]string {
	if v.ConfigMap != nil && in.configMaps[v.ConfigMap.Name] != nil {
		return in.configMaps[v.ConfigMap.Name].Data
	}
	files := map[string]string{}
	for _, item := range ptr.Deref(v.DownwardAPI, corev1.DownwardAPIVolumeSource{}).Items {
		for key, value := range in.deployment.Spec.Template.Annotations {
			if item.FieldRef != nil && item.FieldRef.FieldPath == "metadata.annotations['"+key+"']" {
				files[item.Path] = value
			}
		}
	}
	return files
}

// Ready returns an error unless the operator has the named readiness check and passes it. The empty name stands for all checks.
func (o *Operator) Ready(ctx context.Context, check string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(o.ready+"/"+check, "/"), nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s answers %s", req.URL.Path, resp.Status)
	}
	return nil
}

// WaitReady waits until the operator says that it is ready.
func (o *Operator) WaitReady(ctx context.Context) error {
	err := wait.PollUntilContextTimeout(ctx, 50*time.Millisecond, startTimeout, true, func(ctx context.Context) (bool, error) {
		select {
		case <-o.process.done:
			return false, o.process.ended()
		default:
		}
		return o.Ready(ctx, "") == nil, nil
	})
	if err != nil {
		return fmt.Errorf("waiting for the operator to be ready: %w\nThe end of %s:\n%s", err, o.Log, tail(o.Log, 2000))
	}
	return nil
}

// Stop asks the operator to end and reports an error where it does not end
// gracefully.
func (o *Operator) Stop() error {
	if !o.process.stop(startTimeout) {
		return fmt.Errorf("the operator did not stop gracefully: %w\nThe end of %s:\n%s",
			errors.Join(o.process.err, errors.New("no clean exit")), o.Log, tail(o.Log, 4000))
	}
	return nil
}

// Kill ends the operator at once, as a crash would.
func (o *Operator) Kill() { o.process.kill() }

// PID is the operator's process ID.
func (o *Operator) PID() int { return o.process.cmd.Process.Pid }

// Ended is closed when the operator's process has ended, in whatever way.
func (o *Operator) Ended() <-chan struct{} { return o.process.done }

// Signal sends a signal to the operator's process.
func (o *Operator) Signal(s os.Signal) error { return o.process.cmd.Process.Signal(s) }

// FreePort returns a loopback port that stays reserved for a server of this process or its children.
func FreePort() (int, error) {
	p, err := port.Reserve()
	return p.Number, err
}

func tail(path string, n int) string {
	raw, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	if len(raw) > n {
		raw = raw[len(raw)-n:]
	}
	return string(raw)
}
