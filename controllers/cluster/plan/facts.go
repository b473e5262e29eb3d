package plan

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

func (p *Plan) facts(observation observed.Cluster, registration observed.Registration) facts.Cluster {
	f := facts.Cluster{ObservedAt: observation.At, Brokers: []facts.Broker{}, MetadataVolumes: p.metadataVolumes()}
	partitions, answered := observation.Partitions.Get()
	replicas := map[int32]int64{}
	for _, partition := range partitions {
		for _, id := range partition.Replicas {
			replicas[id]++
		}
		// The topic of the first name, of those with the highest factor.
		if n := int64(len(partition.Replicas) - len(partition.Removing)); n > 0 && (f.HighestFactor == nil || n > f.HighestFactor.Factor) {
			f.HighestFactor = &facts.TopicFactor{Topic: partition.Topic, Factor: n}
		}
	}
	for _, b := range registration.Brokers {
		known := facts.Broker{ID: b.ID, Draining: slices.Contains(p.ScaleDown.Drain, b.ID)}
		if answered {
			n := replicas[b.ID]
			known.Replicas = &n
		}
		if dirs, ok := observation.LogDirs[b.ID].Get(); ok {
			known.Volumes = p.volumes(b.ID, dirs)
		}
		// This is not known of a broker without a usable log directory.
		if yes, ok := observation.Cordoned(b.ID); ok {
			known.Cordoned = &yes
		}
		f.Brokers = append(f.Brokers, known)
	}
	return f
}

// volumes are a broker's log directories by the IDs of its pool's volumes. Other directories are left
// out.
func (p *Plan) volumes(id int32, dirs []observed.LogDir) []facts.Volume {
	i, found := slices.BinarySearchFunc(p.Nodes, id, func(m Node, id int32) int { return cmp.Compare(m.ID, id) })
	if !found {
		return nil
	}
	var out []facts.Volume
	for _, v := range brokerconfig.Volumes(p.Nodes[i].pool, p.Nodes[i].Node) {
		for _, d := range dirs {
			if strings.TrimSuffix(d.Path, "/") == v.LogDir && !d.Offline {
				out = append(out, facts.Volume{ID: v.ID, Replicas: d.Replicas, Bytes: d.Bytes})
			}
		}
	}
	return out
}

// bytesInterval is how often facts are written if only sizes changed: these change all the time, and
// every write causes an event for all watchers.
const bytesInterval = 10 * time.Minute

// HasNewFacts reports whether facts have to be written.
func (s *State) HasNewFacts(desired *corev1.ConfigMap) bool {
	was, err := facts.Decode(s.Facts)
	if err != nil {
		return true
	}
	is, err := facts.Decode(desired)
	if err != nil {
		return true
	}
	old := is.ObservedAt.Sub(was.ObservedAt) >= bytesInterval
	is.ObservedAt = was.ObservedAt
	if same(is, was) {
		return false
	}
	return old || !same(withoutBytes(is), withoutBytes(was))
}

func same(a, b facts.Cluster) bool {
	x, errX := facts.Encode("", "", a)
	y, errY := facts.Encode("", "", b)
	return errX == nil && errY == nil && x.Data[facts.Key] == y.Data[facts.Key]
}

// withoutBytes leaves out the sizes, which change with every record.
func withoutBytes(f facts.Cluster) facts.Cluster {
	f.Brokers = slices.Clone(f.Brokers)
	for i := range f.Brokers {
		f.Brokers[i].Volumes = slices.Clone(f.Brokers[i].Volumes)
		for j := range f.Brokers[i].Volumes {
			f.Brokers[i].Volumes[j].Bytes = 0
		}
	}
	return f
}

// PublishedFacts is the ConfigMap with the facts that admission and the other controllers need; nil if
// there is nothing to write. Parts that were not observed are left out. If Kafka did not answer, the
// last facts stay, with the time since when they may be outdated.
func (p *Plan) PublishedFacts(s *State, observation observed.Cluster) (*corev1.ConfigMap, error) {
	current, known := p.currentFacts(s, observation)
	if !known {
		return nil, nil
	}
	cm, err := facts.Encode(s.Kafka.Namespace, s.Kafka.Name, current)
	if err != nil {
		return nil, err
	}
	// Without blockOwnerDeletion, which would need permission to change the finalizers of Kafkas if the
	// admission plugin OwnerReferencesPermissionEnforcement is on.
	cm.OwnerReferences = []metav1.OwnerReference{{
		APIVersion: apiv1.GroupVersion.String(), Kind: apiv1.KindKafka, Name: s.Kafka.Name, UID: s.Kafka.UID, Controller: ptr.To(true),
	}}
	return cm, nil
}

func (p *Plan) currentFacts(s *State, observation observed.Cluster) (current facts.Cluster, known bool) {
	if registration, answered := observation.Registration.Get(); answered {
		return p.facts(observation, registration), true
	}
	if s.Facts == nil {
		return facts.Cluster{}, false
	}
	last, err := facts.Decode(s.Facts)
	if err != nil || last.UnobservedSince != nil {
		return facts.Cluster{}, false
	}
	last.UnobservedSince = &observation.At
	return last, true
}
