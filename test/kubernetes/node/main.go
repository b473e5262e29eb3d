//go:build linux

// Command node runs a command as the administrator of a new Kubernetes with real nodes:
//
//	node COMMAND [ARGUMENT...]
//
// The control plane has CoreDNS, and a registry with a stand-in for Kafka's image. Each machine has a kubelet, containerd,
// kube-proxy and local volumes. Only node-1 runs at first. The command can start and disrupt node-1 to node-4:
//
//	machine start|kill|cut|reconnect NAME
//
// All of them live in namespaces and control groups of their own, have no route out, and end with the command.
// This needs root, version 1 of control groups, micromamba, iproute2, and apt-get of Debian 12.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/sluice-kafka/sluice/test/harness"
)

// envState is the environment variable that passes the state folder to this program's processes inside the namespaces.
const envState = "SLUICE_NODE_STATE"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	var err error
	switch state := os.Getenv(envState); {
	case len(os.Args) < 2:
		err = errors.New("name a command to run on the node")
	case state == "":
		err = outside(ctx)
	case filepath.Base(os.Args[0]) == "machine":
		err = (&node{ctx: ctx, state: state}).control(os.Args[1:])
	default:
		err = inside(ctx, state, os.Args[1:])
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "node:", err)
		os.Exit(1)
	}
}

// outside gets everything that needs the network, and then starts this program again in new namespaces.
func outside(ctx context.Context) (err error) {
	if os.Geteuid() != 0 {
		return errors.New("a node needs root: run this as root, or name a test cluster with CONTEXT and IMAGE")
	}
	state, err := os.MkdirTemp("", "sluice-node-")
	if err != nil {
		return err
	}
	defer func() {
		if err == nil {
			err = os.RemoveAll(state)
		} else {
			err = fmt.Errorf("%w; the logs are in %s and %s", err, filepath.Join(state, "log"), filepath.Join(state, "node-*/log"))
		}
	}()
	env, err := prepare(ctx, state)
	if err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	if err := os.Symlink(self, filepath.Join(state, "bin/machine")); err != nil {
		return err
	}
	cmd := inNamespaces(ctx, syscall.CLONE_NEWNET, append([]string{self}, os.Args[1:]...)...)
	env = append(env, envState+"="+state, harness.DefaultGOGC)
	cmd.Env = env
	return inGroups(filepath.Base(state), cmd.Run)
}

// inNamespaces returns a command that gets new namespaces of every kind but the network, and those in more.
func inNamespaces(ctx context.Context, more uintptr, line ...string) *exec.Cmd {
	// The shell is process 1, and collects the processes that containerd leaves to it.
	cmd := exec.CommandContext(ctx, "/bin/sh", append([]string{"-c", `"$@"; exit $?`, "init"}, line...)...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Pdeathsig:  syscall.SIGKILL,
		Cloneflags: more | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWUTS | syscall.CLONE_NEWIPC | syscall.CLONE_NEWCGROUP,
	}
	return cmd
}

// inside starts the control plane and the first machine, and runs the command.
func inside(ctx context.Context, state string, command []string) error {
	n := &node{ctx: ctx, state: state}
	err := harness.Step(os.Stderr, "Starting a Kubernetes node", func() error {
		n.isolate("control-plane")
		n.connectControlPlane()
		n.connectOutside()
		n.startRegistry()
		n.startControlPlane()
		n.run("machine", "start", machines[0].name())
		return n.err
	})
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	return cmd.Run()
}
