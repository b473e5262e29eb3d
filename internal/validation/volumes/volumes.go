// Package volumes has the rules for the volumes and mounts in the pod templates of Kafkas, KafkaNodePools, KafkaConnects and
// KafkaMirrorMaker2s. Most rules are about templated volumes, whose sources contain the placeholders {nodeId} or {nodePodName},
// so that each node gets its own Secret, ConfigMap or PVC.
package volumes

import (
	"embed"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
)

// pods is the input of templateRules: one object's pod template, and the containers that mount its volumes. It has the same form
// for all four kinds.
type pods struct {
	kind string
	base *field.Path // the path of the template with the pod and the containers
	pod  *apiv1.PodTemplate

	containers []container
	// elsewhere has the names of the volumes that containers in related objects mount, such as a pool's containers for a Kafka.
	elsewhere map[string]bool

	// list has the templated volumes, and listPath is where they are written: in the field templatedVolumes or, if
	// fromAnnotation is true, in the annotation sluice.dev/pod-templated-volumes. unusedAnnotation reports that both are set,
	// so the annotation is ignored. listErr is the error from parsing the annotation.
	list             []apiv1.TemplatedVolume
	listPath         *field.Path
	fromAnnotation   bool
	unusedAnnotation bool
	annotation       string       // the annotation's unparsed value
	texts            []sourceText // the names, keys and paths in list
	listErr          error

	secrets   map[string]bool // volumes that the operator may create for the object's Secrets
	misplaced []*field.Path   // templatedVolumes in pod templates that do not support them, such as Cruise Control's
	final     bool            // no other object can add the volumes of these pods
	bySluice  bool            // Sluice runs these pods
	nodes     []templating.Node
	count     int64    // the number of nodes, if this object alone decides it
	before    *ofKafka // the old Kafka in an update; nil for other kinds
}

// container has the mounts that a template defines for one container.
type container struct {
	name   string // the container's field in the template
	path   *field.Path
	mounts []corev1.VolumeMount
}

// templateRules validate the pod template of every kind. They first check that the list of templated volumes can be parsed,
// then each volume, and then all volumes together.
var templateRules = []rule.Rule[pods]{
	templatedVolumesMisplaced,
	templatedVolumesUnreadable,
	templatedVolumesAnnotationUnused,
	volumeNameIllegal,
	volumeNameDuplicate,
	volumeNameReserved,
	templatedVolumeSource,
	templatedVolumePlaceholder,
	volumePlaceholderLiteral,
	templatedVolumeExpansion,
	templatedVolumeItemsCollide,
	templatedVolumeClaimShared,
	templatedVolumeUnmounted,
	mountPlaceholder,
	mountPath,
	mountPathDuplicate,
	mountOfNoVolume,
	templatedVolumeRemoved,
}

//go:embed examples
var examples embed.FS

// CheckKafka returns the findings for the volumes of a Kafka, alone and together with
// its pools; old is nil on creation.
func CheckKafka(kafka, old *apiv1.Kafka, related rule.Related) []rule.Finding {
	return append(rule.Run(templateRules, podsOfKafka(kafka, old, related)), rule.Run(kafkaRules, joinOfKafka(kafka, related))...)
}

// CheckPool returns the findings for the volumes of a node pool, alone and together
// with its Kafka.
func CheckPool(pool *apiv1.KafkaNodePool, related rule.Related) []rule.Finding {
	return append(rule.Run(templateRules, podsOfPool(pool, related)), rule.Run(poolRules, joinOfPool(pool, related))...)
}

// Rules describes the rules of this package.
func Rules() []rule.Description {
	return slices.Concat(
		rule.Describe(templateRules, examples, apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2),
		rule.Describe(kafkaRules, examples, apiv1.KindKafka),
		rule.Describe(poolRules, examples, apiv1.KindKafkaNodePool),
	)
}

// withList returns p with the object's templated volumes, which it reads from the pod template's field templatedVolumes, or
// else from the annotation sluice.dev/pod-templated-volumes.
func (p pods) withList(annotations map[string]string) pods {
	var given []apiv1.TemplatedVolume
	if p.pod != nil {
		given = p.pod.TemplatedVolumes
	}
	text, there := annotations[apiv1.AnnotationPodTemplatedVolumes]
	p.list, p.fromAnnotation, p.listErr = templating.List(given, text)
	p.listPath = p.base.Child("pod", "templatedVolumes")
	if p.fromAnnotation {
		p.listPath = annotationPath()
	}
	p.annotation, p.unusedAnnotation = text, there && len(given) > 0
	p.texts = textsOf(p.list, p.listPath)
	return p
}

