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
	maxListedTopics  = 3
	maxListedItems   = 5
	maxMessageLength = 800
)

// page builds the text output of `sluice status`. Each section has a heading, followed by rows with a label and a text.
type page struct {
	words.Page
	now time.Time
	// printedSteps holds the suggested steps that the current section already shows, because several problems can lead to the
	// same step.
	printedSteps map[string]bool
}

func (r *Report) text(now time.Time) string {
	p := &page{now: now}
	for i := range r.Operators {
		p.writeOperator(&r.Operators[i])
	}
	for _, note := range r.Notes {
		p.writeHeading(note.Message + ".")
		p.writeNewSteps(note.Next)
	}
	for i := range r.Clusters {
		p.writeCluster(&r.Clusters[i])
	}
	p.writeFailedRequests(r.FailedRequests)
	return p.String()
}

func (p *page) writeHeading(text string) {
	if p.Len() > 0 {
		p.WriteString("\n")
	}
	p.Paragraph("", text)
	p.printedSteps = map[string]bool{}
}

func labelColumn(label string) string { return fmt.Sprintf("  %-13s", label) }

func (p *page) writeRow(label, text string) { p.Paragraph(labelColumn(label), text) }

func (p *page) formatAge(since time.Time) string {
	return duration.HumanDuration(max(0, p.now.Sub(since)))
}

func (p *page) writeOperator(o *Operator) {
	p.writeHeading(fmt.Sprintf("Operator %s/%s, version %s", o.Namespace, o.Name, o.Version))
	state := map[State]string{Running: "running", Down: "NOT RUNNING", Unknown: "enabled, but not known to run"}[o.State]
	p.writeRow("Controllers", state+": "+cmp.Or(strings.Join(o.Controllers, ", "), "none"))
	outageEffect := "refused"
	if o.Webhooks.FailsOpen {
		outageEffect = "accepted without a check"
	}
	// "not called" means that this command has sent no request through the webhooks, so it cannot tell whether they answer.
	result := map[bool]string{true: ", answering", false: ", not called"}[o.Webhooks.Answered]
	webhooks := map[State]string{
		Running:       "configured, " + words.Count(o.Webhooks.ReadyEndpoints, "ready endpoint") + result,
		Unreachable:   "UNREACHABLE, so changes to Kafka resources are " + outageEffect,
		Down:          "NO READY ENDPOINT, so changes to Kafka resources are " + outageEffect,
		External:      "configured with a URL, which has no endpoints to check" + result,
		NotConfigured: "NOT CONFIGURED",
		Disabled:      "disabled",
		Unknown:       "unknown",
	}[o.Webhooks.State]
	if o.Webhooks.WarnOnly {
		webhooks += " (warn-only mode)"
	}
	p.writeRow("Webhooks", webhooks)
	if test := o.Webhooks.Test; test != nil && !o.Webhooks.Answered {
		p.writeStep("", *test)
	}
	if len(o.WatchNamespaces) > 0 {
		p.writeRow("Namespaces", words.List(o.WatchNamespaces, words.DefaultListLimit))
	}
	p.writeItems("Problem", o.Problems, maxListedItems)
}

func (p *page) writeCluster(c *ClusterReport) {
	title := "Kafka " + c.Namespace + "/" + c.Name
	switch {
	case c.Name == "":
		title = "Resources in namespace " + c.Namespace + " without the label " + apiv1.LabelCluster
	case c.hasNoKafka:
		title = "Resources in namespace " + c.Namespace + " with the label " + apiv1.LabelCluster + "=" + c.Name
	case c.RunBy != runByStrimzi && c.RunBy != runBySluice:
	case !c.Ready || len(c.PodDownCauses) > 0:
		title += ", run by " + c.RunBy + ", NOT READY"
	case c.KafkaStatusIsStale:
		title += ", run by " + c.RunBy + ", not known to be ready"
	case slices.ContainsFunc(c.Warnings, func(w Item) bool { return w.Reason == reasonAddressShared || w.Reason == reasonAddressOutdated }):
		title += ", run by " + c.RunBy + ", ready, but WITH WRONG ADDRESSES"
	default:
		title += ", run by " + c.RunBy + ", ready"
	}
	p.writeHeading(title)
	if len(c.Features) > 0 {
		// The row lists the active features, as in "Sluice does  admission, topics".
		p.writeRow("Sluice does", strings.Join(c.Features, ", "))
	}
	p.writeItems("Cause", c.PodDownCauses, maxListedItems)
	p.writeHealth(c.Health, c.allDownPodsHaveACause,
		slices.ContainsFunc(c.Waiting, func(item Item) bool { return item.Reason == strimziscaling.CannotConnect }))
	p.writeTopics(c.Topics)
	p.writeItems("Moving", c.Moving, maxListedItems)
	p.writeItems("Waiting", c.Waiting, maxListedItems)
	p.writeItems("Warning", c.Warnings, maxListedItems)
}

