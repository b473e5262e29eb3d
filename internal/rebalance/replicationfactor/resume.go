package replicationfactor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/go-logr/logr"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// A run is a batch of changes of replication factors that is being executed, by Sluice's builtin engine or by Cruise
// Control. It is stored, so that the next process can continue it after a restart.

// ErrUnreadable means that the stored run cannot be continued, for example because a later version of Sluice stored it. The
// stored run is the only record of the throttles that it has set, so it is kept. No new change begins, because that would
// overwrite it.
var ErrUnreadable = errors.New("the record of an interrupted change cannot be read")

// resume loads the run that an earlier process has stored, and makes it the current run. After it has succeeded once, it
// does nothing.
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
	cluster, resume, err := e.readRun(data)
	if err != nil {
		return fmt.Errorf("%w (%w); run the version of Sluice that wrote it, or delete this cluster's ConfigMap sluice-copying-… "+
			"in the operator's namespace and remove the throttles that are left", ErrUnreadable, err)
	}
	registration, err := e.kafka.DescribeCluster(ctx)
	if err != nil {
		return err
	}
	if cluster != registration.ClusterID {
		logr.FromContextOrDiscard(ctx).Info("Deleting the record of an interrupted change of replication factors: the cluster was recreated",
			"recordedClusterID", cluster, "clusterID", registration.ClusterID)
		err := e.opts.Store.Save(ctx, nil)
		e.resumed = err == nil
		return err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.clusterID = cluster
	e.resumed = true
	resume()
	return nil
}

// readRun decodes a stored run. It returns the run's cluster ID, and a function that makes the run current, which must be
// called with e.mu held. A run of Cruise Control is stored as JSON, and a run of the builtin engine as an encoded proposal.
func (e *Engine) readRun(data []byte) (cluster string, resume func(), err error) {
	if !json.Valid(data) {
		p, err := proposal.Decode(data)
		if err != nil {
			return "", nil, err
		}
		return p.ClusterID, func() { e.resumeProposal(p) }, nil
	}
	d := &delegation{}
	switch err := json.Unmarshal(data, d); {
	case err != nil:
		return "", nil, err
	case d.ClusterID == "" || d.ID == "" || d.At.URL == "" || len(d.Factors) == 0:
		return "", nil, errors.New("it is not a complete request to Cruise Control")
	case e.opts.CruiseControl == nil:
		return "", nil, errors.New("it is a request to Cruise Control, which this operator cannot use")
	}
	return d.ClusterID, func() { e.useDelegation(d, true) }, nil
}

func (e *Engine) resumeProposal(p *proposal.Proposal) {
	now := e.opts.Clock.Now()
	for i := range p.Steps {
		s := &p.Steps[i]
		if factor, asked := p.Operation.Factors[s.Topic]; asked && e.requests[s.Topic] == nil {
			e.requests[s.Topic] = &request{session: session{s.TopicID, factor}, polledAt: now, addsReplicas: true, isPlanned: true}
		}
	}
	e.current = e.newRunningPlan(p)
}
