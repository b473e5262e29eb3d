package plan

import (
	"cmp"
	"slices"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// demotionTime is the longest time for which cordoning a broker is postponed until the broker is demoted. A broker is demoted
// by moving it to the end of its partitions' replica lists, so that it is no longer their preferred leader.
const demotionTime = 2 * time.Minute

// awaitDemotion postpones the cordon of brokers that are being demoted, because Kafka 4.3.2 and later refuses to reorder an
// assignment that includes a cordoned broker. It never lifts an existing cordon, and never delays the cordon of a broker that
// is being removed. since is when the wait began according to the previous plan, or zero.
func (p *Plan) awaitDemotion(kafka *apiv1.Kafka, observation observed.Cluster, since time.Time) {
	demoted, _ := moves.PolicyOf(kafka).Demoted() // the rebalance controller reports an invalid list
	var waiting []int32
	for id := range demoted {
		config, known := observation.Configs[id].Get()
		if p.Cordoned[id] && known && config[observed.CordonedLogDirs].Value == "" && !slices.Contains(p.ScaleDown.Cordon, id) {
			waiting = append(waiting, id)
		}
	}
	partitions, _ := observation.Partitions.Get()
	if len(waiting) == 0 || !slices.ContainsFunc(partitions, func(p observed.Partition) bool { return prefersDemoted(p, demoted) }) {
		return
	}
	if p.demotingSince = cmp.Or(since, observation.At); observation.At.Sub(p.demotingSince) >= demotionTime {
		return
	}
	slices.Sort(waiting)
	p.AwaitDemotion = waiting
	for _, id := range waiting {
		delete(p.Cordoned, id)
	}
}

// prefersDemoted reports whether a demoted replica comes before an in-sync replica that could lead in its place.
func prefersDemoted(p observed.Partition, demoted map[int32]bool) bool {
	first := slices.IndexFunc(p.Replicas, func(id int32) bool { return demoted[id] })
	return first >= 0 && slices.ContainsFunc(p.Replicas[first:], func(id int32) bool { return !demoted[id] && slices.Contains(p.InSync, id) })
}
