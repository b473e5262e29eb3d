package kafka

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// This file has the checks for listener settings that Sluice does not support in the clusters that it runs (Kafka.HandedOver).
// Most such settings are ignored. But if a listener's type or authentication is unsupported, the brokers do not listen on its
// port at all.

// unsupportedOption describes a setting that Sluice does not support in a listener's configuration, or in its entries for the
// bootstrap address and the brokers. effect tells the user the consequence.
func unsupportedOption(name, effect string) unsupportedField[map[string]any] {
	return unsupportedField[map[string]any]{field.NewPath(name),
		func(options map[string]any) bool { return options[name] != nil && options[name] != any(false) }, effect}
}

var (
	unsupportedConfigurationFields = []unsupportedField[map[string]any]{
		unsupportedOption("maxConnections", "connections are not limited; set listener.name.NAME-PORT.max.connections in spec.kafka.config"),
		unsupportedOption("maxConnectionCreationRate", "the rate is not limited; set listener.name.NAME-PORT.max.connection.creation.rate in spec.kafka.config"),
		unsupportedOption("useServiceDnsDomain", "brokers advertise names that end with .svc"),
	}
	// Sluice ignores externalIPs on purpose: with them, anyone who can edit a Kafka could intercept the traffic of other pods
	// (CVE-2020-8554).
	unsupportedAddressFields = []unsupportedField[map[string]any]{unsupportedOption("externalIPs", "the Service gets no external IPs")}
)

// checkIgnoredListenerOptions warns about the listener settings that Sluice ignores. These include the settings of other listener
// types, which Strimzi would reject.
func checkIgnoredListenerOptions(l listener) []rule.Finding {
	if brokerconfig.WhyUnsupported(l.KafkaListener) != "" {
		return nil
	}
	found := l.checkMisplacedOptions()
	rule.OnlyWarn(found)
	found = append(found, checkUnsupported(unsupportedConfigurationFields, l.configuration, l.Name, l.path.Child("configuration"))...)
	for _, a := range l.addressEntries() {
		// a.name is "bootstrap" or, for example, "broker 3". With the listener's name, it identifies the entry within the
		// Kafka.
		found = append(found, checkUnsupported(unsupportedAddressFields, a.fields, l.Name+" "+a.name, a.path)...)
	}
	return found
}

// listenerBecomesUnsupportedRule refuses an update that makes a working listener unsupported, because the brokers would stop
// listening on its port. A user who wants that can remove the listener instead.
var listenerBecomesUnsupportedRule = rule.Rule[input]{
	Name:     "kafka-listener-closed",
	Summary:  "An open listener cannot change to a type or an authentication that Sluice does not support, because its port would close. To close it, remove it.",
	Clusters: rule.RunBySluice,
	Needs:    rule.NeedsOldObject,
	Check:    checkListenerBecomesUnsupported,
}

func checkListenerBecomesUnsupported(in input) []rule.Finding {
	if in.old == nil || !in.old.HandedOver() || !in.kafka.HandedOver() {
		return nil
	}
	// Find the listeners that are open before the update. An external listener is open only if the status lists it. The status
	// omits a listener that still waits for its address, or for the annotation that enables external access. A Kafka from a
	// manifest file has no status, and so no cluster ID; all its listeners count as open.
	inStatus := map[string]bool{}
	for _, l := range in.old.Status.Listeners {
		inStatus[l.Name] = true
	}
	wasOpenByName, wasOpenByPort := map[string]bool{}, map[int64]bool{}
	for _, l := range brokerconfig.Listeners(in.old) {
		open := !brokerconfig.IsExternal(l) || inStatus[l.Name] || in.old.Status.ClusterID == ""
		wasOpenByName[l.Name], wasOpenByPort[l.Port] = open, open
	}
	var found []rule.Finding
	for _, l := range in.listeners {
		if why := in.explainWhyNotOpened(l.KafkaListener); why != "" && (wasOpenByName[l.Name] || wasOpenByPort[l.Port]) {
			found = append(found, rule.Finding{
				Severity: rule.Refuse, Path: l.path, DedupKey: l.Name, Value: l.Name, ShowAsForbiddenField: true,
				Message: fmt.Sprintf("the clients of listener %s would be cut off, because %s", l.Name, why),
			})
		}
	}
	return found
}

// explainWhyNotOpened says why Sluice would not open a listener after the update. It returns an empty string if Sluice would open it.
func (in input) explainWhyNotOpened(l apiv1.KafkaListener) string {
	awaitsOptIn := in.kafka.Annotations[apiv1.AnnotationExternalAccess] != "true" && slices.ContainsFunc(in.old.Status.Conditions, func(c apiv1.Condition) bool {
		return c.Reason == apiv1.ReasonOptInRequired && strings.Contains(c.Message, apiv1.AnnotationExternalAccess)
	})
	if awaitsOptIn && brokerconfig.IsExternal(l) {
		return "external listeners are still off in this cluster: also set the annotation " + apiv1.AnnotationExternalAccess + `: "true"`
	}
	return brokerconfig.WhyUnsupported(l)
}
