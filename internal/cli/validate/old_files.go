package validate

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// pair gives each manifest the object that it updates: one of the old files, or
// a live one where no old files are given. Of alternatives it is the one in the
// file of the same relative name.
func pair(manifests []*manifest, olds []content, live liveContent, haveOld bool) {
	byKey := map[key][]*manifest{}
	for _, c := range olds {
		for _, m := range c.manifests {
			byKey[m.key] = append(byKey[m.key], m)
		}
	}
	if !haveOld {
		for _, m := range live.manifests {
			byKey[m.key] = append(byKey[m.key], m)
		}
	}
	for _, m := range manifests {
		candidates := byKey[m.key]
		if len(candidates) > 1 {
			candidates = slices.DeleteFunc(slices.Clone(candidates), func(c *manifest) bool { return c.relative != m.relative })
		}
		if len(candidates) == 1 {
			m.unknown.old = candidates[0].unknown.object
		}
		switch {
		case m.object == nil:
		case len(candidates) == 1 && candidates[0].object != nil:
			m.old = candidates[0].object
			keepObserved(m.object, m.old)
		case len(candidates) != 1:
			m.oldUnsettled = len(byKey[m.key]) > 0
			forget(m.object)
		}
	}
}

// keepObserved gives an update the status and the generation of what it updates:
// the API server takes neither from the user.
func keepObserved(object, old metav1.Object) {
	object.SetGeneration(old.GetGeneration())
	switch o := object.(type) {
	case *apiv1.Kafka:
		o.Status = old.(*apiv1.Kafka).Status
	case *apiv1.KafkaNodePool:
		o.Status = old.(*apiv1.KafkaNodePool).Status
	case *apiv1.KafkaTopic:
		o.Status = old.(*apiv1.KafkaTopic).Status
	case *apiv1.KafkaRebalance:
		o.Status = old.(*apiv1.KafkaRebalance).Status
	case *apiv1.KafkaConnect:
		o.Status = old.(*apiv1.KafkaConnect).Status
	case *apiv1.KafkaMirrorMaker2:
		o.Status = old.(*apiv1.KafkaMirrorMaker2).Status
	}
}

// forget drops the status of a Kafka that would be created, as the API server
// does: an export of a whole cluster must not look as if its pools were new to a
// Kafka that runs. What a topic's file says of the topic counts, for it is what
// the author knew of it.
func forget(object metav1.Object) {
	if k, ok := object.(*apiv1.Kafka); ok {
		k.Status = apiv1.KafkaStatus{}
	}
}
