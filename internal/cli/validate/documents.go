package validate

import (
	"encoding/json"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/fields"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// content is what one file holds.
type content struct {
	manifests []*manifest
	// messages say where the file cannot be read, and what is odd in it.
	messages []Message
	// skipped counts the documents that are not validated, by what they are.
	skipped map[string]int
	// facts that the operator published, by the key of their Kafka.
	facts map[key]facts.Cluster
}

// read takes a file apart. A document that cannot be read does not stand in the
// way of the others.
func read(file File, data []byte, namespace string) content {
	c := content{skipped: map[string]int{}, facts: map[key]facts.Cluster{}}
	for _, doc := range split(data) {
		raw, doubled, err := doc.toJSON()
		if err != nil {
			line, why := doc.fault(err)
			c.messages = append(c.messages, Message{File: file.Name, Line: line, Severity: Error, Rule: ruleSyntax,
				Text: rule.Finding{Rule: ruleSyntax, Message: why}.Text()})
			continue
		}
		before := len(c.manifests)
		c.objects(file, doc, raw, "", namespace)
		if doubled {
			for _, m := range c.manifests[before:] {
				m.faults = append(m.faults, doubledKeys(m)...)
			}
		}
	}
	return c
}

// maxLists is how many lists may stand in one another. Each is read once more for
// every one around it.
const maxLists = 5

// objects adds the object of a document or, of a list, all of them.
func (c *content) objects(file File, doc *document, raw []byte, prefix, namespace string) {
	var value any
	_ = utiljson.Unmarshal(raw, &value) // it is JSON already
	object, ok := value.(map[string]any)
	if !ok {
		if value != nil {
			c.skipped["no Kubernetes object"]++
		}
		return
	}
	if list, ok := items(raw, object); ok && strings.Count(prefix, "items[") < maxLists {
		for i, item := range list {
			c.objects(file, doc, item, itemPrefix(prefix, i), namespace)
		}
		return
	}
	var h header
	h.fill(object)
	if k, f, ok := publishedFacts(h, raw, namespace); ok {
		c.facts[k] = f
		return
	}
	wrong := h.wrongKind()
	if !h.validated() && len(wrong) == 0 {
		c.skipped[h.what()]++
		return
	}
	m := newManifest(h, namespace)
	if m.faults = wrong; len(wrong) == 0 {
		m.read(raw, object)
	}
	m.file, m.relative, m.doc, m.prefix = file.Name, file.Relative, doc, prefix
	c.manifests = append(c.manifests, m)
}

// publishedFacts reads a ConfigMap with what the operator observed of a cluster, which
// may have been saved beside the manifests.
func publishedFacts(h header, raw []byte, namespace string) (key, facts.Cluster, bool) {
	if h.APIVersion != "v1" || h.Kind != "ConfigMap" {
		return key{}, facts.Cluster{}, false
	}
	var cm corev1.ConfigMap
	cluster, named := strings.CutSuffix(h.Metadata.Name, facts.Name(""))
	if !named || utiljson.Unmarshal(raw, &cm) != nil {
		return key{}, facts.Cluster{}, false
	}
	if cm.Namespace != "" {
		namespace = cm.Namespace
	}
	f, err := facts.Decode(&cm)
	return key{apiv1.KindKafka, namespace, cluster}, f, err == nil
}

// header is what is read of every document.
type header struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Metadata   struct {
		Name         string `json:"name"`
		GenerateName string `json:"generateName"`
		Namespace    string `json:"namespace"`
	} `json:"metadata"`
}

// fill completes a header from what can be read of a document, whose other
// fields may have any type.
func (h *header) fill(content map[string]any) {
	text := func(m map[string]any, field string) string {
		s, _ := m[field].(string)
		return s
	}
	h.APIVersion, h.Kind = text(content, "apiVersion"), text(content, "kind")
	meta, _ := content["metadata"].(map[string]any)
	h.Metadata.Name, h.Metadata.GenerateName, h.Metadata.Namespace =
		text(meta, "name"), text(meta, "generateName"), text(meta, "namespace")
}

// items returns the objects of a list, or of any other document itself.
func items(raw []byte, content map[string]any) (objects []json.RawMessage, list bool) {
	if _, ok := content["items"].([]any); !ok || !isList(content) {
		return []json.RawMessage{raw}, false
	}
	var l struct {
		Items []json.RawMessage `json:"items"`
	}
	if json.Unmarshal(raw, &l) != nil {
		return []json.RawMessage{raw}, false
	}
	return l.Items, true
}

// isList tells a v1 List and the lists of the kinds that are validated.
func isList(content map[string]any) bool {
	var h header
	h.fill(content)
	if h.APIVersion == "v1" && h.Kind == "List" {
		return true
	}
	const suffix = "List"
	if h.groupVersion().Group != apiv1.Group || len(h.Kind) <= len(suffix) {
		return false
	}
	kind := h.Kind[:len(h.Kind)-len(suffix)]
	return kind+suffix == h.Kind && validation.NewObject(kind) != nil
}

func itemPrefix(prefix string, i int) string {
	return join(prefix, fmt.Sprintf("items[%d]", i))
}

// key says which object a manifest is of.
type key struct {
	kind, namespace, name string
}

func (k key) String() string { return k.kind + "/" + k.name }

// manifest is one object of a kind that is validated.
type manifest struct {
	key
	version string // of the API; empty for an object of the live cluster
	// file as it is shown, and its name below what was given; empty for an object
	// of the live cluster, which has no document either.
	file, relative string
	doc            *document
	prefix         string // path of the object in its document

	// object is nil where the manifest has values of a wrong type: it is there, and
	// what it says is not known.
	object metav1.Object
	// faults for which the API server itself would refuse it, and what else there
	// is to say of how it is written.
	faults []rule.Finding

	// unknown is empty if all fields exist.
	unknown unknownFields

	// old is the object that this one updates; nil where it is new.
	old          metav1.Object
	oldUnsettled bool
}

func newManifest(h header, namespace string) *manifest {
	m := &manifest{key: key{kind: h.Kind, namespace: h.Metadata.Namespace, name: h.Metadata.Name}, version: h.groupVersion().Version}
	if m.namespace == "" {
		m.namespace = namespace
	}
	if m.name == "" {
		m.name = h.Metadata.GenerateName
	}
	return m
}

// read reads the object. Content is that of raw.
func (m *manifest) read(raw []byte, content map[string]any) {
	if m.version != apiv1.GroupVersion.Version || !fields.AllKnown(m.kind, raw) {
		m.unknown.object = &unstructured.Unstructured{Object: content}
	}
	object := validation.NewObject(m.kind)
	if m.faults = wrongTypes(content, object); len(m.faults) > 0 {
		return
	}
	if err := utiljson.Unmarshal(raw, object); err != nil {
		m.faults = []rule.Finding{unreadable(err)}
		return
	}
	object.SetNamespace(m.namespace)
	m.faults, m.object = badMetadata(object), object
}
