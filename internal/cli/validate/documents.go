package validate

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"hash/maphash"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"unicode/utf8"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/kube/decode"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words/textfile"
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
	// unread has the name of the file for each template of which nothing can be checked.
	unread        []string
	kustomization *kustomization
	source        source
	// failed reports that the file could not be opened or read.
	failed bool
	// testStep reports that the file belongs to a test of kuttl or Chainsaw.
	testStep bool
	// objectCount is shared by the parts of a file. The items of lists that were not cut are added as they are parsed.
	objectCount *atomic.Int64
}

func newContent() content {
	return content{skipped: map[string]int{}, facts: map[key]facts.Cluster{}, objectCount: new(atomic.Int64)}
}

// add appends what a later part of the file holds.
func (c *content) add(part content) {
	c.manifests, c.messages = append(c.manifests, part.manifests...), append(c.messages, part.messages...)
	c.unread, c.testStep = append(c.unread, part.unread...), c.testStep || part.testStep
	c.kustomization = cmp.Or(c.kustomization, part.kustomization)
	c.source.deployers, c.source.variables = mergeMaps(c.source.deployers, part.source.deployers), mergeMaps(c.source.variables, part.source.variables)
	maps.Copy(c.facts, part.facts)
	for what, n := range part.skipped {
		c.skipped[what] += n
	}
}

var digestSeed = maphash.MakeSeed()

// batch is how many documents or manifests of a file one processor takes at a time.
const batch = 1000

// read takes a file apart. A document that cannot be read does not stand in the
// way of the others. With slim, only stubs of topics are kept.
func read(ctx context.Context, file File, namespace string, slim bool) (content, error) {
	c := newContent()
	if file.Skipped != nil {
		c.messages, c.failed = []Message{*file.Skipped}, true
		return c, nil
	}
	data, whole, err := file.load(maxFile)
	if err != nil {
		c.failed = true
		return c, err
	}
	text := textfile.Plain(data)
	c.source.digest = maphash.Bytes(digestSeed, text)
	if file.Template {
		c.source.aboutKafka = mentionsKafka.Match(text[:min(len(text), maxForeign)])
		return c, nil
	}
	docs := c.documents(file, text, whole)
	c.objectCount.Store(int64(len(docs)))
	batches := slices.Collect(slices.Chunk(docs, batch))
	parts := make([]content, len(batches))
	each(ctx, len(batches), func(i int) {
		part, labels := newContent(), sharedLabels{}
		part.objectCount = c.objectCount
		for _, doc := range batches[i] {
			if c.objectCount.Load() > maxDocuments || ctx.Err() != nil {
				return
			}
			before := len(part.manifests)
			part.document(file, doc, namespace)
			doc.tree = nil
			for _, m := range part.manifests[before:] {
				m.keepStub(slim, labels)
			}
		}
		parts[i] = part
	})
	if c.objectCount.Load() > maxDocuments {
		c.messages = []Message{tooManyObjects(file, text)}
		return c, nil
	}
	for _, part := range parts {
		c.add(part)
	}
	if c.skipped[noObject]+c.skipped[notYAML] > 0 {
		c.source.aboutKafka = mentionsKafka.Match(text[:min(len(text), maxForeign)])
	}
	return c, nil
}

// documents cuts the text of a file, unless it is above a limit.
func (c *content) documents(file File, text []byte, whole bool) []*document {
	endsWithCR := replaceCR(text)
	if !whole {
		c.messages = append(c.messages, tooLarge(file, 0, text, fmt.Sprintf("the file is larger than the limit of %d MiB", maxFile>>20)))
		return nil
	}
	// forStrimzi alone would judge all documents by the kind of the first.
	if len(text) > maxForeign && !bytes.Contains(text, []byte("strimzi")) && !forStrimzi(text) {
		c.skipped[largeText]++
		return nil
	}
	var docs []*document
	cut := split(text)
	for _, doc := range cut {
		if docs = append(docs, cutList(doc)...); len(docs) > maxDocuments {
			c.messages = append(c.messages, tooManyObjects(file, text))
			return nil
		}
	}
	if endsWithCR && len(cut) > 1 && forStrimzi(text) {
		c.messages = append(c.messages, fileMessage(file, 1, Note, "",
			"lines end with CR, after which kubectl does not find ---, so it may apply only the first object: save the file with LF or CRLF"))
	}
	return docs
}

// document adds the objects of one document.
func (c *content) document(file File, doc *document, namespace string) {
	if len(doc.text) > maxForeign && !forStrimzi(doc.text) {
		c.skipped[largeText]++
		return
	}
	if problem := aboveDocumentLimit(doc.text); problem != "" {
		c.messages = append(c.messages, tooLarge(file, doc.line, doc.text, problem))
		return
	}
	raw, doubled, err := doc.toJSON()
	if (err != nil || templateInComments(doc.text)) && (forStrimzi(doc.text) || isKustomization(file)) {
		if rest := doc.withoutTemplate(); rest != nil {
			doc = rest
			raw, _, err = doc.toJSON()
		}
	}
	if err != nil {
		c.unreadable(file, doc, err)
		return
	}
	c.parsed(file, doc, raw, doubled, namespace)
}

// unreadable reports a document that is not valid YAML, if it is a manifest of Strimzi.
func (c *content) unreadable(file File, doc *document, err error) {
	switch {
	case isKustomization(file) || !doc.template && !forStrimzi(doc.text):
		c.skipped[notYAML]++
	case doc.partial:
		c.unread = append(c.unread, file.Name)
	default:
		line, why := doc.fault(err)
		c.messages = append(c.messages, fileMessage(file, line, Error, ruleSyntax, why))
	}
}

