package nodepool

import (
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

var volumeHoldsReplicas = rule.Rule[input]{
	Name:    "pool-volume-holds-replicas",
	Summary: "Removing a JBOD volume would delete the replicas on it.",
	Check:   checkVolumeHoldsReplicas,
}

// checkVolumeHoldsReplicas: a volume that goes takes its replicas with it.
func checkVolumeHoldsReplicas(in input) []rule.Finding {
	if in.old == nil || in.related.Observed == nil || storageType(in.old) != apiv1.StorageJBOD || storageType(in.pool) != apiv1.StorageJBOD {
		return nil
	}
	now, holding := byKey(volumesOf(in.pool)), in.holding()
	var found []rule.Finding
	for _, v := range volumesOf(in.old) {
		if _, stays := now[v.key]; stays || v.key == "" {
			continue
		}
		f := rule.Finding{Path: storagePath().Child("volumes"), Element: v.key, Value: "without " + v.key}
		switch h := holding[v.id]; {
		case h.replicas > 0:
			f.Severity = rule.Refuse
			f.Message = fmt.Sprintf("volume %d holds %s on %s, which would be lost: put it back, and empty it first "+
				"with a KafkaRebalance of mode %s", v.id, words.Count(h.replicas, "replica"), words.Brokers(h.brokers, words.Few), apiv1.ModeRemoveDisks)
		case in.related.Observed.UnobservedSince != nil:
			f.Message = fmt.Sprintf("replicas on volume %d would be lost, and it is not known whether it has any, because %s: put it back until Kafka answers",
				v.id, unanswered(in.related.Observed))
		default:
			continue
		}
		found = append(found, f)
	}
	return found
}

// held is what the pool's brokers have on the volumes of one ID.
type held struct {
	brokers  []int32
	replicas int64
}

// holding returns it by the volumes' ID.
func (in input) holding() map[int64]held {
	ours := map[int32]bool{}
	for _, id := range nodepool.ValidIDs(in.observed().NodeIDs) {
		ours[id] = true
	}
	all := map[int64]held{}
	for _, b := range in.related.Observed.Brokers {
		for _, v := range b.Volumes {
			if ours[b.ID] && v.Replicas > 0 {
				h := all[v.ID]
				all[v.ID] = held{append(h.brokers, b.ID), h.replicas + v.Replicas}
			}
		}
	}
	return all
}
