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

// Report is everything that `sluice status` shows. With -o json, it is printed as it is.
type Report struct {
	Operators []Operator      `json:"operators"`
	Clusters  []ClusterReport `json:"clusters"`
	// Notes say why there is no operator or no cluster to show, and whether Strimzi still stores v1beta2.
	Notes []Item `json:"notes,omitempty"`
	// FailedRequests lists the requests that were forbidden or that failed.
	FailedRequests []FailedRequest `json:"unread,omitempty"`
}

// Operator is the status of one installation of Sluice's operator.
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

// State is the state of the controllers or of the webhooks.
type State string

// The possible states. The last four apply only to webhooks.
const (
	Running       State = "Running"
	Down          State = "Down"
	Unknown       State = "Unknown"
	Disabled      State = "Disabled"
	NotConfigured State = "NotConfigured"
	Unreachable   State = "Unreachable"
	// External means that the webhooks are configured with a URL instead of a Service, so there are no endpoints to count.
	External State = "External"
)

// Webhooks is the state of the admission webhooks.
type Webhooks struct {
	State          State `json:"state"`
	ReadyEndpoints int   `json:"readyEndpoints"`
	WarnOnly       bool  `json:"warnOnly"`
	// FailsOpen is true if the webhooks have the failure policy Ignore, so that the API server accepts changes unchecked while no
	// operator pod answers.
	FailsOpen bool `json:"failsOpen,omitempty"`
	// Answered is true if the webhooks have answered a dry run.
	Answered bool `json:"answered,omitempty"`
	// Test is a suggested command that shows whether the API server can reach the webhooks.
	Test *Step `json:"test,omitempty"`
}

// ClusterReport is the status of a Kafka, or of the resources whose cluster label names a Kafka that was not found.
type ClusterReport struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	// RunBy is Strimzi, Sluice or Nobody; empty without a Kafka resource.
	RunBy string `json:"runBy,omitempty"`
	Ready bool   `json:"ready"`
	// KafkaStatusIsStale is true if Sluice should run the Kafka, but its operator is down or its cluster controller is disabled.
	// Ready and the Kafka's conditions may then be outdated.
	KafkaStatusIsStale bool `json:"stale,omitempty"`
	// Features are the features of Sluice that are active for the cluster.
	Features []string `json:"features,omitempty"`
	Health   Health   `json:"health"`
	// PodDownCauses say why pods are down: because of a Kubernetes Node, a PVC, a finalizer or the error of a StrimziPodSet.
	PodDownCauses []Item `json:"causes,omitempty"`
	// Topics is nil if the KafkaTopics could not be read.
	Topics *Topics `json:"topics,omitempty"`
	// Moving lists the operations that are moving replicas or leaders. Waiting lists the changes that are blocked or pending.
	Moving   []Item `json:"moving,omitempty"`
	Waiting  []Item `json:"waiting,omitempty"`
	Warnings []Item `json:"warnings,omitempty"`

	// allDownPodsHaveACause is true if some pods are down or missing, and the report names a cause for each of them.
	allDownPodsHaveACause bool
	// hasNoKafka is true if it is certain that no Kafka with this name exists.
	hasNoKafka bool
}

// Values of ClusterReport.RunBy.
const (
	runByStrimzi = "Strimzi"
	runBySluice  = "Sluice"
	runByNobody  = "Nobody"
)

// Health is the health of a Kafka cluster, as the operator reports it.
type Health struct {
	State health.State `json:"state"`
	Since time.Time    `json:"since,omitzero"`
	// ObservedAt is when the operator last observed the cluster. It is zero if that is not known.
	ObservedAt time.Time `json:"observedAt,omitzero"`
	// Message says why the operator's health report is missing or may be outdated. It is empty if the report is current.
	Message  string `json:"message,omitempty"`
	Problems []Item `json:"problems,omitempty"`
	Next     []Step `json:"next,omitempty"`
}

// Topics counts the KafkaTopics of a cluster.
type Topics struct {
	Total     int    `json:"total"`
	Ready     int    `json:"ready"`
	Paused    int    `json:"paused"`
	Unmanaged int    `json:"unmanaged"`
	NotReady  []Item `json:"notReady,omitempty"`
}

// Item is one entry in the report, such as a running rebalance, a blocked change or a problem.
type Item struct {
	// Reason is the reason of a condition, the name of a state, or the kind of a health problem.
	Reason string `json:"reason"`
	// Object is KIND/NAME, unless the item is about the Kafka or the operator itself.
	Object      string    `json:"object,omitempty"`
	Message     string    `json:"message"`
	Since       time.Time `json:"since,omitzero"`
	Percent     *int      `json:"percent,omitempty"`
	MinutesLeft *int      `json:"minutesLeft,omitempty"`
	// Pods are the names of the pods that are down for this reason. It is set only for items about pods that are down, such as
	// those in ClusterReport.PodDownCauses.
	Pods []string `json:"pods,omitempty"`
	Next []Step   `json:"next,omitempty"`

	// isRedundant is true if another item already describes the same problem. A redundant item appears only in the JSON output.
	isRedundant bool
}

