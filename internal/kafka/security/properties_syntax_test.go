package security

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestPropertiesAreParsedAsInJava(t *testing.T) {
	type values = map[string]string
	for name, c := range map[string]struct {
		text string
		want values
	}{
		"separators":                       {"a=1\nb:2\nc 3\n\td \f= = 4 \ne\n=5", values{"a": "1", "b": "2", "c": "3", "d": "= 4 ", "e": "", "": "5"}},
		"line ends":                        {"a=1\\\r\n  2\rb=3\\\r\t4\r\n", values{"a": "12", "b": "34"}},
		"a key that continues":             {"a\\\n  b\\\n = 1", values{"ab": "1"}},
		"comments do not continue":         {" # a=1\\\nb=2\n!c=3", values{"b": "2"}},
		"a continued line is no comment":   {"a=1\\\n#2", values{"a": "1#2"}},
		"an empty line ends a property":    {"a=1\\\n\nb=2\\", values{"a": "1", "b": "2"}},
		"a pair of backslashes is one":     {"a=C:\\\\\nb=\\\\\\\nc", values{"a": `C:\`, "b": `\c`}},
		"escapes":                          {`a\ \=\:b=\ \t\n\r\f\q\"`, values{"a =:b": " \t\n\r\fq\""}},
		"two escapes can be one character": {`a=\u00fc\uD83D\uDE00\\u0041`, values{"a": `ü😀\u0041`}},
		"the last value counts":            {"a=1\na=2", values{"a": "2"}},
	} {
		got, err := parseProperties(c.text)
		if diff := cmp.Diff(c.want, got); diff != "" || err != nil {
			t.Errorf("%s: %v (-want +got):\n%s", name, err, diff)
		}
	}
}

func FuzzProperties(f *testing.F) {
	f.Add("a = 1\\\r\n  2\n#3\nb:\\u0041\\")
	f.Add(`a=\users`)
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := parseProperties(text); err != nil && !strings.Contains(strings.NewReplacer("\r", "", "\n", "").Replace(text), "u") {
			t.Errorf("only an escape with u can be wrong: %v", err)
		}
	})
}
