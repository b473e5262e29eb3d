package kafka

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/sluice-kafka/sluice/test/port"
)

// Cluster is a Kafka of real brokers on loopback. Its methods must not be
// called concurrently.
type Cluster struct {
	// BootstrapServers are the addresses of all brokers. They stay the same
	// when nodes are stopped and started again.
	BootstrapServers []string

	options Options
	id      string
	java    string
	libs    string
	dir     string
	ownDir  bool
	// nodes are the brokers in the order in which they were added, then the dedicated controllers.
	nodes []*node
	// removed are the brokers that were removed, by ID. They keep their ports.
	removed map[int32]*node
	// network carries the connections to the controllers with Options.Proxied.
	network network
}

// Start starts a cluster and returns when all of its brokers are ready. The
// context bounds the start, not the life of the cluster.
func Start(ctx context.Context, options Options) (_ *Cluster, err error) {
	if err := options.complete(); err != nil {
		return nil, err
	}
	c := &Cluster{options: options, dir: options.Dir, id: randomID(), removed: map[int32]*node{}}
	if c.libs, err = Fetch(ctx, options.Version, options.Out); err != nil {
		return nil, err
	}
	if c.java, err = java(); err != nil {
		return nil, fmt.Errorf("starting kafka: %w", err)
	}
	if c.dir == "" {
		c.ownDir = true
		if c.dir, err = temporaryFolder(); err != nil {
			return nil, fmt.Errorf("making a folder for kafka: %w", err)
		}
	}
	defer func() {
		if err != nil {
			c.Kill()
		}
	}()
	// Kafka resolves relative paths in its config against its own working directory.
	if c.dir, err = filepath.Abs(c.dir); err != nil {
		return nil, fmt.Errorf("finding the folder for kafka: %w", err)
	}
	if err := c.prepare(ctx); err != nil {
		return nil, err
	}
	for _, n := range c.nodes {
		if err := c.start(n); err != nil {
			return nil, err
		}
	}
	if err := c.awaitReady(ctx, c.nodes, c.Brokers()); err != nil {
		return nil, err
	}
	return c, nil
}

// prepare creates the nodes' folders and configs, and formats their storage.
func (c *Cluster) prepare(ctx context.Context) error {
	if err := c.layOut(); err != nil {
		return err
	}
	if err := c.render(); err != nil {
		return err
	}
	if c.options.Counters {
		if err := c.compileCounters(ctx); err != nil {
			return err
		}
	}
	return c.format(ctx, c.nodes...)
}

// quorum returns the controller nodes, or the ZooKeeper node.
func (c *Cluster) quorum() []*node {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return !n.isController() })
}

func (c *Cluster) render() error {
	for _, n := range c.nodes {
		if err := n.render(c.quorum(), &c.options); err != nil {
			return err
		}
	}
	return nil
}

// Configure adds to Options.Config. A node reads it when it is started.
func (c *Cluster) Configure(config map[string]string) error {
	all := maps.Clone(c.options.Config)
	if all == nil {
		all = map[string]string{}
	}
	maps.Copy(all, config)
	c.options.Config = all
	return c.render()
}

// SetRack changes the rack of a broker, which reads it when it is started.
func (c *Cluster) SetRack(id int32, rack string) error {
	n, err := c.node(id)
	if err != nil {
		return err
	}
	n.rack = rack
	return c.render()
}

func (c *Cluster) layOut() error {
	for i := range c.options.Brokers {
		if _, err := c.add(len(c.nodes), int32(i), true, c.options.Combined && i < c.options.Controllers); err != nil {
			return err
		}
	}
	if c.options.Combined {
		return nil
	}
	for i := range c.options.Controllers {
		if _, err := c.add(len(c.nodes), controllerID+int32(i), false, true); err != nil {
			return err
		}
	}
	return nil
}

