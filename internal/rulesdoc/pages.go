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

// This file generates the reference pages of the admission rules in docs/reference: an overview with an index, and one page for
// each group of rules, with a section for each rule.

const generatedNotice = "<!-- Written by make generate from internal/validation; do not edit. -->\n\n"

// overviewTemplate is the format string of rules.md. Its arguments are the table of pages, an example message and the index.
const overviewTemplate = generatedNotice + `# Admission rules

Sluice checks your resources when you create or update them, and [` + "`sluice validate`" + `](../guides/validate.md) applies the same rules to files
and stored resources. To look up a rule, use the [index](#index-of-rules) or run ` + "`sluice explain RULE`" + `.

The following pages show an example for each rule, with the resulting message and the fix. A rule that covers several kinds is on only one page.

| Rules for | What they check |
| --- | --- |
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
` + "`details.causes`" + `. Updates differ because tools answer 422 by [deleting the resource](data-loss.md#forced-applies) if you force them.

Two settings change how strict the rules are. ` + "`--strict-config`" + ` turns some warnings into refusals, as the [index](#index-of-rules) shows.
[Warn-only mode](../guides/warn-only.md) turns refusals into warnings, except for the rules that the index marks with "always".

## Where the rules apply

Unless its section says otherwise, a rule applies to all clusters, and ` + "`sluice validate`" + ` needs only the manifests to check it.
Some rules apply only to [clusters that Sluice runs](../guides/clusters.md), and some only to clusters that Strimzi runs.
A few more rules, such as the YAML syntax check, [exist only in the command](rules/validate.md). Some rules only warn about the values of [a newer Strimzi or Kafka](newer-versions.md).

Rules whose names begin with ` + "`join-`" + ` compare a Kafka with its node pools. They are errors in ` + "`sluice validate`" + `, but admission [mostly warns](releases.md), because the other resource may follow.

With Strimzi's CRDs, the API server drops unknown fields before Sluice receives the resource. ` + "`kubectl`" + ` rejects such fields itself, but other
tools only print a warning. Use ` + "`sluice validate`" + ` to find them.

## Reading the examples

The examples omit ` + "`apiVersion: kafka.strimzi.io/v1`" + `. They also omit the resource name and the ` + "`strimzi.io/cluster: my-cluster`" + ` label
unless the rule depends on them.

## Index of rules

| Rule | Kinds | Result |
| --- | --- | --- |
%s`

// overviewExampleRule is the rule whose message the overview shows.
const overviewExampleRule = "topic-partitions-shrink"

// The names of the pages that cover more than one kind.
const (
	clientsPage    = "clients"
	volumesPage    = "volumes"
	protectionPage = "protection"
	validatePage   = "validate"
)

// rulePages lists the pages of admission rules in the order of the overview, with what the rules on each page check.
var rulePages = []struct{ name, title, about string }{
	{"kafka", "Kafka resources", "broker configs, versions, listeners, certificates, authorization, pod templates"},
	{"kafkanodepool", "KafkaNodePool resources", "roles, storage, scaling down, deletion, pod templates"},
	{"kafkatopic", "KafkaTopic resources", "names, duplicates, partitions, replicas, topic configs, data loss, your own policies"},
	{"kafkarebalance", "KafkaRebalance resources", "modes, brokers, throttles"},
	{"kafkauser", "KafkaUser resources", "names, passwords, ACLs, quotas"},
	{clientsPage, "Connect, MirrorMaker 2, connectors and bridges", "authentication, configs, builds, plugins, aliases, patterns, HTTP"},
	{volumesPage, "volumes and mounts", "names, paths and placeholders, in all kinds that have pods"},
	{protectionPage, "protected clusters", "the deletion of a protected cluster, and of its PVCs, namespace and CRDs"},
}

// clientKinds lists the kinds whose rules are on clientsPage.
var clientKinds = []string{apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2, apiv1.KindKafkaConnector, apiv1.KindKafkaBridge}

