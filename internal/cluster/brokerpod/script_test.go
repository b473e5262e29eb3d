package brokerpod_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// machine runs the scripts of a pod in a directory that stands in for the container's file system. Its java is a fake that
// prints its arguments.
type machine struct {
	t    *testing.T
	root string
	pod  *corev1.Pod
}

const metadataDir = "/var/lib/kafka/data-0/kafka-log4"

func newMachine(t *testing.T, input string) *machine {
	t.Helper()
	in, _ := read(t, input)
	m := &machine{t: t, root: t.TempDir(), pod: pod(t, in)}
	roles := map[bool]string{true: "controller", false: "broker"}[in.Node.Controller]
	m.write("/opt/kafka/custom-config/server.config", "log.dirs="+metadataDir+"\nmetadata.log.dir="+metadataDir+"\nprocess.roles="+roles+"\n")
	m.write("/opt/kafka/custom-config/metadata.version", "4.3-IV0\n")
	m.write("/opt/kafka/pod/start", "")
	m.install("java", "for last; do :; done\necho java $last\n")
	m.mkdir("/var/lib/kafka/data-0")
	return m
}

func (m *machine) mkdir(path string) {
	m.t.Helper()
	if err := os.MkdirAll(filepath.Join(m.root, path), 0o755); err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) write(path, text string) {
	m.t.Helper()
	m.mkdir(filepath.Dir(path))
	text = strings.ReplaceAll(text, "/var/lib", m.root+"/var/lib")
	if err := os.WriteFile(filepath.Join(m.root, path), []byte(text), 0o644); err != nil {
		m.t.Fatal(err)
	}
}

// install adds a command. A process that another test forks meanwhile would inherit the open file, and Linux
// does not run a file that is open for writing (ETXTBSY).
func (m *machine) install(name, script string) {
	m.t.Helper()
	m.mkdir("/bin")
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	if err := os.WriteFile(filepath.Join(m.root, "bin", name), []byte("#!/bin/sh\n"+script), 0o755); err != nil {
		m.t.Fatal(err)
	}
}

// sleeper is a running script in which the sleep command blocks until the test ends it.
type sleeper struct {
	t             *testing.T
	asleep, awake *os.File
}

// startSleeper starts a command, and returns when it sleeps for the first time.
func (m *machine) startSleeper(cmd *exec.Cmd) sleeper {
	m.t.Helper()
	m.install("sleep", "exec >&- 2>&-\necho >&3\nread -r line <&4\n")
	asleep, tell := m.pipe()
	listen, awake := m.pipe()
	cmd.ExtraFiles = []*os.File{tell, listen}
	if err := errors.Join(cmd.Start(), tell.Close()); err != nil {
		m.t.Fatal(err)
	}
	s := sleeper{t: m.t, asleep: asleep, awake: awake}
	s.wantAsleep()
	return s
}

func (m *machine) pipe() (r, w *os.File) {
	m.t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(func() { _, _ = r.Close(), w.Close() })
	return r, w
}

func (s sleeper) wantAsleep() {
	s.t.Helper()
	if _, err := s.asleep.Read(make([]byte, 1)); err != nil {
		s.t.Fatalf("the script ended instead of waiting: %v", err)
	}
}

func (s sleeper) wake() {
	s.t.Helper()
	if _, err := s.awake.WriteString("\n"); err != nil {
		s.t.Fatal(err)
	}
}

// command returns the command of one of the pod's containers.
func (m *machine) command(c corev1.Container) (*exec.Cmd, *strings.Builder) {
	script := strings.ReplaceAll(c.Command[2], "/opt/kafka", m.root+"/opt/kafka")
	// The timeout only ends a test that would otherwise hang.
	ctx, cancel := context.WithTimeout(m.t.Context(), 2*time.Minute)
	m.t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", script, "kafka")
	cmd.Env = []string{"PATH=" + m.root + "/bin:" + os.Getenv("PATH"), "KAFKA_CLUSTER_ID=MkU3OEVBNTcwNTJENDM2Qg"}
	out := &strings.Builder{}
	cmd.Stdout, cmd.Stderr = out, out
	return cmd, out
}

// start runs the Kafka container's script until it exits.
func (m *machine) start() (string, error) {
	cmd, out := m.command(m.pod.Spec.Containers[0])
	err := cmd.Run()
	return out.String(), err
}

const started = "server.config\n"

