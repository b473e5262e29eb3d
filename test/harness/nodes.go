package harness

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"
)

// nodeAgentReady is the line that the node agent prints once it accepts pods.
const nodeAgentReady = "node-agent is running"

// hostsFile is the machine's hosts file or, after Isolate, the test cluster's. The node agent writes the names of Services and
// pods into it.
const hostsFile = "/etc/hosts"

// The pod network: the address of its bridge, which this process uses, and the network's prefix.
const (
	gateway    = "10.200.0.1"
	podNetwork = gateway + "/16"
)

// PrepareNodes downloads and builds what a cluster with nodes and cert-manager needs, and the named programs. Call it before
// Isolate, which removes access to the network.
func PrepareNodes(ctx context.Context, out io.Writer, more ...string) error {
	names := append([]string{Etcd, KubeAPIServer, KubeControllerManager, HelmCommand, CertManager, NodeAgent}, more...)
	if _, err := Programs(ctx, out, names...); err != nil {
		return err
	}
	if _, err := CertManagerCRDs(ctx); err != nil {
		return err
	}
	_, err := Binary(ctx)
	return err
}

// Image stands for a container image on nodes: a folder, and the path that it is
// mounted at, read-only. A program in place of the folder is also the entrypoint.
type Image struct {
	Folder, Path string
	// Dir and Env are its working directory and its variables, unless the container has its own.
	Dir string
	Env map[string]string
}

// OperatorImage returns the name of the chart's default image, and the Image that stands in for it on nodes.
func OperatorImage(ctx context.Context, out io.Writer) (string, Image, error) {
	objects, err := RenderChart(ctx, out, nil)
	if err != nil {
		return "", Image{}, err
	}
	var in Installation
	if err := in.remember(objects); err != nil {
		return "", Image{}, err
	}
	path, err := Binary(ctx)
	return in.deployment.Spec.Template.Spec.Containers[0].Image, Image{Folder: path, Path: "/sluice"}, err
}

// HostImage is an image that contains only this machine's own files, which are also the base of all other images.
const HostImage = "host"

// NodesOptions configure the nodes.
type NodesOptions struct {
	// Nodes to register, with their labels.
	Nodes map[string]map[string]string
	// Images are the available images in addition to HostImage, by the name that pods use. A container with any other image
	// waits, as if the pull had failed.
	Images map[string]Image
	// Env is set in every container that does not set it itself.
	Env map[string]string
	// BackOff and MaxBackOff are the delays between restarts of a container. They default to 1 s and 10 s.
	BackOff, MaxBackOff time.Duration
	// Out receives a line for each long step.
	Out io.Writer
}

// Nodes run the pods of a control plane as processes of this machine, each pod in a network of its own that this process reaches.
// These things differ from a real cluster: the root file system of containers is this machine's, read-only but for /, /tmp and
// /run; users, capabilities and limits are not set; a container's ID names its process (process://PID); a PVC is a folder and can
// be expanded; and the name of a Service always resolves to its pods, because cluster IPs are not implemented.
type Nodes struct {
	// Log is the path of the agent's log. The logs of containers are in PodLogs, as NAMESPACE_POD/CONTAINER.log. Each file covers
	// all restarts and all pods with that name.
	Log, PodLogs string

	root    string
	client  *http.Client
	process *process
}

// StartNodes registers nodes and runs the pods that are created from then on. It requires Isolate and a control plane with a
// controller manager, and returns once the nodes accept pods. The processes of all pods exit with the agent, and the agent exits
// with this process.
func (cp *ControlPlane) StartNodes(ctx context.Context, opts NodesOptions) (*Nodes, error) {
	if !isIsolated() {
		return nil, errors.New("starting nodes: pods need a network of their own; call Isolate in main or TestMain first")
	}
	if cp.manager == nil {
		return nil, errors.New("starting nodes: the control plane needs its controller manager (ControlPlaneOptions.ControllerManager)")
	}
	if cp.nodes != nil {
		return nil, errors.New("starting nodes: they have been started already")
	}
	path, err := Program(ctx, opts.Out, NodeAgent)
	if err != nil {
		return nil, err
	}
	n := &Nodes{
		Log: filepath.Join(cp.Dir, "node-agent.log"), PodLogs: filepath.Join(cp.Dir, "pods"),
		root: filepath.Join(cp.Dir, "nodes"),
	}
	// The socket is abstract, because the path of a socket is limited to 107 bytes, and cp.Dir may contain a long test name.
	socket := "@node-agent-" + rand.Text()
	n.client = &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", socket)
	}}}
	cmd := exec.Command(path, append(n.arguments(cp, opts), "--control="+socket)...)
	if n.process, err = startProcess(cmd, n.Log); err != nil {
		return nil, err
	}
	cp.nodes = n
	return n, n.process.awaitRunning(ctx, "the node agent", nodeAgentReady)
}

