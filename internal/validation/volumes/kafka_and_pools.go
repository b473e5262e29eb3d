package volumes

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
)

// kafkaJoin is the input of the rules that check a Kafka's volumes together with its node pools. all has one entry for each
// known pool that is not being deleted, sorted by the pool's name. Most of these rules are about templated volumes, whose
// placeholders, such as {nodeId}, are replaced for each node.
type kafkaJoin struct {
	ofKafka
	all     []combination
	related rule.Related
}

var kafkaRules = []rule.Rule[kafkaJoin]{
	kafkaMountOfNoVolume,
	kafkaTemplatedVolumesUnused,
	kafkaTemplatedVolumeExpansion,
	kafkaTemplatedVolumeClaimShared,
}

// maxCombined limits how many volumes and mounts are checked across a Kafka's pools, because each pool may inherit all of the Kafka's.
const maxCombined = 100_000

func joinOfKafka(kafka *apiv1.Kafka, related rule.Related) kafkaJoin {
	j := kafkaJoin{ofKafka: readKafka(kafka), related: related}
	for i := range related.Pools {
		if related.Pools[i].DeletionTimestamp == nil {
			j.all = append(j.all, combination{pool: &related.Pools[i]})
		}
	}
	slices.SortFunc(j.all, func(a, b combination) int { return cmp.Compare(a.pool.Name, b.pool.Name) })
	var inherits *combination // shared by all pools that only inherit the Kafka's volumes and mounts
	combined := 0
	for i := range j.all {
		pool, leaveOut := j.all[i].pool, combined > maxCombined
		adds := pool.Spec.Template != nil || pool.Annotations[apiv1.AnnotationPodTemplatedVolumes] != ""
		if inherits != nil && !adds && !leaveOut {
			j.all[i] = *inherits
			j.all[i].pool = pool
		} else {
			j.all[i] = combine(j.ofKafka, pool, leaveOut)
		}
		if !adds && !leaveOut {
			inherits = &j.all[i]
		}
		combined += len(j.all[i].names) + len(j.all[i].mounts)
	}
	return j
}

func (j kafkaJoin) listPath() *field.Path {
	if len(templatedOf(j.kafka.Spec.Kafka.Template)) == 0 {
		return annotationPath()
	}
	return field.NewPath("spec", "kafka", "template", "pod", "templatedVolumes")
}

func templatedOf(t *apiv1.KafkaTemplate) []apiv1.TemplatedVolume {
	if t == nil || t.Pod == nil {
		return nil
	}
	return t.Pod.TemplatedVolumes
}

// poolJoin is the input of the rules that check a pool's volumes together with its Kafka. It is the zero value if the Kafka is
// unknown.
type poolJoin struct {
	ofKafka
	combination
	related rule.Related
}

var poolRules = []rule.Rule[poolJoin]{
	poolMountOfNoVolume,
	poolTemplatedVolumesDropped,
	poolTemplatedVolumeExpansion,
	poolTemplatedVolumeClaimShared,
}

func joinOfPool(pool *apiv1.KafkaNodePool, related rule.Related) poolJoin {
	if related.Kafka == nil {
		return poolJoin{}
	}
	k := readKafka(related.Kafka)
	return poolJoin{ofKafka: k, combination: combine(k, pool, false), related: related}
}

// combination has the volumes and mounts that one pool's pods get from the pool and its Kafka together.
type combination struct {
	pool *apiv1.KafkaNodePool
	// kafkaList reports that the pool's pods get the Kafka's templated volumes, and not a list of the pool. kafkaPod reports
	// that the pool has no pod template of its own, so the Kafka's applies.
	kafkaList, kafkaPod bool
	// podWithoutList reports that the pods have a pod template, from the pool or the Kafka, but no templated volumes. names has
	// the names of all their volumes, and mounts has the mounts of all their containers.
	podWithoutList bool
	names          map[string]bool
	mounts         []placedMount
	// unreadable reports that the volumes are unknown, because an annotation cannot be parsed or maxCombined was reached.
	unreadable bool
	bySluice   bool // Sluice runs these pods
}

// placedMount is a mount with its position in the Kafka or the pool.
type placedMount struct {
	name   string // the name of the mounted volume
	ofPool bool
	field  string // the container's field in the template, such as kafkaContainer
	list   *field.Path
	index  int
}

// path returns the path of the mount's name in the Kafka or the pool. It is built on demand, because most mounts have no finding.
func (m placedMount) path() *field.Path {
	return m.list.Index(m.index).Child("name")
}

// ofKafka is a Kafka with its templated volumes. The list is parsed once for all pools, and err is the error from parsing it.
type ofKafka struct {
	kafka *apiv1.Kafka
	list  templating.Applied
	err   error
}

func readKafka(kafka *apiv1.Kafka) ofKafka {
	k := ofKafka{kafka: kafka}
	k.list, k.err = templating.ForKafkaNode(kafka, nil)
	return k
}

// combine merges the volumes and mounts of a pool and its Kafka. With leaveOut, it skips them and marks the result as unreadable.
func combine(k ofKafka, pool *apiv1.KafkaNodePool, leaveOut bool) combination {
	kt, pt := k.kafka.Spec.Kafka.Template, pool.Spec.Template
	list, err := templating.ForKafkaNode(nil, pool)
	if list.Kind == "" {
		list, err = k.list, k.err
	}
	pod, podOfPool := templating.PodTemplate(kt, pt)
	c := combination{
		pool: pool, kafkaList: list.Kind == apiv1.KindKafka, kafkaPod: !podOfPool,
		names: map[string]bool{}, unreadable: err != nil || leaveOut, bySluice: k.kafka.HandedOver(),
	}
	if leaveOut {
		return c
	}
	if pod != nil {
		c.podWithoutList = len(list.Volumes) == 0
		for _, v := range pod.Volumes {
			c.names[v.Name] = true
		}
	}
	for _, v := range list.Volumes {
		c.names[v.Name] = true
	}
	kafkaContainer, containerOfPool := templating.KafkaContainer(kt, pt)
	c.place("kafkaContainer", kafkaContainer, containerOfPool)
	initContainer, initOfPool := templating.InitContainer(kt, pt)
	c.place("initContainer", initContainer, initOfPool)
	return c
}

func (c *combination) place(containerField string, t *apiv1.ContainerTemplate, ofPool bool) {
	if t == nil {
		return
	}
	path := field.NewPath("spec", "kafka", "template", containerField, "volumeMounts")
	if ofPool {
		path = field.NewPath("spec", "template", containerField, "volumeMounts")
	}
	c.mounts = slices.Grow(c.mounts, len(t.VolumeMounts))
	for i := range t.VolumeMounts {
		c.mounts = append(c.mounts, placedMount{name: t.VolumeMounts[i].Name, ofPool: ofPool, field: containerField, list: path, index: i})
	}
}
