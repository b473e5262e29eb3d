package cluster

import "context"

// adoptPods makes the Kafka the owner of its pods that have no owner. It first reads the Kafka again, because pods also lose
// their owner while the Kafka is being deleted with --cascade=orphan. If they were adopted then, they would be deleted with
// the Kafka after all.
func (r *reconciliation) adoptPods(ctx context.Context) error {
	changes := r.state.Adoptions()
	if len(changes) == 0 {
		return nil
	}
	kafka, err := r.live.Kafka(ctx, r.key)
	if err != nil {
		return err
	}
	if !isOurs(kafka) || kafka.UID != r.state.Kafka.UID {
		return errChangedMeanwhile
	}
	return r.objects.ChangeAll(ctx, changes)
}
