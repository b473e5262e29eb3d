package kafka

import (
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/adminlistener"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// Sluice connects to a Kafka as an admin client to manage its topics and move its replicas. The rules in this file warn if
// Sluice would find no listener or no credentials for that connection.

var topicsListenerRule = rule.Rule[input]{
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
		annotations = in.annotationsNeedingStrimziConnection()
	}
	// If Strimzi runs the cluster, this rule reports only a missing listener, and topicsCredentialsRule reports missing
	// credentials. If Sluice runs the cluster (HandedOver), this rule reports both. Sluice has its own certificate for such a
	// cluster, so credentials can be missing only if the user names a listener.
	return in.warnAboutConnection(annotations,
		func(c adminlistener.Cause) bool { return c == adminlistener.NoListener || in.kafka.HandedOver() })
}

var topicsCredentialsRule = rule.Rule[input]{
	Name: "kafka-topics-credentials",
	Summary: "Sluice is configured to move replicas or manage topics, but [has no credentials](../../guides/credentials.md#beside-strimzi) for the " +
		"cluster.",
	Clusters: rule.OfStrimzi,
	Check:    checkTopicsCredentials,
}

func checkTopicsCredentials(in input) []rule.Finding {
	return in.warnAboutConnection(in.annotationsNeedingStrimziConnection(),
		func(c adminlistener.Cause) bool { return c == adminlistener.NoCredentials })
}

// annotationsNeedingStrimziConnection returns the annotations that make Sluice connect to a Kafka that it does not run.
func (in input) annotationsNeedingStrimziConnection() []string {
	if in.kafka.HandedOver() {
		return nil
	}
	return slices.DeleteFunc([]string{apiv1.AnnotationSluiceRebalance, apiv1.AnnotationSluiceTopics}, func(name string) bool { return in.kafka.Annotations[name] != "true" })
}

// warnAboutConnection returns a warning if Sluice could not connect to the Kafka, and shouldReport is true for the cause.
// annotations are the keys of the annotations that require the connection, and the warning points at the first key.
func (in input) warnAboutConnection(annotations []string, shouldReport func(adminlistener.Cause) bool) []rule.Finding {
	if len(annotations) == 0 {
		return nil
	}
	problem := adminlistener.Of(in.kafka).Check()
	if problem == nil || !shouldReport(problem.Cause) {
		return nil
	}
	// An update is warned only about new findings. Element lists all keys, so that adding a key makes the finding count as new.
	return []rule.Finding{{Path: rule.AnnotationPath(annotations[0]), Element: strings.Join(annotations, ","), Value: problem.Message, Message: problem.Message}}
}
