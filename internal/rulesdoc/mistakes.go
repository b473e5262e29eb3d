package rulesdoc

import (
	"bytes"
	"context"
	"embed"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// mistake is a faulty manifest that someone really wrote. Its file begins with comments that describe the mistake in Markdown
// and say where it was reported. The rest has the format of a rule's example (see example), with the faulty object under the
// comment "# written". what is the description from the first comment.
type mistake struct {
	example
	what string
}

//go:embed mistakes
var mistakeFiles embed.FS

// readMistakes returns all mistakes, sorted by the names of their files.
func readMistakes() ([]mistake, error) {
	files, err := fs.Glob(mistakeFiles, "mistakes/*.yaml")
	if err != nil {
		return nil, err
	}
	all := make([]mistake, 0, len(files))
	for _, file := range files {
		text, err := fs.ReadFile(mistakeFiles, file)
		if err != nil {
			return nil, err
		}
		comments, documents, _ := strings.Cut(string(text), "---\n")
		what, _, _ := strings.Cut(strings.TrimPrefix(comments, "# "), "\n")
		m := mistake{what: what}
		m.example, err = parse(rule.Description{Name: strings.TrimSuffix(path.Base(file), ".yaml"), Example: documents})
		if err != nil {
			return nil, err
		}
		all = append(all, m)
	}
	return all, nil
}

// answers returns the refusals and warnings for the faulty manifest.
func (m mistake) answers(ctx context.Context) ([]validate.Message, error) {
	said, err := m.validate(ctx, m.wrong, rule.Options{})
	return slices.DeleteFunc(said, func(s validate.Message) bool { return s.Severity == validate.Note }), err
}

const mistakesIntroduction = `<!-- Written by make generate from internal/rulesdoc/mistakes; do not edit. -->

# Common mistakes

This page lists mistakes that people have made in Strimzi resources, and the message that Sluice prints for each of them during
` + "`kubectl apply`" + ` or [` + "`sluice validate`" + `](../guides/validate.md). For the complete list of checks, see [Admission rules](rules.md).

Messages that end in ` + "`[manifest-…]`" + ` come only from ` + "`sluice validate`" + `, because the API server rejects those manifests itself.
During an apply, rules whose names begin with ` + "`join-`" + ` warn instead of refusing until the Kafka is ready.

| Resource | Mistake | Message |
| --- | --- | --- |
`

// renderMistakes returns the page with the table of mistakes.
func renderMistakes(ctx context.Context) ([]byte, error) {
	all, err := readMistakes()
	if err != nil {
		return nil, err
	}
	rows := map[string]*bytes.Buffer{}
	for _, kind := range kinds {
		rows[kind] = &bytes.Buffer{}
	}
	for _, m := range all {
		said, err := m.answers(ctx)
		if err != nil {
			return nil, err
		}
		var texts []string
		for _, s := range said {
			texts = append(texts, fmt.Sprintf("%s: `%s: %s`", verdicts[s.Severity], s.Path, strings.ReplaceAll(s.Text, "|", `\|`)))
		}
		if len(said) > 0 {
			fmt.Fprintf(rows[said[0].Kind], "| %s | %s | %s |\n", said[0].Kind, m.what, strings.Join(texts, "<br>"))
		}
	}
	page := bytes.NewBufferString(mistakesIntroduction)
	for _, kind := range kinds {
		page.Write(rows[kind].Bytes())
	}
	return page.Bytes(), nil
}

var verdicts = map[validate.Severity]string{validate.Error: "refused", validate.Warning: "warning"}
