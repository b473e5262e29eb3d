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

func checkTopicsListener(in input) []rule.Finding {
	var annotations []string
	switch a := in.kafka.Annotations; {
	case a[apiv1.AnnotationTopicsListener] != "":
		annotations = []string{apiv1.AnnotationTopicsListener}
	case in.kafka.HandedOver() && a[apiv1.AnnotationTopicsCredentials] != "":
		annotations = []string{apiv1.AnnotationTopicsCredentials}
	case len(in.kafka.Spec.Kafka.Listeners) > 0: // Strimzi's CRD requires one
		annotations = in.tasksBesideStrimzi()
	}
	// Sluice has a certificate for the clusters that it runs, so it needs credentials there only if the user names a listener.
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

// connectionProblem returns at most one warning, at the first of the annotations. The warning's element lists all annotations, so
// an update that adds another annotation gets the warning again.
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