// ruleEntry is a rule with its example and the messages that the example produces.
type ruleEntry struct {
	rule.Description
	example
	// page is the name of the page with the rule's section, without the file extension.
	page     string
	messages []validate.Message
	// isRefusedIfStrict is true if --strict-config turns the rule's warning into a refusal.
	isRefusedIfStrict bool
	// resources has the YAML of the objects that already exist in the example. clusterDescription describes the state of the
	// example's Kafka cluster in sentences.
	resources, clusterDescription string
}

// Pages returns the generated pages, keyed by their paths below docs/reference.
func Pages(ctx context.Context) (map[string][]byte, error) {
	var entries []ruleEntry
	var exampleMessage string
	for _, d := range validation.Rules() {
		e, err := newRuleEntry(ctx, d)
		if err != nil {
			return nil, err
		}
		if d.Name == overviewExampleRule && len(e.messages) > 0 {
			exampleMessage = e.messages[0].Path + ": " + e.messages[0].Text
		}
		entries = append(entries, e)
	}
	var contents bytes.Buffer
	pages := map[string][]byte{}
	for _, p := range rulePages {
		pages["rules/"+p.name+".md"] = renderPage("Rules for "+p.title, p.name, entries)
		fmt.Fprintf(&contents, "| [%s](rules/%s.md) | %s |\n", p.title, p.name, p.about)
	}
	pages["rules.md"] = fmt.Appendf(nil, overviewTemplate, &contents, exampleMessage, renderIndex(entries))
	pages["rules/"+validatePage+".md"] = renderValidateOnlyPage()
	return pages, nil
}

// pageOf returns the name of the page that has a rule's section.
func pageOf(d rule.Description) string {
	isSameRule := func(other rule.Description) bool { return other.Name == d.Name }
	switch {
	case len(d.Kinds) == 0:
		return validatePage
	case slices.ContainsFunc(volumes.Rules(), isSameRule):
		return volumesPage
	case slices.ContainsFunc(protection.Rules(), isSameRule):
		return protectionPage
	case slices.Contains(clientKinds, d.Kinds[0]):
		return clientsPage
	}
	return strings.ToLower(d.Kinds[0])
}

// sectionLink returns the link to a rule's section, relative to docs/reference/rules.
func sectionLink(d rule.Description) string { return pageOf(d) + ".md#" + d.Name }

// renderIndex returns the table rows of the index of all rules, including the rules that only `sluice validate` checks.
func renderIndex(entries []ruleEntry) string {
	var b strings.Builder
	for _, d := range allRules() {
		kinds, result := "files", "only in `sluice validate`"
		if i := slices.IndexFunc(entries, func(e ruleEntry) bool { return e.Name == d.Name }); i >= 0 {
			kinds, result = strings.Join(d.Kinds, ", "), entries[i].describeResult()
		}
		fmt.Fprintf(&b, "| [`%s`](rules/%s) | %s | %s |\n", d.Name, sectionLink(d), kinds, result)
	}
	return b.String()
}

func renderValidateOnlyPage() []byte {
	b := bytes.NewBufferString("<!-- Written by make generate from internal/cli/validate; do not edit. -->\n\n" +
		"# Rules for manifest files\n\n`sluice validate` checks these rules in addition to the [admission rules](../rules.md).\n")
	for _, d := range validate.OwnRules() {
		fmt.Fprintf(b, "\n## %s\n\n%s\n", d.Name, d.Summary)
	}
	return b.Bytes()
}

// renderValidateOnlySection returns the text that sluice explain shows for a rule that only sluice validate has.
func renderValidateOnlySection(d rule.Description) string {
	return fmt.Sprintf("\n## %s\n\n%s\n\nOnly [`sluice validate`](../../guides/validate.md) checks this rule.\n", d.Name, d.Summary)
}

// newRuleEntry parses a rule's example, and runs the rule on it to get the messages for the documentation.
func newRuleEntry(ctx context.Context, d rule.Description) (ruleEntry, error) {
	parsed, err := parseExample(d)
	if err != nil {
		return ruleEntry{}, err
	}
	e := ruleEntry{Description: d, example: parsed, page: pageOf(d)}
	if e.resources, e.clusterDescription, err = e.existingResourcesAndClusterState(); err != nil {
		return e, err
	}
	messages, err := e.validate(ctx, e.faultyYAML, rule.Options{})
	if err != nil {
		return e, err
	}
	e.messages = slices.DeleteFunc(messages, func(m validate.Message) bool { return m.Rule != d.Name })
	if !e.isRefused {
		messages, err = e.validate(ctx, e.faultyYAML, rule.Options{StrictConfig: true})
		e.isRefusedIfStrict = slices.ContainsFunc(messages, func(m validate.Message) bool { return m.Rule == d.Name && m.Severity == validate.Error })
	}
	return e, err
}

