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

// mistake is an entry of the manual's page "Common mistakes": a faulty manifest that someone really wrote.
//
// Each mistake is a file in the folder mistakes. The file begins with comments that describe the mistake and say where it was
// reported. The rest has the format of a rule's example (see the type example), in which one YAML document is the faulty
// object as the user wrote it. That document begins with the line "# written".
type mistake struct {
	example
	// description is the first comment line of the file, in Markdown.
	description string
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
		description, _, _ := strings.Cut(strings.TrimPrefix(comments, "# "), "\n")
		m := mistake{description: description}
		m.example, err = parseExample(rule.Description{Name: strings.TrimSuffix(path.Base(file), ".yaml"), Example: documents})
		if err != nil {
			return nil, err
		}
		all = append(all, m)
	}
	return all, nil
}

// refusalsAndWarnings returns the refusals and warnings for the faulty manifest.
func (m mistake) refusalsAndWarnings(ctx context.Context) ([]validate.Message, error) {
	messages, err := m.validate(ctx, m.faultyYAML, rule.Options{})
	return slices.DeleteFunc(messages, func(s validate.Message) bool { return s.Severity == validate.Note }), err
}

// mistakesIntroduction is the beginning of the page. The "join-" rules that it mentions check a Kafka together with its node
// pools.
const mistakesIntroduction = `<!-- Written by make generate from internal/rulesdoc/mistakes; do not edit. -->

# Common mistakes

This page lists mistakes that people have made in Strimzi resources, and the message that Sluice prints for each of them during
` + "`kubectl apply`" + ` or [` + "`sluice validate`" + `](../guides/validate.md). For the complete list of checks, see [Admission rules](rules.md).

Messages that end in ` + "`[manifest-…]`" + ` come only from ` + "`sluice validate`" + `, because the API server rejects those manifests itself.
During an apply, most rules whose names begin with ` + "`join-`" + ` [only warn](releases.md).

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
	for _, kind := range mistakesPageKinds {
		rows[kind] = &bytes.Buffer{}
	}
	for _, m := range all {
		messages, err := m.refusalsAndWarnings(ctx)
		if err != nil {
			return nil, err
		}
		var texts []string
		for _, s := range messages {
			texts = append(texts, fmt.Sprintf("%s: `%s: %s`", severityLabels[s.Severity], s.Path, strings.ReplaceAll(s.Text, "|", `\|`)))
		}
		if len(messages) > 0 {
			fmt.Fprintf(rows[messages[0].Kind], "| %s | %s | %s |\n", messages[0].Kind, m.description, strings.Join(texts, "<br>"))
		}
	}
	page := bytes.NewBufferString(mistakesIntroduction)
	for _, kind := range mistakesPageKinds {
		page.Write(rows[kind].Bytes())
	}
	return page.Bytes(), nil
}

var severityLabels = map[validate.Severity]string{validate.Error: "refused", validate.Warning: "warning"}
