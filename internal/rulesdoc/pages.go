package main

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/volumes"
)

const generated = "<!-- Written by make generate from internal/validation; do not edit. -->\n\n"

const overview = generated + `# Rules of admission

Sluice checks resources when they are created or updated.
[` + "`sluice validate`" + `](../guides/validate.md) checks files and stored resources by the same rules.
Each page has an example of each rule, with its message and the fix.

| page | rules | about |
| --- | --- | --- |
%s
Each message has the field, the problem, how to fix it and, in brackets, the name of the rule:

` + "```text" + `
%s
` + "```" + `

A rule either **refuses** a request, and nothing is stored, or it **warns**: the request
succeeds, and ` + "`kubectl`" + ` prints the warning.

- Some rules work only in [clusters that Sluice runs](../guides/clusters.md), for example because only there it knows which replicas
  each broker holds. The column **clusters** says which, and each section also says what ` + "`sluice validate`" + ` needs.
- An update is refused only for what it changes: existing faults never prevent other changes.
- With ` + "`--strict-config`" + ` some warnings become refusals; the tables say which.
- In [warn-only mode](../guides/warn-only.md) most refusals become warnings. The tables say **always refuses** for
  [the others](rules/always-enforced.md).
- Rules that begin with ` + "`join-`" + ` compare a Kafka with its node pools, which may be applied in any
  order. They only warn until the Kafka is ready. ` + "`sluice validate`" + ` refuses if the files have both.
- With Strimzi's CRDs, the API server removes unknown fields before Sluice sees them: ` + "`kubectl`" + ` refuses them
  itself, other tools only warn. ` + "`sluice validate`" + ` finds them.
- Long warnings end without the name of the rule: Kubernetes limits them to 256 characters.

Examples leave out ` + "`apiVersion: kafka.strimzi.io/v1`" + `, and names and the label
` + "`strimzi.io/cluster: my-cluster`" + ` where they do not matter.
`

// sample is the rule whose message the overview shows.
const sample = "topic-partitions-shrink"

// kinds in the order of the overview.
var kinds = []string{
	apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaTopic, apiv1.KindKafkaRebalance, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2,
	apiv1.KindKafkaConnector, apiv1.KindKafkaBridge, apiv1.KindKafkaUser,
}

const volumesPage = "volumes"

// about says what the rules of each page check.
var about = map[string]string{
	"kafka":             "broker options, versions, listeners, certificates, authorization, pod templates",
	"kafkanodepool":     "roles, storage, scaling down, deletion, pod templates",
	"kafkatopic":        "names, duplicates, partitions, replicas, options",
	"kafkarebalance":    "modes, brokers, throttles",
	"kafkaconnect":      "authentication, options, builds, plugins, resources, volumes",
	"kafkamirrormaker2": "aliases, patterns, authentication, options, resources, volumes",
	"kafkaconnector":    "class, options, annotations, whether its Connect runs it",
	"kafkabridge":       "HTTP, authentication, options, resources, volumes",
	"kafkauser":         "names, passwords, ACLs, quotas",
	volumesPage:         "names, paths and placeholders, in all kinds that have pods",
}

// entry is a rule with its example and the messages that it gives.
type entry struct {
	rule.Description
	example
	// page is the name of the page with the rule's section, without its ending.
	page     string
	messages []validate.Message
	// strict reports that StrictConfig turns the warning into a refusal.
	strict bool
}

// render returns the pages by their names in the folder of the documentation.
func render(ctx context.Context, rules []rule.Description) (map[string][]byte, error) {
	aboutVolumes := volumes.Rules()
	var entries []entry
	var shown string
	for _, d := range rules {
		e, err := newEntry(ctx, d)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(aboutVolumes, func(v rule.Description) bool { return v.Name == d.Name }) {
			e.page = volumesPage
		}
		if d.Name == sample && len(e.messages) > 0 {
			shown = e.messages[0].Path + ": " + e.messages[0].Text
		}
		entries = append(entries, e)
	}
	var index bytes.Buffer
	pages := map[string][]byte{}
	for _, kind := range kinds {
		name := strings.ToLower(kind)
		of := func(e entry) bool { return slices.Contains(e.Kinds, kind) }
		pages["rules/"+name+".md"] = page(fmt.Sprintf("Rules for %s resources", kind), name, entries, of)
		indexRow(&index, kind, name, entries, of)
	}
	ofVolumes := func(e entry) bool { return e.page == volumesPage }
	indexRow(&index, "Volumes and mounts", volumesPage, entries, ofVolumes)
	pages["rules/"+volumesPage+".md"] = page("Rules for volumes and mounts", volumesPage, entries, ofVolumes)
	pages["rules.md"] = fmt.Appendf(nil, overview, &index, shown)
	pages["rules/always-enforced.md"] = alwaysEnforcedPage(entries)
	mistakes, err := renderMistakes(ctx)
	pages["common-mistakes.md"] = mistakes
	return pages, err
}

