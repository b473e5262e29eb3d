package harness

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/port"
)

// startTimeout bounds the start of a part of the control plane; a loaded
// two-core machine takes many times the usual three seconds.
const startTimeout = 5 * time.Minute

// ControlPlane is a real etcd and API server on loopback, with RBAC on.
type ControlPlane struct {
	// Config has the credentials of an administrator.
	Config *rest.Config
	// Client is an uncached client with an administrator's permissions, for all kinds that Sluice knows.
	Client client.Client
	// Kubeconfig is the path of an administrator's kubeconfig file.
	Kubeconfig string
	// Dir holds the kubeconfigs and logs of this control plane.
	Dir string

	// started counts the operators of all installations.
	started atomic.Int32

	env         *envtest.Environment
	manager     *process
	certManager *process
	// certManagers counts how often cert-manager was started.
	certManagers int
	nodes        *Nodes
	programs     map[string]string
	ownsFiles    bool
	auditLog     string
	unaudited    []period
	// podEnv has the environment variables with which pods find the API server.
	podEnv map[string]string
}

// ControlPlaneOptions configure a control plane.
type ControlPlaneOptions struct {
	// ControllerManager adds garbage collection and namespace deletion.
	ControllerManager bool
	// InCluster lets pods use the API server with their ServiceAccounts. It needs Isolate.
	InCluster bool
	// Audit records the requests of the chart's ServiceAccounts, for Calls.
	Audit bool
	// WithoutFeature names a feature gate that is off, as it is in an API server older than the gate.
	WithoutFeature string
	// Dir is the folder for kubeconfigs and logs. If it is empty, a temporary folder is used, which Stop removes.
	Dir string
	// Out receives a line for each long step.
	Out io.Writer
}

// newControlPlane finds the binaries and the folder; nothing is started yet.
func newControlPlane(ctx context.Context, opts ControlPlaneOptions) (*ControlPlane, error) {
	names := []string{Etcd, KubeAPIServer}
	if opts.ControllerManager {
		names = append(names, KubeControllerManager)
	}
	programs, err := Programs(ctx, opts.Out, names...)
	if err != nil {
		return nil, err
	}
	cp := &ControlPlane{Dir: opts.Dir, programs: programs}
	if cp.Dir == "" {
		cp.ownsFiles = true
		cp.Dir, err = os.MkdirTemp("", "sluice-")
	}
	return cp, err
}

// StartControlPlane starts etcd and the API server.
func StartControlPlane(ctx context.Context, opts ControlPlaneOptions) (_ *ControlPlane, err error) {
	cp, err := newControlPlane(ctx, opts)
	if err != nil {
		return nil, err
	}
	// envtest logs through controller-runtime, which complains if no logger is set. The log can be discarded, because failures
	// are returned as errors.
	ctrllog.SetLogger(logr.Discard())
	if err = cp.configure(opts); err != nil {
		return nil, err
	}
	logFile, err := os.Create(filepath.Join(cp.Dir, "kube-apiserver.log"))
	if err != nil {
		return nil, err
	}
	cp.env.ControlPlane.GetAPIServer().Out, cp.env.ControlPlane.GetAPIServer().Err = logFile, logFile

	defer func() {
		if err != nil {
			_ = cp.Stop()
		}
	}()
	if cp.Config, err = cp.env.Start(); err != nil {
		return nil, fmt.Errorf("starting etcd and the API server (log in %s): %w", logFile.Name(), err)
	}
	if cp.Client, err = client.New(cp.Config, client.Options{Scheme: Scheme()}); err != nil {
		return nil, err
	}
	cp.Kubeconfig = filepath.Join(cp.Dir, "admin.kubeconfig")
	if err = writeKubeconfig(cp.Kubeconfig, cp.Config); err != nil {
		return nil, err
	}
	if opts.ControllerManager {
		if err = cp.startControllerManager(); err != nil {
			return nil, err
		}
	}
	return cp, nil
}

