package validate

import (
	"fmt"
	"path/filepath"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

const ruleMoved = "manifest-moved"

// moveMessages warns about manifests that a change moves to another folder. If a different Argo CD Application or Flux
// Kustomization deploys the new folder, the old one prunes, that is, deletes the resources. Resources that move between the same
// two folders share one warning.
func (r *removals) moveMessages(s *set, req Request) (messages []Message) {
	type route struct{ from, to string }
	var routes []route
	groups := map[route][]removal{}
	for _, moved := range r.moved {
		if !r.survivesPruning(moved, s, req) {
			way := route{filepath.Dir(moved.successor), moved.movedTo}
			if moved.droppedBy != "" {
				way.from = filepath.Dir(moved.droppedBy)
			}
			if groups[way] == nil {
				routes = append(routes, way)
			}
			groups[way] = append(groups[way], moved)
		}
	}
	for _, way := range routes {
		var names []string
		for _, moved := range groups[way] {
			names = append(names, moved.String())
		}
		messages = append(messages, groups[way][0].messages([]rule.Finding{{
			Rule: ruleMoved, Path: field.NewPath("metadata", "name"),
			Message: fmt.Sprintf("this change moves %s from %s to %s: if the folders belong to different Argo CD Applications or Flux Kustomizations, "+
				"the old one prunes what it had, which deletes records; first disable pruning for these resources in a separate change "+
				"(see docs/guides/gitops.md)", words.List(names, words.Few), way.from, way.to),
		}})...)
	}
	return messages
}

// survivesPruning reports whether the records of a moved resource are safe from pruning. They are safe in these cases:
//
//   - The resource is annotated so that Argo CD or Flux does not prune it.
//   - It is a protected KafkaTopic or Kafka, whose deletion the admission webhook refuses.
//   - It is a KafkaTopic whose deletion leaves the topic in Kafka.
//   - It is a KafkaNodePool, whose deletion the webhook refuses for as long as its Kafka exists.
func (r *removals) survivesPruning(moved removal, s *set, req Request) bool {
	if exemptFromPruning(moved.object) {
		return true
	}
	if t, ok := moved.object.(*apiv1.KafkaTopic); ok {
		related := moved.related(t, s, req)
		return t.Protected() || !deletedWithResource(t, related.TopicOperator())
	}
	kafka, isKafka := moved.object.(*apiv1.Kafka)
	return !isKafka || protection.Protected(kafka)
}
