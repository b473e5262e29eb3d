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

var mountWithoutVolume = rule.Rule[podTemplate]{
	Name:             "mount-of-no-volume",
	Summary:          "A container mounts a volume that does not exist, and Kubernetes would reject the pods.",
	Kinds:            []string{apiv1.KindKafkaNodePool, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2},
	BlocksPodUpdates: true,
	Check:            checkMountWithoutVolume,
}

// checkMountWithoutVolume refuses a mount whose volume does not exist. It checks only a resource that defines all volumes of its
// pods. A pool without its own pod template inherits the Kafka's volumes, so the rule join-mount-of-no-volume checks such a
// pool together with its Kafka.
func checkMountWithoutVolume(p podTemplate) []rule.Finding {
	if !p.definesAllVolumes || p.parseErr != nil {
		return nil
	}
	names, existingNamesHint := p.volumeNames(), ""
	var found []rule.Finding
	p.eachMount(func(m mount) {
		if m.Name != "" && (names[m.Name] || p.operatorMayAdd(m.Name)) {
			return
		}
		if existingNamesHint == "" {
			existingNamesHint = describeExistingVolumes(names)
		}
		found = append(found, rule.Finding{
			Severity: rule.Refuse, Path: m.pathOfField("name"), DedupKey: m.findingElement(), Value: m.Name,
			Message: fmt.Sprintf("there is no volume %s, and Kubernetes would reject the pods: add it to %s, or correct the name%s%s",
				words.Quote(m.Name), p.templatedListPath, existingNamesHint,
				// This hint is left out if templated volumes or their annotation exist, or if Sluice runs the pods.
				droppedFieldHintUnless(len(p.templated) > 0 || p.fromAnnotation || p.runBySluice)),
		})
	})
	return found
}

// droppedFieldHintUnless returns a hint for a user who may have defined the volume in the field templatedVolumes, which the
// CRDs before Strimzi 1.2 lack. The API server drops the unknown field before admission sees it. Only clients that ask for
// strict validation, such as kubectl, get an error. If the caller has ruled out a dropped field, the result is "".
func droppedFieldHintUnless(ruledOut bool) string {
	if ruledOut {
		return ""
	}
	return "; before Strimzi 1.2, the API server drops templatedVolumes, so put the list in the annotation " + apiv1.AnnotationPodTemplatedVolumes
}

// describeExistingVolumes lists the existing volume names in sorted order, to help a user who mistyped a name.
func describeExistingVolumes(names map[string]bool) string {
	if len(names) == 0 {
		return ""
	}
	return " (there are " + words.List(slices.Sorted(maps.Keys(names)), words.DefaultListLimit) + ")"
}

var templatedVolumeRemoved = rule.Rule[podTemplate]{
	Name:    "templated-volume-removed",
	Summary: "A templated volume is removed while a container still mounts it.",
	Kinds:   []string{apiv1.KindKafka},
	Needs:   rule.NeedsOldObject,
	Check:   checkTemplatedVolumeRemoved,
}

// checkTemplatedVolumeRemoved refuses to remove a Kafka's templated volume while the same Kafka still mounts it. In general a
// Kafka may mount a volume that it does not define, because a pool that is applied later can define the volume. But a mount
// that is left over from a removed volume is most likely a mistake, and Strimzi would restart pods with it.
func checkTemplatedVolumeRemoved(p podTemplate) []rule.Finding {
	if p.oldKafka == nil || p.oldKafka.parseErr != nil || p.parseErr != nil {
		return nil
	}
	names := p.volumeNames()
	removedNames := map[string]bool{}
	for _, v := range p.oldKafka.templated.Volumes {
		if !names[v.Name] && !p.operatorMayAdd(v.Name) {
			removedNames[v.Name] = true
		}
	}
	var found []rule.Finding
	p.eachMount(func(m mount) {
		if removedNames[m.Name] {
			found = append(found, rule.Finding{
				Severity: rule.Refuse, Path: m.pathOfField("name"), DedupKey: m.findingElement(), Value: m.Name, DependsOnOtherObject: p.runBySluice,
				Message: fmt.Sprintf("this update removes the templated volume %s, which is still mounted here: remove the mount too", words.Quote(m.Name)),
			})
		}
	})
	return found
}

