package simulated

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
)

// Call is a request to the cluster.
type Call struct {
	Name string
	// Write numbers the calls that change something, starting at 1. It is 0 for a call that only reads.
	Write int
}

// Fault describes how a call fails. With the zero value, the call succeeds.
type Fault struct {
	// Err is what the caller gets; the call has no effect.
	Err error
	// Lost means that the call takes effect, but the caller gets Err or a timeout.
	Lost bool
}

var writes = map[string]bool{
	"Reassign": true, "CancelReassignments": true, "ElectLeaders": true, "AlterReplicaLogDirs": true,
	"AddThrottledReplicas": true, "RemoveThrottledReplicas": true, "SetThrottleRates": true, "MarkDemoted": true,
}

type calls struct {
	counts  map[string]int
	writing int
	faults  func(Call) Fault
}

// Fail sets a function that chooses the Fault of each call from now on. The function must not use the cluster.
func (c *Cluster) Fail(faults func(Call) Fault) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.faults = faults
}

// Calls returns how often each method was called.
func (c *Cluster) Calls() map[string]int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.counts)
}

// Writes returns how many calls there were that change something.
func (c *Cluster) Writes() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.writing
}

// answer counts a call, and lets it fail as the function given to Fail decides.
func answer[T any](ctx context.Context, c *Cluster, name string, do func() (T, error)) (T, error) {
	c.lock()
	defer c.mu.Unlock()
	var none T
	if err := ctx.Err(); err != nil {
		return none, err
	}
	call := Call{Name: name}
	c.counts[name]++
	if writes[name] {
		c.writing++
		call.Write = c.writing
	}
	var fault Fault
	if c.faults != nil {
		fault = c.faults(call)
	}
	if fault.Err != nil && !fault.Lost {
		return none, fault.Err
	}
	out, err := do()
	if fault.Lost {
		return none, cmp.Or(fault.Err, fmt.Errorf("%s: %w", name, kafkaclient.ErrTimeout))
	}
	return out, err
}

func kafkaError(code *kerr.Error, message string) error {
	return &kafkaclient.Error{Code: code.Code, Name: code.Message, Message: message}
}

func (c *Cluster) registered(id int32) (*broker, error) {
	if b := c.broker(id); b != nil {
		return b, nil
	}
	return nil, kafkaError(kerr.BrokerIDNotRegistered, fmt.Sprintf("broker %d is not registered", id))
}

func (c *Cluster) running(id int32) (*broker, error) {
	if b := c.broker(id); b != nil && b.up {
		return b, nil
	}
	return nil, fmt.Errorf("broker %d: %w", id, kafkaclient.ErrUnreachable)
}

func (p *partition) name() string { return partitionName(p.topic.name, p.id) }

func partitionName(topic string, id int32) string { return topic + "-" + strconv.Itoa(int(id)) }
