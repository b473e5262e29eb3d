package replicationfactor

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// resume continues the run of an earlier process.
func (e *Engine) resume(ctx context.Context) error {
	e.resuming.Lock()
	defer e.resuming.Unlock()
	if e.resumed {
		return nil
	}
	data, err := e.opts.Store.Load(ctx)
	if err != nil {
		return fmt.Errorf("read the stored plan: %w", err)
	}
	if data == nil {
		e.resumed = true
		return nil
	}
	registration, err := e.kafka.DescribeCluster(ctx)
	if err != nil {
		return err
	}
	if e.resumeDelegation(data, registration.ClusterID) {
		return nil
	}
	p, err := proposal.Decode(data)
	if err != nil || p.ClusterID != registration.ClusterID {
		// It is invalid, or the cluster was recreated.
		err := e.opts.Store.Save(ctx, nil)
		e.resumed = err == nil
		return err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.opts.Clock.Now()
	for i := range p.Steps {
		s := &p.Steps[i]
		if factor, asked := p.Operation.Factors[s.Topic]; asked && e.requests[s.Topic] == nil {
			e.requests[s.Topic] = &request{session: session{s.TopicID, factor}, asked: now, adds: true, planned: true}
		}
	}
	e.cluster, e.resumed = p.ClusterID, true
	e.run = e.newRun(p)
	return nil
}

// resumeDelegation reports whether the stored run is one of Cruise Control, and follows it to its end.
func (e *Engine) resumeDelegation(data []byte, cluster string) bool {
	d := &delegation{}
	if json.Unmarshal(data, d) != nil || d.ClusterID != cluster || e.opts.CruiseControl == nil {
		return false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.cluster, e.resumed = cluster, true
	e.useDelegation(d, true)
	return true
}
