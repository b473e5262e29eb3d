package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
	"github.com/sluice-kafka/sluice/internal/words"
)

// These limits keep the text for one Kafka on one screen: the number of KafkaTopics that are listed as not ready, the number of
// entries in each other section, and the length of a message. The JSON output has no limits.
const (
	maxTopics  = 3
	maxItems   = 5
	maxMessage = 800
)

type page struct {
	words.Page
	now time.Time
	// suggested records the steps that were already printed, because several problems can lead to the same step.
	suggested map[string]bool
}

func (r *Report) text(now time.Time) string {
	p := &page{now: now}
	for i := range r.Operators {
		p.operator(&r.Operators[i])
	}
	for _, note := range r.Notes {
		p.heading(note.Message + ".")
		p.steps(note.Next)
	}
	for i := range r.Clusters {
		p.cluster(&r.Clusters[i])
	}
	p.unread(r.Unread)
	return p.String()
}

func (p *page) heading(text string) {
	if p.Len() > 0 {
		p.WriteString("\n")
	}
	p.Paragraph("", text)
	p.suggested = map[string]bool{}
}

func margin(label string) string { return fmt.Sprintf("  %-13s", label) }

func (p *page) row(label, text string) { p.Paragraph(margin(label), text) }

func (p *page) age(since time.Time) string { return duration.HumanDuration(max(0, p.now.Sub(since))) }

func (p *page) operator(o *Operator) {
	p.heading(fmt.Sprintf("Operator %s/%s, version %s", o.Namespace, o.Name, o.Version))
	state := map[State]string{Running: "running", Down: "NOT RUNNING", Unknown: "enabled, but not known to run"}[o.State]
	p.row("Controllers", state+": "+cmp.Or(strings.Join(o.Controllers, ", "), "none"))
	changes := "refused"
	if o.Webhooks.FailsOpen {
		changes = "accepted without a check"
	}
	webhooks := map[State]string{
		Running:       "configured, " + words.Count(o.Webhooks.ReadyEndpoints, "ready endpoint") + ", not called",
		Down:          "NO READY ENDPOINT, so changes to Kafka resources are " + changes,
		External:      "configured with a URL, which has no endpoints to check, not called",
		NotConfigured: "NOT CONFIGURED",
		Disabled:      "disabled",
		Unknown:       "unknown",
	}[o.Webhooks.State]
	if o.Webhooks.WarnOnly {
		webhooks += " (warn-only mode)"
	}
	p.row("Webhooks", webhooks)
	if test := o.Webhooks.Test; test != nil {
		p.step("", *test)
	}
	if len(o.WatchNamespaces) > 0 {
		p.row("Namespaces", words.List(o.WatchNamespaces, words.Few))
	}
	p.items("Problem", o.Problems, maxItems)
}

func (p *page) cluster(c *Cluster) {
	title := "Kafka " + c.Namespace + "/" + c.Name
	switch {
	case c.Name == "":
		title = "Resources in namespace " + c.Namespace + " without the label " + apiv1.LabelCluster
	case c.hasNoKafka:
		title = "Resources in namespace " + c.Namespace + " with the label " + apiv1.LabelCluster + "=" + c.Name
	case c.RunBy != runByStrimzi && c.RunBy != runBySluice:
	case !c.Ready || len(c.Causes) > 0:
		title += ", run by " + c.RunBy + ", NOT READY"
	case c.Stale:
		title += ", run by " + c.RunBy + ", not known to be ready"
	case slices.ContainsFunc(c.Warnings, func(w Item) bool { return w.Reason == reasonAddressShared || w.Reason == reasonAddressOutdated }):
		title += ", run by " + c.RunBy + ", ready, but WITH WRONG ADDRESSES"
	default:
		title += ", run by " + c.RunBy + ", ready"
	}
	p.heading(title)
	if len(c.Features) > 0 {
		p.row("Sluice does", strings.Join(c.Features, ", "))
	}
	p.items("Cause", c.Causes, maxItems)
	p.health(c.Health, c.podsAreExplained, slices.ContainsFunc(c.Waiting, func(item Item) bool { return item.Reason == strimziscaling.CannotConnect }))
	p.topics(c.Topics)
	p.items("Moving", c.Moving, maxItems)
	p.items("Waiting", c.Waiting, maxItems)
	p.items("Warning", c.Warnings, maxItems)
}

func (p *page) health(h Health, podsAreExplained, connectionIsExplained bool) {
	if h.Message != "" {
		p.row("Health", fmt.Sprintf("%s: %s.", h.State, h.Message))
	} else {
		p.row("Health", fmt.Sprintf("%s for %s", h.State, p.age(h.Since)))
	}
	for _, problem := range h.Problems {
		if connectionIsExplained && problem.Reason == string(health.NotObserved) {
			problem.Message = "Sluice cannot read the cluster, for the reason below"
		}
		if kind := health.Kind(problem.Reason); podsAreExplained && (kind.IsPartOfARestart() || kind == health.NotObserved) {
			problem.Next = nil // the pods that are down cause this problem, and advice for them was already printed
		}
		label := "Problem"
		if health.Kind(problem.Reason).State() == health.Healthy {
			label = "Risk"
		}
		if label == "Risk" || problem.Since.Equal(h.Since) {
			problem.Since = time.Time{}
		}
		p.item(label, problem)
	}
}

func (p *page) topics(t *Topics) {
	if t == nil {
		p.row("Topics", "unknown")
		return
	}
	text := fmt.Sprintf("%d of %d ready", t.Ready, t.Total)
	if t.Total == 0 {
		text = "no KafkaTopics"
	}
	if t.Paused > 0 {
		text += fmt.Sprintf(", %d paused", t.Paused)
	}
	if t.Unmanaged > 0 {
		text += fmt.Sprintf(", %d unmanaged", t.Unmanaged)
	}
	p.row("Topics", text)
	p.items("Not ready", t.NotReady, maxTopics)
}

func (p *page) items(label string, items []Item, limit int) {
	items = slices.DeleteFunc(slices.Clone(items), func(item Item) bool { return item.isRedundant })
	for _, item := range items[:min(len(items), limit)] {
		p.item(label, item)
	}
	if more := len(items) - limit; more > 0 {
		p.row(label, fmt.Sprintf("%d more; -o json lists all.", more))
	}
}

func (p *page) item(label string, item Item) {
	text := words.CutMiddle(item.Message, maxMessage)
	if item.Object != "" {
		text = item.Object + ": " + text
	}
	if !item.Since.IsZero() {
		text = "(for " + p.age(item.Since) + ") " + text
	}
	p.row(label, text)
	p.steps(item.Next)
}

func (p *page) steps(all []Step) {
	for _, step := range all {
		if !p.suggested[step.Advice+step.Command] {
			p.suggested[step.Advice+step.Command] = true
			p.step("  Next", step)
		}
	}
}

func (p *page) step(label string, step Step) {
	if p.row(label, step.Advice); len(step.args) > 0 {
		p.Command(margin("")+"  ", step.args...)
	}
}

func (p *page) unread(all []Unread) {
	if len(all) > 0 {
		p.heading("This status is incomplete")
	}
	for _, u := range all {
		request := fmt.Sprintf("%s %s in %s", u.Verb, u.Resource, describeScope(u.Namespace))
		if u.Error == "" {
			p.row("Forbidden", request)
		} else {
			p.row("Failed", request+": "+u.Error)
		}
	}
}
