package templating

import (
	"errors"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func secretVolume(name, secret string) apiv1.TemplatedVolume {
	return apiv1.TemplatedVolume{Name: name, Secret: &corev1.SecretVolumeSource{SecretName: secret}}
}

func TestTemplatedVolumesAreReadFromTheSpecFieldOrElseFromTheirAnnotation(t *testing.T) {
	tests := map[string]struct {
		field          []apiv1.TemplatedVolume
		annotation     string
		want           []apiv1.TemplatedVolume
		wantAnnotation bool
		wantErr        bool
	}{
		"neither": {},
		"the field alone": {
			field: []apiv1.TemplatedVolume{secretVolume("a", "s")},
			want:  []apiv1.TemplatedVolume{secretVolume("a", "s")},
		},
		"the field wins over the annotation, also over one that cannot be read": {
			field:      []apiv1.TemplatedVolume{secretVolume("a", "s")},
			annotation: "{",
			want:       []apiv1.TemplatedVolume{secretVolume("a", "s")},
		},
		"YAML": {
			annotation: `
- name: a
  secret:
    secretName: s-{nodeId}
`,
			want:           []apiv1.TemplatedVolume{secretVolume("a", "s-{nodeId}")},
			wantAnnotation: true,
		},
		"JSON": {
			annotation:     `[{"name":"a","secret":{"secretName":"s-{nodeId}"}}]`,
			want:           []apiv1.TemplatedVolume{secretVolume("a", "s-{nodeId}")},
			wantAnnotation: true,
		},
		"an empty list is a list": {
			annotation:     "[]",
			want:           []apiv1.TemplatedVolume{},
			wantAnnotation: true,
		},
		"blanks are no annotation": {annotation: " \n"},
		"an unknown field is passed over, as the API server does": {
			annotation:     `[{name: a, hostPath: {path: /x}}]`,
			want:           []apiv1.TemplatedVolume{{Name: "a"}},
			wantAnnotation: true,
		},
		"names are case-sensitive": {
			annotation:     `[{Name: a, Secret: {secretName: s}}]`,
			want:           []apiv1.TemplatedVolume{{}},
			wantAnnotation: true,
		},
		"a date is a name like any other": {
			annotation:     `[{name: 2026-01-31, secret: {secretName: no}}]`,
			want:           []apiv1.TemplatedVolume{secretVolume("2026-01-31", "no")},
			wantAnnotation: true,
		},
		"an octal mode": {
			annotation:     `[{name: a, secret: {secretName: s, defaultMode: 0400}}]`,
			want:           []apiv1.TemplatedVolume{{Name: "a", Secret: &corev1.SecretVolumeSource{SecretName: "s", DefaultMode: ptr.To[int32](0o400)}}},
			wantAnnotation: true,
		},
		"an alias":                {annotation: "- &a {name: a}\n- *a", wantAnnotation: true, wantErr: true},
		"an alias as a key":       {annotation: "[&a name, {*a : a}]", wantAnnotation: true, wantErr: true},
		"too long":                {annotation: "[]" + strings.Repeat(" ", 64<<10), wantAnnotation: true, wantErr: true},
		"not YAML":                {annotation: "[{", wantAnnotation: true, wantErr: true},
		"a map, not a list":       {annotation: "name: a", wantAnnotation: true, wantErr: true},
		"a word":                  {annotation: "creds", wantAnnotation: true, wantErr: true},
		"a key given twice":       {annotation: "[{name: a, name: b}]", wantAnnotation: true, wantErr: true},
		"a value of a wrong type": {annotation: "[{name: 3}]", wantAnnotation: true, wantErr: true},
		"a source of a wrong type": {
			annotation: `[{name: a, secret: "s"}]`, wantAnnotation: true, wantErr: true,
		},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			got, fromAnnotation, err := FromFieldOrAnnotation(tt.field, tt.annotation)
			if tt.wantErr != errors.Is(err, ErrAnnotation) || tt.wantErr != (err != nil) {
				t.Errorf("List error = %v, want one: %v", err, tt.wantErr)
			}
			if fromAnnotation != tt.wantAnnotation {
				t.Errorf("fromAnnotation = %v, want %v", fromAnnotation, tt.wantAnnotation)
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("List (-want +got):\n%s", diff)
			}
		})
	}
}

