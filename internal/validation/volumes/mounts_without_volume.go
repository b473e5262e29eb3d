package volumes

import (
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

var mountOfNoVolume = rule.Rule[pods]{
	Name:         "mount-of-no-volume",
	Summary:      "A container mounts a volume that does not exist, and Kubernetes would reject the pods.",
	Kinds:        []string{apiv1.KindKafkaNodePool, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2},
	StopsCluster: true,
	Check:        checkMountOfNoVolume,
}

// checkMountOfNoVolume refuses a mount whose volume does not exist. It applies only if no other object can add the volume
// (p.final). A pool without its own pod template inherits the Kafka's volumes, so the rule join-mount-of-no-volume checks such
// a pool together with its Kafka.
func checkMountOfNoVolume(p pods) []rule.Finding {
	if !p.final || p.listErr != nil {
		return nil
	}
	names, there := p.names(), ""
	var found []rule.Finding
	p.eachMount(func(m mount) {
		if m.Name != "" && (names[m.Name] || p.mayHave(m.Name)) {
			return
		}
		if there == "" {
			there = known(names)
		}
		found = append(found, rule.Finding{
			Severity: rule.Refuse, Path: m.child("name"), Element: m.element(), Value: m.Name,
			Message: fmt.Sprintf("there is no volume %s, and Kubernetes would reject the pods: add it to %s, or correct the name%s%s",
				words.Quote(m.Name), p.listPath, there, droppedFieldHint(len(p.list) > 0 || p.fromAnnotation || p.bySluice)),
		})
	})
	return found
}

// droppedFieldHint returns a hint for a user who did define the volume, but in a field that the API server dropped. Admission
// never sees templatedVolumes if the CRD lacks that field, and only clients that ask for strict validation, such as kubectl,
// get an error. The hint is empty if needless is true.
func droppedFieldHint(needless bool) string {
	if needless {
		return ""
	}
	return "; before Strimzi 1.2, the API server drops templatedVolumes, so put the list in the annotation " + apiv1.AnnotationPodTemplatedVolumes
}

// known lists the existing volume names in sorted order, to help a user who mistyped a name.
func known(names map[string]bool) string {
	if len(names) == 0 {
		return ""
	}
	return " (there are " + words.List(slices.Sorted(maps.Keys(names)), words.Few) + ")"
}

var templatedVolumeRemoved = rule.Rule[pods]{
	Name:    "templated-volume-removed",
	Summary: "A templated volume is removed while a container still mounts it.",
	Kinds:   []string{apiv1.KindKafka},
	Needs:   rule.NeedsOldObject,
	Check:   checkTemplatedVolumeRemoved,
}

// checkTemplatedVolumeRemoved refuses to remove a Kafka's templated volume while the same Kafka still mounts it. A new mount may
// be waiting for a pool that defines its volume, but a leftover mount is certainly a mistake.
func checkTemplatedVolumeRemoved(p pods) []rule.Finding {
	if p.before == nil || p.before.err != nil || p.listErr != nil {
		return nil
	}
	names := p.names()
	gone := map[string]bool{}
	for _, v := range p.before.list.Volumes {
		if !names[v.Name] && !p.mayHave(v.Name) {
			gone[v.Name] = true
		}
	}
	var found []rule.Finding
	p.eachMount(func(m mount) {
		if gone[m.Name] {
			found = append(found, rule.Finding{
				Severity: rule.Refuse, Path: m.child("name"), Element: m.element(), Value: m.Name,
				Message: fmt.Sprintf("this update removes the templated volume %s, which is still mounted here: remove the mount too", words.Quote(m.Name)),
			})
		}
	})
	return found
}

var kafkaMountOfNoVolume = rule.Rule[kafkaJoin]{
	Name:         "join-mount-of-no-volume",
	Summary:      "A container mounts a volume that neither the node pool nor its Kafka defines.",
	StopsCluster: true,
	Check:        checkKafkaMountOfNoVolume,
}

// checkKafkaMountOfNoVolume reports a mount once, for the first pool that lacks its
// volume.
func checkKafkaMountOfNoVolume(j kafkaJoin) []rule.Finding {
	var found []rule.Finding
	reported := map[string]bool{}
	for _, c := range j.all {
		for _, m := range c.dangling() {
			at, element := m.path(), m.field+"/"+m.name
			message := fmt.Sprintf("the pods of pool %s have no volume named %s: add it to their pod template, or correct the name",
				c.pool.Name, words.Quote(m.name))
			if m.ofPool {
				at, element = field.NewPath("spec", "kafka", "template", "pod"), c.pool.Name+"/"+element
				message = fmt.Sprintf("pool %s mounts %s in %s, and there is no volume with that name here: add it, or remove the mount",
					c.pool.Name, words.Quote(m.name), m.path())
			}
			if reported[element] {
				continue
			}
			reported[element] = true
			found = append(found, rule.Finding{Severity: rule.Refuse, Joining: true, Path: at, Element: element, Value: m.name, Message: message + c.droppedFieldHint()})
		}
	}
	return found
}

var poolMountOfNoVolume = rule.Rule[poolJoin]{
	Name:  "join-mount-of-no-volume",
	Check: checkPoolMountOfNoVolume,
}

func checkPoolMountOfNoVolume(j poolJoin) []rule.Finding {
	var found []rule.Finding
	for _, m := range j.dangling() {
		f := rule.Finding{
			Severity: rule.Refuse, Joining: true, Path: m.path(), Element: m.field + "/" + m.name, Value: m.name,
			Message: fmt.Sprintf("neither this pool nor Kafka %s has a volume named %s: add it to a pod template, or correct the name",
				j.kafka.Name, words.Quote(m.name)),
		}
		if !m.ofPool {
			f.Path = field.NewPath("spec", "template", "pod")
			f.Message = fmt.Sprintf("Kafka %s mounts %s in %s, and this pool has no volume with that name: add it here, "+
				"or give the pool a %s of its own", j.kafka.Name, words.Quote(m.name), m.path(), m.field)
		}
		f.Message += j.droppedFieldHint()
		found = append(found, f)
	}
	return found
}

// droppedFieldHint returns the hint about a dropped templatedVolumes field only if Strimzi runs the pods, and they have a pod
// template without templated volumes. When the API server drops the field, it leaves the pod template behind, so nothing was
// dropped if there is no pod template.
func (c combination) droppedFieldHint() string {
	return droppedFieldHint(!c.podWithoutList || c.bySluice)
}

// dangling returns the mounts of the pool's pods whose volume does not exist. It skips the pool's own mounts if the pool also
// has its own pod template, because the rule mount-of-no-volume checks those without the Kafka.
func (c combination) dangling() []placedMount {
	if c.unreadable {
		return nil
	}
	var list []placedMount
	for _, m := range c.mounts {
		if m.ofPool && !c.kafkaPod || c.names[m.name] || reservedKafka.has(m.name) || c.bySluice && ofSluice(m.name) {
			continue
		}
		list = append(list, m)
	}
	return list
}
