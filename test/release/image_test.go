package release

import (
	"bufio"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"debug/buildinfo"
	"debug/elf"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/programs"
	"github.com/sluice-kafka/sluice/test/suite"
)

// A user ID as OpenShift assigns them.
const user = "1000680000"

const wantFiles = `-rw-r--r-- 0/0 LICENSES.txt
drwxr-xr-x 0/0 etc
drwxr-xr-x 0/0 etc/ssl
drwxr-xr-x 0/0 etc/ssl/certs
-rw-r--r-- 0/0 etc/ssl/certs/ca-certificates.crt
-rw-r--r-- 0/0 jmx_prometheus_javaagent.jar
-rw-r--r-- 0/0 sbom.cdx.json
-rwxr-xr-x 0/0 sluice
`

// This test runs alone, because make push-image writes the image that the others read.
func TestReleaseImageContainsAWorkingBinary(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Release, suite.Alone)
	crane, err := programs.MakePath(t.Context(), "crane-path", os.Stderr)
	must(t, err)
	name := startRegistry(t, crane) + "/sluice"
	image := name + ":" + version
	run(t, "make", makeArgs(repository, "push-image", "IMAGE="+name)...)
	run(t, crane, "validate", "--remote", image)
	digest := strings.TrimSpace(run(t, crane, "digest", image))
	wantContains(t, read(t, out, "image/index.json"), digest)
	wantContains(t, read(t, out, "pushed-image.txt"), name+"@"+digest)

	roots := t.TempDir()
	for arch, machine := range map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64} {
		t.Run(arch, func(t *testing.T) {
			platform := "--platform=linux/" + arch
			wantContains(t, run(t, crane, "config", platform, image), `"architecture":"`+arch+`"`,
				`"Entrypoint":["/sluice"]`, `"User":"65532:65532"`, `"org.opencontainers.image.version":"`+version+`"`)
			root := filepath.Join(roots, arch)
			run(t, "mkdir", "-m", "755", root)
			files := shell(t, root, `"$@" | tar -xpvv --numeric-owner | awk '{ print $1, $2, $NF }'`, crane, "export", platform, image, "-")
			if diff := cmp.Diff(wantFiles, files); diff != "" {
				t.Errorf("files (-want +got):\n%s", diff)
			}
			checkStatic(t, root, machine)
			checkModules(t, root)
			checkPublicCAs(t, root)
		})
	}

	t.Setenv("IMAGE_ROOT", filepath.Join(roots, runtime.GOARCH))
	t.Setenv("IMAGE_USER", user)
	container := filepath.Join(repository, "test/release/testdata/container.sh")
	t.Run("version", func(t *testing.T) {
		printed := run(t, container, "version")
		wantContains(t, printed, "sluice v"+version+" ")
		t.Log(printed)
	})
	t.Run("operator", func(t *testing.T) { checkOperator(t, container) })
}

// startRegistry returns the address of an empty registry.
func startRegistry(t *testing.T, crane string) string {
	cmd := exec.CommandContext(t.Context(), crane, "registry", "serve", "--address=127.0.0.1:0")
	log, err := cmd.StderrPipe()
	must(t, err)
	must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
	line, err := bufio.NewReader(log).ReadString('\n')
	must(t, err)
	go func() { _, _ = io.Copy(io.Discard, log) }()
	_, port, ok := strings.Cut(strings.TrimSpace(line), "serving on port ")
	if !ok {
		t.Fatalf("the registry did not start: %s", line)
	}
	return "127.0.0.1:" + port
}

func checkStatic(t *testing.T, root string, machine elf.Machine) {
	binary, err := elf.NewFile(strings.NewReader(read(t, root, "sluice")))
	must(t, err)
	if binary.Machine != machine {
		t.Errorf("the binary is for %s, want %s", binary.Machine, machine)
	}
	if slices.ContainsFunc(binary.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
		t.Error("the binary needs a dynamic linker")
	}
}

// checkModules compares the SBOM and the licenses with the modules in the binary.
func checkModules(t *testing.T, root string) {
	info, err := buildinfo.ReadFile(filepath.Join(root, "sluice"))
	must(t, err)
	sbom, licenses := read(t, root, "sbom.cdx.json"), read(t, root, "LICENSES.txt")
	if !json.Valid([]byte(sbom)) {
		t.Error("the SBOM is not JSON")
	}
	wantContains(t, sbom, `"CycloneDX"`, "pkg:maven/io.prometheus.jmx/", info.GoVersion, fmt.Sprintf("%x", sha256.Sum256([]byte(read(t, root, "sluice")))))
	info.Main.Version = "v" + version
	for _, module := range append(info.Deps, &info.Main) {
		wantContains(t, sbom, `"pkg:golang/`+module.Path+"@"+module.Version+`"`)
		wantContains(t, licenses, "=== "+module.Path+"/")
	}
}

func checkPublicCAs(t *testing.T, root string) {
	var names []string
	bundle := []byte(read(t, root, "etc/ssl/certs/ca-certificates.crt"))
	for block, rest := pem.Decode(bundle); block != nil; block, rest = pem.Decode(rest) {
		cert, err := x509.ParseCertificate(block.Bytes)
		must(t, err)
		names = append(names, cert.Subject.CommonName)
	}
	wantContains(t, strings.Join(names, "\n"), "Amazon Root CA 1", "ISRG Root X1", "DigiCert Global Root G2")
}

func checkOperator(t *testing.T, container string) {
	cp, err := harness.StartControlPlane(t.Context(), harness.ControlPlaneOptions{Out: os.Stderr})
	must(t, err)
	t.Cleanup(func() { must(t, cp.Stop()) })
	in, err := cp.InstallChart(t.Context(), os.Stderr, nil)
	must(t, err)
	in.Executable = container
	op, err := in.StartOperator(t.Context())
	must(t, err)
	t.Cleanup(op.Kill)

	proc := fmt.Sprintf("/proc/%d", op.PID())
	wantContains(t, read(t, proc, "status"), "CapEff:\t0000000000000000", "NoNewPrivs:\t1")
	if ids := strings.Fields(read(t, proc, "uid_map")); ids[0] != user || ids[1] == "0" {
		t.Errorf("the operator is user %s, and %s outside of the container; want %s, and not root", ids[0], ids[1], user)
	}
	if err := os.WriteFile(proc+"/root/written", nil, 0o600); !errors.Is(err, syscall.EROFS) {
		t.Errorf("writing to the operator's root: %v, want %v", err, syscall.EROFS)
	}

	create := func(ctx context.Context, manifest string) error {
		objects, err := harness.DecodeYAML(strings.NewReader(manifest))
		must(t, err)
		return cp.Client.Create(ctx, objects[0], client.DryRunAll)
	}
	// The API server reads the CA of the webhooks with a delay.
	var valid, invalid error
	err = wait.PollUntilContextTimeout(t.Context(), 100*time.Millisecond, 2*time.Minute, true, func(ctx context.Context) (bool, error) {
		valid, invalid = create(ctx, topic(3)), create(ctx, topic(3)+"  config: {retention.ms: soon}\n")
		return valid == nil && strings.Contains(fmt.Sprint(invalid), "denied the request"), nil
	})
	if err != nil {
		t.Fatalf("a valid topic: %v; an invalid one: %v; want only the second to be denied", valid, invalid)
	}
	t.Log(invalid)
	must(t, op.Stop())
	wantContains(t, read(t, op.Log), "v"+version)
}
