// Package kafka has the rules for Kafkas.
package kafka

import (
	"embed"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/component"
	"github.com/sluice-kafka/sluice/internal/validation/compute"
	"github.com/sluice-kafka/sluice/internal/validation/kafkaoption"
	"github.com/sluice-kafka/sluice/internal/validation/pause"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/volumes"
)

// input is what the rules for a Kafka read.
type input struct {
	// kafka is the validated Kafka, and old is its stored version, which is nil on creation.
	kafka, old *apiv1.Kafka
	related    rule.Related
	opts       rule.Options
	// options are the broker configs that reach the brokers, and versions are the Kafka versions that may read them.
	versions  kafkaoption.Versions
	options   []userOption
	listeners []listener
}

func newInput(kafka *apiv1.Kafka, related rule.Related, opts rule.Options) input {
	return input{
		kafka: kafka, related: related, opts: opts,
		versions: brokerVersions(kafka, opts), options: userOptions(kafka), listeners: listenersOf(kafka),
	}
}

var rules = []rule.Rule[input]{
	cordonedLogDirs,
	optionOwned,
	optionValue,
	optionUnknown,
	threadPool,
	settingRejected,
	minISRAboveFactor,
	versionUnknown,
	versionDowngrade,
	imageVersion,
	metadataVersion,
	listenerName,
	listenerDuplicate,
	listenerSharedAddress,
	listenerPort,
	listenerTypeUnknown,
	listenerOption,
	listenerIncomplete,
	listenerClosed,
	listenerMoved,
	listenerClass,
	listenerNodePort,
	listenerTLS,
	listenerAuthentication,
	listenerAnonymous,
	encryption,
	authorizationCertificates,
	superUser,
	certificateRenewal,
	ownCA,
	issuer,
	userOperator,
	autoRebalanceMode,
	autoRebalanceAnnotation,
	diskLimit,
	autoRebalanceTemplateMissing,
	cruiseControlURL,
	cruiseControlSecret,
	cruiseControlConflict,
	cruiseControlUnencrypted,
	cruiseControlUnused,
	annotationValue,
	topicsListener,
	topicsCredentials,
	rebalanceValue,
	rebalanceUnused,
	rebalanceBesideCruiseControl,
	cordonUnreadable,
	cordonUnknownBroker,
	cordonTooMany,
	cordonWithoutEffect,
	demoteUnreadable,
	demoteBrokers,
	leadersUnchanged,
	trafficImplied,
	maintenanceWindow,
	fieldWithoutEffect,
	fieldUnreadable,
	podSecurity,
	nodeMemory,
	replicationFactor,
	roleMissing,
	poolsRejected,
	listenerServices,
}

// Validate returns the findings for a Kafka; old is nil on creation. Rules that compare the Kafka with its pools refuse only if
// the stored Kafka has been reconciled (see rule.Settled), or if the Kafka and its pools come from the same manifests.
// Otherwise they warn, because more pools may still be applied.
func Validate(kafka, old *apiv1.Kafka, related rule.Related, opts rule.Options) rule.Result {
	settled := rule.Settled(old) || related.SameSource
	return rule.Changes(kafka, old, old != nil, func(kafka, old *apiv1.Kafka) []rule.Finding {
		in := newInput(kafka, related, opts)
		in.old = old
		found := append(rule.Run(rules, in), checkComponents(in)...)
		found = append(found, checkNodeTemplate(in)...)
		found = append(found, volumes.CheckKafka(kafka, old, related)...)
		found = append(found, pause.Check(kafka.Annotations)...)
		return rule.Settle(found, settled)
	}).With(checkEffectOnTopics(kafka, old, related, opts))
}

//go:embed examples
var examples embed.FS

// Rules describes the rules of this package, and those of the packages component and compute, which it applies to a Kafka's
// components.
func Rules() []rule.Description {
	return slices.Concat(rule.Describe(rules, examples, apiv1.KindKafka), rule.Describe(topicRules, examples, apiv1.KindKafka),
		rule.Describe(nodeTemplateRules, examples, apiv1.KindKafka, apiv1.KindKafkaNodePool), component.Rules(), compute.Rules())
}

// ConfigPath returns the path of a broker config.
func ConfigPath(key string) *field.Path {
	return field.NewPath("spec", "kafka", "config").Key(key)
}
