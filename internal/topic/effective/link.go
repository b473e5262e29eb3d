package effective

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Link says that a Kafka has run the brokers of an entry. Once that Kafka is deleted, nothing else tells the entry from that of
// a hosted cluster, so the topic controller stores the Link. The zero value links to no Kafka.
type Link struct {
	Kafka     types.NamespacedName
	ClusterID string
}

// LinkConfigMap names the ConfigMap in the operator's namespace that has an entry's Link. The entry's name may not be valid there.
func LinkConfigMap(entry string) string {
	return fmt.Sprintf("sluice-link-%.8x", sha256.Sum256([]byte(entry)))
}

// LinkFrom reads the data of the ConfigMap.
func LinkFrom(data map[string]string) Link {
	return Link{types.NamespacedName{Namespace: data["namespace"], Name: data["kafka"]}, data["clusterId"]}
}

// Data returns the data of the ConfigMap.
func (l Link) Data() map[string]string {
	return map[string]string{"namespace": l.Kafka.Namespace, "kafka": l.Kafka.Name, "clusterId": l.ClusterID}
}

// Updated takes the result of KafkasBehind, those of these Kafkas that exist, and the cluster ID of the entry's brokers, if it is
// known. Another cluster ID disproves a link, as after a migration to a hosted cluster with the Kafka's name. starting is a Kafka
// whose status does not show brokers yet. It gets no link, because it may never have any.
func (l Link) Updated(behind []types.NamespacedName, existing []*apiv1.Kafka, clusterID string) (_ Link, starting types.NamespacedName) {
	isOtherCluster := func(id string) bool { return id != "" && clusterID != "" && id != clusterID }
	if !slices.Contains(behind, l.Kafka) || isOtherCluster(l.ClusterID) {
		l = Link{}
	}
	for _, k := range existing {
		switch name := (types.NamespacedName{Namespace: k.Namespace, Name: k.Name}); {
		case isOtherCluster(k.Status.ClusterID):
		case k.Status.ClusterID == "" && len(k.Status.Listeners) == 0:
			starting = name
		case l == Link{}, l.Kafka == name:
			l = Link{name, cmp.Or(k.Status.ClusterID, clusterID, l.ClusterID)}
		}
	}
	return l, starting
}
