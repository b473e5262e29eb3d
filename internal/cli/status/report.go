package status

import (
	"cmp"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Report is the output of -o json.
type Report struct {
	Operators []Operator `json:"operators"`
	Clusters  []Cluster  `json:"clusters"`
	// Notes say why there is no operator or no cluster to show.
	Notes []Item `json:"notes,omitempty"`
	// Unread is what this user may not read, or what the API server failed to return.
	Unread []Unread `json:"unread,omitempty"`
}

// Operator is an installation of the Helm chart.
type Operator struct {
	Namespace   string   `json:"namespace"`
	Name        string   `json:"name"`
	Version     string   `json:"version"`
	State       State    `json:"state"`
	Controllers []string `json:"controllers"`
	// WatchNamespaces is empty for all namespaces.
	WatchNamespaces []string `json:"watchNamespaces,omitempty"`
	Webhooks        Webhooks `json:"webhooks"`
	Problems        []Item   `json:"problems,omitempty"`
}

// State is that of the controllers or of the webhooks.
type State string

// States. The last three are only those of webhooks.
const (
	Running       State = "Running"
	Down          State = "Down"
	Unknown       State = "Unknown"
	Disabled      State = "Disabled"
	NotConfigured State = "NotConfigured"
	// External webhooks are called at a URL, which has no endpoints to count.
	External State = "External"
)

// Webhooks is the state of admission.
type Webhooks struct {
	State          State `json:"state"`
	ReadyEndpoints int   `json:"readyEndpoints"`
	WarnOnly       bool  `json:"warnOnly"`
	// FailsOpen reports that the API server accepts creations and updates while no pod answers.
	FailsOpen bool `json:"failsOpen,omitempty"`
	// Test shows whether the API server can reach the webhooks, which the state does not.
	Test *Step `json:"test,omitempty"`
}

// Cluster is a Kafka, or a name that only the labels of other resources have.
type Cluster struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	// RunBy is Strimzi, Sluice or Nobody; empty without a Kafka resource.
	RunBy string `json:"runBy,omitempty"`
	Ready bool   `json:"ready"`
	// Stale reports that no operator keeps Ready and the conditions of the Kafka up to date.
	Stale bool `json:"stale,omitempty"`
	// Features are what Sluice does for the cluster.
	Features []string `json:"features,omitempty"`
	Health   Health   `json:"health"`
	// Causes are the machines, PVCs and finalizers that keep pods down.
	Causes []Item `json:"causes,omitempty"`
	// Topics is nil if they could not be read.
	Topics   *Topics `json:"topics,omitempty"`
	Moving   []Item  `json:"moving,omitempty"`
	Waiting  []Item  `json:"waiting,omitempty"`
	Warnings []Item  `json:"warnings,omitempty"`

	// podsAreExplained reports that some pods do not serve, and that a row names the cause for each of them.
	podsAreExplained bool
	hasNoKafka       bool
}

// Values of Cluster.RunBy.
const (
	runByStrimzi = "Strimzi"
	runBySluice  = "Sluice"
	runByNobody  = "Nobody"
)

// Health is what the operator reports.
type Health struct {
	State health.State `json:"state"`
	Since time.Time    `json:"since,omitzero"`
	// Message says why there is no current report.
	Message  string `json:"message,omitempty"`
	Problems []Item `json:"problems,omitempty"`
}

// Topics counts the KafkaTopics of a cluster.
type Topics struct {
	Total     int    `json:"total"`
	Ready     int    `json:"ready"`
	Paused    int    `json:"paused"`
	Unmanaged int    `json:"unmanaged"`
	NotReady  []Item `json:"notReady,omitempty"`
}

// Item is something that moves, waits or is wrong.
type Item struct {
	// Reason is that of a condition, a state, or the kind of a problem.
	Reason string `json:"reason"`
	// Object is KIND/NAME, unless the item is about the Kafka or the operator itself.
	Object      string    `json:"object,omitempty"`
	Message     string    `json:"message"`
	Since       time.Time `json:"since,omitzero"`
	Percent     *int      `json:"percent,omitempty"`
	MinutesLeft *int      `json:"minutesLeft,omitempty"`
	// Pods are those that a cause keeps down.
	Pods []string `json:"pods,omitempty"`
	Next []Step   `json:"next,omitempty"`

	// repeats reports that another item says the same, so that only the JSON output has this one.
	repeats bool
}

