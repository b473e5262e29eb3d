package volumes

import (
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
)

// Object is the Secret, ConfigMap or PVC that a templated volume refers to on one node, after placeholders such as {nodeId} are
// replaced in its name.
type Object struct {
	// Kind is Secret, ConfigMap or PersistentVolumeClaim.
	Kind string
	// Name of the object, in the namespace of the volume's owner.
	Name string
	// Path is the field that names the object, and Node is the ID of the node that uses the object.
	Path *field.Path
	Node int64
}

// ReferencedObjects returns the objects that the templated volumes of a resource refer to, except for optional objects. For a Kafka, it
// covers the nodes of the known pools that use the Kafka's templated volumes.
func ReferencedObjects(object any, related rule.Related) []Object {
	switch o := object.(type) {
	case *apiv1.Kafka:
		p := templateOfKafka(o, nil /* no old version */, related)
		p.nodes = nodesInheritingTemplatedVolumes(newKafkaWithPools(o, related).pools, related)
		return p.referencedObjects()
	case *apiv1.KafkaNodePool:
		return templateOfPool(o, related).referencedObjects()
	case *apiv1.KafkaConnect:
		return templateOfConnect(o).referencedObjects()
	case *apiv1.KafkaMirrorMaker2:
		return templateOfMirrorMaker2(o).referencedObjects()
	}
	return nil
}

func (p podTemplate) referencedObjects() []Object {
	var objects []Object
	nodes := limitNodesToCheck(p.nodes, p.volumeStrings)
	for i, v := range p.templated {
		at := p.templatedListPath.Index(i)
		kind, name, optional := "", "", false
		switch {
		case v.Secret != nil:
			kind, name, optional = "Secret", v.Secret.SecretName, isTrue(v.Secret.Optional)
			at = at.Child("secret", "secretName")
		case v.ConfigMap != nil:
			kind, name, optional = "ConfigMap", v.ConfigMap.Name, isTrue(v.ConfigMap.Optional)
			at = at.Child("configMap", "name")
		case v.PersistentVolumeClaim != nil:
			kind, name = "PersistentVolumeClaim", v.PersistentVolumeClaim.ClaimName
			at = at.Child("persistentVolumeClaim", "claimName")
		}
		if optional {
			continue
		}
		for _, n := range nodes {
			if text := templating.Replace(name, n); explainInvalidText(kindObjectName, text) == "" {
				objects = append(objects, Object{Kind: kind, Name: text, Path: at, Node: n.ID})
			}
		}
	}
	return objects
}

func isTrue(b *bool) bool { return b != nil && *b }
