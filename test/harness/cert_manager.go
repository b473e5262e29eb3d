package harness

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/sluice-kafka/sluice/test/programs"
)

// certManagerReady is the line that the cert-manager program prints once its controllers are running.
const certManagerReady = "cert-manager is running"

// InstallCertManagerCRDs installs the CRDs that cert-manager's module carries.
func (cp *ControlPlane) InstallCertManagerCRDs(ctx context.Context) error {
	source, err := CertManagerCRDs(ctx)
	if err != nil {
		return err
	}
	files, err := filepath.Glob(filepath.Join(source, "*.yaml"))
	if err != nil {
		return err
	}
	if len(files) == 0 {
		return fmt.Errorf("installing cert-manager's CRDs: there are none in %s", source)
	}
	slices.Sort(files)
	var crds []*unstructured.Unstructured
	for _, name := range files {
		f, err := os.Open(name)
		if err != nil {
			return err
		}
		objects, err := DecodeYAML(f)
		if err := errors.Join(err, f.Close()); err != nil {
			return fmt.Errorf("reading %s: %w", name, err)
		}
		crds = append(crds, objects...)
	}
	return cp.Install(ctx, crds)
}

// CertManagerCRDs returns the folder of the CRDs in cert-manager's module. It downloads the module if necessary, because a cached
// binary comes without its source.
func CertManagerCRDs(ctx context.Context) (string, error) {
	source, err := programs.CertManagerSource(ctx)
	return filepath.Join(source, "deploy", "crds"), err
}

// StartCertManager installs cert-manager's CRDs and runs its controllers, which
// act as an administrator; it returns when they run. They end with the control
// plane. Their log is cert-manager.log in Dir, or cert-manager-2.log if they were
// killed before, and so on.
func (cp *ControlPlane) StartCertManager(ctx context.Context, out io.Writer) error {
	if cp.certManager != nil {
		return errors.New("starting cert-manager: it has been started already")
	}
	path, err := Program(ctx, out, CertManager)
	if err != nil {
		return err
	}
	if err := cp.InstallCertManagerCRDs(ctx); err != nil {
		return err
	}
	cp.certManagers++
	log := filepath.Join(cp.Dir, "cert-manager.log")
	if cp.certManagers > 1 {
		log = filepath.Join(cp.Dir, fmt.Sprintf("cert-manager-%d.log", cp.certManagers))
	}
	cmd := exec.Command(path, "--kubeconfig="+cp.Kubeconfig, "--cluster-resource-namespace="+Namespace)
	if cp.certManager, err = startProcess(cmd, log); err != nil {
		return err
	}
	return cp.certManager.awaitRunning(ctx, "cert-manager", certManagerReady)
}

// KillCertManager ends cert-manager's controllers without warning. Its CRDs stay.
func (cp *ControlPlane) KillCertManager() {
	cp.certManager.kill()
	cp.certManager = nil
}
