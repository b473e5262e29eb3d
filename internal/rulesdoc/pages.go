package rulesdoc

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/volumes"
)

const generated = "<!-- Written by make generate from internal/validation; do not edit. -->\n\n"

const overview = generated + `# Admission rules

Sluice checks your resources when you create or update them, and [` + "`sluice validate`" + `](../guides/validate.md) applies the same rules to files
and stored resources. To look up a rule, use the [index](#index-of-rules) or run ` + "`sluice explain RULE`" + `.

The following pages show an example for each rule, with the resulting message and the fix.

| Page | Rules | What they check |
| --- | --- | --- |
%s
## Refusals and warnings

A message names the field, the problem and the fix, and ends with the rule name in brackets:

` + "```text" + `
%s
` + "```" + `

When a rule **refuses** a request, nothing is stored. When a rule **warns**, the request succeeds and ` + "`kubectl`" + ` prints the warning.
A warning names the resource before the rule, as in "(KafkaTopic kafka/orders)", because GitOps tools write warnings to a log without it.
Sluice returns at most ten warnings of 400 characters each, to stay within the limit of the API server.

An update is refused only for what it changes, so an existing mistake never blocks an unrelated change.

A refused update has the status 403 (Forbidden), and a refused creation or deletion has 422 (Invalid). Both list the fields and messages in
` + "`details.causes`" + `. Updates differ because tools answer 422 by [deleting the resource](../guides/data-loss.md#forced-applies) if you force them.

Two settings change how strict the rules are. ` + "`--strict-config`" + ` turns some warnings into refusals, as the **Result** column of each page shows.
[Warn-only mode](../guides/warn-only.md) turns refusals into warnings, except for the [rules that always refuse](rules/always-enforced.md).

## Where the rules apply

Most rules apply to all clusters. Some apply only to [clusters that Sluice runs](../guides/clusters.md), for example because they need to know
which replicas each broker holds. The **Clusters** column shows where a rule applies, and the rule's section says what ` + "`sluice validate`" + ` needs
to check it. A few more rules, such as the YAML syntax check, [exist only in the command](rules/validate.md).

Rules whose names begin with ` + "`join-`" + ` compare a Kafka with its node pools. Because you can apply these resources in any order, the rules warn instead of refusing until the Kafka is ready. ` + "`sluice validate`" + ` reports an error if the files contain both the Kafka and its node pools.

With Strimzi's CRDs, the API server drops unknown fields before Sluice receives the resource. ` + "`kubectl`" + ` rejects such fields itself, but other
tools only print a warning. Use ` + "`sluice validate`" + ` to find them.

## Reading the examples

The examples omit ` + "`apiVersion: kafka.strimzi.io/v1`" + `. They also omit the resource name and the ` + "`strimzi.io/cluster: my-cluster`" + ` label
unless the rule depends on them.

## Index of rules

%s`

// sample is the rule whose message the overview shows.
const sample = "topic-partitions-shrink"

// kinds in the order of the overview.
var kinds = []string{
	apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaTopic, apiv1.KindKafkaRebalance, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2,
	apiv1.KindKafkaConnector, apiv1.KindKafkaBridge, apiv1.KindKafkaUser,
}

// Pages that are not about one kind.
const (
	volumesPage    = "volumes"
	protectionPage = "protection"
	validatePage   = "validate"
)

// about says what the rules of each page check.
var about = map[string]string{
	"kafka":             "broker configs, versions, listeners, certificates, authorization, pod templates",
	"kafkanodepool":     "roles, storage, scaling down, deletion, pod templates",
	"kafkatopic":        "names, duplicates, partitions, replicas, topic configs, data loss, your own policies",
	"kafkarebalance":    "modes, brokers, throttles",
	"kafkaconnect":      "authentication, configs, builds, plugins, resources, volumes",
	"kafkamirrormaker2": "aliases, patterns, authentication, configs, resources, volumes",
	"kafkaconnector":    "class, configs, annotations, whether a KafkaConnect runs the connector",
	"kafkabridge":       "HTTP, authentication, configs, resources, volumes",
	"kafkauser":         "names, passwords, ACLs, quotas",
	volumesPage:         "names, paths and placeholders, in all kinds that have pods",
	protectionPage:      "the deletion of a protected cluster, and of its PVCs, namespace and CRDs",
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
	// resources and observed are the two results of splitExisting.
	resources, observed string
}