func (cp *ControlPlane) configure(opts ControlPlaneOptions) (err error) {
	if cp.env, err = environment(cp.programs, cp.Dir); err != nil {
		return err
	}
	if opts.WithoutFeature != "" {
		help, err := exec.Command(cp.programs[KubeAPIServer], "--help").Output()
		if err != nil {
			return fmt.Errorf("asking the API server for its feature gates: %w", err)
		}
		if strings.Contains(string(help), opts.WithoutFeature+"=") {
			cp.env.ControlPlane.GetAPIServer().Configure().Set("feature-gates", opts.WithoutFeature+"=false")
		}
	}
	if opts.InCluster {
		err = cp.servePods()
	}
	if opts.Audit {
		err = errors.Join(err, cp.enableAudit())
	}
	return err
}

// servePods has the API server listen in the pod network, and give tokens to pods.
func (cp *ControlPlane) servePods() error {
	// The bridge that has this address is created later, by the node agent.
	if err := addLocalAddress(gateway); err != nil {
		return fmt.Errorf("adding the address %s for the API server: %w", gateway, err)
	}
	api := cp.env.ControlPlane.GetAPIServer()
	api.Address = gateway
	// envtest disables the plugin ServiceAccount.
	api.Configure().Disable("disable-admission-plugins")
	cp.podEnv = map[string]string{"KUBERNETES_SERVICE_HOST": api.Address, "KUBERNETES_SERVICE_PORT": api.Port}
	return nil
}

// environment configures envtest for the programs, with its files in dir.
func environment(programs map[string]string, dir string) (_ *envtest.Environment, err error) {
	env := &envtest.Environment{
		ControlPlaneStartTimeout: startTimeout,
		ControlPlaneStopTimeout:  startTimeout,
	}
	// Explicit paths: envtest would let TEST_ASSET_* variables override a folder.
	api := env.ControlPlane.GetAPIServer()
	api.Path = programs[KubeAPIServer]
	var secure, store, peers port.Port
	for _, p := range []*port.Port{&secure, &store, &peers} {
		if *p, err = port.Reserve(); err != nil {
			return nil, err
		}
	}
	api.Address, api.Port = "127.0.0.1", strconv.Itoa(secure.Number)
	env.ControlPlane.Etcd = &envtest.Etcd{Path: programs[Etcd], URL: &url.URL{Scheme: "http", Host: store.Address()}}
	env.ControlPlane.Etcd.Configure().Set("listen-peer-urls", "http://"+peers.Address())
	// Route webhook calls directly to the pods of a Service, because nothing implements cluster IPs here.
	api.Configure().Set("enable-aggregator-routing", "true")
	// As on OpenShift, changing an object's owners requires the permission to delete the object, and blockOwnerDeletion requires
	// the permission to update the owner's finalizers.
	api.Configure().Set("enable-admission-plugins", "OwnerReferencesPermissionEnforcement")
	if isIsolated() {
		// By default, the API server advertises the address of the default route, which does not exist here.
		api.Configure().Set("advertise-address", gateway)
		// The names of nodes do not resolve.
		api.Configure().Set("kubelet-preferred-address-types", "InternalIP")
	}
	// If envtest created this folder, it would delete the certificates when the API server stops for the first time.
	api.CertDir, err = os.MkdirTemp(dir, "kube-apiserver-")
	return env, err
}

// Stop stops everything that StartControlPlane started.
func (cp *ControlPlane) Stop() error {
	if cp.nodes != nil {
		cp.nodes.Stop()
	}
	for _, p := range []*process{cp.certManager, cp.manager} {
		if p != nil {
			p.stop(startTimeout)
		}
	}
	err := errors.Join(cp.env.Stop(), cp.saveCalls())
	if cp.ownsFiles {
		_ = os.RemoveAll(cp.Dir)
	}
	return err
}

// StopAPIServer shuts the API server down gracefully. All other processes keep running.
func (cp *ControlPlane) StopAPIServer() error {
	if err := cp.env.ControlPlane.GetAPIServer().Stop(); err != nil {
		return fmt.Errorf("stopping the API server: %w", err)
	}
	return nil
}

// StartAPIServer restarts the API server at the same address, and returns when it answers.
func (cp *ControlPlane) StartAPIServer() error {
	server := cp.env.ControlPlane.GetAPIServer()
	// The first start stored the whole command line in Args, and another start would append to it.
	server.Args = nil //nolint:staticcheck // nothing else takes it back
	if err := server.Start(); err != nil {
		return fmt.Errorf("starting the API server again: %w", err)
	}
	return nil
}