// writeHealth writes the health of a cluster and its problems. The two flags avoid repetition. allDownPodsHaveACause means that
// the rows above give a cause for every pod that is down. connectionIsExplained means that a row below says why Sluice cannot
// connect to Kafka.
func (p *page) writeHealth(h Health, allDownPodsHaveACause, connectionIsExplained bool) {
	var age string
	if !h.ObservedAt.IsZero() {
		age = ", last observed " + p.formatAge(h.ObservedAt) + " ago"
	} else if h.State != health.Unknown {
		age = ", but the report's age is not known"
	}
	if h.Message != "" {
		p.writeRow("Health", fmt.Sprintf("%s: %s%s.", h.State, h.Message, age))
	} else {
		p.writeRow("Health", fmt.Sprintf("%s for %s%s", h.State, p.formatAge(h.Since), age))
	}
	p.writeNewSteps(h.Next)
	for _, problem := range h.Problems {
		if connectionIsExplained && problem.Reason == string(health.NotObserved) {
			problem.Message = "Sluice cannot read the cluster, for the reason below"
		}
		if kind := health.Kind(problem.Reason); allDownPodsHaveACause && (kind.IsPartOfARestart() || kind == health.NotObserved) {
			problem.Next = nil // the pods that are down cause this problem, and advice for them was already printed
		}
		label := "Problem"
		if health.Kind(problem.Reason).State() == health.Healthy {
			label = "Risk"
		}
		// Show the age only for a real problem, and only if it differs from the age in the row "Health".
		if label == "Risk" || problem.Since.Equal(h.Since) {
			problem.Since = time.Time{}
		}
		p.writeItem(label, problem)
	}
}

func (p *page) writeTopics(t *Topics) {
	if t == nil {
		p.writeRow("Topics", "unknown")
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
	p.writeRow("Topics", text)
	p.writeItems("Not ready", t.NotReady, maxListedTopics)
}

func (p *page) writeItems(label string, items []Item, limit int) {
	items = slices.DeleteFunc(slices.Clone(items), func(item Item) bool { return item.isRedundant })
	for _, item := range items[:min(len(items), limit)] {
		p.writeItem(label, item)
	}
	if more := len(items) - limit; more > 0 {
		p.writeRow(label, fmt.Sprintf("%d more; -o json lists all.", more))
	}
}

func (p *page) writeItem(label string, item Item) {
	text := words.CutMiddle(item.Message, maxMessageLength)
	if item.Object != "" {
		text = item.Object + ": " + text
	}
	if !item.Since.IsZero() {
		text = "(for " + p.formatAge(item.Since) + ") " + text
	}
	p.writeRow(label, text)
	p.writeNewSteps(item.Next)
}

// writeNewSteps writes the steps that the current section does not show yet.
func (p *page) writeNewSteps(all []Step) {
	for _, step := range all {
		if !p.printedSteps[step.Advice+step.Command] {
			p.printedSteps[step.Advice+step.Command] = true
			p.writeStep("  Next", step)
		}
	}
}

func (p *page) writeStep(label string, step Step) {
	if p.writeRow(label, step.Advice); len(step.args) > 0 {
		p.Command(labelColumn("")+"  ", words.Quoted(step.args...))
	}
}

func (p *page) writeFailedRequests(all []FailedRequest) {
	if len(all) > 0 {
		p.writeHeading("This status is incomplete")
	}
	for _, u := range all {
		request := fmt.Sprintf("%s %s in %s", u.Verb, u.Resource, describeScope(u.Namespace))
		if u.Error == "" {
			p.writeRow("Forbidden", request)
		} else {
			p.writeRow("Failed", request+": "+u.Error)
		}
	}
}
