// Package laptop runs the sluice command as a user does on their own computer, which reaches nothing but the API server. The user
// has only the permissions of examples/command-role.yaml. The scenarios in this package run with the fake kubelet, with a real
// kubelet, and beside the real Strimzi.
package laptop

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/sluice-kafka/sluice/test/harness"
)

// Context is the name of the only context in the user's kubeconfig.
const Context = "laptop"

// timeout bounds a command or a wait on a busy machine.
const timeout = 20 * time.Minute

// Options describe a running Kafka cluster, and how the user authenticates to it.
type Options struct {
	// Admin has the credentials of a Kubernetes administrator.
	Admin *rest.Config
	// Kafka is the name of the resource.
	Kafka types.NamespacedName
	// Client has the options of the test's own Kafka client, which prepares topics and verifies results.
	Client []kgo.Opt
	// Secret is the only Secret with Kafka credentials that the user may read, if any.
	Secret string
	// Flags are passed to every command.
	Flags []string
	// Programs are the paths of the programs on the user's PATH by their names, which include sluice.
	Programs map[string]string
	// Remote says that this machine is itself outside the pods' network, so the commands need no network namespace.
	Remote bool
}

// Laptop is the user's computer.
type Laptop struct {
	Options
	admin kubernetes.Interface
	// network is nil if the cluster is remote.
	network *harness.Network
	// account is the name of the user's ServiceAccount.
	account string
	// home is also the working directory and the folder for temporary files.
	home, bin string
}

// Open creates the user and the computer, and verifies that the computer cannot dial a broker. Only one Laptop at a time can be open
// for a namespace, because the example's Role has a fixed name.
func Open(t *testing.T, opts Options) *Laptop {
	t.Helper()
	admin, err := kubernetes.NewForConfig(opts.Admin)
	must(t, err)
	l := &Laptop{Options: opts, admin: admin, home: t.TempDir(), bin: t.TempDir()}
	for name, path := range opts.Programs {
		must(t, os.Symlink(path, filepath.Join(l.bin, name)))
	}
	l.writeKubeconfig(t, l.connect(t), l.createUser(t))
	l.cannotDialBrokers(t)
	return l
}

// Process is a command that runs on the laptop.
type Process struct {
	cmd            *exec.Cmd
	stdout, stderr bytes.Buffer
	exited         chan struct{}
}

// Result is the output and the exit code of a command.
type Result struct {
	Stdout, Stderr string
	Code           int
}

// Start starts a subcommand of sluice, and adds the arguments that name the Kafka.
func (l *Laptop) Start(t *testing.T, command string, args ...string) *Process {
	t.Helper()
	line := []string{command}
	if command == "validate" {
		line = append(line, "--kube-context", Context, "--cluster")
	}
	line = append(append(line, l.Kafka.Name, "-n", l.Kafka.Namespace), l.Flags...)
	return l.start(t, filepath.Join(l.bin, "sluice"), append(line, args...)...)
}

// Run is like Start, but waits for the result.
func (l *Laptop) Run(t *testing.T, command string, args ...string) Result {
	t.Helper()
	return l.Start(t, command, args...).Wait(t)
}

// paste runs a command line that sluice has printed.
func (l *Laptop) paste(t *testing.T, script string) Result {
	t.Helper()
	return l.start(t, "/bin/sh", "-ec", script).Wait(t)
}

func (l *Laptop) start(t *testing.T, program string, args ...string) *Process {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	t.Cleanup(cancel)
	p := &Process{cmd: exec.CommandContext(ctx, program, args...), exited: make(chan struct{})}
	p.cmd.Args[0] = filepath.Base(program)
	p.cmd.Dir, p.cmd.Stdout, p.cmd.Stderr, p.cmd.WaitDelay = l.home, &p.stdout, &p.stderr, time.Minute
	p.cmd.Env = []string{"HOME=" + l.home, "TMPDIR=" + l.home, "PATH=" + l.bin}
	started := time.Now()
	must(t, l.inNetwork(p.cmd.Start))
	go func() {
		defer close(p.exited)
		_ = p.cmd.Wait() // the exit code is in ProcessState
		t.Logf("$ %s\n%s%s(%s after %s)", strings.Join(p.cmd.Args, " "), &p.stderr, compact(p.stdout.Bytes()),
			p.cmd.ProcessState, time.Since(started).Round(time.Millisecond))
	}()
	t.Cleanup(func() { <-p.exited })
	return p
}

// compact puts JSON on one line, and leaves other output as it is.
func compact(output []byte) string {
	var line bytes.Buffer
	if json.Compact(&line, output) != nil {
		return string(output)
	}
	return line.String() + "\n"
}

// HasExited reports whether the command has ended.
func (p *Process) HasExited() bool {
	select {
	case <-p.exited:
		return true
	default:
		return false
	}
}

// Wait returns when the command has ended.
func (p *Process) Wait(t *testing.T) Result {
	t.Helper()
	<-p.exited
	if !p.cmd.ProcessState.Exited() {
		t.Fatalf("the command did not exit by itself within %s: %s", timeout, p.cmd.ProcessState)
	}
	return Result{Stdout: p.stdout.String(), Stderr: p.stderr.String(), Code: p.cmd.ProcessState.ExitCode()}
}

// ExitsWith ends the test if the command had another exit code.
func (r Result) ExitsWith(t *testing.T, code int) Result {
	t.Helper()
	if r.Code != code {
		t.Fatalf("the exit code is %d, want %d", r.Code, code)
	}
	return r
}

// Decode reads the output of -o json.
func (r Result) Decode(t *testing.T, into any) {
	t.Helper()
	must(t, json.Unmarshal([]byte(r.Stdout), into))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// await tries until there is no error.
func await(t *testing.T, try func(context.Context) error) {
	t.Helper()
	var last error
	if wait.PollUntilContextTimeout(t.Context(), 200*time.Millisecond, timeout, true, func(ctx context.Context) (bool, error) {
		last = try(ctx)
		return last == nil, nil
	}) != nil {
		t.Fatalf("still after %s: %v", timeout, last)
	}
}
