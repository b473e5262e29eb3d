package kafkarebalance

import (
	"errors"
	"fmt"
	"math"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

func disks(volumes []apiv1.BrokerVolumes) (map[int32][]string, error) {
	out := map[int32][]string{}
	listed := 0
	for _, v := range volumes {
		if listed += len(v.VolumeIDs); listed > maxListed {
			return nil, fmt.Errorf("spec.moveReplicasOffVolumes: these are too many volumes; list %d at most", maxListed)
		}
		if v.BrokerID == nil || *v.BrokerID < 0 || *v.BrokerID > math.MaxInt32 || len(v.VolumeIDs) == 0 {
			return nil, errors.New("spec.moveReplicasOffVolumes: each entry needs a broker and its volumes, as in {brokerId: 0, volumeIds: [1]}")
		}
		broker := int32(*v.BrokerID)
		for _, id := range v.VolumeIDs {
			if dir := brokerconfig.LogDirOf(id, broker); !slices.Contains(out[broker], dir) {
				out[broker] = append(out[broker], dir)
			}
		}
	}
	if len(out) == 0 {
		return nil, errors.New("spec.moveReplicasOffVolumes: mode remove-disks needs the volumes to empty; list them, as in [{brokerId: 0, volumeIds: [1]}]")
	}
	return out, nil
}

// EmptiedDirs returns the log directories, by broker, that a KafkaRebalance is emptying. There are none before
// it has begun, or after it has ended: just creating a KafkaRebalance does not keep replicas off a directory.
func EmptiedDirs(r *apiv1.KafkaRebalance) map[int32][]string {
	if mode(r) != apiv1.ModeRemoveDisks || r.State() != apiv1.RebalanceRebalancing || Decide(Input{Rebalance: r}).Verb != Move {
		return nil
	}
	dirs, err := disks(r.Spec.MoveReplicasOffVolumes)
	if err != nil {
		return nil // there is no proposal for it
	}
	return dirs
}
