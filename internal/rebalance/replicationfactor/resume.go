package replicationfactor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/go-logr/logr"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Replication factors are changed in batches of topics, by Sluice's builtin engine or by Cruise Control. The current batch is
// stored, so that the next process can continue it after a restart. Messages for users call the stored batch "the record of an
// interrupted change".

// ErrUnreadable means that the stored batch cannot be continued, for example because a later version of Sluice stored it. The
// stored data is kept, because it is the only record of the throttles that the batch has set. No new change begins, because
// that would overwrite the data.
var ErrUnreadable = errors.New("the record of an interrupted change cannot be read")

// resumeStoredBatch loads the batch that an earlier process has stored, and makes it the current batch. After one successful
// call, further calls do nothing.
func (e *Engine) resumeStoredBatch(ctx context.Context) error {
	e.resumeMu.Lock()
	defer e.resumeMu.Unlock()
	if e.isResumed {
		return nil
	}
	data, err := e.opts.Store.Load(ctx)
	if err != nil {
		return fmt.Errorf("read the record of an interrupted change: %w", err)
	}
	if data == nil {
		e.isResumed = true
		return nil
	}
	clusterID, makeCurrent, err := e.decodeStoredBatch(data)
	if err != nil {
		return fmt.Errorf("%w (%w); run the version of Sluice that wrote it, or delete this cluster's ConfigMap sluice-copying-… "+
			"in the operator's namespace and remove the throttles that are left", ErrUnreadable, err)
	}
	registration, err := e.kafka.DescribeCluster(ctx)
	if err != nil {
		return err
	}
	if clusterID != registration.ClusterID {
		logr.FromContextOrDiscard(ctx).Info("Deleting the record of an interrupted change of replication factors: the cluster was recreated",
			"recordedClusterID", clusterID, "clusterID", registration.ClusterID)
		err := e.opts.Store.Save(ctx, nil)
		e.isResumed = err == nil
		return err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.clusterID = clusterID
	e.isResumed = true
	makeCurrent()
	return nil
}

// decodeStoredBatch decodes a stored batch, which is JSON for Cruise Control, and an encoded proposal for the builtin engine.
// It returns the batch's cluster ID, and a function that makes it the current batch. That function must be called with e.mu
// held.
func (e *Engine) decodeStoredBatch(data []byte) (clusterID string, makeCurrent func(), err error) {
	if !json.Valid(data) {
		p, err := proposal.Decode(data)
		if err != nil {
			return "", nil, err
		}
		return p.ClusterID, func() { e.resumeProposal(p) }, nil
	}
	batch := &cruiseControlBatch{}
	// batch.At is the address of Cruise Control.
	switch err := json.Unmarshal(data, batch); {
	case err != nil:
		return "", nil, err
	case batch.ClusterID == "" || batch.ID == "" || batch.At.URL == "" || len(batch.Factors) == 0:
		return "", nil, errors.New("it is not a complete request to Cruise Control")
	case e.opts.CruiseControl == nil:
		return "", nil, errors.New("it is a request to Cruise Control, which this operator cannot use")
	}
	return batch.ClusterID, func() { e.setCurrentBatch(batch, mayHaveBeenSent) }, nil
}

func (e *Engine) resumeProposal(p *proposal.Proposal) {
	now := e.opts.Clock.Now()
	for i := range p.Steps {
		s := &p.Steps[i]
		if factor, isRequested := p.Operation.Factors[s.Topic]; isRequested && e.requests[s.Topic] == nil {
			e.requests[s.Topic] = &request{changeID: changeID{s.TopicID, factor}, polledAt: now, addsReplicas: true, isPlanned: true}
		}
	}
	e.runningPlan = e.newRunningPlan(p)
}