// Step is what a user can do next.
type Step struct {
	Advice string `json:"advice"`
	// Command can be pasted into a shell. It is empty if no single command helps.
	Command string `json:"command,omitempty"`
	// args holds Command as separate words.
	args []string
}

// FailedRequest describes a request to the API server that was forbidden or has failed, so that its data is missing from the report.
type FailedRequest struct {
	Verb     string `json:"verb"`
	Resource string `json:"resource"`
	// Namespace is empty if the request was cluster-wide.
	Namespace string `json:"namespace,omitempty"`
	// Error is empty if the request was forbidden.
	Error string `json:"error,omitempty"`
}

func (in *input) report() *Report {
	r := &Report{Operators: []Operator{}, Clusters: []ClusterReport{}, FailedRequests: in.failedRequests}
	for _, o := range in.operators {
		operatorReport := o.report()
		operatorReport.Webhooks.Test = o.stepToTestWebhooks(operatorReport.Webhooks, in.clusters)
		r.Operators = append(r.Operators, operatorReport)
	}
	for _, c := range in.clusters {
		r.Clusters = append(r.Clusters, c.report())
	}
	switch {
	case len(in.operators) > 0:
	case in.foundAllOperators:
		r.Notes = append(r.Notes, Item{Reason: "NotInstalled", Message: "No Sluice operator is installed for " + describeScope(in.Namespace)})
	case in.forbiddenNamespace != "":
		r.Notes = append(r.Notes, Item{Reason: "OperatorNotFound", Message: "You lack the permission to look for the operator in namespace " + in.forbiddenNamespace,
			Next: []Step{{Advice: "Ask an administrator for the Role sluice-status in docs/guides/status.md, which allows reading Deployments and Leases in the namespace of the operator."}}})
	default:
		r.Notes = append(r.Notes, Item{Reason: "OperatorNotFound", Message: "The operator was not found. You can name its namespace with --operator-namespace"})
	}
	if in.servesOnlyV1beta2 {
		r.Notes = append(r.Notes, Item{Reason: "OldAPIVersionOnly", Message: "Sluice cannot start or see any Kafka, because Strimzi's CRDs serve v1beta2 but not v1. Upgrade Strimzi and its CRDs to 0.49 or newer"})
		return r
	}
	if len(in.clusters) == 0 && in.kafkasWereRead {
		message := "There is no Kafka in any namespace"
		if in.Namespace != "" {
			message = "There is no Kafka in namespace " + in.Namespace + ". Choose another namespace with -n, or all with -A"
		}
		r.Notes = append(r.Notes, Item{Reason: "NoClusters", Message: message})
	}
	if in.storesV1beta2 {
		r.Notes = append(r.Notes, Item{Reason: "OldAPIVersionStored", Message: "Strimzi's CRDs still store v1beta2, so a write through v1 can erase settings. See docs/guides/upgrade.md#upgrading-strimzi"})
	}
	return r
}

func describeScope(namespace string) string {
	if namespace == "" {
		return "this Kubernetes cluster"
	}
	return "namespace " + namespace
}

// kubectl builds the kubectl commands that the report suggests for one namespace. flags are appended to each command, and select
// the kubeconfig and the context.
type kubectl struct {
	namespace   string
	flags       []string
	usesV1beta2 bool
}

// step returns a Step with the command `kubectl VERB KIND NAME -n NAMESPACE EXTRA_ARGS...`. name may be empty. Callers must take
// name from an object that Kubernetes has stored: such a name cannot begin with a dash, so kubectl cannot mistake it for a flag.
func (k kubectl) step(advice, verb, kind, name string, extraArgs ...string) Step {
	if k.usesV1beta2 && (kind == "kafka" || kind == "kafkanodepool") {
		kind += ".v1beta2." + apiv1.Group // kubectl prefers v1, which erases fields: see served.PreferV1beta2
	}
	args := slices.DeleteFunc([]string{verb, kind, name, "-n", k.namespace}, func(arg string) bool { return arg == "" })
	return k.clusterScopedStep(advice, append(args, extraArgs...)...)
}

// clusterScopedStep returns a step with a kubectl command for cluster-scoped objects.
func (k kubectl) clusterScopedStep(advice string, args ...string) Step {
	args = slices.Concat([]string{"kubectl"}, args, k.flags)
	return Step{Advice: advice, Command: words.Command(args...), args: args}
}

func itemFromCondition(c apiv1.Condition) Item {
	since, _ := time.Parse(time.RFC3339, c.LastTransitionTime)
	return Item{Reason: cmp.Or(c.Reason, c.Type), Message: cmp.Or(c.Message, c.Reason, c.Type), Since: since}
}

// addSteps appends steps to item.Next. The item's message comes from a condition, and may already end with a clause such as ";
// run kubectl ...". If that clause has the same command as one of the steps, addSteps removes the clause, so that the command is
// not shown twice.
func (k kubectl) addSteps(item *Item, steps ...Step) {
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
