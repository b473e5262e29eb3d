package replicationfactor

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// resume continues the run of an earlier process.
func (b *Engine) resume(ctx context.Context) error {
	b.resuming.Lock()
	defer b.resuming.Unlock()
	if b.resumed {
		return nil
	}
	data, err := b.opts.Store.Load(ctx)
	if err != nil {
		return fmt.Errorf("read the stored plan: %w", err)
	}
	if data == nil {
		b.resumed = true
		return nil
	}
	registration, err := b.kafka.DescribeCluster(ctx)
	if err != nil {
		return err
	}
	if b.resumeDelegation(data, registration.ClusterID) {
		return nil
	}
	p, err := proposal.Decode(data)
	if err != nil || p.ClusterID != registration.ClusterID {
		// It is invalid, or the cluster was recreated.
		err := b.opts.Store.Save(ctx, nil)
		b.resumed = err == nil
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.opts.Clock.Now()
	for i := range p.Steps {
		s := &p.Steps[i]
		if factor, asked := p.Operation.Factors[s.Topic]; asked && b.requests[s.Topic] == nil {
			b.requests[s.Topic] = &request{session: session{s.TopicID, factor}, asked: now, adds: true, planned: true}
		}
	}
	b.cluster, b.resumed = p.ClusterID, true
	b.run = b.newRun(p)
	return nil
}

// resumeDelegation reports whether the stored run is one of Cruise Control, and follows it to its end.
func (b *Engine) resumeDelegation(data []byte, cluster string) bool {
	d := &delegation{}
	if json.Unmarshal(data, d) != nil || d.ClusterID != cluster || b.opts.CruiseControl == nil {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.cluster, b.resumed = cluster, true
	b.useDelegation(d, true)
	return true
}
