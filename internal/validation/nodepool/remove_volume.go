package nodepool

import (
	"fmt"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// removedVolumes returns the JBOD volumes that this update removes, and how many stay. A change
// of the storage type is refused by another rule.
func (in input) removedVolumes() (removed []volume, stay int) {
	if in.old == nil || storageType(in.old) != apiv1.StorageJBOD || storageType(in.pool) != apiv1.StorageJBOD {
		return nil, 0
	}
	now := byKey(volumesOf(in.pool))
	for _, v := range volumesOf(in.old) {
		if _, stays := now[v.key]; stays {
			stay++
		} else if v.key != "" {
			removed = append(removed, v)
		}
	}
	return removed, stay
}

// volumesUnknown says why the contents of the pool's volumes are unknown. It returns an empty string if they are known, or if
// the pool has no nodes. A pool from a manifest file has no status that lists its nodes, so it is assumed to have nodes if
// spec.replicas is above 0.
func (in input) volumesUnknown() string {
	ids, observed := nodepool.ValidIDs(in.observed().NodeIDs), in.related.Facts()
	replicas, _ := nodepool.DesiredReplicas(in.old)
	switch {
	case len(ids) == 0 && (replicas == 0 || in.related.Observed != nil):
		return ""
	case observed == nil:
		return "Sluice has not observed this cluster"
	case observed.UnobservedSince != nil:
		return unansweredSince(observed)
	case len(ids) == 0:
		return "the pool does not list its nodes"
	}
	for _, id := range ids {
		if b, registered := observed.Broker(id); registered && b.Volumes == nil {
			return fmt.Sprintf("broker %d has not reported its volumes", id)
		}
	}
	return ""
}

// mayFillUnnoticed reports whether a volume that was observed to be empty could get new replicas and still be removed. This is
// the case in a cluster that Strimzi runs, because Strimzi does not check the volume before it removes it. Sluice's cluster
// controller checks again, and waits until the volume is empty.
func (in input) mayFillUnnoticed() bool {
	return in.related.Monitored != nil && len(in.observed().NodeIDs) > 0
}

var volumesReplaced = rule.Rule[input]{
	Name: "pool-volumes-replaced",
	Summary: "The update keeps none of the existing JBOD volume IDs, so the nodes would start with empty disks. If Sluice runs the cluster and knows " +
		"what the volumes hold, `pool-volume-holds-replicas` applies instead.",
	Needs:          rule.NeedsOldObject,
	AlwaysEnforced: "nodes would start with empty disks",
	Check:          checkVolumesReplaced,
}

// checkVolumesReplaced refuses an update that keeps none of the volume IDs. A PVC's name contains its volume ID, and Strimzi adds
// and removes volumes without any check (StorageDiff).
func checkVolumesReplaced(in input) []rule.Finding {
	removed, stay := in.removedVolumes()
	if len(removed) == 0 || stay > 0 || len(in.pool.Spec.Storage.Volumes) == 0 || in.volumesUnknown() == "" && !in.mayFillUnnoticed() {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: storagePath().Child("volumes"), Element: removed[0].key, Value: "without " + removed[0].key,
		Message: fmt.Sprintf("no volume keeps its ID, so the nodes would start with empty disks: put volume %d back, and remove it once its data is on the new ones "+
			"(docs/guides/other-disks.md)", removed[0].id),
	}}
}

var volumeHoldsReplicas = rule.Rule[input]{
	Name: "pool-volume-holds-replicas",
	Summary: "Removing a JBOD volume would delete the replicas on it. If Sluice does not know what the volume holds, the rule only warns. In a " +
		"Strimzi cluster, it also warns about an empty volume, which can get new replicas until its broker has restarted.",
	Needs:          rule.NeedsOldObject,
	AlwaysEnforced: "the replicas would be lost",
	Check:          checkVolumeHoldsReplicas,
}

// checkVolumeHoldsReplicas reports each removed volume that holds or may hold replicas, because they would be lost with it.
func checkVolumeHoldsReplicas(in input) []rule.Finding {
	removed, _ := in.removedVolumes()
	if len(removed) == 0 {
		return nil
	}
	holding, unknown := in.holding(), in.volumesUnknown()
	var found []rule.Finding
	for _, v := range removed {
		f := rule.Finding{Path: storagePath().Child("volumes"), Element: v.key, Value: "without " + v.key}
		switch h := holding[v.id]; {
		case h.replicas > 0:
			f.Severity = rule.Refuse
			f.Message = fmt.Sprintf("volume %d holds %s on %s, which would be lost: put it back, and empty it first with %s",
				v.id, words.Count(h.replicas, "replica"), words.Brokers(h.brokers, words.Few), in.howToEmpty())
		case in.related.Observed == nil && in.hasControllerMetadata(v):
			f.Message = fmt.Sprintf("volume %d has the metadata log of controllers, which would be lost with any replicas on it: "+
				"put it back, unless it is empty and each controller can fetch the log from a healthy quorum of others", v.id)
		case unknown != "":
			f.Message = fmt.Sprintf("data on volume %d would be lost, and it is not known whether it has any, because %s: put it back unless you have emptied it", v.id, unknown)
		case in.mayFillUnnoticed():
			f.Message = fmt.Sprintf("volume %d was empty when Sluice last looked, but new replicas on it would be lost: "+
				"create no topics or partitions, and move no replicas, until Strimzi has restarted the pool's brokers", v.id)
		default:
			continue
		}
		found = append(found, f)
	}
	return found
}

func (in input) howToEmpty() string {
	if in.related.Monitored != nil {
		return "sluice rebalance --remove-disks (docs/guides/other-disks.md); Sluice notices that within a minute or two"
	}
	return "a KafkaRebalance of mode " + apiv1.ModeRemoveDisks
}

// hasControllerMetadata reports whether Strimzi keeps the metadata log of controllers on a volume. In clusters that Sluice
// runs, the rule metadataLogMoves protects that volume instead.
func (in input) hasControllerMetadata(v volume) bool {
	return len(in.observed().NodeIDs) > 0 && nodepool.HasControllers(in.old) &&
		slices.ContainsFunc(brokerconfig.Volumes(in.old, nodepool.Node{}), func(old brokerconfig.Volume) bool { return old.Metadata && old.ID == v.id })
}

// held describes the replicas on one volume ID across the pool's brokers.
type held struct {
	brokers  []int32
	replicas int64
}

// holding returns the replicas that the pool's brokers hold, by volume ID.
func (in input) holding() map[int64]held {
	observed := in.related.Facts()
	if observed == nil {
		return nil
	}
	ours := map[int32]bool{}
	for _, id := range nodepool.ValidIDs(in.observed().NodeIDs) {
		ours[id] = true
	}
	all := map[int64]held{}
	for _, b := range observed.Brokers {
		for _, v := range b.Volumes {
			if ours[b.ID] && v.Replicas > 0 {
				h := all[v.ID]
				all[v.ID] = held{append(h.brokers, b.ID), h.replicas + v.Replicas}
			}
		}
	}
	return all
}