// Step is what a user can do next.
type Step struct {
	Advice string `json:"advice"`
	// Command can be pasted into a shell. It is empty if no single command helps.
	Command string `json:"command,omitempty"`
	args    []string
}

// Unread is a request that has failed.
type Unread struct {
	Verb     string `json:"verb"`
	Resource string `json:"resource"`
	// Namespace is empty for the whole cluster.
	Namespace string `json:"namespace,omitempty"`
	// Error is empty for a missing permission.
	Error string `json:"error,omitempty"`
}

func (in *input) report() *Report {
	r := &Report{Operators: []Operator{}, Clusters: []Cluster{}, Unread: in.unread}
	for _, o := range in.operators {
		one := o.report()
		one.Webhooks.Test = o.webhookTest(one.Webhooks, in.clusters)
		r.Operators = append(r.Operators, one)
	}
	for _, c := range in.clusters {
		r.Clusters = append(r.Clusters, c.report())
	}
	switch {
	case len(in.operators) > 0:
	case in.foundAllOperators:
		r.Notes = append(r.Notes, Item{Reason: "NotInstalled", Message: "No Sluice operator is installed for " + describeScope(in.Namespace)})
	case in.forbiddenNamespace != "":
		r.Notes = append(r.Notes, Item{Reason: "OperatorNotFound", Message: "You may not look for the operator in namespace " + in.forbiddenNamespace,
			Next: []Step{{Advice: "Ask an administrator for the Role sluice-status in docs/guides/status.md, which allows reading Deployments and Leases in the namespace of the operator."}}})
	default:
		r.Notes = append(r.Notes, Item{Reason: "OperatorNotFound", Message: "The operator was not found. You can name its namespace with --operator-namespace"})
	}
	if len(in.clusters) == 0 && in.kafkasWereRead {
		message := "There is no Kafka in any namespace"
		if in.Namespace != "" {
			message = "There is no Kafka in namespace " + in.Namespace + ". Choose another namespace with -n, or all with -A"
		}
		r.Notes = append(r.Notes, Item{Reason: "NoClusters", Message: message})
	}
	return r
}

func describeScope(namespace string) string {
	if namespace == "" {
		return "this Kubernetes cluster"
	}
	return "namespace " + namespace
}

// kubectl builds the commands for one namespace.
type kubectl struct {
	namespace string
	flags     []string
}

// step takes the names of stored objects, which cannot begin with a dash. The name may be empty.
func (k kubectl) step(advice, verb, kind, name string, more ...string) Step {
	args := slices.DeleteFunc([]string{verb, kind, name, "-n", k.namespace}, func(arg string) bool { return arg == "" })
	return k.clusterStep(advice, append(args, more...)...)
}

// clusterStep is a step for objects that have no namespace.
func (k kubectl) clusterStep(advice string, args ...string) Step {
	args = slices.Concat([]string{"kubectl"}, args, k.flags)
	return Step{Advice: advice, Command: words.Command(args...), args: args}
}

func itemOf(c apiv1.Condition) Item {
	since, _ := time.Parse(time.RFC3339, c.LastTransitionTime)
	return Item{Reason: cmp.Or(c.Reason, c.Type), Message: cmp.Or(c.Message, c.Reason, c.Type), Since: since}
}

// suggest adds steps. If the message ends with a clause that has the same command, that clause is dropped.
func (k kubectl) suggest(item *Item, steps ...Step) {
	item.Next = append(item.Next, steps...)
	for _, s := range steps {
		if s.Command == "" {
			continue
		}
		before, isRepeated := strings.CutSuffix(item.Message, words.Command(s.args[:len(s.args)-len(k.flags)]...))
		if end := strings.LastIndex(before, "; "); isRepeated && end > 0 {
			item.Message = before[:end]
		}
	}
}
