package podvolumes

import (
	"errors"
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
)

// ErrNoOwner means that a resource to which a pod belongs, such as its Kafka or KafkaNodePool, was not found.
var ErrNoOwner = errors.New("no owner")

// Owners are the resources that can list a pod's templated volumes, which are volumes with per-node placeholders such as
// {nodeId}. A nil field means that the resource does not exist. Identity.Component decides which fields are used.
type Owners struct {
	// Kafka and Pool own a Kafka pod together.
	Kafka *apiv1.Kafka
	Pool  *apiv1.KafkaNodePool
	// Connect owns a Connect worker's pod.
	Connect *apiv1.KafkaConnect
	// MirrorMaker2 owns a MirrorMaker 2 worker's pod.
	MirrorMaker2 *apiv1.KafkaMirrorMaker2
}

// VolumeListFor returns the list of templated volumes that applies to a pod. A Kafka pod needs both its Kafka and its pool,
// because either may provide the list. The error is ErrNoOwner if an owner is missing, and templating.ErrAnnotation if the
// list cannot be parsed.
func (o Owners) VolumeListFor(id Identity) (templating.VolumeList, error) {
	switch id.Component {
	case apiv1.ComponentKafkaConnect:
		if o.Connect == nil {
			return templating.VolumeList{}, missingOwnerError(apiv1.KindKafkaConnect, id.Cluster)
		}
		return templating.ForConnect(o.Connect)
	case apiv1.ComponentMirrorMaker2:
		if o.MirrorMaker2 == nil {
			return templating.VolumeList{}, missingOwnerError(apiv1.KindKafkaMirrorMaker2, id.Cluster)
		}
		return templating.ForMirrorMaker2(o.MirrorMaker2)
	}
	if o.Kafka == nil {
		return templating.VolumeList{}, missingOwnerError(apiv1.KindKafka, id.Cluster)
	}
	if o.Pool == nil {
		return templating.VolumeList{}, missingOwnerError(apiv1.KindKafkaNodePool, id.Pool)
	}
	if poolCluster := o.Pool.Labels[apiv1.LabelCluster]; poolCluster != id.Cluster {
		return templating.VolumeList{}, fmt.Errorf("%w: KafkaNodePool %s belongs to cluster %q, not to %q",
			ErrNoOwner, id.Pool, poolCluster, id.Cluster)
	}
	return templating.ForKafkaNode(o.Kafka, o.Pool)
}

func missingOwnerError(kind, name string) error {
	return fmt.Errorf("%w: %s %s does not exist", ErrNoOwner, kind, name)
}
