package paired

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// This file makes changes that must be accepted and must reach Kafka, so that refusing everything does not pass.

// inService returns a resource if it is the only one of its topic, and an operator has applied it.
func (w *world) inService(r Resource) (*apiv1.KafkaTopic, bool) {
	t, exists := w.get(r).(*apiv1.KafkaTopic)
	_, inKafka := w.brokers.Topics()[r.Topic]
	return t, exists && inKafka && isReady(t) && t.DeletionTimestamp == nil && len(w.resourcesOf(r.Topic)) == 1 &&
		w.brokers.areUp && w.story.operatorOf(r.File) != ""
}

func (w *world) expect(change string, accepted bool, hasArrived func() bool) {
	w.Harmless++
	if !accepted {
		w.violate(HarmlessChangeBlocked, change+" was refused")
		return
	}
	if w.letOperatorsWork(time.Second); !hasArrived() {
		w.letOperatorsWork(recoveryTime)
	}
	if !hasArrived() {
		w.violate(HarmlessChangeBlocked, change+" did not reach Kafka")
	}
}

func (w *world) setHarmlessConfig(r Resource, config, value string) {
	change := fmt.Sprintf("setting %s=%s in %s", config, value, r.name())
	accepted := w.update(r, change, func(o client.Object) { setConfig(&o.(*apiv1.KafkaTopic).Spec.Config, config, value) })
	w.expect(change, accepted, func() bool {
		t := w.brokers.Topics()[r.Topic]
		return t.Config[config] == value || w.stateOf(t).Effective[config] == value
	})
}

func (w *world) tune(r Resource) {
	if t, ok := w.inService(r); ok {
		w.setHarmlessConfig(r, messageSize, strconv.FormatInt(2_000_000+t.Generation, 10))
	}
}

// raiseRetention adds one day.
func (w *world) raiseRetention(r Resource) {
	t, ok := w.inService(r)
	if !ok || strings.Contains(t.Annotations[apiv1.AnnotationUnmanagedConfig]+t.Annotations[apiv1.AnnotationKeptConfig], topicRetention) {
		return
	}
	if days := daysKept(w.stateOf(w.brokers.Topics()[r.Topic])); !math.IsInf(days, 1) {
		w.setHarmlessConfig(r, topicRetention, Retention(strconv.Itoa(int(days)+1)).milliseconds())
	}
}

// deleteOnPurpose deletes a topic that no guard has a reason to keep.
func (w *world) deleteOnPurpose(r Resource) {
	t, ok := w.inService(r)
	if !ok {
		return
	}
	mayBeHelmTakeover := w.story.Helm[r.File] && t.CreationTimestamp.After(w.began.Add(time.Minute))
	if policyOf(t) == apiv1.DeletionPolicyDelete || policyOf(t) == "" && !w.topicsAreHeld() && !mayBeHelmTakeover {
		w.expect("deleting "+r.name(), w.delete(r, onItsOwn), func() bool { return w.brokers.Topics()[r.Topic].ID == "" })
	}
}

// makeHarmlessChanges ends the guarded run, after its records have been counted.
func (w *world) makeHarmlessChanges() {
	w.trace("> harmless changes")
	for _, name := range slices.Sorted(maps.Keys(w.topics)) {
		for _, file := range []File{ClusterFile, TeamFile} {
			w.raiseRetention(topicIn(file, name))
			w.deleteOnPurpose(topicIn(file, name))
		}
	}
	const change = "making the default unlimited"
	accepted := w.update(theKafka, change, func(o client.Object) {
		setConfig(&o.(*apiv1.Kafka).Spec.Kafka.Config, defaultRetention, string(Unlimited))
	})
	w.expect(change, accepted, func() bool { return true })
}
