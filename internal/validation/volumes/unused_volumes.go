package volumes

import (
	"fmt"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

var templatedVolumeUnmounted = rule.Rule[pods]{
	Name:    "templated-volume-unmounted",
	Summary: "No container mounts the templated volume.",
	Check:   checkTemplatedVolumeUnmounted,
}

func checkTemplatedVolumeUnmounted(p pods) []rule.Finding {
	mounted := map[string]bool{}
	for _, c := range p.containers {
		addMounts(mounted, c.mounts)
	}
	var found []rule.Finding
	for i, v := range p.list {
		if v.Name == "" || mounted[v.Name] || p.elsewhere[v.Name] {
			continue
		}
		found = append(found, rule.Finding{
			Path: p.listPath.Index(i).Child("name"), Element: v.Name, Value: v.Name,
			Message: fmt.Sprintf("no container mounts %s: add it to the volumeMounts of a container's template, or remove it", v.Name),
		})
	}
	return found
}

var kafkaTemplatedVolumesUnused = rule.Rule[kafkaJoin]{
	Name:    "join-templated-volumes-unused",
	Summary: "No pod gets the Kafka's templated volumes, because every node pool has its own pod template.",
	Check:   checkKafkaTemplatedVolumesUnused,
}

func checkKafkaTemplatedVolumesUnused(j kafkaJoin) []rule.Finding {
	if len(j.all) == 0 || len(j.list.Volumes) == 0 {
		return nil
	}
	for _, c := range j.all {
		if c.kafkaList {
			return nil
		}
	}
	return []rule.Finding{{
		Joining: true, Path: j.listPath(), Value: "unused",
		Message: "no node gets these volumes, because every node pool has its own pod template, which replaces the Kafka's: " +
			"move them to the node pools",
	}}
}

var poolTemplatedVolumesDropped = rule.Rule[poolJoin]{
	Name:    "join-templated-volumes-dropped",
	Summary: "The pool's pod template replaces the Kafka's, so the Kafka's templated volumes are missing from the pool's pods.",
	Check:   checkPoolTemplatedVolumesDropped,
}

func checkPoolTemplatedVolumesDropped(j poolJoin) []rule.Finding {
	if j.kafka == nil || j.kafkaList || j.unreadable || j.err != nil {
		return nil
	}
	var dropped []string
	for _, v := range j.list.Volumes {
		if !j.names[v.Name] {
			dropped = append(dropped, v.Name)
		}
	}
	if len(dropped) == 0 {
		return nil
	}
	return []rule.Finding{{
		Joining: true, Path: field.NewPath("spec", "template", "pod"), Value: words.List(dropped, words.Few),
		Message: fmt.Sprintf("the pool's own list replaces the list of Kafka %s, so its nodes do not get %s: add what they need here",
			j.kafka.Name, words.List(dropped, words.Few)),
	}}
}