// parsed adds the objects of a document that is valid YAML, and says where it does not mean what it seems to.
func (c *content) parsed(file File, doc *document, raw []byte, doubled bool, namespace string) {
	if spaceBeforeKey(raw) && forStrimzi(doc.text) {
		if line, name := doc.invisibleCharacter(false); line > 0 {
			c.messages = append(c.messages, fileMessage(file, line, Error, ruleSyntax, "this line has "+name))
			return
		}
	}
	if line, severity, why := doc.lostObject(); line > 0 && !doc.template && forStrimzi(doc.text) {
		id := map[Severity]string{Error: ruleSyntax, Warning: ruleDoubled}[severity]
		c.messages, doubled = append(c.messages, fileMessage(file, line, severity, id, why)), false
	}
	before := len(c.manifests)
	c.objects(file, doc, raw, "", namespace)
	if doubled {
		for _, m := range c.manifests[before:] {
			m.faults = append(m.faults, doubledKeys(m)...)
		}
	}
}

var invisibleKey = regexp.MustCompile(`[{,]"[^\PZ ]|[{,]"\p{Cf}`)

// spaceBeforeKey reports whether a key in JSON begins with what was meant as indentation.
func spaceBeforeKey(raw []byte) bool {
	return slices.ContainsFunc(raw, func(b byte) bool { return b >= utf8.RuneSelf }) && invisibleKey.Match(raw)
}

// maxLists is how many lists may stand in one another. Each is read once more for
// every one around it.
const maxLists = 5

// objects adds the object of a document or, of a list, all of them.
func (c *content) objects(file File, doc *document, raw []byte, prefix, namespace string) {
	var value any
	_ = utiljson.Unmarshal(raw, &value) // it is JSON already
	object, _ := value.(map[string]any)
	var h header
	h.fill(object)
	if value == nil || c.list(file, doc, h, raw, prefix, namespace) {
		return
	}
	if k, f, ok := publishedFacts(h, raw, namespace); ok {
		c.facts[k] = f
		return
	}
	wrong := h.wrongKind(object)
	switch {
	case h.templated() && forStrimzi(doc.text):
		c.unread = append(c.unread, file.Name)
	case !h.validated() && len(wrong) == 0:
		c.foreign(file, h, raw)
	default:
		m := newManifest(h, namespace)
		m.file, m.relative, m.doc, m.prefix = file.Name, file.Relative, doc, prefix
		if m.firstLine = doc.firstLine(); prefix != "" {
			m.firstLine = doc.lineOf(prefix, "")
		}
		if m.faults = wrong; len(wrong) == 0 {
			m.read(raw, object)
		}
		c.manifests = append(c.manifests, m)
	}
}

// list adds the objects of a list, and reports whether raw is one.
func (c *content) list(file File, doc *document, h header, raw []byte, prefix, namespace string) bool {
	name, list := h.itemsField(), json.RawMessage(raw)
	var fields map[string]json.RawMessage
	if name != "" && json.Unmarshal(raw, &fields) == nil {
		list = fields[name]
	}
	var items []json.RawMessage
	// A bare array is a list only if it has manifests.
	if !bytes.HasPrefix(bytes.TrimSpace(list), []byte("[")) || name == "" && !forStrimzi(list) ||
		strings.Count(prefix, "[") >= maxLists || json.Unmarshal(list, &items) != nil {
		return false
	}
	// The list itself is counted already. Nothing is subtracted for an empty one, so that the count only grows.
	if c.objectCount.Add(int64(max(len(items)-1, 0))) > maxDocuments {
		return true
	}
	before := len(c.manifests)
	for i, item := range items {
		c.objects(file, doc, item, join(prefix, fmt.Sprintf("%s[%d]", name, i)), namespace)
	}
	if bytes.Contains(fields["labels"], []byte(apiv1.LabelCluster)) { // a Template gives them to all its objects
		for _, m := range c.manifests[before:] {
			m.supply([]addition{{paths: []string{clusterLabel}}})
		}
	}
	return true
}

// foreign counts a document that has no rules, and keeps what it says of other files.
func (c *content) foreign(file File, h header, raw []byte) {
	c.skipped[h.what()]++
	c.testStep = c.testStep || h.isTestStep()
	if isKustomization(file) {
		c.kustomization = &kustomization{}
		_, _ = json.Unmarshal(raw, c.kustomization), json.Unmarshal(raw, &c.kustomization.fields) // fields of a wrong type stay empty
	}
	c.source.keep(file, h, raw)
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
	firstLine      int

	// object is nil where the manifest has values of a wrong type: it is there, and
	// what it says is not known.
	object metav1.Object
	stub   stub
	gaps   gaps
	// faults for which the API server itself would refuse it, and what else there
	// is to say of how it is written.
	faults []rule.Finding

	// unknown is empty if all fields exist.
	unknown unknownFields

	// old is the object that this one updates; nil where it is new.
	old                         metav1.Object
	oldUnsettled, oldUnreadable bool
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
	object := validation.NewObject(m.kind)
	s := scan{text: m.doc.text}
	if m.file != "" { // what a cluster has stored is filled in
		s.fields(content)
	}
	m.faults = slices.DeleteFunc(wrongTypes(content, object), func(f rule.Finding) bool { return s.removeAt(f.Path.String()) })
	if m.gaps = s.gaps; s.changed {
		raw, _ = json.Marshal(content) // it was JSON before
	}
	m.keepIfFaulty(raw, content)
	if len(m.faults) > 0 {
		return
	}
	if err := decode.Object(raw, object); err != nil {
		m.faults = []rule.Finding{unreadable(err)}
		return
	}
	object.SetNamespace(m.namespace)
	m.faults, m.object = badMetadata(object), object
	if m.kind == apiv1.KindKafkaTopic && m.file != "" && (s.changed || !m.doc.simple) {
		m.stub.raw = raw
	}
}