var kafkaMountWithoutVolume = rule.Rule[kafkaWithPools]{
	Name:             "join-mount-of-no-volume",
	Summary:          "A container mounts a volume that neither the node pool nor its Kafka defines. Beside Strimzi, add a volume before its mount, and remove it afterward.",
	BlocksPodUpdates: true,
	Check:            checkKafkaMountWithoutVolume,
}

// checkKafkaMountWithoutVolume reports a mount once, for the first pool that lacks its
// volume.
func checkKafkaMountWithoutVolume(in kafkaWithPools) []rule.Finding {
	var found []rule.Finding
	reported := map[string]bool{}
	for _, c := range in.pools {
		for _, m := range c.mountsWithoutVolume() {
			at, element := m.path(), m.containerField+"/"+m.name
			message := fmt.Sprintf("the pods of pool %s have no volume named %s: add it to their pod template, or correct the name",
				c.pool.Name, words.Quote(m.name))
			if m.fromPool {
				at, element = field.NewPath("spec", "kafka", "template", "pod"), c.pool.Name+"/"+element
				message = fmt.Sprintf("pool %s mounts %s in %s, and there is no volume with that name here: add it, or remove the mount",
					c.pool.Name, words.Quote(m.name), m.path())
			}
			if reported[element] {
				continue
			}
			reported[element] = true
			found = append(found, rule.Finding{Severity: rule.Refuse, DependsOnOtherObject: true, Path: at, DedupKey: element, Value: m.name, Message: message + c.hintIfFieldMayBeDropped()})
		}
	}
	return found
}

var poolMountWithoutVolume = rule.Rule[poolWithKafka]{
	Name:  "join-mount-of-no-volume",
	Check: checkPoolMountWithoutVolume,
}

func checkPoolMountWithoutVolume(in poolWithKafka) []rule.Finding {
	var found []rule.Finding
	for _, m := range in.mountsWithoutVolume() {
		f := rule.Finding{
			Severity: rule.Refuse, DependsOnOtherObject: true, Path: m.path(), DedupKey: m.containerField + "/" + m.name, Value: m.name,
			Message: fmt.Sprintf("neither this pool nor Kafka %s has a volume named %s: add it to a pod template, or correct the name",
				in.kafka.Name, words.Quote(m.name)),
		}
		if !m.fromPool {
			f.Path = field.NewPath("spec", "template", "pod")
			f.Message = fmt.Sprintf("Kafka %s mounts %s in %s, and this pool has no volume with that name: add it here, "+
				"or give the pool a %s of its own", in.kafka.Name, words.Quote(m.name), m.path(), m.containerField)
		}
		f.Message += in.hintIfFieldMayBeDropped()
		found = append(found, f)
	}
	return found
}

// hintIfFieldMayBeDropped returns the hint about a dropped templatedVolumes field, or "". After the API server has dropped the
// field, the pods have a pod template but no templated volumes (looksLikeDroppedField). The hint is left out if the pods look
// different, or if Sluice runs them.
func (c poolVolumes) hintIfFieldMayBeDropped() string {
	return droppedFieldHintUnless(!c.looksLikeDroppedField || c.runBySluice)
}

// mountsWithoutVolume returns the mounts of the pool's pods whose volume does not exist. It skips the pool's own mounts if the
// pool also has its own pod template, because the rule mount-of-no-volume checks those without the Kafka.
func (c poolVolumes) mountsWithoutVolume() []poolMount {
	if c.volumesUnknown {
		return nil
	}
	var list []poolMount
	for _, m := range c.mounts {
		if m.fromPool && !c.inheritsPodTemplate || c.volumeNames[m.name] ||
			reservedKafkaVolumeNames.contains(m.name) || c.runBySluice && hasSluicePrefix(m.name) {
			continue
		}
		list = append(list, m)
	}
	return list
}
