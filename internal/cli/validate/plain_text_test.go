package validate_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
)

func written(t *testing.T, report *validate.Report, format string) string {
	t.Helper()
	var out strings.Builder
	if err := report.Write(&out, format); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestControlCharactersInFileNamesAreEscaped(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]struct{ text, gitHub, jUnit string }{
		"a\x1b[2J\a.yaml":     {`a\x1b[2J\a.yaml:8: `, `file=a\x1b[2J\a.yaml,`, `file="a\x1b[2J\a.yaml"`},
		"a\n::error::.yaml":   {`a\n::error::.yaml:8: `, `file=a\n%3A%3Aerror%3A%3A.yaml,`, `file="a\n::error::.yaml"`},
		"\x7f\u009b.yaml":     {`\x7f\u009b.yaml:8: `, `file=\x7f\u009b.yaml,`, `file="\x7f\u009b.yaml"`},
		"a\u202e.yaml":        {`a\u202e.yaml:8: `, `file=a\u202e.yaml,`, `file="a\u202e.yaml"`},
		"::error::x.yaml":     {"./::error::x.yaml:8: ", "file=%3A%3Aerror%3A%3Ax.yaml,", `file="::error::x.yaml"`},
		"  ::error::x.yaml":   {"./  ::error::x.yaml:8: ", "file=  %3A%3Aerror%3A%3Ax.yaml,", `file="  ::error::x.yaml"`},
		"a###[error]x.yaml":   {`a##\x23[error]x.yaml:8: `, `file=a##\x23[error]x.yaml,`, `file="a##\x23[error]x.yaml"`},
		"注文\u3000topics.yaml": {`注文\u3000topics.yaml:8: `, "file=注文\u3000topics.yaml,", "file=\"注文\u3000topics.yaml\""},
	} {
		report := repository{name: zeroPartitions}.check(t)
		if got := written(t, report, validate.FormatText); !strings.HasPrefix(got, want.text) {
			t.Errorf("the text is %q, want %q", got, want.text)
		}
		for format, part := range map[string]string{validate.FormatGitHub: want.gitHub, validate.FormatJUnit: want.jUnit} {
			if got := written(t, report, format); !strings.Contains(got, part) {
				t.Errorf("%s is %q, want %q", format, got, part)
			}
		}
	}
}

func TestControlCharactersAreEscapedInEveryOutputFormat(t *testing.T) {
	t.Parallel()
	const odd, inYAML = "a\x7f\u009b\u202e##[error]", `"a\x7f\u009b\u202e##[error]"`
	report := repository{
		odd + ".yaml": strings.Replace(zeroPartitions, "orders", inYAML+"\n  namespace: "+inYAML, 1) + "  " + inYAML + ": 1\n",
		"other.yaml":  "apiVersion: v1\nkind: " + inYAML + "\n",
	}.check(t)
	for _, format := range validate.Formats {
		if got := written(t, report, format) + report.Summary(); strings.ContainsAny(got, "\x7f\u009b\u202e") || strings.Contains(got, "##[") {
			t.Errorf("%s: %q", format, got)
		}
	}
	var decoded struct{ Messages []validate.Message }
	if err := json.Unmarshal([]byte(written(t, report, validate.FormatJSON)), &decoded); err != nil {
		t.Fatal(err)
	}
	if m := decoded.Messages[0]; m.File != odd+".yaml" || m.Name != odd || m.Namespace != odd {
		t.Errorf("decoded as %#v", m)
	}
}
