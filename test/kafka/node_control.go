package kafka

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
)

// StopNode shuts a node down gracefully.
func (c *Cluster) StopNode(ctx context.Context, id int32) error {
	n, err := c.node(id)
	if err != nil {
		return err
	}
	return n.process.stop(ctx)
}

// BeginStop begins the graceful shutdown of a node, and returns at once.
func (c *Cluster) BeginStop(id int32) error {
	n, err := c.node(id)
	if err != nil {
		return err
	}
	return n.process.cmd.Process.Signal(syscall.SIGTERM)
}

// KillNode ends a node without warning.
func (c *Cluster) KillNode(id int32) error {
	n, err := c.node(id)
	if err != nil {
		return err
	}
	n.process.kill()
	return nil
}

// Freeze stops the process of a node without closing its connections, or lets it continue.
func (c *Cluster) Freeze(id int32, frozen bool) error {
	n, err := c.node(id)
	if err != nil {
		return err
	}
	if frozen {
		return n.process.cmd.Process.Signal(syscall.SIGSTOP)
	}
	return n.process.cmd.Process.Signal(syscall.SIGCONT)
}

// CutOff drops everything that a node and the controllers send to each other, or restores the connection. The node still answers
// clients, and replicates partitions. A controller that is cut off is also out of reach for the brokers of all other nodes. The
// node stays cut off when it is started again.
func (c *Cluster) CutOff(id int32, cut bool) error {
	if !c.options.Proxied {
		return errors.New("cutting a kafka node off needs Options.Proxied")
	}
	if _, err := c.node(id); err != nil {
		return err
	}
	c.network.cutOff(id, cut)
	return nil
}

// StartNode starts a node that is down, on the same ports and with the same
// data, and returns when it is ready. After KillNode that takes until the
// controller has given up the node's earlier session (broker.session.timeout.ms,
// 9 s): it does not let the same ID register twice.
func (c *Cluster) StartNode(ctx context.Context, id int32) error {
	if err := c.LaunchNode(id); err != nil {
		return err
	}
	return c.AwaitNode(ctx, id)
}

// LaunchNode is StartNode without the wait. A broker cannot become ready while no controller leads, so launch all
// nodes that a majority needs before you await any of them.
func (c *Cluster) LaunchNode(id int32) error {
	n, err := c.node(id)
	if err != nil {
		return err
	}
	if !n.process.ended() {
		return fmt.Errorf("kafka node %d is running already", id)
	}
	return c.start(n)
}

// AwaitNode returns when a broker answers and is not fenced. For a dedicated controller, AwaitNode returns at once.
func (c *Cluster) AwaitNode(ctx context.Context, id int32) error {
	n, err := c.node(id)
	if err != nil {
		return err
	}
	return c.awaitReady(ctx, []*node{n}, []int32{id})
}

// AddBroker starts a broker with empty disks, and returns when it is ready. A broker that reuses the ID of a removed broker also
// gets its addresses, as a recreated pod keeps its name.
func (c *Cluster) AddBroker(ctx context.Context, id int32) (err error) {
	if _, err := c.node(id); err == nil {
		return fmt.Errorf("the cluster has a kafka node %d already", id)
	}
	n := c.removed[id]
	if n != nil {
		delete(c.removed, id)
		c.nodes, c.BootstrapServers = slices.Insert(c.nodes, len(c.Brokers()), n), append(c.BootstrapServers, n.address())
	} else if n, err = c.add(len(c.Brokers()), id, true, false); err != nil {
		return err
	}
	if err := n.render(c.quorum(), &c.options); err != nil {
		return err
	}
	if err := c.format(ctx, n); err != nil {
		return err
	}
	if err := c.start(n); err != nil {
		return err
	}
	return c.awaitReady(ctx, []*node{n}, []int32{id})
}

// RemoveBroker shuts a broker down gracefully, and deletes its data and its log. The broker stays registered in Kafka.
func (c *Cluster) RemoveBroker(ctx context.Context, id int32) error {
	n, err := c.node(id)
	if err != nil {
		return err
	}
	err = n.process.stop(ctx)
	c.nodes = slices.DeleteFunc(c.nodes, func(other *node) bool { return other == n })
	c.BootstrapServers = slices.DeleteFunc(slices.Clone(c.BootstrapServers), func(address string) bool { return address == n.address() })
	c.removed[id] = n
	return errors.Join(err, os.RemoveAll(n.dir))
}