func (n *Nodes) arguments(cp *ControlPlane, opts NodesOptions) []string {
	args := []string{"--kubeconfig=" + cp.Kubeconfig, "--root=" + n.root, "--logs=" + n.PodLogs, "--hosts=" + hostsFile, "--network=" + podNetwork}
	for _, name := range slices.Sorted(maps.Keys(opts.Nodes)) {
		node := name
		for _, label := range slices.Sorted(maps.Keys(opts.Nodes[name])) {
			node += "," + label + "=" + opts.Nodes[name][label]
		}
		args = append(args, "--node="+node)
	}
	images := map[string]Image{HostImage: {}}
	maps.Copy(images, opts.Images)
	// Marshaling strings and maps of strings cannot fail.
	encoded, _ := json.Marshal(images)
	args = append(args, "--images="+string(encoded))
	for _, env := range []map[string]string{cp.podEnv, opts.Env} {
		for _, name := range slices.Sorted(maps.Keys(env)) {
			args = append(args, "--env="+name+"="+env[name])
		}
	}
	if opts.BackOff > 0 {
		args = append(args, "--back-off="+opts.BackOff.String())
	}
	if opts.MaxBackOff > 0 {
		args = append(args, "--max-back-off="+opts.MaxBackOff.String())
	}
	return args
}

// Stop kills all pods' processes and then the agent, as a power cut of all nodes would. The API server is not told.
func (n *Nodes) Stop() { n.process.stop(startTimeout) }

// Crash ends the agent without warning. All pods' processes end with it.
func (n *Nodes) Crash() { n.process.kill() }

// Kill ends the processes of a pod without warning; its containers are
// restarted as its policy says. The process has ended when Kill returns.
func (n *Nodes) Kill(ctx context.Context, pod types.NamespacedName) error {
	return n.command(ctx, "kill", pod)
}

// Hold ends the processes of a pod without warning and keeps pods of that name
// down, also new ones, until Release.
func (n *Nodes) Hold(ctx context.Context, pod types.NamespacedName) error {
	return n.command(ctx, "hold", pod)
}

// Release lets a pod that is held down start.
func (n *Nodes) Release(ctx context.Context, pod types.NamespacedName) error {
	return n.command(ctx, "release", pod)
}

// Pause suspends the processes of a pod with SIGSTOP. The pod's ports still accept connections, but nothing answers.
func (n *Nodes) Pause(ctx context.Context, pod types.NamespacedName) error {
	return n.command(ctx, "pause", pod)
}

// Resume lets the processes of a paused pod go on.
func (n *Nodes) Resume(ctx context.Context, pod types.NamespacedName) error {
	return n.command(ctx, "resume", pod)
}

// Disconnect takes a pod off the network.
func (n *Nodes) Disconnect(ctx context.Context, pod types.NamespacedName) error {
	return n.command(ctx, "disconnect", pod)
}

// Connect puts a pod back on the network.
func (n *Nodes) Connect(ctx context.Context, pod types.NamespacedName) error {
	return n.command(ctx, "connect", pod)
}

// BreakTunnels closes the port-forwards to a pod, and makes new ones fail until RepairTunnels, as if the API server could not
// reach the kubelet. The pod keeps running, and other pods still reach it.
func (n *Nodes) BreakTunnels(ctx context.Context, pod types.NamespacedName) error {
	return n.command(ctx, "break", pod)
}

// RepairTunnels lets new port-forwards to a pod succeed again.
func (n *Nodes) RepairTunnels(ctx context.Context, pod types.NamespacedName) error {
	return n.command(ctx, "repair", pod)
}

func (n *Nodes) command(ctx context.Context, command string, pod types.NamespacedName) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://node-agent/"+command+"/"+pod.String(), nil)
	if err != nil {
		return err
	}
	resp, err := n.client.Do(req)
	if err != nil {
		return fmt.Errorf("telling the node agent to %s pod %s: %w", command, pod, err)
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode != http.StatusOK {
		message, _ := io.ReadAll(resp.Body)
		return fmt.Errorf("telling the node agent to %s pod %s: %s", command, pod, strings.TrimSpace(string(message)))
	}
	return nil
}

// JVM is the environment of Java processes in pods. The addresses of pods change, but by default a JVM caches a DNS result for 30
// s and a failed lookup for 10 s (java.net.InetAddress). The other options make Kafka start faster; see kafka.ArchiveClasses.
func JVM() map[string]string {
	return map[string]string{"JAVA_TOOL_OPTIONS": "-Dsun.net.inetaddr.ttl=1 -Dsun.net.inetaddr.negative.ttl=1" +
		" -XX:SharedArchiveFile=/opt/kafka/classes.jsa -Xlog:cds*=off -XX:MetaspaceSize=128m"}
}
