package validate

import (
	"context"
	"errors"
	"fmt"

	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/volumes"
)

const ruleMissing = "templated-volume-object-missing"

// missingReferences warns about Secrets, ConfigMaps and PVCs that templated volumes refer to, but that do not exist in the live
// Kubernetes cluster. A templated volume names a different object for each Kafka node, through variables such as {nodeId}.
func missingReferences(ctx context.Context, cluster Cluster, manifests []*manifest, s *set) ([]Message, error) {
	if cluster == nil {
		return nil, nil
	}
	r := references{cluster: cluster, seen: map[reference]bool{}}
	for _, m := range manifests {
		l := &lookup{set: s, from: m}
		if m.object == nil {
			continue
		}
		related, _ := validation.FindRelated(ctx, l, m.object, m.old) // lookup works in memory, and returns no errors
		if err := r.check(ctx, m, volumes.Objects(m.object, related)); err != nil {
			return r.messages, err
		}
	}
	return r.messages, nil
}

// reference names an object of the live cluster.
type reference struct {
	kind, namespace, name string
}

type references struct {
	cluster  Cluster
	seen     map[reference]bool // whether each object exists
	messages []Message
}

func (r *references) check(ctx context.Context, m *manifest, objects []volumes.Object) error {
	missing := map[string]bool{}
	for _, o := range objects {
		ref := reference{o.Kind, m.namespace, o.Name}
		there, known := r.seen[ref]
		if !known {
			var err error
			there, err = r.cluster.Exists(ctx, ref.kind, ref.namespace, ref.name)
			switch {
			case errors.Is(err, ErrNotKnown):
				r.messages = append(r.messages, m.note(fmt.Sprintf("cannot check whether %s %s exists: %v", ref.kind, ref.name, err)))
				there = true
			case err != nil:
				return err
			}
			r.seen[ref] = there
		}
		if at := o.Path.String(); !there && !missing[at] {
			missing[at] = true // warn once per field, for the first Kafka node whose object is missing
			r.messages = append(r.messages, m.message(rule.Finding{
				Rule: ruleMissing, Path: o.Path, Value: o.Name,
				Message: fmt.Sprintf("for node %d it is %s %s, which namespace %s does not have: the pod waits until it is created",
					o.Node, ref.kind, ref.name, ref.namespace),
			}))
		}
	}
	return nil
}
