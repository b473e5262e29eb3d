//go:build linux

// Command node runs a command as the administrator of a new Kubernetes with one real node:
//
//	node COMMAND [ARGUMENT...]
//
// The node has a kubelet, containerd, kube-proxy, CoreDNS, local volumes, and a registry with an imitation
// of Kafka's image. It lives in namespaces and control groups of its own, has no route out, and ends
// with the command. It needs root, version 1 of control groups, micromamba, iproute2, and apt-get of Debian 12.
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

// envState names the folder of a node's files to the second process of this program, which runs inside.
const envState = "SLUICE_NODE_STATE"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	var err error
	switch state := os.Getenv(envState); {
	case len(os.Args) < 2:
		err = errors.New("name a command to run on the node")
	case state == "":
		err = outside(ctx)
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
			err = fmt.Errorf("%w; the logs are in %s", err, filepath.Join(state, "log"))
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
	// The shell is process 1, and collects the processes that containerd leaves to it.
	cmd := exec.CommandContext(ctx, "/bin/sh", append([]string{"-c", `"$@"; exit $?`, "init", self}, os.Args[1:]...)...)
	env = append(env, envState+"="+state, harness.DefaultGOGC)
	cmd.Env, cmd.Stdout, cmd.Stderr = env, os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Pdeathsig: syscall.SIGKILL,
		Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWUTS |
			syscall.CLONE_NEWIPC | syscall.CLONE_NEWCGROUP,
	}
	return inGroups(filepath.Base(state), cmd.Run)
}

// inside starts the node, and runs the command.
func inside(ctx context.Context, state string, command []string) error {
	n := &node{ctx: ctx, state: state}
	err := harness.Step(os.Stderr, "Starting a Kubernetes node", func() error {
		for _, step := range []func(){n.isolate, n.connect, n.connectOutside, n.startRuntime, n.startControlPlane, n.startKubelet, n.addVolumes} {
			step()
		}
		return n.err
	})
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	return cmd.Run()
}
