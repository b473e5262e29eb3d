package plan

import (
	"cmp"
	"slices"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// demotionTimeout limits how long the cordon of a broker is postponed while the broker is being demoted. To demote a broker, a
// rebalance moves it to the end of its partitions' replica lists, so that it stops being their preferred leader.
const demotionTimeout = 2 * time.Minute

// postponeCordonsUntilDemoted postpones the cordon of brokers that are being demoted, because Kafka 4.3.2 and later refuses to
// reorder a replica list that includes a cordoned broker. (A cordoned broker takes no new replicas.)
//
// It never lifts an existing cordon, and never delays the cordon of a broker that is being removed. since is when an earlier
// reconciliation began this wait, or zero.
func (p *Plan) postponeCordonsUntilDemoted(kafka *apiv1.Kafka, observation observed.Cluster, since time.Time) {
	demoted, _ := moves.PolicyOf(kafka).Demoted() // the rebalance controller reports an invalid list
	var waiting []int32
	for id := range demoted {
		config, known := observation.Configs[id].Get()
		if p.Cordoned[id] && known && config[observed.CordonedLogDirs].Value == "" && !slices.Contains(p.ScaleDown.Cordon, id) {
			waiting = append(waiting, id)
		}
	}
	partitions, _ := observation.Partitions.Get()
	if len(waiting) == 0 || !slices.ContainsFunc(partitions, func(p observed.Partition) bool { return needsReordering(p, demoted) }) {
		return
	}
	if p.demotionWaitStart = cmp.Or(since, observation.At); observation.At.Sub(p.demotionWaitStart) >= demotionTimeout {
		return
	}
	slices.Sort(waiting)
	p.AwaitDemotion = waiting
	for _, id := range waiting {
		delete(p.Cordoned, id)
	}
}

// needsReordering reports whether a partition lists a demoted broker before an in-sync replica that could lead in its place.
// For example, with broker 1 demoted and all replicas in sync, that is true of [1, 2, 3] and false of [2, 3, 1].
func needsReordering(p observed.Partition, demoted map[int32]bool) bool {
	first := slices.IndexFunc(p.Replicas, func(id int32) bool { return demoted[id] })
	return first >= 0 && slices.ContainsFunc(p.Replicas[first:], func(id int32) bool { return !demoted[id] && slices.Contains(p.InSync, id) })
}