// Pages returns the generated pages by their paths below docs/reference.
func Pages(ctx context.Context) (map[string][]byte, error) {
	var entries []entry
	var shown string
	for _, d := range validation.Rules() {
		e, err := newEntry(ctx, d)
		if err != nil {
			return nil, err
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
	for _, shared := range []struct{ name, title string }{{volumesPage, "Volumes and mounts"}, {protectionPage, "Protected clusters"}} {
		of := func(e entry) bool { return e.page == shared.name }
		pages["rules/"+shared.name+".md"] = page("Rules for "+strings.ToLower(shared.title), shared.name, entries, of)
		indexRow(&index, shared.title, shared.name, entries, of)
	}
	pages["rules.md"] = fmt.Appendf(nil, overview, &index, shown, indexByName())
	pages["rules/"+validatePage+".md"] = validateOnlyPage()
	pages["rules/always-enforced.md"] = alwaysEnforcedPage(entries)
	mistakes, err := renderMistakes(ctx)
	pages["common-mistakes.md"] = mistakes
	return pages, err
}

// pageOf returns the name of the page that has a rule's section.
func pageOf(d rule.Description) string {
	same := func(other rule.Description) bool { return other.Name == d.Name }
	switch {
	case len(d.Kinds) == 0:
		return validatePage
	case slices.ContainsFunc(volumes.Rules(), same):
		return volumesPage
	case slices.ContainsFunc(protection.Rules(), same):
		return protectionPage
	}
	return strings.ToLower(d.Kinds[0])
}

// addressOf returns the link to a rule's section, relative to docs/reference/rules.
func addressOf(d rule.Description) string { return pageOf(d) + ".md#" + d.Name }

func indexByName() string {
	var b strings.Builder
	for _, d := range allRules() {
		fmt.Fprintf(&b, "- [`%s`](rules/%s)\n", d.Name, addressOf(d))
	}
	return b.String()
}

func validateOnlyPage() []byte {
	b := bytes.NewBufferString("<!-- Written by make generate from internal/cli/validate; do not edit. -->\n\n" +
		"# Rules for manifest files\n\n`sluice validate` checks these rules in addition to the [admission rules](../rules.md).\n")
	for _, d := range validate.OwnRules() {
		b.WriteString(validateSection(d))
	}
	return b.Bytes()
}

func validateSection(d rule.Description) string {
	return fmt.Sprintf("\n## %s\n\n%s\n\nOnly [`sluice validate`](../../guides/validate.md) checks this rule.\n", d.Name, d.Summary)
}

func newEntry(ctx context.Context, d rule.Description) (entry, error) {
	parsed, err := parse(d)
	if err != nil {
		return entry{}, err
	}
	e := entry{Description: d, example: parsed, page: pageOf(d)}
	if e.resources, e.observed, err = e.splitExisting(); err != nil {
		return e, err
	}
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

// MessagesOfExample returns what a rule says about its example.
func MessagesOfExample(ctx context.Context, d rule.Description) ([]validate.Message, error) {
	e, err := newEntry(ctx, d)
	return e.messages, err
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
		"These rules protect data or other tenants, so they refuse requests even in [warn-only mode](../../guides/warn-only.md).\n\n" +
		"| Rule | Reason |\n| --- | --- |\n")
	for _, e := range entries {
		if why := e.AlwaysEnforced; why != "" {
			fmt.Fprintf(b, "| [`%[1]s`](%[2]s.md#%[1]s) | %[3]s |\n", e.Name, e.page, why)
		}
	}
	return b.Bytes()
}

// page has a table of the rules that are in it, and a section for each that is not on
// another page.
func page(title, name string, entries []entry, in func(entry) bool) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "%s# %s\n\n[Admission rules](../rules.md) explains how to read this page.\n\n", generated, title)
	b.WriteString("| Rule | Result | Clusters | Description |\n| --- | --- | --- | --- |\n")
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
			b.WriteString(e.section())
		}
	}
	return b.Bytes()
}

func (e entry) result() string {
	always := e.AlwaysEnforced != ""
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

func (e entry) section() string {
	b := &bytes.Buffer{}
	fmt.Fprintf(b, "\n## %s\n\n%s\n\n%s\n", e.Name, e.Summary, scope(e.Description))
	if len(e.Kinds) > 1 {
		fmt.Fprintf(b, "\nThe rule covers these kinds: %s.\n", strings.Join(e.Kinds, ", "))
	}
	if e.strict {
		b.WriteString("\nWith `--strict-config`, the warning becomes a refusal.\n")
	}
	if why := e.AlwaysEnforced; why != "" {
		fmt.Fprintf(b, "\nThe rule is enforced even in [warn-only mode](../../guides/warn-only.md), because %s.\n", why)
	}
	if e.observed != "" {
		fmt.Fprintf(b, "\n%s\n", e.observed)
	}
	block(b, "Policy", e.policies)
	block(b, "Existing resources", e.resources)
	block(b, "Before the update", e.before)
	switch {
	case e.deletion && e.kind != protection.KindPod: // an annotation asks for the deletion of a pod
		block(b, "Sluice refuses to delete this resource", e.wrong)
	case e.noCertManager:
		block(b, "Without cert-manager, Sluice refuses this manifest", e.wrong)
	case e.refused:
		block(b, "Sluice refuses this manifest", e.wrong)
	default:
		block(b, "Sluice warns about this manifest", e.wrong)
	}
	b.WriteString("\nIt reports:\n")
	for _, m := range e.messages {
		fmt.Fprintf(b, "\n```text\n%s: %s\n```\n", m.Path, m.Text)
	}
	block(b, "After the fix", e.fixed)
	return b.String()
}

func block(b *bytes.Buffer, title, text string) {
	if text = strings.TrimSpace(text); text != "" {
		fmt.Fprintf(b, "\n%s:\n\n```yaml\n%s\n```\n", title, text)
	}
}
