package validate

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	sigsyaml "sigs.k8s.io/yaml"
)

// agreesWithTheParser reports whether a string is simple, and fails if the parser then reads it differently.
func agreesWithTheParser(t *testing.T, text string) bool {
	t.Helper()
	simple := simpleYAMLToJSON([]byte(text))
	if simple == nil {
		return false
	}
	parsed, err := sigsyaml.YAMLToJSONStrict([]byte(text))
	var got, want any
	if err != nil || utiljson.Unmarshal(simple, &got) != nil || utiljson.Unmarshal(parsed, &want) != nil || !cmp.Equal(got, want) {
		t.Errorf("%q gives %s, and the parser %s, %v", text, simple, parsed, err)
	}
	return true
}

const simpleTopic = "# a topic\nkind: KafkaTopic\r\nmetadata:\n  labels:\n    strimzi.io/cluster: my-cluster\n\nspec:\n  config:\n    a.b: -1\n    c: \"1\"\n    d:\n  e: true\n"

func TestSimpleYAMLFastPathAgreesWithTheRealParser(t *testing.T) {
	t.Parallel()
	if !agreesWithTheParser(t, simpleTopic) {
		t.Error("a usual topic is not simple")
	}
	for _, scalar := range []string{
		"", "a", "Y", "No", "oFF", "NULL", "~", "True", "true", "0", "-0", "-", "010", "1_0", "1e3", "0x1f", "1.0", "2024-01-01", "NaN", "Inf", ".inf",
		"999999999999999999", "9999999999999999999", `"`, `""`, `"a"b"`, `"a\"`, `"a\n"`, `"a: #b"`, "'a'", "a b", "a,b", "a,", "a #b", "a:b", "a\t", "a\rb", "é", "<<", "*a", "|",
		"'", "''", "'a''b'", `'a"`, `"a'`, `'a\'`, "'a #b'", `"a" #b`, `"a"#b`, "#a", "{", "{}", "{a}", "{a:}", "{a: }", "{a:b}", "{a: b}", "{ a: 1,b: 'c' } # d",
		"{a: b,}", "{a: b, a: c}", "{a: b,c}", `{a: "b, c: d"}`, `{a: "}"}`, "{a: b}}", "{a: {b: c}}", "{a: b #c}",
	} {
		agreesWithTheParser(t, "a: "+scalar+"\n")
		agreesWithTheParser(t, scalar+": a\n")
	}
	lines := []string{"", "a:\n", "a: 1\n", "b:\n", " a:\n", " b: c\n", "  a: 1\n", "  b:\n", " # c\n", "a: {b: c}\n"}
	for n := range len(lines) * len(lines) * len(lines) * len(lines) {
		text := ""
		for ; n > 0; n /= len(lines) {
			text += lines[n%len(lines)]
		}
		agreesWithTheParser(t, text)
	}
}

func FuzzSimpleYAML(f *testing.F) {
	f.Add(simpleTopic)
	f.Fuzz(func(t *testing.T, text string) { agreesWithTheParser(t, text) })
}
