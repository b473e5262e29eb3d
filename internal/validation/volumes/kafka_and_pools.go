package volumes

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
)

// A node pool's pods get their volumes and mounts partly from the pool and partly from its Kafka. This file merges the two, for
// the rules that need both resources. Most of these rules are about templated volumes, whose placeholders, such as {nodeId},
// are replaced for each node.

// kafkaWithPools is the input of the rules that check a Kafka's volumes together with its node pools.
type kafkaWithPools struct {
	parsedKafka
	// pools has one entry for each known pool that is not being deleted, sorted by the pool's name.
	pools   []poolVolumes
	related rule.Related
}

var kafkaRules = []rule.Rule[kafkaWithPools]{
	kafkaMountWithoutVolume,
	kafkaTemplatedVolumesUnused,
	kafkaInvalidAfterReplacement,
	kafkaTemplatedVolumePVCShared,
}

// maxVolumesAndMounts limits how many volumes and mounts are checked across all pools of a Kafka. Each pool may inherit all of
// the Kafka's volumes, so without a limit the work would grow as pools times volumes.
const maxVolumesAndMounts = 100_000

func newKafkaWithPools(kafka *apiv1.Kafka, related rule.Related) kafkaWithPools {
	in := kafkaWithPools{parsedKafka: parseKafka(kafka), related: related}
	for i := range related.Pools {
		if related.Pools[i].DeletionTimestamp == nil {
			in.pools = append(in.pools, poolVolumes{pool: &related.Pools[i]})
		}
	}
	slices.SortFunc(in.pools, func(a, b poolVolumes) int { return cmp.Compare(a.pool.Name, b.pool.Name) })
	var inheritedVolumes *poolVolumes // shared by all pools that only inherit the Kafka's volumes and mounts
	checkedCount := 0
	for i := range in.pools {
		pool, overLimit := in.pools[i].pool, checkedCount > maxVolumesAndMounts
		hasOwnTemplate := pool.Spec.Template != nil || pool.Annotations[apiv1.AnnotationPodTemplatedVolumes] != ""
		if inheritedVolumes != nil && !hasOwnTemplate && !overLimit {
			in.pools[i] = *inheritedVolumes
			in.pools[i].pool = pool
		} else {
			in.pools[i] = mergePoolVolumes(in.parsedKafka, pool, overLimit)
		}
		if !hasOwnTemplate && !overLimit {
			inheritedVolumes = &in.pools[i]
		}
		checkedCount += len(in.pools[i].volumeNames) + len(in.pools[i].mounts)
	}
	return in
}

// templatedListPath returns where the Kafka lists its templated volumes: in the field templatedVolumes, or else in an annotation.
func (in kafkaWithPools) templatedListPath() *field.Path {
	if len(templatedVolumesField(in.kafka.Spec.Kafka.Template)) == 0 {
		return annotationPath()
	}
	return field.NewPath("spec", "kafka", "template", "pod", "templatedVolumes")
}

func templatedVolumesField(t *apiv1.KafkaTemplate) []apiv1.TemplatedVolume {
	if t == nil || t.Pod == nil {
		return nil
	}
	return t.Pod.TemplatedVolumes
}

// poolWithKafka is the input of the rules that check a pool's volumes together with its Kafka. It is the zero value if the
// Kafka is unknown.
type poolWithKafka struct {
	parsedKafka
	poolVolumes
	related rule.Related
}

var poolRules = []rule.Rule[poolWithKafka]{
	poolMountWithoutVolume,
	poolTemplatedVolumesDropped,
	poolInvalidAfterReplacement,
	poolTemplatedVolumePVCShared,
}

func newPoolWithKafka(pool *apiv1.KafkaNodePool, related rule.Related) poolWithKafka {
	if related.Kafka == nil {
		return poolWithKafka{}
	}
	k := parseKafka(related.Kafka)
	return poolWithKafka{parsedKafka: k, poolVolumes: mergePoolVolumes(k, pool, false), related: related}
}

