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

// podTemplate is the input of templateRules: the volumes and container mounts that one resource defines for its pods. It has
// the same form for a Kafka, KafkaNodePool, KafkaConnect and KafkaMirrorMaker2.
type podTemplate struct {
	kind         string
	templatePath *field.Path // such as spec.kafka.template
	pod          *apiv1.PodTemplate

	containers []container
	// mountedElsewhere has the names of the volumes that a related resource mounts. For a Kafka, these are the mounts of its
	// pools.
	mountedElsewhere map[string]bool

	// templated has the templated volumes. They come from the field templatedVolumes or, if fromAnnotation is true, from the
	// annotation sluice.dev/pod-templated-volumes. templatedListPath is the path of that field or annotation.
	templated         []apiv1.TemplatedVolume
	templatedListPath *field.Path
	fromAnnotation    bool
	annotationIgnored bool           // both the field and the annotation are set, and the field wins
	rawAnnotation     string         // the annotation's unparsed value
	volumeStrings     []volumeString // the names, keys and paths in the templated volumes
	parseErr          error          // the error from parsing the annotation

	secretVolumes     map[string]bool   // volumes that the operator may create for the object's Secrets
	unsupportedFields []*field.Path     // templatedVolumes in pod templates that do not support them, such as Cruise Control's
	definesAllVolumes bool              // the pods get no volumes from another resource
	runBySluice       bool              // the Kafka is handed over from Strimzi to Sluice, which runs these pods
	nodes             []templating.Node // the nodes for which placeholders are replaced and checked
	nodeCount         int64             // the number of nodes; 0 for a Kafka, whose pools decide it
	oldKafka          *parsedKafka      // the old Kafka in an update; nil for other kinds
}

// container has the mounts that a template defines for one container.
type container struct {
	name   string // the container's field in the template
	path   *field.Path
	mounts []corev1.VolumeMount
}

// templateRules validate the pod template of every kind. They first check that the list of templated volumes can be parsed,
// then each volume, and then all volumes together.
var templateRules = []rule.Rule[podTemplate]{
	templatedVolumesMisplaced,
	templatedVolumesUnreadable,
	templatedVolumesAnnotationUnused,
	volumeNameIllegal,
	volumeNameDuplicate,
	volumeNameReserved,
	templatedVolumeSource,
	templatedVolumePlaceholder,
	placeholderInPlainVolume,
	invalidAfterReplacement,
	templatedVolumeItemsCollide,
	templatedVolumePVCShared,
	templatedVolumeUnmounted,
	mountPlaceholder,
	mountPath,
	mountPathDuplicate,
	mountWithoutVolume,
	templatedVolumeRemoved,
}

//go:embed examples
var examples embed.FS

// CheckKafka returns the findings for the volumes of a Kafka, alone and together with
// its pools; old is nil on creation.
func CheckKafka(kafka, old *apiv1.Kafka, related rule.Related) []rule.Finding {
	return append(rule.Run(templateRules, templateOfKafka(kafka, old, related)),
		harmfulUnderStrimzi(rule.Run(kafkaRules, newKafkaWithPools(kafka, related)), kafka)...)
}

// CheckPool returns the findings for the volumes of a node pool, alone and together
// with its Kafka.
func CheckPool(pool *apiv1.KafkaNodePool, related rule.Related) []rule.Finding {
	return append(rule.Run(templateRules, templateOfPool(pool, related)),
		harmfulUnderStrimzi(rule.Run(poolRules, newPoolWithKafka(pool, related)), related.Kafka)...)
}

// harmfulUnderStrimzi marks findings about pods that Kubernetes would reject. Strimzi deletes a running pod before it learns
// that the new pod is invalid, whereas Sluice changes no pod while such a fault exists.
func harmfulUnderStrimzi(found []rule.Finding, kafka *apiv1.Kafka) []rule.Finding {
	for i := range found {
		found[i].HarmsAtOnce = !kafka.HandedOver()
	}
	return found
}

// Rules describes the rules of this package.
func Rules() []rule.Description {
	return slices.Concat(
		rule.Describe(templateRules, examples, apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2),
		rule.Describe(kafkaRules, examples, apiv1.KindKafka),
		rule.Describe(poolRules, examples, apiv1.KindKafkaNodePool),
	)
}

// withTemplatedVolumes returns p with the object's templated volumes, which it reads from the pod template's field
// templatedVolumes, or else from the annotation sluice.dev/pod-templated-volumes.
func (p podTemplate) withTemplatedVolumes(annotations map[string]string) podTemplate {
	var volumesInField []apiv1.TemplatedVolume
	if p.pod != nil {
		volumesInField = p.pod.TemplatedVolumes
	}
	text, hasAnnotation := annotations[apiv1.AnnotationPodTemplatedVolumes]
	p.templated, p.fromAnnotation, p.parseErr = templating.FromFieldOrAnnotation(volumesInField, text)
	p.templatedListPath = p.templatePath.Child("pod", "templatedVolumes")
	if p.fromAnnotation {
		p.templatedListPath = annotationPath()
	}
	p.rawAnnotation, p.annotationIgnored = text, hasAnnotation && len(volumesInField) > 0
	p.volumeStrings = volumeStringsOf(p.templated, p.templatedListPath)
	return p
}

func annotationPath() *field.Path {
	return rule.AnnotationPath(apiv1.AnnotationPodTemplatedVolumes)
}

func (p podTemplate) plainVolumes() []apiv1.AdditionalVolume {
	if p.pod == nil {
		return nil
	}
	return p.pod.Volumes
}

