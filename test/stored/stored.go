// Package stored has the data that earlier releases of Sluice stored, for the tests that read it with today's code. README.md
// says how each file was written.
package stored

import (
	"bytes"
	"embed"
	"encoding/json"
	"errors"
	"path"
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Release is the commit of a release.
type Release string

// The releases, the oldest first.
const (
	First  Release = "9f52076c"
	Second Release = "db6c007b"
	Third  Release = "e3a5ccdb" // 0.2.0
	Fourth Release = "6336a551" // 0.3.0
	Fifth  Release = "cba9ef12" // 0.4.0
	Sixth  Release = "acc723ec" // 0.5.0
)

//go:embed testdata
var files embed.FS

// File returns a file that the release wrote.
func (r Release) File(t testing.TB, name string) []byte {
	t.Helper()
	data, err := files.ReadFile(path.Join("testdata", string(r), name))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// Objects returns the objects whose kind is the name of T, from a file with one object on each line. It fails the test if there
// is none, or if T does not have one of their fields.
func Objects[T any](t testing.TB, r Release, name string) []*T {
	t.Helper()
	var objects []*T
	kind := reflect.TypeFor[T]().Name()
	for _, line := range r.Lines(t, name, kind) {
		object, decoder := new(T), json.NewDecoder(bytes.NewReader(line))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(object); err != nil {
			t.Fatalf("a %s in %s of %s: %v", kind, name, r, err)
		}
		objects = append(objects, object)
	}
	return objects
}

// Lines returns the JSON of the objects of a kind in a file, and fails the test if there is none. Without a
// kind it returns all.
func (r Release) Lines(t testing.TB, name, kind string) [][]byte {
	t.Helper()
	var lines [][]byte
	for line := range bytes.Lines(r.File(t, name)) {
		var head metav1.TypeMeta
		if err := json.Unmarshal(line, &head); err != nil {
			t.Fatalf("%s of %s: %v", name, r, err)
		}
		if kind == "" || head.Kind == kind {
			lines = append(lines, line)
		}
	}
	if len(lines) == 0 {
		t.Fatalf("%s of %s has no object of the kind %q", name, r, kind)
	}
	return lines
}

// WantKept fails the test unless the JSON of a value has every field of the JSON that it was read from, with
// the same content. It may have more.
func WantKept(t testing.TB, from []byte, value any) {
	t.Helper()
	again, err := json.Marshal(value)
	var want, got any
	if err := errors.Join(err, json.Unmarshal(from, &want), json.Unmarshal(again, &got)); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got, cmp.FilterPath(isAdded, cmp.Ignore())); diff != "" {
		t.Errorf("%T (-stored +read):\n%s", value, diff)
	}
}

func isAdded(p cmp.Path) bool {
	entry, ok := p.Last().(cmp.MapIndex)
	if !ok {
		return false
	}
	before, _ := entry.Values()
	return !before.IsValid()
}