// Scheme knows all kinds that Sluice and its tests use.
func Scheme() *runtime.Scheme {
	s := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, apiextensionsv1.AddToScheme, certmanagerv1.AddToScheme, apiv1.AddToScheme} {
		if err := add(s); err != nil {
			// Only a programming error in the types can get here.
			panic(err)
		}
	}
	return s
}

func (cp *ControlPlane) startControllerManager() error {
	certDir := cp.env.ControlPlane.GetAPIServer().CertDir
	args := []string{
		"--kubeconfig=" + cp.Kubeconfig,
		"--leader-elect=false",
		// The controllers must act as the service accounts that the match conditions of the webhooks name.
		"--use-service-account-credentials=true",
		"--service-account-private-key-file=" + filepath.Join(certDir, "sa-signer.key"),
		"--bind-address=127.0.0.1",
		"--secure-port=0",
		// The node agent reports only once that its nodes are ready. After an outage of the API
		// server they would stay unreachable, and their pods would be evicted.
		"--node-monitor-grace-period=24h",
	}
	cmd := exec.Command(cp.programs[KubeControllerManager], args...)
	var err error
	cp.manager, err = startProcess(cmd, filepath.Join(cp.Dir, "kube-controller-manager.log"))
	return err
}

// writeKubeconfig writes a kubeconfig file for cfg.
func writeKubeconfig(path string, cfg *rest.Config) error {
	k := clientcmdapi.NewConfig()
	k.Clusters["sluice"] = &clientcmdapi.Cluster{Server: cfg.Host, CertificateAuthorityData: cfg.CAData}
	k.AuthInfos["sluice"] = &clientcmdapi.AuthInfo{
		ClientCertificateData: cfg.CertData,
		ClientKeyData:         cfg.KeyData,
		Token:                 cfg.BearerToken,
	}
	k.Contexts["sluice"] = &clientcmdapi.Context{Cluster: "sluice", AuthInfo: "sluice"}
	k.CurrentContext = "sluice"
	return clientcmd.WriteToFile(*k, path)
}

// process is a child process that dies with this process, and is stopped by its PID.
type process struct {
	cmd  *exec.Cmd
	log  *os.File
	done chan struct{}
	err  error
}

func startProcess(cmd *exec.Cmd, logPath string) (*process, error) {
	log, err := os.OpenFile(logPath, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = childAttr()
	if err := cmd.Start(); err != nil {
		_ = log.Close()
		return nil, fmt.Errorf("starting %s: %w", filepath.Base(cmd.Path), err)
	}
	p := &process{cmd: cmd, log: log, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		p.err = cmd.Wait()
		_ = log.Close()
	}()
	return p, nil
}

// awaitRunning waits until the log of the process has the line that announces readiness. The name is used in errors.
func (p *process) awaitRunning(ctx context.Context, name, says string) error {
	log := p.log.Name()
	err := wait.PollUntilContextTimeout(ctx, 50*time.Millisecond, startTimeout, true, func(context.Context) (bool, error) {
		raw, err := os.ReadFile(log)
		if err != nil {
			return false, err
		}
		if strings.Contains(string(raw), says) {
			return true, nil
		}
		select {
		case <-p.done:
			return false, p.ended()
		default:
			return false, nil
		}
	})
	if err != nil {
		return fmt.Errorf("waiting for %s to run: %w\nThe end of %s:\n%s", name, err, log, tail(log, 2000))
	}
	return nil
}

// ended describes how a process exited unexpectedly, including the end of its log.
func (p *process) ended() error {
	log := strings.TrimSpace(tail(p.log.Name(), 2000))
	return fmt.Errorf("it ended (%s): %s", p.cmd.ProcessState, log[strings.LastIndexByte(log, '\n')+1:])
}

// stop asks the process to exit, and kills it after the grace period. It reports whether the process exited successfully by
// itself.
func (p *process) stop(grace time.Duration) bool {
	_ = p.cmd.Process.Signal(syscall.SIGTERM)
	select {
	case <-p.done:
		return p.err == nil
	case <-time.After(grace):
		p.kill()
		return false
	}
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	<-p.done
}