func TestControllerWaitsForPermissionBeforeFormattingAnEmptyDisk(t *testing.T) {
	t.Parallel()
	m := newMachine(t, "controller")
	if text, err := m.start(); err == nil || strings.Contains(text, "java") || !strings.Contains(text, "delete the pod") {
		t.Errorf("an emptied disk was used: %v, %s", err, text)
	}
	wait, out := m.command(m.pod.Spec.InitContainers[0])
	script := m.startSleeper(wait)
	script.wake()
	script.wantAsleep()
	m.write("/opt/kafka/pod/start", "true")
	script.wake()
	if err := wait.Wait(); err != nil || !strings.Contains(out.String(), "sluice.dev/start=true") {
		t.Errorf("with the permission: %v, %s", err, out)
	}
	if text, err := m.start(); err != nil || strings.Count(text, started) != 2 {
		t.Errorf("it was not formatted and started: %v, %s", err, text)
	}
}

func TestControllerWaitingForItsMetadataLogExitsOnSIGTERM(t *testing.T) {
	t.Parallel()
	m := newMachine(t, "controller")
	wait, out := m.command(m.pod.Spec.InitContainers[0])
	m.startSleeper(wait)
	if err := wait.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	// The test never ends the sleep, so only the signal can stop the script. A script that is killed has no exit code.
	if err := wait.Wait(); wait.ProcessState.ExitCode() != 1 || !strings.Contains(out.String(), "no metadata log") {
		t.Errorf("it ended with %v, and said %q", err, out)
	}
}

func TestKafkaDoesNotStartIfItsContainerIsStoppedDuringDiskFormatting(t *testing.T) {
	t.Parallel()
	m := newMachine(t, "full")
	m.install("java", "case \"$*\" in *StorageTool*) sleep ;; *) echo started ;; esac\n")
	cmd, out := m.command(m.pod.Spec.Containers[0])
	formatting := m.startSleeper(cmd)
	if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	formatting.wake()
	// Without a trap, the signal kills the script here. As process 1 in a container, the script would keep running instead.
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 1 || out.String() != "" {
		t.Errorf("it ended with %v, and said %q", err, out)
	}
}

func TestNodeStartsOnlyIfItsLogDirectoriesHaveVolumes(t *testing.T) {
	t.Parallel()
	t.Run("a controller with its metadata log", func(t *testing.T) {
		t.Parallel()
		m := newMachine(t, "controller")
		m.mkdir(metadataDir + "/__cluster_metadata-0")
		wait, out := m.command(m.pod.Spec.InitContainers[0])
		if err := wait.Run(); err != nil || out.String() != "" {
			t.Errorf("it waited: %v, %s", err, out)
		}
		if text, err := m.start(); err != nil || strings.Count(text, started) != 2 {
			t.Errorf("%v, %s", err, text)
		}
	})
	t.Run("a broker with an empty disk", func(t *testing.T) {
		t.Parallel()
		m := newMachine(t, "full")
		if text, err := m.start(); err != nil || strings.Count(text, started) != 2 || len(m.pod.Spec.InitContainers) > 0 {
			t.Errorf("%v, %s", err, text)
		}
	})
	t.Run("not without the volume of a log directory", func(t *testing.T) {
		t.Parallel()
		m := newMachine(t, "full")
		m.write("/opt/kafka/custom-config/server.config", "log.dirs="+metadataDir+",/var/lib/kafka/data-1/kafka-log4\nprocess.roles=broker\n")
		if text, err := m.start(); err == nil || strings.Contains(text, "java") || !strings.Contains(text, "data-1/kafka-log4, and this pod has no volume there") {
			t.Errorf("%v, %s", err, text)
		}
	})
}

func TestKafkaDoesNotStartWhileAPodAnnotationForbidsIt(t *testing.T) {
	t.Parallel()
	m := newMachine(t, "full")
	m.write("/opt/kafka/pod/start", "false")
	cmd, out := m.command(m.pod.Spec.Containers[0])
	script := m.startSleeper(cmd)
	script.wake()
	script.wantAsleep()
	m.write("/opt/kafka/pod/start", "true")
	script.wake()
	if err := cmd.Wait(); err != nil || strings.Count(out.String(), started) != 2 {
		t.Errorf("%v, %s", err, out)
	}
}

func TestRecreatedPodDoesNotInheritThePermissionToFormatItsDisk(t *testing.T) {
	t.Parallel()
	in, _ := read(t, "controller")
	running := pod(t, in)
	running.Annotations["sluice.dev/start"] = "true"
	if again := brokerpod.CopyForRecreation(running); again.Annotations["sluice.dev/start"] != "" {
		t.Error("a recreated pod may format its disk")
	}
}
