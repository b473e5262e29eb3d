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

// content is the result of reading one file.
type content struct {
	manifests []*manifest
	// messages report syntax errors and other problems that concern the file as a whole.
	messages []Message
	// skipped counts the documents that are not validated, by API version and kind, or by the reason for skipping them.
	skipped map[string]int
	// facts holds the observed state of Kafka clusters, by the key of their Kafka. The operator publishes these "facts" in a
	// ConfigMap, and this file may contain an export of it.
	facts map[key]facts.Cluster
	// unread has one entry for each document that is a template, such as a Helm template, of which nothing could be checked. Each
	// entry is the name of the file.
	unread []string
	// kustomization is nil unless the file is a kustomization.yaml.
	kustomization *kustomization
	// source is what is needed to detect changes to this file that --old cannot evaluate, such as changed Helm values.
	source source
	// failed reports that the file could not be opened or read.
	failed bool
	// testStep reports that the file belongs to a test of kuttl or Chainsaw.
	testStep bool
	// objectCount counts the objects in the file, to enforce maxDocuments. The goroutines that parse the file's batches share it.
	// A list that is still one document counts as one object at first, and its items are added when it is parsed.
	objectCount *atomic.Int64
}

func newContent() content {
	return content{skipped: map[string]int{}, facts: map[key]facts.Cluster{}, objectCount: new(atomic.Int64)}
}

// add appends the content of a later batch of the same file.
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

// batch is the number of documents or manifests of a file that one goroutine processes at a time.
const batch = 1000

