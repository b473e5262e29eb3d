package kafka

import (
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/adminlistener"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var topicsListener = rule.Rule[input]{
	Name:    "kafka-topics-listener",
	Summary: "The Kafka has no [listener that Sluice can use](../credentials.md#which-listener-is-used), or not the one in `sluice.dev/topics-listener`.",
	Check:   checkTopicsListener,
}

func checkTopicsListener(in input) []rule.Finding {
	if in.kafka.Annotations[apiv1.AnnotationTopicsListener] != "" {
		return in.connectionProblem(adminlistener.NoListener, []string{apiv1.AnnotationTopicsListener})
	}
	if len(in.kafka.Spec.Kafka.Listeners) == 0 {
		return nil // Strimzi's CRD requires one
	}
	return in.connectionProblem(adminlistener.NoListener, in.needListener())
}

var topicsCredentials = rule.Rule[input]{
	Name:    "kafka-topics-credentials",
	Summary: "Sluice is to move replicas or manage topics, but [has no login](../credentials.md#beside-strimzi) for the cluster.",
	Check: func(in input) []rule.Finding {
		return in.connectionProblem(adminlistener.NoCredentials, in.needListener())
	},
}

// needListener returns the annotations that make Sluice connect to a listener of the Kafka. In a cluster that it
// runs, it has a certificate of its own unless the Kafka names a listener or a Secret.
func (in input) needListener() []string {
	a := in.kafka.Annotations
	if in.kafka.HandedOver() {
		return slices.DeleteFunc([]string{apiv1.AnnotationTopicsListener, apiv1.AnnotationTopicsCredentials}, func(name string) bool { return a[name] == "" })
	}
	return slices.DeleteFunc([]string{apiv1.AnnotationSluiceRebalance, apiv1.AnnotationSluiceTopics}, func(name string) bool { return a[name] != "true" })
}

// connectionProblem warns once, at the first of the annotations, and again when another one is added.
func (in input) connectionProblem(cause adminlistener.Cause, annotations []string) []rule.Finding {
	if len(annotations) == 0 {
		return nil
	}
	problem := adminlistener.Of(in.kafka).Check()
	if problem == nil || problem.Cause != cause {
		return nil
	}
	return []rule.Finding{{Path: rule.AnnotationPath(annotations[0]), Element: strings.Join(annotations, ","), Value: problem.Message, Message: problem.Message}}
}
