package harness

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/sluice-kafka/sluice/test/port"
	"github.com/sluice-kafka/sluice/test/programs"
)

// ArgoCDNamespace has Argo CD's settings and Applications.
const ArgoCDNamespace = "argocd"

// argoCDSettings are the part of Argo CD's install.yaml that its controller needs.
const argoCDSettings = `
apiVersion: v1
kind: Namespace
metadata: {name: argocd}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: argocd-cm, namespace: argocd, labels: {app.kubernetes.io/part-of: argocd}}
data:
  resource.exclusions: |
    - {apiGroups: ["", discovery.k8s.io, coordination.k8s.io], kinds: [Endpoints, EndpointSlice, Lease]}
---
apiVersion: v1
kind: Secret
metadata: {name: argocd-secret, namespace: argocd, labels: {app.kubernetes.io/part-of: argocd}}
stringData: {server.secretkey: unused}
---
apiVersion: argoproj.io/v1alpha1
kind: AppProject
metadata: {name: default, namespace: argocd}
spec:
  sourceRepos: ["*"]
  destinations: [{server: "*", namespace: "*"}]
  clusterResourceWhitelist: [{group: "*", kind: "*"}]
`

// ArgoCD is Argo CD's application controller, its repository server and Redis. It has no API server and no UI.
// It polls no repository, so an Application sees a commit when it is annotated with argocd.argoproj.io/refresh.
type ArgoCD struct {
	processes []*process
}

// PrepareArgoCD downloads what StartArgoCD needs. Call it before Isolate, which removes access to the network.
func PrepareArgoCD(ctx context.Context, out io.Writer) error {
	_, programsErr := programs.ArgoCD(ctx, out)
	_, manifestsErr := argoCDManifests(ctx)
	return errors.Join(programsErr, manifestsErr)
}

func argoCDManifests(ctx context.Context) ([]*unstructured.Unstructured, error) {
	documents := [][]byte{[]byte(argoCDSettings)}
	for _, file := range []string{"application-crd.yaml", "appproject-crd.yaml"} {
		crd, err := argoCDModule.readFile(ctx, "manifests/crds/"+file)
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", argoCDModule.pathAtVersion, err)
		}
		documents = append(documents, crd)
	}
	return DecodeYAML(bytes.NewReader(bytes.Join(documents, []byte("\n---\n"))))
}

// StartArgoCD runs Argo CD as an administrator of the control plane, with its logs in the control plane's folder.
func (cp *ControlPlane) StartArgoCD(ctx context.Context, out io.Writer) (*ArgoCD, error) {
	if !isIsolated() {
		return nil, errors.New("starting Argo CD: its controller serves metrics on all addresses; call Isolate in TestMain first")
	}
	paths, err := programs.ArgoCD(ctx, out)
	if err != nil {
		return nil, err
	}
	manifests, err := argoCDManifests(ctx)
	if err != nil {
		return nil, err
	}
	if err := cp.Install(ctx, manifests); err != nil {
		return nil, err
	}
	a := &ArgoCD{}
	if err := a.start(ctx, cp, paths); err != nil {
		a.Stop()
		return nil, err
	}
	return a, nil
}

func (a *ArgoCD) start(ctx context.Context, cp *ControlPlane, paths map[string]string) error {
	home, err := os.MkdirTemp(cp.Dir, "argocd-")
	if err != nil {
		return err
	}
	var redis, repositories, repositoryMetrics, controllerMetrics string
	for _, number := range []*string{&redis, &repositories, &repositoryMetrics, &controllerMetrics} {
		reserved, err := port.Reserve()
		if err != nil {
			return err
		}
		*number = strconv.Itoa(reserved.Number)
	}
	const loopback = "127.0.0.1"
	search := []string{filepath.Dir(paths[HelmCommand]), filepath.Dir(paths[programs.Kustomize]), os.Getenv("PATH")}
	env := append(os.Environ(), "PATH="+strings.Join(search, ":"), "HOME="+home, "TMPDIR="+home, "KUBECONFIG="+cp.Kubeconfig,
		"ARGOCD_FAKE_IN_CLUSTER=true", "ARGOCD_GPG_ENABLED=false", "REDIS_SERVER="+net.JoinHostPort(loopback, redis))
	for _, part := range []struct {
		name, program, says string
		args                []string
	}{
		{"redis", programs.Redis, "Ready to accept connections", []string{"--bind", loopback, "--port", redis, "--save", ""}},
		{"argocd-repo-server", programs.ArgoCDCommand, "is starting", []string{
			"--address", loopback, "--port", repositories, "--metrics-address", loopback, "--metrics-port", repositoryMetrics, "--parallelismlimit", "2",
		}},
		{"argocd-application-controller", programs.ArgoCDCommand, "is starting", []string{
			"--namespace", ArgoCDNamespace, "--repo-server", net.JoinHostPort(loopback, repositories), "--metrics-port", controllerMetrics,
			"--app-resync", "0", "--app-resync-jitter", "0", "--persist-resource-health",
		}},
	} {
		cmd := exec.Command(paths[part.program], part.args...)
		cmd.Dir, cmd.Env = home, append([]string{"ARGOCD_BINARY_NAME=" + part.name}, env...)
		started, err := startProcess(cmd, filepath.Join(cp.Dir, part.name+".log"))
		if err != nil {
			return err
		}
		a.processes = append(a.processes, started)
		if err := started.awaitRunning(ctx, part.name, part.says); err != nil {
			return err
		}
	}
	return nil
}

// Stop ends all of Argo CD's processes, which have no state to save.
func (a *ArgoCD) Stop() {
	for _, p := range a.processes {
		p.kill()
	}
}
