package rule

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/util/net"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

func warnings(n int) []Finding {
	var found []Finding
	for i := range n {
		found = append(found, Finding{Rule: "r", Path: field.NewPath("spec", "list").Index(i), Value: "v", Message: "why"})
	}
	return found
}

func TestWarningsAreLimitedInNumberAndLength(t *testing.T) {
	t.Parallel()
	long := field.NewPath("spec", "config").Key(strings.Repeat("k", 500))
	for name, tc := range map[string]struct {
		found []Finding
		want  int
		last  string // is part of the last
	}{
		"none":                             {nil, 0, ""},
		"ten are shown":                    {warnings(10), 10, "spec.list[9]: why"},
		"the tenth of eleven tells of two": {warnings(11), 10, "spec.list[9]: 2 more warnings, at spec.list[9], spec.list[10]"},
		"of very many":                     {warnings(5000), 10, "4991 more warnings"},
		"a long path":                      {[]Finding{{Path: long, Message: "the reason"}}, 1, "the reason"},
		"a long message":                   {[]Finding{{Path: field.NewPath("spec"), Message: strings.Repeat("ä", 500)}}, 1, "spec: ää"},
		"control characters":               {[]Finding{{Path: field.NewPath("spec").Key("a\nb\x00"), Message: "x\ry"}}, 1, `spec[a\nb\x00]: x\ry`},
		"no UTF-8":                         {[]Finding{{Path: field.NewPath("spec").Key("\xff"), Message: "m"}}, 1, `spec[`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := NewResult(tc.found)
			texts := r.WarningTexts()
			if len(texts) != tc.want {
				t.Fatalf("got %d warnings, want %d: %q", len(texts), tc.want, texts)
			}
			for i, text := range texts {
				if n := utf8.RuneCountInString(text); n > 256 {
					t.Errorf("warning %d has %d characters", i, n)
				}
				if !strings.HasPrefix(text, "spec") {
					t.Errorf("warning %d does not begin with its path: %s", i, text)
				}
				if _, err := net.NewWarningHeader(299, "", text); err != nil {
					t.Errorf("warning %d would be dropped: %v", i, err)
				}
			}
			if len(texts) > 0 && !strings.Contains(texts[len(texts)-1], tc.last) {
				t.Errorf("the last warning is %q, which lacks %q", texts[len(texts)-1], tc.last)
			}
		})
	}
}