func newEntry(ctx context.Context, d rule.Description) (entry, error) {
	parsed, err := parse(d)
	if err != nil {
		return entry{}, err
	}
	e := entry{Description: d, example: parsed, page: strings.ToLower(d.Kinds[0])}
	said, err := e.validate(ctx, e.wrong, rule.Options{})
	if err != nil {
		return e, err
	}
	e.messages = slices.DeleteFunc(said, func(m validate.Message) bool { return m.Rule != d.Name })
	if !e.refused {
		said, err = e.validate(ctx, e.wrong, rule.Options{StrictConfig: true})
		e.strict = slices.ContainsFunc(said, func(m validate.Message) bool { return m.Rule == d.Name && m.Severity == validate.Error })
	}
	return e, err
}

func indexRow(b *bytes.Buffer, title, name string, entries []entry, in func(entry) bool) {
	rules := 0
	for _, e := range entries {
		if in(e) {
			rules++
		}
	}
	fmt.Fprintf(b, "| [%s](rules/%s.md) | %d | %s |\n", title, name, rules, about[name])
}

func alwaysEnforcedPage(entries []entry) []byte {
	b := bytes.NewBufferString(generated + "# Rules that always refuse\n\n" +
		"These rules protect data or other tenants, so they also refuse in [warn-only mode](../../guides/warn-only.md).\n\n" +
		"| rule | why |\n| --- | --- |\n")
	for _, e := range entries {
		if why := validation.AlwaysEnforced(e.Name); why != "" {
			fmt.Fprintf(b, "| [`%[1]s`](%[2]s.md#%[1]s) | %[3]s |\n", e.Name, e.page, why)
		}
	}
	return b.Bytes()
}

// page has a table of the rules that are in it, and a section for each that is not on
// another page.
func page(title, name string, entries []entry, in func(entry) bool) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "%s# %s\n\n[Rules of admission](../rules.md) explains how to read this page.\n\n", generated, title)
	b.WriteString("| rule | result | clusters | problem |\n| --- | --- | --- | --- |\n")
	for _, e := range entries {
		if !in(e) {
			continue
		}
		link := "#" + e.Name
		if e.page != name {
			link = e.page + ".md" + link
		}
		fmt.Fprintf(&b, "| [`%s`](%s) | %s | %s | %s |\n", e.Name, link, e.result(), clustersText[e.Clusters].cell, e.Summary)
	}
	for _, e := range entries {
		if e.page == name {
			e.section(&b)
		}
	}
	return b.Bytes()
}

func (e entry) result() string {
	always := validation.AlwaysEnforced(e.Name) != ""
	switch {
	case always && e.refused:
		return "always refuses"
	case always:
		return "warns; some values are always refused"
	case e.refused:
		return "refuses"
	case e.strict:
		return "warns; refuses with `--strict-config`"
	}
	return "warns"
}

func (e entry) section(b *bytes.Buffer) {
	fmt.Fprintf(b, "\n## %s\n\n%s\n\n%s\n", e.Name, e.Summary, scope(e.Description))
	if len(e.Kinds) > 1 {
		fmt.Fprintf(b, "\nApplies to %s.\n", strings.Join(e.Kinds, ", "))
	}
	if why := validation.AlwaysEnforced(e.Name); why != "" {
		fmt.Fprintf(b, "\nIt also refuses in [warn-only mode](../../guides/warn-only.md), because %s.\n", why)
	}
	block(b, "Existing", e.existing)
	block(b, "Before the update", e.before)
	switch {
	case e.deletion:
		block(b, "Refused if it is deleted", e.wrong)
	case e.noCertManager:
		block(b, "Refused without cert-manager", e.wrong)
	case e.refused:
		block(b, "Refused", e.wrong)
	default:
		block(b, "Gives a warning", e.wrong)
	}
	for _, m := range e.messages {
		fmt.Fprintf(b, "\n```text\n%s: %s\n```\n", m.Path, m.Text)
	}
	block(b, "Fixed", e.fixed)
}

func block(b *bytes.Buffer, title, text string) {
	if text = strings.TrimSpace(text); text != "" {
		fmt.Fprintf(b, "\n%s:\n\n```yaml\n%s\n```\n", title, text)
	}
}
