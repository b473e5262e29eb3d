//go:build linux

package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
)

// machine is the number of a host with a kubelet. It keeps its files while it is powered off.
type machine int

// machines are enough for a cluster of three, and for a replacement.
var machines = []machine{1, 2, 3, 4}

func (m machine) name() string    { return fmt.Sprintf("node-%d", m) }
func (m machine) ip() string      { return fmt.Sprintf("192.0.2.1%d", m) }
func (m machine) pods() string    { return fmt.Sprintf("10.244.%d.0/24", m) }
func (m machine) network() string { return "/run/netns/" + m.name() }

// started is the file that exists once the machine has booted.
func (m machine) started() string { return m.name() + "/started" }

// control is the command machine, with which tests disrupt a machine. It calls itself with the verbs supervise and boot.
func (n *node) control(args []string) error {
	i := slices.IndexFunc(machines, func(m machine) bool { return len(args) == 2 && args[1] == m.name() })
	if i < 0 {
		return fmt.Errorf("want a verb and one of node-1 to node-%d, got %q", len(machines), args)
	}
	switch m := machines[i]; args[0] {
	case "start":
		n.plugIn(m.name(), m.ip())
		n.serveAs(m.name(), "setsid", "--fork", "machine", "supervise", m.name())
		n.until("test", "-e", m.started())
	case "kill": // the cable is pulled first, because a machine without power closes no connection
		n.ip("link delete " + m.name())
		n.run("sh", "-c", "kill -KILL $(ip netns pids "+m.name()+") || true") // the first to die takes others with it
		n.until("test", "!", "-e", m.started())
		n.ip("netns delete " + m.name())
	case "cut":
		n.filter(m, "--append")
	case "reconnect":
		n.filter(m, "--delete")
	case "supervise":
		cmd := inNamespaces(n.ctx, 0, "nsenter", "--net="+m.network(), "machine", "boot", m.name())
		return errors.Join(inGroups(m.name(), cmd.Run), os.Remove(n.path(m.started())))
	case "boot":
		return n.boot(m)
	default:
		return fmt.Errorf("the verb is %q, want start, kill, cut or reconnect", args[0])
	}
	return n.err
}

// boot runs in the namespaces of a machine until the machine is killed.
func (n *node) boot(m machine) error {
	own := &node{ctx: n.ctx, state: n.path(m.name())}
	own.isolate(m.name())
	own.connectPods(m)
	own.startRuntime(m)
	own.startKubelet(m)
	own.addVolumes(m)
	own.write("started", "")
	if own.err == nil {
		<-n.ctx.Done()
	}
	return own.err
}