func TestRefusalsAreSortedAndLimitedInNumberAndLength(t *testing.T) {
	t.Parallel()
	var found []Finding
	for i := range 150 {
		found = append(found, Finding{Severity: Refuse, Path: field.NewPath("spec", "list").Index(i), Value: strings.Repeat("v", 1000), Message: "why"})
	}
	slices.Reverse(found)
	errs := NewResult(found).Errors()
	if len(errs) != maxRefusals+1 {
		t.Fatalf("got %d errors, want %d and one that counts the rest", len(errs), maxRefusals)
	}
	if got := errs[2].Field; got != "spec.list[2]" {
		t.Errorf("errors are not in natural order: the third is at %s", got)
	}
	if got := errs[maxRefusals].Detail; !strings.Contains(got, "50 more") {
		t.Errorf("the last error does not count the rest: %s", got)
	}
	if n := len(errs[0].Error()); n > 500 {
		t.Errorf("an error repeats a long value whole: %d characters", n)
	}
	huge := NewResult([]Finding{{Severity: Refuse, Path: field.NewPath("spec").Key(strings.Repeat("k", 1<<20)), Value: "v", Message: "why"}}).Errors()
	if n := len(huge.ToAggregate().Error()); n > 500 {
		t.Errorf("an error repeats a long path whole: %d characters", n)
	}
	missing := NewResult([]Finding{{Severity: Refuse, Path: field.NewPath("spec", "x"), Message: "give it"}}).Errors()
	if got, want := missing.ToAggregate().Error(), "spec.x: Required value: give it"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The name leads to the rule's part of docs/reference/rules.md.
func TestMessagesEndWithTheRuleName(t *testing.T) {
	t.Parallel()
	at := field.NewPath("spec", "x")
	of := func(s Severity, message string) Finding {
		return Finding{Rule: "topic-name-illegal", Severity: s, Path: at, Value: "v", Message: message}
	}
	const name = " [topic-name-illegal]"
	long := strings.Repeat("m", 5000)
	refused := NewResult([]Finding{of(Refuse, "why"), of(Refuse, long)}).Errors()
	if got, want := refused[0].Error(), `spec.x: Invalid value: "v": why`+name; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := refused[1].Error(); !strings.HasSuffix(got, "…"+name) {
		t.Errorf("a long refusal does not end with the rule: %q", got)
	}
	whole := strings.Repeat("m", 256-len("spec.x: "))
	for message, want := range map[string]string{
		"why": "spec.x: why" + name,
		// The fix at the end of a message is more important than the rule's name.
		whole: "spec.x: " + whole,
		long:  "…" + name,
	} {
		texts := NewResult([]Finding{of(Warn, message)}).WarningTexts()
		if len(texts) != 1 || !strings.HasSuffix(texts[0], want) || utf8.RuneCountInString(texts[0]) > 256 {
			t.Errorf("got %q, want %q at the end", texts, want)
		}
	}
	for _, s := range []Severity{Warn, Refuse} {
		if got := of(s, "why").Text(); !strings.HasSuffix(got, "why"+name) {
			t.Errorf("in a file: %q does not end with the rule", got)
		}
	}
}

func TestWarningIsDroppedIfTheSameFieldIsAlsoRefused(t *testing.T) {
	t.Parallel()
	at := field.NewPath("spec", "a")
	r := NewResult([]Finding{{Path: at, Message: "w"}, {Severity: Refuse, Path: at, Message: "r"}, {Path: at.Child("b"), Message: "w"}})
	if len(r.Refusals) != 1 || len(r.Warnings) != 1 || r.Warnings[0].Path.String() != "spec.a.b" {
		t.Errorf("got %+v", r)
	}
}

func TestUpdateReportsOnlyErrorsAndWarningsThatTheOldObjectDidNotHave(t *testing.T) {
	t.Parallel()
	f := func(rule, element, value string, s Severity) Finding {
		return Finding{Rule: rule, DedupKey: element, Value: value, Severity: s}
	}
	for name, tc := range map[string]struct {
		now, before []Finding
		want        int
	}{
		"the same fault at another index": {[]Finding{{Rule: "r", DedupKey: "e", Value: "v", Path: field.NewPath("a").Index(1)}}, []Finding{{Rule: "r", DedupKey: "e", Value: "v", Path: field.NewPath("a").Index(0)}}, 0},
		"another value":                   {[]Finding{f("r", "e", "w", Refuse)}, []Finding{f("r", "e", "v", Refuse)}, 1},
		"another element":                 {[]Finding{f("r", "d", "v", Refuse)}, []Finding{f("r", "e", "v", Refuse)}, 1},
		"another rule":                    {[]Finding{f("q", "e", "v", Refuse)}, []Finding{f("r", "e", "v", Refuse)}, 1},
		"a warning that became a refusal": {[]Finding{f("r", "e", "v", Refuse)}, []Finding{f("r", "e", "v", Warn)}, 1},
		"one more of equal ones":          {[]Finding{f("r", "e", "v", Refuse), f("r", "e", "v", Refuse)}, []Finding{f("r", "e", "v", Refuse)}, 1},
		"one fewer":                       {[]Finding{f("r", "e", "v", Refuse)}, []Finding{f("r", "e", "v", Refuse), f("r", "e", "v", Refuse)}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := subtractFindings(tc.now, tc.before); len(got) != tc.want {
				t.Errorf("got %v, want %d", got, tc.want)
			}
		})
	}
}