// MessagesOfExample returns the messages that a rule produces for its own example.
func MessagesOfExample(ctx context.Context, d rule.Description) ([]validate.Message, error) {
	e, err := newRuleEntry(ctx, d)
	return e.messages, err
}

// renderPage returns the page with the given name, which has a section for each of its rules.
func renderPage(title, name string, entries []ruleEntry) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "%s# %s\n\n[Admission rules](../rules.md) explains how to read this page, and has the index of all rules.\n", generatedNotice, title)
	for _, e := range entries {
		if e.page == name {
			b.WriteString(e.renderSection(describeNonDefaultScope(e.Description)))
		}
	}
	return b.Bytes()
}

// describeResult returns the text for the column "Result" of the index.
func (e ruleEntry) describeResult() string {
	isAlwaysEnforced := e.AlwaysEnforcedBecause != ""
	switch {
	case isAlwaysEnforced && e.isRefused:
		return "always refuses"
	case isAlwaysEnforced:
		return "warns; some values are always refused"
	case e.isRefused:
		return "refuses"
	case e.isRefusedIfStrict:
		return "warns; refuses with `--strict-config`"
	}
	return "warns"
}

// renderSection returns the rule's section in Markdown. scopeText is an optional paragraph that says where the rule applies.
func (e ruleEntry) renderSection(scopeText string) string {
	b := &bytes.Buffer{}
	fmt.Fprintf(b, "\n## %s\n\n%s\n", e.Name, e.Summary)
	if scopeText != "" {
		fmt.Fprintf(b, "\n%s\n", scopeText)
	}
	if e.isRefusedIfStrict {
		b.WriteString("\nWith `--strict-config`, the warning becomes a refusal.\n")
	}
	if why := e.AlwaysEnforcedBecause; why != "" {
		fmt.Fprintf(b, "\nThe rule is enforced even in [warn-only mode](../../guides/warn-only.md), because %s.\n", why)
	}
	if e.clusterDescription != "" {
		fmt.Fprintf(b, "\n%s\n", e.clusterDescription)
	}
	writeYAMLBlock(b, "Policy", e.policiesYAML)
	writeYAMLBlock(b, "Existing resources", e.resources)
	writeYAMLBlock(b, "Before the update", e.beforeYAML)
	switch {
	case e.isDeletion && !e.isRefused:
		writeYAMLBlock(b, "Sluice warns about the deletion of this resource", e.faultyYAML)
	// A pod is the exception. Its rule refuses the annotation strimzi.io/delete-pod-and-pvc, which asks Strimzi to delete the
	// pod and its PVCs. That is validated as a deletion, but what the user applies is a manifest.
	case e.isDeletion && e.deletedKind != protection.KindPod:
		writeYAMLBlock(b, "Sluice refuses to delete this resource", e.faultyYAML)
	case e.noCertManager:
		writeYAMLBlock(b, "Without cert-manager, Sluice refuses this manifest", e.faultyYAML)
	case e.isRefused:
		writeYAMLBlock(b, "Sluice refuses this manifest", e.faultyYAML)
	default:
		writeYAMLBlock(b, "Sluice warns about this manifest", e.faultyYAML)
	}
	b.WriteString("\nIt reports:\n")
	for _, m := range e.messages {
		fmt.Fprintf(b, "\n```text\n%s: %s\n```\n", m.Path, m.Text)
	}
	writeYAMLBlock(b, "After the fix", e.fixedYAML)
	return b.String()
}

func writeYAMLBlock(b *bytes.Buffer, title, text string) {
	if text = strings.TrimSpace(text); text != "" {
		fmt.Fprintf(b, "\n%s:\n\n```yaml\n%s\n```\n", title, text)
	}
}