// read parses a file into manifests. An invalid document does not keep the other documents from being read. If stubTopics is
// true, each KafkaTopic is reduced to a stub with only a few fields to save memory, and is decoded again when it is validated.
func read(ctx context.Context, file File, namespace string, stubTopics bool) (content, error) {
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
	forEachParallel(ctx, len(batches), func(i int) {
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
				m.keepStub(stubTopics, labels)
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

// documents splits the text of a file into YAML or JSON documents. whole is false if text is only the beginning of a file that
// exceeds the size limit. documents returns nil if the file exceeds a limit, or if it is large and has no Strimzi resources.
func (c *content) documents(file File, text []byte, whole bool) []*document {
	endsWithCR := replaceCR(text)
	if !whole {
		c.messages = append(c.messages, tooLarge(file, 0, text, fmt.Sprintf("the file is larger than the limit of %d MiB", maxFile>>20)))
		return nil
	}
	// Search for "strimzi" too, because looksLikeStrimzi alone would judge all documents by the kind of the first document.
	if len(text) > maxForeign && !bytes.Contains(text, []byte("strimzi")) && !looksLikeStrimzi(text) {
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
	if endsWithCR && len(cut) > 1 && looksLikeStrimzi(text) {
		c.messages = append(c.messages, fileMessage(file, 1, Note, "",
			"lines end with CR, after which kubectl does not find ---, so it may apply only the first object: save the file with LF or CRLF"))
	}
	return docs
}

// document parses one document, and adds its objects, or the messages about its mistakes, to c.
func (c *content) document(file File, doc *document, namespace string) {
	if len(doc.text) > maxForeign && !looksLikeStrimzi(doc.text) {
		c.skipped[largeText]++
		return
	}
	if problem := aboveDocumentLimit(doc.text); problem != "" {
		c.messages = append(c.messages, tooLarge(file, doc.line, doc.text, problem))
		return
	}
	raw, doubled, err := doc.toJSON()
	if (err != nil || templateInComments(doc.text)) && (looksLikeStrimzi(doc.text) || isKustomization(file)) {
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

// unreadable handles a document that is not valid YAML. It reports an error only if the document is meant as a Strimzi manifest.
func (c *content) unreadable(file File, doc *document, err error) {
	switch {
	case isKustomization(file) || !doc.template && !looksLikeStrimzi(doc.text):
		c.skipped[notYAML]++
	case doc.partial:
		c.unread = append(c.unread, file.Name)
	default:
		line, why := doc.syntaxError(err)
		c.messages = append(c.messages, fileMessage(file, line, Error, ruleSyntax, why))
	}
}

// parsed adds the objects of a document that is valid YAML. raw is the document in JSON, and doubled is true if it has a
// duplicate key. parsed also reports mistakes that silently change the meaning of the YAML, such as invisible characters, a
// missing --- and duplicate keys.
func (c *content) parsed(file File, doc *document, raw []byte, doubled bool, namespace string) {
	if spaceBeforeKey(raw) && looksLikeStrimzi(doc.text) {
		if line, name := doc.invisibleCharacter(false); line > 0 {
			c.messages = append(c.messages, fileMessage(file, line, Error, ruleSyntax, "this line has "+name))
			return
		}
	}
	if line, severity, why := doc.separatorMistake(); line > 0 && !doc.template && looksLikeStrimzi(doc.text) {
		id := map[Severity]string{Error: ruleSyntax, Warning: ruleDuplicateKey}[severity]
		c.messages, doubled = append(c.messages, fileMessage(file, line, severity, id, why)), false
	}
	before := len(c.manifests)
	c.objects(file, doc, raw, "", namespace)
	if doubled {
		for _, m := range c.manifests[before:] {
			m.faults = append(m.faults, duplicateKeys(m)...)
		}
	}
}

var invisibleKey = regexp.MustCompile(`[{,]"[^\PZ ]|[{,]"\p{Cf}`)

// spaceBeforeKey reports whether a key in the JSON begins with a special space or an invisible character, which the author
// probably meant as indentation.
func spaceBeforeKey(raw []byte) bool {
	return slices.ContainsFunc(raw, func(b byte) bool { return b >= utf8.RuneSelf }) && invisibleKey.Match(raw)
}

// maxLists limits the nesting of lists, because a nested list is parsed again for each list that encloses it.
const maxLists = 5

// objects adds the object in raw or, if raw is a list, all of its items. prefix is the path of raw within its document, such as
// "items[3]", and is empty at the top level.
func (c *content) objects(file File, doc *document, raw []byte, prefix, namespace string) {
	var value any
	_ = utiljson.Unmarshal(raw, &value) // raw is known to be valid JSON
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
	case h.templated() && looksLikeStrimzi(doc.text):
		c.unread = append(c.unread, file.Name)
	case !h.validated() && len(wrong) == 0:
		c.addOtherKind(file, h, raw)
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
	// A top-level array counts as a list only if it contains Strimzi manifests.
	if !bytes.HasPrefix(bytes.TrimSpace(list), []byte("[")) || name == "" && !looksLikeStrimzi(list) ||
		strings.Count(prefix, "[") >= maxLists || json.Unmarshal(list, &items) != nil {
		return false
	}
	// The list itself was already counted as one object. An empty list subtracts nothing, so that the count never decreases.
	if c.objectCount.Add(int64(max(len(items)-1, 0))) > maxDocuments {
		return true
	}
	before := len(c.manifests)
	for i, item := range items {
		c.objects(file, doc, item, join(prefix, fmt.Sprintf("%s[%d]", name, i)), namespace)
	}
	if bytes.Contains(fields["labels"], []byte(apiv1.LabelCluster)) { // an OpenShift Template adds its labels to all its objects
		for _, m := range c.manifests[before:] {
			m.supply([]addition{{paths: []string{clusterLabel}}})
		}
	}
	return true
}

// addOtherKind counts a document of a kind that has no rules. It keeps the parts that affect other files, such as a kustomization.
func (c *content) addOtherKind(file File, h header, raw []byte) {
	c.skipped[h.skipCategory()]++
	c.testStep = c.testStep || h.isTestStep()
	if isKustomization(file) {
		c.kustomization = &kustomization{}
		_, _ = json.Unmarshal(raw, c.kustomization), json.Unmarshal(raw, &c.kustomization.fields) // fields of a wrong type stay empty
	}
	c.source.keep(file, h, raw)
}

// publishedFacts decodes a ConfigMap in which the operator has published the observed state of a Kafka cluster, such as its
// brokers. Users may save such a ConfigMap next to their manifests, so that the rules can use that state. The last result is
// false for any other document.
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

// header holds the fields that are read from every document, whatever its kind.
type header struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Metadata   struct {
		Name         string `json:"name"`
		GenerateName string `json:"generateName"`
		Namespace    string `json:"namespace"`
	} `json:"metadata"`
}

// fill sets the header's fields from a parsed document. Fields that are missing or are not strings become empty.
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

// key identifies the object that a manifest defines.
type key struct {
	kind, namespace, name string
}

func (k key) String() string { return k.kind + "/" + k.name }

// manifest is one object of a kind that is validated.
type manifest struct {
	key
	version string // API version; empty for an object from the live cluster
	// file is the path as shown in messages, and relative is the path within the folder that the user named. For an object from
	// the live cluster, both are empty, and there is no document.
	file, relative string
	doc            *document
	prefix         string // path of the object in its document
	firstLine      int

	// object is nil if the manifest has values of the wrong type. The object is then known to exist, but its content is unknown.
	object metav1.Object
	// stub is what is needed to decode a KafkaTopic again, if object was reduced to save memory.
	stub stub
	// gaps describes what the manifest lacks compared with the applied object, for example because it has placeholders or is a
	// patch.
	gaps gaps
	// faults are the findings about how the manifest is written, such as mistakes that the API server itself would refuse.
	faults []rule.Finding

	// unknown holds the data for reporting unknown fields and other violations of the CRD's schema. It is empty if the manifest
	// conforms to the schema.
	unknown unknownFields

	// old is the object that this manifest updates, or nil if the object is new.
	old metav1.Object
	// oldIsAmbiguous is true if several old manifests could be the previous version of this one. oldUnreadable is true if the
	// previous version of a KafkaTopic could not be decoded.
	oldIsAmbiguous, oldUnreadable bool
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

// read decodes raw into m.object, and fills in m.gaps and m.faults. content is the parsed form of raw.
func (m *manifest) read(raw []byte, content map[string]any) {
	object := validation.NewObject(m.kind)
	s := scan{text: m.doc.text}
	if m.file != "" { // stored objects have no placeholders
		s.fields(content)
	}
	m.faults = slices.DeleteFunc(wrongTypes(content, object), func(f rule.Finding) bool { return s.removeAt(f.Path.String()) })
	if m.gaps = s.gaps; s.changed {
		raw, _ = json.Marshal(content) // cannot fail, because the value was decoded from JSON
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