// add inserts a node at a position, and reserves its ports.
func (c *Cluster) add(at int, id int32, broker, controller bool) (n *node, err error) {
	n = &node{id: id, directoryID: randomID(), dir: filepath.Join(c.dir, fmt.Sprintf("node-%d", id))}
	c.nodes = slices.Insert(c.nodes, at, n)
	if broker && int(id) < len(c.options.Racks) {
		n.rack = c.options.Racks[id]
	}
	if broker {
		if n.broker, err = port.Reserve(); err != nil {
			return nil, err
		}
		c.BootstrapServers = append(c.BootstrapServers, n.address())
		for range c.options.Listeners {
			p, err := port.Reserve()
			if err != nil {
				return nil, err
			}
			n.secured = append(n.secured, p)
		}
	}
	if broker && c.options.Counters {
		if n.counters, err = port.Reserve(); err != nil {
			return nil, err
		}
	}
	if controller {
		if n.controller, err = port.Reserve(); err != nil {
			return nil, err
		}
	}
	if controller && c.options.Proxied {
		n.proxy, err = c.network.listen(id, n.controller.Address())
	}
	return n, err
}

// randomID returns an ID for a cluster or a log directory. The first bits are cleared, because an ID that begins with a dash
// would be parsed as a command-line flag.
func randomID() string {
	var id [16]byte
	_, _ = rand.Read(id[:])
	id[0] &= 0x3f
	return base64.RawURLEncoding.EncodeToString(id[:])
}

// Bootstrap implements Kafka.
func (c *Cluster) Bootstrap() []string { return c.BootstrapServers }

// String implements Kafka.
func (c *Cluster) String() string {
	return fmt.Sprintf("Apache Kafka %s (brokers: %d, logs in %s)", c.options.Version, c.options.Brokers, c.dir)
}

// Brokers are the node IDs of the brokers.
func (c *Cluster) Brokers() []int32 {
	var ids []int32
	for _, n := range c.nodes {
		if n.isBroker() {
			ids = append(ids, n.id)
		}
	}
	return ids
}

// Controllers are the addresses of the controllers' own listeners.
func (c *Cluster) Controllers() []string {
	var addresses []string
	for _, n := range c.nodes {
		if n.isController() && !c.options.release.zooKeeper {
			addresses = append(addresses, n.controller.Address())
		}
	}
	return addresses
}

// ControllerIDs are the node IDs of the controllers, in the order of Controllers.
func (c *Cluster) ControllerIDs() []int32 {
	var ids []int32
	for _, n := range c.nodes {
		if n.isController() && !c.options.release.zooKeeper {
			ids = append(ids, n.id)
		}
	}
	return ids
}

// Log is the path of a node's log.
func (c *Cluster) Log(id int32) (string, error) {
	n, err := c.node(id)
	if err != nil {
		return "", err
	}
	return n.logPath(), nil
}

// CopyLogs copies the log of each node that has been started into a folder.
func (c *Cluster) CopyLogs(folder string) (err error) {
	for _, n := range c.nodes {
		if log, readErr := os.ReadFile(n.logPath()); !errors.Is(readErr, os.ErrNotExist) {
			err = errors.Join(err, readErr, os.WriteFile(filepath.Join(folder, fmt.Sprintf("kafka-%s-node-%d.log", c.id, n.id)), log, 0o644))
		}
	}
	return err
}

func (c *Cluster) node(id int32) (*node, error) {
	for _, n := range c.nodes {
		if n.id == id {
			return n, nil
		}
	}
	return nil, fmt.Errorf("the cluster has no kafka node %d; its brokers are %v", id, c.Brokers())
}

// Stop implements Kafka. Brokers stop before the controller, which they need
// for an orderly stop. Several controllers are killed, because the last of them
// would wait for a majority that is gone.
func (c *Cluster) Stop(ctx context.Context) error {
	var group errgroup.Group
	for _, n := range c.nodes {
		if n.process != nil && !n.isController() {
			group.Go(func() error { return n.process.stop(ctx) })
		}
	}
	err := group.Wait()
	for _, n := range c.quorum() {
		switch {
		case n.process == nil:
		case c.options.Controllers > 1:
			n.process.kill()
		default:
			err = errors.Join(err, n.process.stop(ctx))
		}
	}
	return errors.Join(err, c.cleanUp())
}

// Kill ends all nodes without warning and cleans up.
func (c *Cluster) Kill() {
	for _, n := range c.nodes {
		if n.process != nil {
			n.process.kill()
		}
	}
	_ = c.cleanUp()
}

func (c *Cluster) cleanUp() error {
	c.network.close()
	for _, n := range slices.AppendSeq(c.nodes, maps.Values(c.removed)) {
		n.release()
	}
	c.nodes, c.removed = nil, nil
	if !c.ownDir {
		return nil
	}
	return os.RemoveAll(c.dir)
}
