package validate

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// itemsField returns the name of the field that holds the objects of a v1 List, a Strimzi list or an OpenShift Template. It
// returns an empty string for other kinds.
func (h *header) itemsField() string {
	switch {
	case h.Kind == "List" && h.APIVersion == "v1", strings.HasSuffix(h.Kind, "List") && h.groupVersion().Group == apiv1.Group:
		return "items"
	case h.Kind == "Template" && (h.APIVersion == "v1" || h.APIVersion == "template.openshift.io/v1"):
		return "objects"
	}
	return ""
}

// largeDocumentBytes is the size in bytes from which a list, such as the output of kubectl get -o yaml, is split so that its
// items are parsed one by one. The parse tree of the whole list would need many times the memory of its text.
const largeDocumentBytes = 64 << 10

// splitLongList splits a long list into one document per item. Any other document is returned unchanged.
func splitLongList(doc *document) []*document {
	if len(doc.text) < largeDocumentBytes {
		return []*document{doc}
	}
	splitItems := splitYAMLList
	if bytes.HasPrefix(bytes.TrimSpace(doc.text), []byte("{")) {
		splitItems = splitJSONList
	}
	if items := splitItems(doc); len(items) > 0 {
		return items
	}
	return []*document{doc}
}

func splitJSONList(doc *document) []*document {
	var h header
	if json.Unmarshal(doc.text, &h) != nil || h.itemsField() != "items" {
		return nil
	}
	decoder := json.NewDecoder(bytes.NewReader(doc.text))
	_, _ = decoder.Token() // skip the opening brace; the text is a valid JSON object
	for decoder.More() {
		if key, _ := decoder.Token(); key != "items" {
			_ = decoder.Decode(new(json.RawMessage))
		} else if open, _ := decoder.Token(); open == json.Delim('[') {
			return jsonValues(decoder, doc.text, doc.line)
		} else {
			break
		}
	}
	return nil
}

// beforeAnchor matches the text before the & of a YAML anchor. A list with anchors is not split, because its items may refer to
// each other.
var beforeAnchor = regexp.MustCompile(`[:-] +$`)

// splitYAMLList splits a list at the dashes below "items:". It replaces each dash with a space, so that each item is a valid
// document.
func splitYAMLList(doc *document) []*document {
	begin := bytes.Index(doc.text, []byte("items:"))
	if after := bytes.Index(doc.text, []byte("\nitems:")); begin != 0 {
		begin = after + 1
	}
	if !bytes.HasPrefix(doc.text[begin:], []byte("items:")) || anyOccurrencePrecededBy(doc.text, "&", beforeAnchor.Match) {
		return nil
	}
	starts, indent, end := itemStarts(doc.text, begin)
	if !isListWrapper(doc.text[:begin], doc.text[end:]) {
		return nil
	}
	starts = starts[:min(len(starts), maxDocuments+1)] // one item above the limit is enough for the caller to refuse the file
	items := make([]*document, len(starts))
	line, countedUpTo := doc.line, 0
	for i, start := range starts {
		next := end
		if i+1 < len(starts) {
			next = starts[i+1]
		}
		line, countedUpTo = line+bytes.Count(doc.text[countedUpTo:start], []byte("\n")), start
		doc.text[start+indent] = ' '
		items[i] = &document{line: line, text: doc.text[start:next]}
	}
	return items
}

// isListWrapper reports whether the text before and after the items, taken together, is a valid list object.
func isListWrapper(before, after []byte) bool {
	if describeExceededLimit(before) != "" || describeExceededLimit(after) != "" {
		return false
	}
	raw, _, err := (&document{text: slices.Concat(before, after)}).toJSON()
	var h header
	return err == nil && json.Unmarshal(raw, &h) == nil && h.itemsField() == "items"
}

// itemStarts scans the list items that follow the line at offset begin. It returns the offset of each item, the indentation of
// the dashes, and the offset at which the last item ends.
func itemStarts(text []byte, begin int) (starts []int, indent, end int) {
	end = begin
	for line := range bytes.Lines(text[begin:]) {
		content := bytes.TrimLeft(line, " ")
		depth := len(line) - len(content)
		startsWithDash := len(content) > 1 && content[0] == '-' && content[1] <= ' '
		switch {
		case end == begin, len(bytes.TrimSpace(content)) == 0, content[0] == '#':
		case startsWithDash && (starts == nil || depth == indent):
			starts, indent = append(starts, end), depth
		case starts == nil, depth == 0:
			return starts, indent, end
		}
		end += len(line)
	}
	return starts, indent, end
}
