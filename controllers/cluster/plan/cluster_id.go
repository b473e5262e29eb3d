package plan

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// These errors say why a cluster is not started. They occur only while the Kafka's status has no cluster ID.
var (
	// ErrLeftovers means that the cluster must wait for the garbage collector.
	ErrLeftovers = errors.New("objects of an earlier Kafka of this name are still being deleted")
	// ErrClusterIDLost means that the cluster must wait until a node answers.
	ErrClusterIDLost = errors.New("the cluster's ID is not known")
	// ErrKeptDisks means that the cluster must wait until a user decides what happens to the old disks.
	ErrKeptDisks = errors.New("disks of an earlier cluster exist, and no node is started that could harm their data")
)

// clusterIDFor is the ID of the cluster that is created for a Kafka. It is derived from the Kafka's UID, so a cluster with any
// other ID is known to have been restored or taken over. It has the form of Kafka's org.apache.kafka.common.Uuid: 16 bytes in
// Base64, which must not begin with a dash, because that would start an option on a command line.
func clusterIDFor(kafka types.UID) string {
	sum := sha256.Sum256([]byte(kafka))
	for {
		if id := base64.RawURLEncoding.EncodeToString(sum[:16]); isClusterID(id) {
			return id
		}
		sum = sha256.Sum256(sum[:])
	}
}

func isClusterID(text string) bool {
	raw, err := base64.RawURLEncoding.DecodeString(text)
	return err == nil && len(raw) == 16 && !strings.HasPrefix(text, "-")
}

// existingClusterID finds the ID of an existing cluster. It returns "" for a new cluster, and one of the errors above if it
// is not safe to decide yet.
func (p *Plan) existingClusterID(s *State, registration observed.Value[observed.Registration]) (string, error) {
	left := s.leftovers()
	if known, ok := registration.Get(); ok && len(left) == 0 {
		return known.ClusterID, nil
	}
	for name, claim := range s.Claims {
		if claim.DeletionTimestamp != nil {
			left = append(left, "PersistentVolumeClaim "+name)
		}
	}
	if len(left) > 0 {
		slices.Sort(left)
		return "", fmt.Errorf("%w: the cluster starts when these are gone: %s", ErrLeftovers, words.List(slices.Compact(left), words.Few))
	}
	if len(s.Claims)+len(s.Pods) == 0 {
		return "", nil // the pools' statuses may have an old ID, but no disk of that cluster is left
	}
	id, err := s.recordedID()
	if err != nil {
		return "", err
	}
	if len(s.Claims) > 0 {
		if err := p.checkMetadata(s); err != nil {
			return "", err
		}
	}
	if id == "" && len(s.Pods) > 0 {
		return "", fmt.Errorf("%w: status.clusterId of Kafka %s/%s is empty, pods of it exist and none of them answers (%v); "+
			"write the ID into the status, from meta.properties on any disk", ErrClusterIDLost, s.Kafka.Namespace, s.Kafka.Name, registration.Err())
	}
	return id, nil
}

// leftovers are pods and PVCs of a deleted Kafka of the same name, which the garbage collector deletes.
func (s *State) leftovers() []string {
	var left []string
	add := func(kind string, o client.Object) {
		if owner := metav1.GetControllerOf(o); owner != nil && owner.UID != s.Kafka.UID {
			left = append(left, kind+" "+o.GetName())
		}
	}
	for _, pod := range s.Pods {
		add("Pod", pod)
	}
	for _, claim := range s.Claims {
		add("PersistentVolumeClaim", claim)
	}
	return left
}

