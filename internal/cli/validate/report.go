package validate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

// Object identifies an object that was validated.
type Object struct {
	File      string `json:"file"`
	Line      int    `json:"line"`
	Kind      string `json:"kind"`
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name"`
}

// Report is the result of `sluice validate`.
type Report struct {
	// Files is the number of files that were read.
	Files int
	// Objects are the validated objects, in the order of the files.
	Objects []Object
	// Skipped counts the documents that were not validated, by API version and kind, or by the reason for skipping them.
	Skipped map[string]int
	// PartlyCheckedByReason counts the manifests that could be only partly checked, by the reason, such as "template" or "patch".
	PartlyCheckedByReason map[string]int
	// Messages are sorted by file and line.
	Messages []Message

	// checksStoredObjects is true if the objects were read from a Kubernetes cluster, and not from files.
	checksStoredObjects bool
}

// Count returns how many messages of a severity there are.
func (r *Report) Count(s Severity) int {
	n := 0
	for _, m := range r.Messages {
		if m.Severity == s {
			n++
		}
	}
	return n
}

// sort orders the messages by file and line. Files keep the order in which they were given.
func (r *Report) sort(files []File) {
	order := make(map[string]int, len(files))
	for i, f := range files {
		order[f.Name] = i + 1
	}
	slices.SortStableFunc(r.Messages, func(a, b Message) int {
		return cmp.Or(
			cmp.Compare(order[a.File], order[b.File]),
			cmp.Compare(a.Line, b.Line),
		)
	})
}

func (m *manifest) asObject() Object {
	return Object{File: m.file, Line: m.line(), Kind: m.kind, Namespace: m.namespace, Name: m.name}
}

// Summary returns one line with the numbers of objects, errors, warnings and skipped documents.
func (r *Report) Summary() string {
	skipped := 0
	kinds := slices.SortedFunc(maps.Keys(r.Skipped), func(a, b string) int {
		return cmp.Or(cmp.Compare(r.Skipped[b], r.Skipped[a]), cmp.Compare(a, b))
	})
	var kindCounts []string
	for i, k := range kinds {
		skipped += r.Skipped[k]
		if i < maxListedKinds {
			kindCounts = append(kindCounts, fmt.Sprintf("%d %s", r.Skipped[k], k))
		}
	}
	if len(kinds) > maxListedKinds {
		kindCounts = append(kindCounts, fmt.Sprintf("and documents of %d more kinds", len(kinds)-maxListedKinds))
	}
	s := fmt.Sprintf("%s checked in %s: %s, %s",
		words.Count(len(r.Objects), "object"), r.describeSources(),
		words.Count(r.Count(Error), "error"), words.Count(r.Count(Warning), "warning"))
	if n := r.Count(Note); n > 0 {
		s += ", " + words.Count(n, "note")
	}
	if skipped > 0 {
		s += fmt.Sprintf("; %s of other kinds skipped (%s)", words.Count(skipped, "document"),
			plainText(strings.Join(kindCounts, ", ")))
	}
	return s
}

// describeSources describes where the objects came from, such as "3 files" or "2 namespaces".
func (r *Report) describeSources() string {
	if !r.checksStoredObjects {
		return words.Count(r.Files, "file")
	}
	namespaces := map[string]bool{}
	for _, o := range r.Objects {
		namespaces[o.Namespace] = true
	}
	return words.Count(len(namespaces), "namespace")
}

// maxListedKinds is how many of the skipped kinds the summary names.
const maxListedKinds = 5