// poolVolumes has the volumes and mounts that one pool's pods get from the pool and its Kafka together.
type poolVolumes struct {
	pool *apiv1.KafkaNodePool
	// inheritsTemplatedVolumes reports that the pods get the Kafka's templated volumes, and not the pool's. inheritsPodTemplate
	// reports that the pool has no pod template of its own, so the Kafka's applies.
	inheritsTemplatedVolumes, inheritsPodTemplate bool
	// looksLikeDroppedField reports that the pods have a pod template, from the pool or the Kafka, but no templated volumes.
	// That is how a resource looks after the API server has dropped the field templatedVolumes, which the CRDs before Strimzi
	// 1.2 lack.
	looksLikeDroppedField bool
	// volumeNames has the names of all volumes of the pods, and mounts has the mounts of all their containers.
	volumeNames map[string]bool
	mounts      []poolMount
	// volumesUnknown is true if the annotation with the templated volumes cannot be parsed, or if maxVolumesAndMounts was
	// exceeded.
	volumesUnknown bool
	runBySluice    bool // the Kafka is handed over from Strimzi to Sluice, which runs these pods
}

// poolMount is a mount of a pool's pods, with its position in the resource that defines it: the pool if fromPool is true, and
// otherwise the Kafka.
type poolMount struct {
	name           string // the name of the mounted volume
	fromPool       bool
	containerField string // the container's field in the template, such as kafkaContainer
	listPath       *field.Path
	index          int
}

// path returns the path of the mount's name in the Kafka or the pool. It is built on demand, because most mounts have no finding.
func (m poolMount) path() *field.Path {
	return m.listPath.Index(m.index).Child("name")
}

// parsedKafka is a Kafka with its templated volumes, which are parsed once for all pools.
type parsedKafka struct {
	kafka     *apiv1.Kafka
	templated templating.VolumeList
	parseErr  error
}

func parseKafka(kafka *apiv1.Kafka) parsedKafka {
	k := parsedKafka{kafka: kafka}
	k.templated, k.parseErr = templating.ForKafkaNode(kafka, nil)
	return k
}

// mergePoolVolumes merges the volumes and mounts of a pool and its Kafka. If overLimit is true, it skips that work and sets
// volumesUnknown.
func mergePoolVolumes(k parsedKafka, pool *apiv1.KafkaNodePool, overLimit bool) poolVolumes {
	kafkaTemplate, poolTemplate := k.kafka.Spec.Kafka.Template, pool.Spec.Template
	volumeList, err := templating.ForKafkaNode(nil, pool)
	// volumeList.Kind is the kind of the resource that defines the templated volumes. It is empty if the pool does not override
	// the Kafka's templated volumes.
	if volumeList.Kind == "" {
		volumeList, err = k.templated, k.parseErr
	}
	pod, podFromPool := templating.PodTemplate(kafkaTemplate, poolTemplate)
	c := poolVolumes{
		pool: pool, inheritsTemplatedVolumes: volumeList.Kind == apiv1.KindKafka, inheritsPodTemplate: !podFromPool,
		volumeNames: map[string]bool{}, volumesUnknown: err != nil || overLimit, runBySluice: k.kafka.HandedOver(),
	}
	if overLimit {
		return c
	}
	if pod != nil {
		c.looksLikeDroppedField = len(volumeList.Volumes) == 0
		for _, v := range pod.Volumes {
			c.volumeNames[v.Name] = true
		}
	}
	for _, v := range volumeList.Volumes {
		c.volumeNames[v.Name] = true
	}
	kafkaContainer, containerFromPool := templating.KafkaContainer(kafkaTemplate, poolTemplate)
	c.addContainerMounts("kafkaContainer", kafkaContainer, containerFromPool)
	initContainer, initFromPool := templating.InitContainer(kafkaTemplate, poolTemplate)
	c.addContainerMounts("initContainer", initContainer, initFromPool)
	return c
}

func (c *poolVolumes) addContainerMounts(containerField string, t *apiv1.ContainerTemplate, fromPool bool) {
	if t == nil {
		return
	}
	path := field.NewPath("spec", "kafka", "template", containerField, "volumeMounts")
	if fromPool {
		path = field.NewPath("spec", "template", containerField, "volumeMounts")
	}
	c.mounts = slices.Grow(c.mounts, len(t.VolumeMounts))
	for i := range t.VolumeMounts {
		c.mounts = append(c.mounts, poolMount{name: t.VolumeMounts[i].Name, fromPool: fromPool,
			containerField: containerField, listPath: path, index: i})
	}
}