// recordedID returns the cluster ID from the pools' statuses and the PVCs' annotations; empty if there is none.
func (s *State) recordedID() (string, error) {
	by := map[string][]string{}
	for _, p := range s.Pools {
		if id := p.Status.ClusterID; id != "" {
			by[id] = append(by[id], "KafkaNodePool "+p.Name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Claims)) {
		if id := s.Claims[name].Annotations[apiv1.AnnotationClusterID]; id != "" {
			by[id] = append(by[id], "PersistentVolumeClaim "+name)
		}
	}
	ids := slices.Sorted(maps.Keys(by))
	switch {
	case len(ids) > 1:
		var clusters []string
		for _, id := range ids {
			clusters = append(clusters, fmt.Sprintf("%s of %s", words.List(by[id], words.Few), id))
		}
		return "", fmt.Errorf("%w: they belong to several Kafka clusters: %s. Delete the claims of all but one, or of all for a new, empty cluster: %s",
			ErrKeptDisks, strings.Join(clusters, "; "), s.deleteClaims())
	case len(ids) == 1 && !isClusterID(ids[0]):
		return "", fmt.Errorf("%w: %s has the annotation %s: %q, which is not the ID of a Kafka cluster. Set it to the cluster.id in meta.properties on the disk",
			ErrKeptDisks, words.List(by[ids[0]], words.Few), apiv1.AnnotationClusterID, ids[0])
	case len(ids) == 0 && len(s.Claims) > 0 && len(s.Pods) == 0:
		return "", fmt.Errorf("%w: it is not known which Kafka cluster they belong to. Annotate the claims with %s=ID, which is the cluster.id in meta.properties "+
			"on each disk, or delete them for a new, empty cluster: %s", ErrKeptDisks, apiv1.AnnotationClusterID, s.deleteClaims())
	}
	return strings.Join(ids, ""), nil
}

func (s *State) deleteClaims() string {
	return words.Kubectl("delete", "pvc", nil, s.Kafka.Namespace, "-l", apiv1.LabelCluster+"="+s.Kafka.Name)
}

// checkMetadata returns an error unless a cluster that starts from existing disks will have its metadata. Without it, brokers
// would treat the replicas on their disks as stray and stop serving them (LogManager.isStrayKraftReplica in Kafka). Committed
// metadata is on a majority of the earlier controllers, so a majority of their disks is needed, and every controller disk that
// exists has to be used.
func (p *Plan) checkMetadata(s *State) error {
	controllers := map[string]bool{}
	var missing []string
	for _, m := range p.Nodes {
		if !m.Controller {
			continue
		}
		controllers[m.Pod] = true
		if s.Pods[m.Pod] == nil && !m.hasMetadata(s) {
			missing = append(missing, m.Pod)
		}
	}
	var unused []string
	for _, name := range slices.Sorted(maps.Keys(s.Claims)) {
		if labels := s.Claims[name].Labels; labels[apiv1.LabelControllerRole] == "true" && !controllers[labels[apiv1.LabelPodName]] {
			unused = append(unused, name)
		}
	}
	if len(unused) > 0 {
		return fmt.Errorf("%w: no node pool uses these disks of controllers: %s. Apply the pools of controllers as they were, with the same names "+
			"and as many replicas, or delete these claims if they are not needed", ErrKeptDisks, words.List(unused, words.Few))
	}
	if 2*len(missing) >= len(controllers) {
		return fmt.Errorf("%w: the cluster's metadata is missing, without which brokers set their partitions aside: these controllers have no disk "+
			"of the earlier cluster: %s. Restore their claims or, for a new, empty cluster, delete all: %s", ErrKeptDisks, words.List(missing, words.Few), s.deleteClaims())
	}
	return nil
}

// hasMetadata reports whether the PVC that holds a controller's metadata log exists.
func (n *Node) hasMetadata(s *State) bool {
	return slices.ContainsFunc(brokerconfig.Volumes(n.pool, n.Node), func(v brokerconfig.Volume) bool {
		return v.Metadata && v.ClaimName != "" && s.Claims[v.ClaimName] != nil
	})
}

// isNew reports whether a cluster was created for its Kafka and has never run. A restored cluster has
// an ID that was derived from another Kafka.
func (s *State) isNew() bool {
	status := s.Kafka.Status
	return status.ClusterID == clusterIDFor(s.Kafka.UID) && status.KafkaMetadataVersion == ""
}

// ClusterID returns the ID of the running nodes or of the existing disks, or else a new ID. The error is ErrLeftovers,
// ErrClusterIDLost or ErrKeptDisks.
func (p *Plan) ClusterID(s *State, registration observed.Value[observed.Registration]) (id string, isNew bool, err error) {
	id, err = p.existingClusterID(s, registration)
	if err == nil && id == "" {
		return clusterIDFor(s.Kafka.UID), true, nil
	}
	return id, false, err
}
