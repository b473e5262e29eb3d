package validate

import (
	"path/filepath"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// assignOldObjects sets m.old of each manifest to the previous version of its object, so that the manifest is checked as an
// update. If haveOld is true, the user has passed --old, and the previous versions come from olds. Otherwise they come from the
// live Kubernetes cluster.
func assignOldObjects(manifests []*manifest, olds []fileContent, live liveContent, haveOld bool) {
	byKey, topics := map[objectKey][]*manifest{}, map[string][]*manifest{}
	for _, c := range olds {
		for _, m := range c.manifests {
			if byKey[m.objectKey] = append(byKey[m.objectKey], m); m.kind == apiv1.KindKafkaTopic {
				topics[m.name] = append(topics[m.name], m)
			}
		}
	}
	if !haveOld {
		for _, m := range live.manifests {
			byKey[m.objectKey] = append(byKey[m.objectKey], m)
		}
	}
	var paths pathTree
	if len(byKey) > 0 {
		paths = newPathTree(manifests, func(m *manifest) string { return m.relativePath })
	}
	for _, m := range manifests {
		candidates := predecessors(m, byKey[m.objectKey], paths)
		if len(candidates) == 0 && m.kind == apiv1.KindKafkaTopic { // try again, in case the change adds or removes the namespace
			candidates = predecessors(m, slices.DeleteFunc(slices.Clone(topics[m.name]), func(old *manifest) bool {
				return old.relativePath != m.relativePath && old.successorFile != m.file || !mayShareNamespace(old, m)
			}), paths)
		}
		if len(candidates) == 1 {
			m.oldUnreadable = candidates[0].object == nil && m.kind == apiv1.KindKafkaTopic
			// The schema check needs the unstructured form of the old object, which also has the fields that the Go types lack.
			m.schemaCheck.old = candidates[0].schemaCheck.object
		}
		switch {
		case m.object == nil:
		case len(candidates) == 1 && candidates[0].object != nil:
			m.old = candidates[0].object
			copyStatus(m.object, m.old)
		case len(candidates) != 1:
			m.oldIsAmbiguous = len(candidates) > 1
			clearKafkaStatus(m.object)
		}
	}
}

// predecessors returns the old manifests that m may be an update of. An environment is a set of files that are applied together,
// such as overlays/dev or overlays/prod. It is guessed from the names of files and folders, and from objects that are defined
// twice (see environments.go). If the old version of m's file defines the object, that definition is the result. Otherwise, the
// candidates are narrowed down in three steps:
//
//   - It ignores manifests in other environments, such as dev for a manifest in prod.
//   - It prefers manifests with the same relative path as m.
//   - Among those, it prefers the manifests whose full path shares the longest suffix with the path of m.
func predecessors(m *manifest, olds []*manifest, paths pathTree) []*manifest {
	found := slices.DeleteFunc(slices.Clone(olds), func(old *manifest) bool { return old.successorFile != m.file })
	if len(found) > 0 {
		return found
	}
	best := 0
	for _, old := range olds {
		if paths.getOrAddNode(m.relativePath).inOtherEnvironment(paths.getOrAddNode(old.relativePath)) {
			continue
		}
		similarity := 0
		if old.relativePath == m.relativePath {
			similarity = 1 + commonSuffixLength(old.file, m.file)
		}
		if similarity > best {
			found, best = nil, similarity
		}
		if similarity == best {
			found = append(found, old)
		}
	}
	return found
}

// commonSuffixLength returns the number of trailing path elements that two paths have in common.
func commonSuffixLength(a, b string) int {
	as, bs := strings.Split(filepath.ToSlash(a), "/"), strings.Split(filepath.ToSlash(b), "/")
	n := 0
	for n < len(as) && n < len(bs) && as[len(as)-1-n] == bs[len(bs)-1-n] {
		n++
	}
	return n
}

// copyStatus copies the status and the generation from the old object to its update, because the API server ignores the values
// that a user sends for them.
func copyStatus(object, old metav1.Object) {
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

// clearKafkaStatus clears the status of a Kafka that would be created, as the API server does. The manifest may have a status if
// it was exported from a running cluster. The rules would then assume that the Kafka is running, and that its node pools are
// being added to a running cluster. The status of a KafkaTopic is kept, because it shows the state of the topic in Kafka when the
// manifest was written.
func clearKafkaStatus(object metav1.Object) {
	if k, ok := object.(*apiv1.Kafka); ok {
		k.Status = apiv1.KafkaStatus{}
	}
}
