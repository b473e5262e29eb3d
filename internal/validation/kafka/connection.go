package kafka

import (
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/adminlistener"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var topicsListener = rule.Rule[input]{
	Name: "kafka-topics-listener",
	Summary: "The Kafka has no [listener that Sluice can use](../../guides/credentials.md#which-listener-is-used), or lacks the listener that " +
		"`sluice.dev/topics-listener` names.",
	Check: checkTopicsListener,
}

// checkTopicsListener warns if Sluice has to connect to the Kafka, but finds no listener that it can use.
func checkTopicsListener(in input) []rule.Finding {
	var annotations []string
	switch a := in.kafka.Annotations; {
	case a[apiv1.AnnotationTopicsListener] != "":
		annotations = []string{apiv1.AnnotationTopicsListener}
	case in.kafka.HandedOver() && a[apiv1.AnnotationTopicsCredentials] != "":
		annotations = []string{apiv1.AnnotationTopicsCredentials}
	case len(in.kafka.Spec.Kafka.Listeners) > 0: // the schema check reports a Kafka without any listener
		annotations = in.tasksBesideStrimzi()
	}
	// If Sluice runs the cluster, this rule reports every connection problem, including missing credentials. Sluice has its own
	// certificate for such a cluster, so it needs credentials only if the user names a listener. If Strimzi runs the cluster,
	// the rule topicsCredentials reports missing credentials.
	return in.connectionProblem(annotations, func(c adminlistener.Cause) bool { return c == adminlistener.NoListener || in.kafka.HandedOver() })
}

var topicsCredentials = rule.Rule[input]{
	Name: "kafka-topics-credentials",
	Summary: "Sluice is configured to move replicas or manage topics, but [has no credentials](../../guides/credentials.md#beside-strimzi) for the " +
		"cluster.",
	Clusters: rule.OfStrimzi,
	Check:    checkTopicsCredentials,
}

func checkTopicsCredentials(in input) []rule.Finding {
	return in.connectionProblem(in.tasksBesideStrimzi(), func(c adminlistener.Cause) bool { return c == adminlistener.NoCredentials })
}

// tasksBesideStrimzi returns the annotations that make Sluice connect to a Kafka that it does not run.
func (in input) tasksBesideStrimzi() []string {
	if in.kafka.HandedOver() {
		return nil
	}
	return slices.DeleteFunc([]string{apiv1.AnnotationSluiceRebalance, apiv1.AnnotationSluiceTopics}, func(name string) bool { return in.kafka.Annotations[name] != "true" })
}

// connectionProblem returns a warning if Sluice could not connect to the Kafka for a cause that the function reports accepts.
// annotations are the Kafka's annotations that ask for the connection, and the warning is placed at the first of them. The
// finding's Element, which decides whether a fault is new, lists all of them, so an update that adds another such annotation
// gets the warning again.
func (in input) connectionProblem(annotations []string, reports func(adminlistener.Cause) bool) []rule.Finding {
	if len(annotations) == 0 {
		return nil
	}
	problem := adminlistener.Of(in.kafka).Check()
	if problem == nil || !reports(problem.Cause) {
		return nil
	}
	return []rule.Finding{{Path: rule.AnnotationPath(annotations[0]), Element: strings.Join(annotations, ","), Value: problem.Message, Message: problem.Message}}
}