func annotationPath() *field.Path {
	return rule.AnnotationPath(apiv1.AnnotationPodTemplatedVolumes)
}

func (p pods) volumes() []apiv1.AdditionalVolume {
	if p.pod == nil {
		return nil
	}
	return p.pod.Volumes
}

// names returns the names of the volumes that the object itself has.
func (p pods) names() map[string]bool {
	names := make(map[string]bool, len(p.volumes())+len(p.list))
	for i := range p.volumes() {
		names[p.pod.Volumes[i].Name] = true
	}
	for i := range p.list {
		names[p.list[i].Name] = true
	}
	return names
}

func podsOfKafka(kafka, old *apiv1.Kafka, related rule.Related) pods {
	p := pods{
		kind: apiv1.KindKafka, base: field.NewPath("spec", "kafka", "template"),
		bySluice:  kafka.HandedOver(),
		nodes:     sampleNodeOfKafka(kafka),
		misplaced: misplacedInKafka(kafka),
		elsewhere: map[string]bool{},
	}
	p = p.withKafkaTemplate(kafka.Spec.Kafka.Template).withList(kafka.Annotations)
	for i := range related.Pools {
		for _, c := range kafkaContainers(p.base, related.Pools[i].Spec.Template) {
			addMounts(p.elsewhere, c.mounts)
		}
	}
	if old != nil {
		before := readKafka(old)
		p.before = &before
	}
	return p
}

// sampleNodeOfKafka returns a sample node for a Kafka whose pools are unknown. Its pod name is the shortest that any pool can produce.
func sampleNodeOfKafka(kafka *apiv1.Kafka) []templating.Node {
	return []templating.Node{{ID: 0, PodName: kafka.Name + "-a-0"}}
}

func misplacedInKafka(kafka *apiv1.Kafka) []*field.Path {
	var paths []*field.Path
	other := func(component string, t *apiv1.OtherTemplate) {
		if t != nil {
			paths = append(paths, misplaced(field.NewPath("spec", component, "template", "pod"), t.Pod)...)
		}
	}
	if c := kafka.Spec.EntityOperator; c != nil {
		other("entityOperator", c.Template)
	}
	if c := kafka.Spec.CruiseControl; c != nil {
		other("cruiseControl", c.Template)
	}
	if c := kafka.Spec.KafkaExporter; c != nil {
		other("kafkaExporter", c.Template)
	}
	return paths
}

func misplaced(path *field.Path, t *apiv1.OtherPodTemplate) []*field.Path {
	if t == nil || t.TemplatedVolumes == nil {
		return nil
	}
	return []*field.Path{path.Child("templatedVolumes")}
}

func podsOfPool(pool *apiv1.KafkaNodePool, related rule.Related) pods {
	p := pods{
		kind: apiv1.KindKafkaNodePool, base: field.NewPath("spec", "template"),
		bySluice:  related.Kafka.HandedOver(),
		nodes:     poolNodes(pool, related),
		count:     poolCount(pool),
		elsewhere: map[string]bool{},
	}
	p = p.withKafkaTemplate(pool.Spec.Template).withList(pool.Annotations)
	p.final = p.pod != nil
	if related.Kafka != nil {
		own := map[string]bool{}
		for _, c := range p.containers {
			own[c.name] = true
		}
		for _, c := range kafkaContainers(p.base, related.Kafka.Spec.Kafka.Template) {
			if !own[c.name] {
				addMounts(p.elsewhere, c.mounts)
			}
		}
	}
	return p
}

func poolCount(pool *apiv1.KafkaNodePool) int64 {
	count := int64(len(pool.Status.NodeIDs))
	if pool.Spec.Replicas != nil {
		count = max(count, *pool.Spec.Replicas)
	}
	return count
}

func (p pods) withKafkaTemplate(t *apiv1.KafkaTemplate) pods {
	if t != nil {
		p.pod = t.Pod
	}
	p.containers = kafkaContainers(p.base, t)
	return p
}

func kafkaContainers(base *field.Path, t *apiv1.KafkaTemplate) []container {
	if t == nil {
		return nil
	}
	return containers(base, named{"kafkaContainer", t.KafkaContainer}, named{"initContainer", t.InitContainer})
}

// named is a container's template with the name of its field.
type named struct {
	field    string
	template *apiv1.ContainerTemplate
}

func containers(base *field.Path, all ...named) []container {
	var list []container
	for _, n := range all {
		if n.template != nil {
			list = append(list, container{name: n.field, path: base.Child(n.field, "volumeMounts"), mounts: n.template.VolumeMounts})
		}
	}
	return list
}

func addMounts(names map[string]bool, mounts []corev1.VolumeMount) {
	for _, m := range mounts {
		names[m.Name] = true
	}
}