// volumeNames returns the names of the volumes that the object itself has.
func (p podTemplate) volumeNames() map[string]bool {
	names := make(map[string]bool, len(p.plainVolumes())+len(p.templated))
	for i := range p.plainVolumes() {
		names[p.pod.Volumes[i].Name] = true
	}
	for i := range p.templated {
		names[p.templated[i].Name] = true
	}
	return names
}

func templateOfKafka(kafka, old *apiv1.Kafka, related rule.Related) podTemplate {
	p := podTemplate{
		kind: apiv1.KindKafka, templatePath: field.NewPath("spec", "kafka", "template"),
		runBySluice:       kafka.HandedOver(),
		nodes:             sampleNodeOfKafka(kafka),
		unsupportedFields: unsupportedTemplatedVolumesInKafka(kafka),
		mountedElsewhere:  map[string]bool{},
	}
	p = p.withKafkaTemplate(kafka.Spec.Kafka.Template).withTemplatedVolumes(kafka.Annotations)
	for i := range related.Pools {
		for _, c := range kafkaContainers(p.templatePath, related.Pools[i].Spec.Template) {
			addMountedNames(p.mountedElsewhere, c.mounts)
		}
	}
	// A volume can move to pools with their own templated volumes. join-mount-of-no-volume then checks each pool.
	if old != nil && !slices.ContainsFunc(related.Pools, func(pool apiv1.KafkaNodePool) bool {
		own, _ := templating.ForKafkaNode(nil, &pool)
		return len(own.Volumes) > 0
	}) {
		oldKafka := parseKafka(old)
		p.oldKafka = &oldKafka
	}
	return p
}

// sampleNodeOfKafka returns a sample node for a Kafka whose pools are unknown. Its pod name is the shortest that any pool can
// produce.
func sampleNodeOfKafka(kafka *apiv1.Kafka) []templating.Node {
	return []templating.Node{{ID: 0, PodName: kafka.Name + "-a-0"}}
}

// unsupportedTemplatedVolumesInKafka returns the paths of the templatedVolumes fields in components that do not support them.
func unsupportedTemplatedVolumesInKafka(kafka *apiv1.Kafka) []*field.Path {
	var paths []*field.Path
	addComponent := func(component string, t *apiv1.OtherTemplate) {
		if t != nil {
			paths = append(paths, unsupportedTemplatedVolumesInPod(field.NewPath("spec", component, "template", "pod"), t.Pod)...)
		}
	}
	if c := kafka.Spec.EntityOperator; c != nil {
		addComponent("entityOperator", c.Template)
	}
	if c := kafka.Spec.CruiseControl; c != nil {
		addComponent("cruiseControl", c.Template)
	}
	if c := kafka.Spec.KafkaExporter; c != nil {
		addComponent("kafkaExporter", c.Template)
	}
	return paths
}

func unsupportedTemplatedVolumesInPod(path *field.Path, t *apiv1.OtherPodTemplate) []*field.Path {
	if t == nil || t.TemplatedVolumes == nil {
		return nil
	}
	return []*field.Path{path.Child("templatedVolumes")}
}

func templateOfPool(pool *apiv1.KafkaNodePool, related rule.Related) podTemplate {
	p := podTemplate{
		kind: apiv1.KindKafkaNodePool, templatePath: field.NewPath("spec", "template"),
		runBySluice:      related.Kafka.HandedOver(),
		nodes:            poolNodes(pool, related),
		nodeCount:        poolNodeCount(pool),
		mountedElsewhere: map[string]bool{},
	}
	p = p.withKafkaTemplate(pool.Spec.Template).withTemplatedVolumes(pool.Annotations)
	p.definesAllVolumes = p.pod != nil
	if related.Kafka != nil {
		// A pool inherits each container template that it does not define itself, so the Kafka's mounts in those containers
		// apply.
		ownContainers := map[string]bool{}
		for _, c := range p.containers {
			ownContainers[c.name] = true
		}
		for _, c := range kafkaContainers(p.templatePath, related.Kafka.Spec.Kafka.Template) {
			if !ownContainers[c.name] {
				addMountedNames(p.mountedElsewhere, c.mounts)
			}
		}
	}
	return p
}

func poolNodeCount(pool *apiv1.KafkaNodePool) int64 {
	count := int64(len(pool.Status.NodeIDs))
	if pool.Spec.Replicas != nil {
		count = max(count, *pool.Spec.Replicas)
	}
	return count
}

func (p podTemplate) withKafkaTemplate(t *apiv1.KafkaTemplate) podTemplate {
	if t != nil {
		p.pod = t.Pod
	}
	p.containers = kafkaContainers(p.templatePath, t)
	return p
}

func kafkaContainers(base *field.Path, t *apiv1.KafkaTemplate) []container {
	if t == nil {
		return nil
	}
	return containersOf(base,
		namedContainerTemplate{"kafkaContainer", t.KafkaContainer}, namedContainerTemplate{"initContainer", t.InitContainer})
}

// namedContainerTemplate is a container's template with the name of its field.
type namedContainerTemplate struct {
	field    string
	template *apiv1.ContainerTemplate
}

func containersOf(base *field.Path, templates ...namedContainerTemplate) []container {
	var list []container
	for _, n := range templates {
		if n.template != nil {
			list = append(list, container{name: n.field, path: base.Child(n.field, "volumeMounts"), mounts: n.template.VolumeMounts})
		}
	}
	return list
}

func addMountedNames(names map[string]bool, mounts []corev1.VolumeMount) {
	for _, m := range mounts {
		names[m.Name] = true
	}
}