func TestIndexesInFieldPathsAreSortedNumerically(t *testing.T) {
	t.Parallel()
	sorted := []string{"", "a", "a[2]", "a[02]", "a[10]", "a[10].b", "a[10].c", "a[18446744073709551616]", "b"}
	for i, a := range sorted {
		for j, b := range sorted {
			if got, want := sign(compareNatural(a, b)), sign(i-j); got != want {
				t.Errorf("compareNatural(%q, %q) is %d, want %d", a, b, got, want)
			}
		}
	}
}

func sign(n int) int {
	switch {
	case n < 0:
		return -1
	case n > 0:
		return 1
	}
	return 0
}

func TestSchemaFindingIsDroppedIfAnotherRuleCoversIt(t *testing.T) {
	t.Parallel()
	list := field.NewPath("spec", "listeners")
	value := list.Index(1).Child("type")
	for name, tc := range map[string]struct {
		other  Finding
		schema Severity
		want   string
	}{
		"both refuse":               {Finding{Severity: Refuse, Path: value}, Refuse, "other"},
		"both warn":                 {Finding{Path: value}, Warn, "other"},
		"only the schema refuses":   {Finding{Path: value}, Refuse, "schema"},
		"its object is refused":     {Finding{Severity: Refuse, Path: list.Index(1)}, Refuse, "other"},
		"its object has a warning":  {Finding{Path: list.Index(1)}, Warn, "other schema"},
		"a part of it is missing":   {Finding{Severity: Refuse, Path: value.Child("part")}, Refuse, "other"},
		"another object is refused": {Finding{Severity: Refuse, Path: list.Index(0)}, Refuse, "other schema"},
	} {
		tc.other.Rule = "other"
		r := NewResult([]Finding{tc.other}).WithSchemaFindings([]Finding{{Rule: "schema", Severity: tc.schema, Path: value}})
		var got []string
		for _, f := range append(r.Refusals, r.Warnings...) {
			got = append(got, f.Rule)
		}
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestResourceNameIsShortenedFirstWhenAWarningIsTooLong(t *testing.T) {
	t.Parallel()
	const ruleName = "kafka-deletion-protected-topics"
	fits := strings.Repeat("ä", maxWarningLength-len("spec: end")) + "end"
	short := WarningSubject{Kind: "KafkaTopic", Namespace: "kafka", Name: "orders"}
	long := WarningSubject{Kind: "KafkaMirrorMaker2", Namespace: strings.Repeat("n", 63), Name: strings.Repeat("x", 250) + "-eu"}
	for name, tc := range map[string]struct {
		resource      WarningSubject
		message, want string
	}{
		"a short name":                  {short, fits, "end (KafkaTopic kafka/orders)"},
		"a long name loses its middle":  {long, fits, "end (KafkaMirrorMaker2 nnn"},
		"a long name stays if it can":   {long, "why", "/" + long.Name + ")"},
		"a long message keeps the name": {short, strings.Repeat(fits, 9), " (KafkaTopic kafka/orders)"},
		"a name is one printable line":  {WarningSubject{Kind: "Pod", Name: "a\nb"}, "why", `why (Pod a\nb)`},
	} {
		texts := tc.resource.Warnings(Result{Warnings: slices.Repeat([]Finding{{Rule: ruleName, Path: field.NewPath("spec"), Message: tc.message}}, 10)})
		if got := texts[0]; !strings.HasPrefix(got, "spec: ") || !strings.Contains(got, tc.want) || !strings.HasSuffix(got, ") ["+ruleName+"]") {
			t.Errorf("%s: got %q", name, got)
		}
		if size := utf8.RuneCountInString(strings.Join(texts, "")); len(texts) != 10 || size > 4096 {
			t.Errorf("%s: %d warnings have %d characters", name, len(texts), size)
		}
	}
}