// allocated returns how many bytes do allocates. Other goroutines count too.
func allocated(do func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	do()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// The API server accepts 256 KiB of annotations. Whatever they contain, parsing must take memory only in proportion to their
// length.
const (
	mostPerByte = 1500
	mostAtAll   = 256 << 10 // the allowance even for the shortest annotation
)

func TestParsingTheTemplatedVolumesAnnotationUsesMemoryProportionalToItsSize(t *testing.T) {
	const size = 60 << 10
	for name, annotation := range map[string]string{
		"aliases of a long string":        "- &a " + strings.Repeat("x", size/2) + "\n- [" + strings.Repeat("*a,", size/2/3) + "]\n",
		"aliases that only YAML 1.1 sees": "- &a " + strings.Repeat("x", size/2) + "\n- [" + strings.Repeat("?*a : ,", size/2/7) + "]\n",
		"aliases of aliases": "- &a [x,x,x,x,x,x,x,x]\n- &b [*a,*a,*a,*a,*a,*a,*a,*a]\n- &c [*b,*b,*b,*b,*b,*b,*b,*b]\n" +
			"- &d [*c,*c,*c,*c,*c,*c,*c,*c]\n- &e [*d,*d,*d,*d,*d,*d,*d,*d]\n- &f [*e,*e,*e,*e,*e,*e,*e,*e]\n- [*f,*f,*f,*f,*f,*f,*f,*f]",
		"deep lists":      strings.Repeat("[", size/2) + strings.Repeat("]", size/2),
		"deep indents":    strings.Repeat("- ", size/2),
		"deep maps":       strings.Repeat("{a: ", size/4),
		"empty items":     "[" + strings.Repeat("{},", size/3) + "]",
		"empty strings":   "[" + strings.Repeat("'',", size/3) + "]",
		"many keys":       "[{" + strings.Repeat("? ,", size/3) + "}]",
		"many numbers":    "[" + strings.Repeat("1,", size/2) + "]",
		"many anchors":    "[" + strings.Repeat("&a b,", size/5) + "]",
		"many tags":       "[" + strings.Repeat("!a b,", size/5) + "]",
		"many errors":     "[" + strings.Repeat("{a: 1, a: 1},", size/13) + "]",
		"many documents":  strings.Repeat("--- a\n", size/6),
		"many comments":   strings.Repeat("#\n", size/2) + "[]",
		"one long string": "[{name: " + strings.Repeat("x", size) + "}]",
		"one long word":   strings.Repeat("x", size),
	} {
		t.Run(name, func(t *testing.T) {
			got := allocated(func() { _, _, _ = FromFieldOrAnnotation(nil, annotation) })
			if most := uint64(len(annotation) * mostPerByte); got > most {
				t.Errorf("%d bytes allocate %d KiB, which is %d per byte", len(annotation), got>>10, got/uint64(len(annotation)))
			}
		})
	}
}

func FuzzList(f *testing.F) {
	for _, s := range []string{"", "[]", "null", "[null]", "[{name: a, secret: {secretName: 's-{nodeId}'}}]", "- &a {name: a}\n- *a", "[?*a : b]", "[{", "\t"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, annotation string) {
		var (
			list           []apiv1.TemplatedVolume
			fromAnnotation bool
			err            error
		)
		if got := allocated(func() { list, fromAnnotation, err = FromFieldOrAnnotation(nil, annotation) }); got > uint64(len(annotation))*mostPerByte+mostAtAll {
			t.Errorf("%d bytes allocate %d KiB", len(annotation), got>>10)
		}
		if err != nil && (!errors.Is(err, ErrAnnotation) || list != nil || !fromAnnotation) {
			t.Errorf("List(%q) = %v, %v, %v", annotation, list, fromAnnotation, err)
		}
		if fromAnnotation == (strings.TrimSpace(annotation) == "") {
			t.Errorf("List(%q): fromAnnotation = %v", annotation, fromAnnotation)
		}
		for _, v := range list {
			Expand(v, Node{ID: 1, PodName: "c-p-1"})
		}
	})
}

func TestErrorUsesPlainWordsWhenTheAnnotationIsInvalid(t *testing.T) {
	for annotation, want := range map[string]string{
		"{name: a}":     "it is a single value",
		"[a]":           "a list item is not an object",
		"[{name: [a]}]": "the field name has a value of the wrong type",
		"[{name: a, secret: {secretName: true}}]": "the field secretName has a value of the wrong type",
		"[{name: .inf}]":       ".inf and .nan are not allowed",
		"- name: a\n  b: c: d": "line 2: mapping values are not allowed in this context",
	} {
		if _, _, err := FromFieldOrAnnotation(nil, annotation); err == nil || !strings.Contains(err.Error(), "volumes: "+want+"; write it") {
			t.Errorf("%q: got %v, want %s", annotation, err, want)
		}
	}
}
