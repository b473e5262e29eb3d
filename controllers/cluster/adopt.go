package cluster

import "context"

// adoptPods adds the Kafka as the owner of the cluster's pods that have no owner, for example after a restore from a backup.
//
// Pods also lose their owner while the Kafka is being deleted with --cascade=orphan. Adopting those pods would get them deleted
// together with the Kafka. adoptPods therefore first checks with the API server that the Kafka is not being deleted.
func (r *reconciliation) adoptPods(ctx context.Context) error {
	changes := r.state.Adoptions()
	if len(changes) == 0 {
		return nil
	}
	kafka, err := r.live.Kafka(ctx, r.key)
	if err != nil {
		return err
	}
	if !isManagedBySluice(kafka) || kafka.UID != r.state.Kafka.UID {
		return errStaleKafka
	}
	return r.objects.ChangeAll(ctx, changes)
}
