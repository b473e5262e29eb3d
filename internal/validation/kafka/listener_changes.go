package kafka

import (
	"fmt"
	"slices"

	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// This file has the rules for updates to an external listener that clients may already be using.

const secondListenerAdvice = "add a second listener, move the clients to it, and then remove this one"

var listenerMovedRule = rule.Rule[input]{
	Name:     "kafka-listener-moved",
	Summary:  "Changing the name, port or type of an external listener replaces or changes its Services before the brokers restart, which cuts off all its clients at once.",
	Clusters: rule.RunBySluice,
	Needs:    rule.NeedsOldObject,
	Check:    checkListenerMoved,
}

func checkListenerMoved(in input) []rule.Finding {
	byName, byPort := in.externalListenersInUse()
	var found []rule.Finding
	for _, l := range in.listeners {
		oldListener, changedField := byName[l.Name], ""
		switch {
		case brokerconfig.WhyUnsupported(l.KafkaListener) != "": // another rule refuses a change to an unsupported listener
		case oldListener != nil && oldListener.Port != l.Port:
			changedField = "port"
		case oldListener != nil && oldListener.Type != l.Type:
			changedField = "type"
		case oldListener == nil && byPort[l.Port] != nil:
			oldListener, changedField = byPort[l.Port], "name"
		}
		if changedField != "" {
			found = append(found, rule.Finding{
				// A warning does not show its Value, so the field's name serves only to tell the findings of a listener apart.
				Path: l.path.Child(changedField), DedupKey: l.Name, Value: changedField,
				Message: fmt.Sprintf("the change cuts off all clients of listener %s at once. To avoid that, %s",
					oldListener.Name, secondListenerAdvice),
			})
		}
	}
	return found
}

var listenerClassRule = rule.Rule[input]{
	Name: "kafka-listener-class",
	Summary: "Kubernetes cannot change the `class` of a load balancer. The change is accepted while the listener has no address, and while the `Kafka` has the warning " +
		"`LoadBalancerClassNotChanged`, so that you can correct a mistake.",
	Clusters: rule.RunBySluice,
	Needs:    rule.NeedsOldObject,
	Check:    checkListenerClass,
}

func checkListenerClass(in input) []rule.Finding {
	byName, _ := in.externalListenersInUse()
	if len(byName) == 0 || slices.ContainsFunc(in.old.Status.Conditions, func(c apiv1.Condition) bool { return c.Reason == apiv1.ReasonLoadBalancerClassNotChanged }) {
		return nil
	}
	var found []rule.Finding
	for _, l := range in.listeners {
		oldListener := byName[l.Name]
		if oldListener == nil || oldListener.Type != apiv1.ListenerLoadBalancer || l.Type != apiv1.ListenerLoadBalancer {
			continue
		}
		delete(byName, l.Name) // check each name once; the rule kafka-listener-duplicate refuses a repeated name
		if class := brokerconfig.ConfigurationOf(l.KafkaListener).Class; !ptr.Equal(class, brokerconfig.ConfigurationOf(*oldListener).Class) {
			found = append(found, rule.Finding{
				Severity: rule.Refuse, Path: l.path.Child("configuration", "class"), DedupKey: l.Name,
				Value: ptr.Deref(class, "removed"), ShowAsForbiddenField: true,
				Message: "Kubernetes cannot change the class of a load balancer: keep the class, or " + secondListenerAdvice,
			})
		}
	}
	return found
}

// externalListenersInUse returns the external listeners of the old Kafka that clients may be using, by name and by port. It
// returns nil unless Sluice runs the cluster (HandedOver) both before and after the update.
//
// A listener is in use if the status lists it. The status omits a listener that still waits for its address, or for the
// annotation that enables external access. A Kafka from a manifest file has no status, and so no cluster ID; all its external
// listeners count as in use.
func (in input) externalListenersInUse() (byName map[string]*apiv1.KafkaListener, byPort map[int64]*apiv1.KafkaListener) {
	if in.old == nil || !in.old.HandedOver() || !in.kafka.HandedOver() {
		return nil, nil
	}
	inStatus := map[string]bool{}
	for _, l := range in.old.Status.Listeners {
		inStatus[l.Name] = true
	}
	byName, byPort = map[string]*apiv1.KafkaListener{}, map[int64]*apiv1.KafkaListener{}
	for _, l := range slices.Backward(brokerconfig.Listeners(in.old)) { // backward, so that the first of two duplicates wins
		if brokerconfig.IsExternal(l) && (inStatus[l.Name] || in.old.Status.ClusterID == "") {
			byName[l.Name], byPort[l.Port] = &l, &l
		}
	}
	return byName, byPort
}
