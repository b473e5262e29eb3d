package validate

import (
	"context"
	"errors"
	"fmt"

	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/volumes"
)

const ruleVolumeObjectMissing = "templated-volume-object-missing"

// warnAboutMissingReferences warns about Secrets, ConfigMaps and PVCs that templated volumes refer to, but that do not exist in
// the live Kubernetes cluster. A templated volume names a different object for each Kafka node, through variables such as
// {nodeId}.
func warnAboutMissingReferences(ctx context.Context, cluster Cluster, manifests []*manifest, s *objectSet) ([]Message, error) {
	if cluster == nil {
		return nil, nil
	}
	r := referenceChecker{cluster: cluster, existsCache: map[reference]bool{}}
	for _, m := range manifests {
		l := &relatedLookup{set: s, subject: m}
		if m.object == nil {
			continue
		}
		related, _ := validation.FindRelated(ctx, l, m.object, m.old) // relatedLookup works in memory, and never fails
		if err := r.check(ctx, m, volumes.ReferencedObjects(m.object, related)); err != nil {
			return r.messages, err
		}
	}
	return r.messages, nil
}

// reference names an object of the live cluster.
type reference struct {
	kind, namespace, name string
}

type referenceChecker struct {
	cluster     Cluster
	existsCache map[reference]bool // whether each object exists
	messages    []Message
}

func (r *referenceChecker) check(ctx context.Context, m *manifest, objects []volumes.Object) error {
	reportedPaths := map[string]bool{}
	for _, o := range objects {
		ref := reference{o.Kind, m.namespace, o.Name}
		exists, isCached := r.existsCache[ref]
		if !isCached {
			var err error
			exists, err = r.cluster.Exists(ctx, ref.kind, ref.namespace, ref.name)
			switch {
			case errors.Is(err, ErrDataUnavailable):
				r.messages = append(r.messages, m.note(fmt.Sprintf("cannot check whether %s %s exists: %v", ref.kind, ref.name, err)))
				exists = true
			case err != nil:
				return err
			}
			r.existsCache[ref] = exists
		}
		if at := o.Path.String(); !exists && !reportedPaths[at] {
			reportedPaths[at] = true // warn once per field, for the first Kafka node whose object is missing
			r.messages = append(r.messages, m.message(rule.Finding{
				Rule: ruleVolumeObjectMissing, Path: o.Path, Value: o.Name,
				Message: fmt.Sprintf("for node %d it is %s %s, which namespace %s does not have: the pod waits until it is created",
					o.Node, ref.kind, ref.name, ref.namespace),
			}))
		}
	}
	return nil
}
