//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
)

// node runs setup steps in the folder of the control plane or of a machine. After a step fails, it skips all later steps.
type node struct {
	ctx   context.Context
	state string
	err   error
}

func (n *node) path(name string) string { return filepath.Join(n.state, name) }

func (n *node) do(step func() error) {
	if n.err == nil {
		n.err = step()
	}
}

func (n *node) command(line []string) *exec.Cmd {
	cmd := exec.CommandContext(n.ctx, line[0], line[1:]...)
	cmd.Dir = n.state
	return cmd
}

func (n *node) try(line ...string) error {
	if out, err := n.command(line).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(line, " "), err, out)
	}
	return nil
}

// run runs a command to its end.
func (n *node) run(line ...string) { n.do(func() error { return n.try(line...) }) }

// until repeats a command until it succeeds.
func (n *node) until(line ...string) {
	n.do(func() (last error) {
		_ = wait.PollUntilContextTimeout(n.ctx, time.Second, 5*time.Minute, true, func(context.Context) (bool, error) {
			last = n.try(line...)
			return last == nil, nil
		}) // last says what it waited for
		return last
	})
}

// serve starts a program that runs until the node ends.
func (n *node) serve(line ...string) { n.serveAs(line[0], line...) }

func (n *node) serveAs(name string, line ...string) {
	n.do(func() error {
		log, err := os.OpenFile(n.path("log/"+name+".log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
		if err != nil {
			return err
		}
		defer func() { _ = log.Close() }()
		cmd := n.command(line)
		cmd.Stdout, cmd.Stderr = log, log
		return cmd.Start()
	})
}

// write makes a file below the node's folder, which everybody may read and run.
func (n *node) write(name, format string, args ...any) {
	n.mkdir(filepath.Dir(name))
	n.do(func() error { return os.WriteFile(n.path(name), fmt.Appendf(nil, format, args...), 0o755) })
}

func (n *node) mkdir(names ...string) {
	for _, name := range names {
		n.do(func() error { return os.MkdirAll(n.path(name), 0o755) })
	}
}
