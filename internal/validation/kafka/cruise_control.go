package kafka

import (
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// Annotations on a Kafka can tell Sluice to move replicas through an existing Cruise Control instead of its built-in engine.
// This file has the rules for these annotations.

// redactedValue is shown in a finding instead of an annotation value that may contain a password. The real value goes into the
// finding's DedupKey, which is never printed, and only serves to tell whether an update has changed the value.
const redactedValue = "(not shown)"

func (in input) cruiseControlURL() string {
	return in.kafka.Annotations[apiv1.AnnotationCruiseControlURL]
}

var cruiseControlURLRule = rule.Rule[input]{
	Name:             "kafka-cruise-control-url",
	Summary:          "`sluice.dev/cruise-control-url` must be the URL of a Service in the Kafka's namespace.",
	BlocksPodUpdates: true,
	Check:            checkCruiseControlURL,
}

func checkCruiseControlURL(in input) []rule.Finding {
	text := in.cruiseControlURL()
	if text == "" {
		return nil
	}
	_, err := apiv1.ParseCruiseControlURL(text, in.kafka.Namespace)
	if err == nil {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: rule.AnnotationPath(apiv1.AnnotationCruiseControlURL), DedupKey: text, Value: redactedValue,
		Message: err.Error(),
	}}
}

var cruiseControlSecretRule = rule.Rule[input]{
	Name:                   "kafka-cruise-control-secret",
	Summary:                "`sluice.dev/cruise-control-credentials` must be the name of a Secret.",
	ChecksPartialManifests: rule.IncludingPatches,
	BlocksPodUpdates:       true,
	Check:                  checkCruiseControlSecret,
}

func checkCruiseControlSecret(in input) []rule.Finding {
	name := in.kafka.Annotations[apiv1.AnnotationCruiseControlCredentials]
	if name == "" || len(validation.IsDNS1123Subdomain(name)) == 0 {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: rule.AnnotationPath(apiv1.AnnotationCruiseControlCredentials), DedupKey: name, Value: redactedValue,
		Message: "must be the name of a Secret in the Kafka's namespace, such as cruise-control-login",
	}}
}

var cruiseControlConflictRule = rule.Rule[input]{
	Name:             "kafka-cruise-control-conflict",
	Summary:          "Two annotations conflict: one says that Cruise Control moves the replicas, and the other says that Sluice does.",
	BlocksPodUpdates: true,
	Check:            checkCruiseControlConflict,
}

func checkCruiseControlConflict(in input) []rule.Finding {
	if in.cruiseControlURL() == "" {
		return nil
	}
	var found []rule.Finding
	for _, conflicting := range []struct{ name, value string }{
		{apiv1.AnnotationRebalanceEngine, apiv1.EngineBuiltin},
		{apiv1.AnnotationSluiceRebalance, "true"},
	} {
		if in.kafka.Annotations[conflicting.name] == conflicting.value {
			found = append(found, rule.Finding{
				Severity: rule.Refuse, Path: rule.AnnotationPath(conflicting.name), DedupKey: conflicting.name, Value: conflicting.value,
				Message: "Sluice and Cruise Control cannot both move replicas: remove this annotation, or " + apiv1.AnnotationCruiseControlURL,
			})
		}
	}
	return found
}

var cruiseControlUnencryptedRule = rule.Rule[input]{
	Name:    "kafka-cruise-control-unencrypted",
	Summary: "Cruise Control credentials are configured, but the Cruise Control URL does not use TLS.",
	Check:   checkCruiseControlUnencrypted,
}

func checkCruiseControlUnencrypted(in input) []rule.Finding {
	if in.kafka.Annotations[apiv1.AnnotationCruiseControlCredentials] == "" || !strings.HasPrefix(in.cruiseControlURL(), "http://") {
		return nil
	}
	return []rule.Finding{{
		Path: rule.AnnotationPath(apiv1.AnnotationCruiseControlURL), Value: "http",
		Message: "with http the password is sent unencrypted, and ca.crt is not used: enable TLS in Cruise Control, and use https",
	}}
}

var cruiseControlUnusedRule = rule.Rule[input]{
	Name: "kafka-cruise-control-unused",
	Summary: "A Cruise Control annotation has no effect. The credentials require a URL, and the URL is used only if Sluice runs the cluster or " +
		"manages its topics.",
	Check: checkCruiseControlUnused,
}

func checkCruiseControlUnused(in input) []rule.Finding {
	var name, message string
	switch hasURL := in.cruiseControlURL() != ""; {
	case hasURL && !in.kafka.TopicsHandedOver(): // TopicsHandedOver is true if Sluice runs the cluster or manages its topics
		name = apiv1.AnnotationCruiseControlURL
		message = "has no effect, because Sluice neither runs this Kafka nor manages its topics: remove it, or add " + apiv1.AnnotationSluiceTopics + `: "true"`
	case !hasURL && in.kafka.Annotations[apiv1.AnnotationCruiseControlCredentials] != "":
		name = apiv1.AnnotationCruiseControlCredentials
		message = "has no effect without a URL: remove it, or add " + apiv1.AnnotationCruiseControlURL
	default:
		return nil
	}
	return []rule.Finding{{Path: rule.AnnotationPath(name), DedupKey: name, Value: fieldIsSet, Message: message}}
}
