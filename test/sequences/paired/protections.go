package paired

import (
	"fmt"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/sequences"
)

// The exceptions in docs/explanation/guarantees.md that let a protected topic lose records. None excuses a write by Sluice.
const (
	DefaultWasPending Excuse = "a shorter default had been accepted before the protection began"
	KafkaRecreated    Excuse = "an unprotected Kafka was deleted, and recreated with a shorter default"
	ProtectedLate            = Excuse(sequences.ProtectedLate)
	DefaultRaised            = Excuse(sequences.DefaultRaised)
)

// protections has the protection of each topic.
type protections map[string]protection

type protection struct {
	isOn bool
	// liftedWithEdit says that the request that lifted the protection also changed the retention, which must still cost nothing.
	liftedWithEdit bool
	// These fields say which exceptions apply at the moment.
	defaultWasPending, notYetApplied, defaultRaised bool
}

func (all protections) change(topic string, edit func(*protection)) {
	p := all[topic]
	edit(&p)
	all[topic] = p
}

func (all protections) beginCommand(topic string, resources []*apiv1.KafkaTopic) {
	all.change(topic, func(p *protection) { p.isOn, p.liftedWithEdit = slices.ContainsFunc(resources, isProtected), false })
}

// noteWrite takes a resource before and after an accepted request, and all resources of the topic afterward. old may be nil.
func (all protections) noteWrite(topic string, old, t *apiv1.KafkaTopic, resources []*apiv1.KafkaTopic, defaultIsPending bool) {
	all.change(topic, func(p *protection) {
		switch isOn := slices.ContainsFunc(resources, isProtected); {
		case isOn && !p.isOn:
			p.isOn, p.notYetApplied, p.defaultWasPending = true, true, defaultIsPending
		case !isOn && old != nil && isProtected(old):
			p.isOn, p.liftedWithEdit = false, configOf(old.Spec.Config, topicRetention) != configOf(t.Spec.Config, topicRetention)
		case !isOn:
			p.liftedWithEdit = false // this is a further step
		}
	})
}

func (all protections) noteRaisedDefault(topic string) {
	all.change(topic, func(p *protection) { p.defaultRaised = true })
}

func (all protections) noteDefaultsArrived() {
	for topic := range all {
		all.change(topic, func(p *protection) { p.defaultWasPending = false })
	}
}

func (all protections) noteStrimziAtRest(topic string, resources []*apiv1.KafkaTopic) {
	all.change(topic, func(p *protection) {
		p.defaultRaised, p.notYetApplied = false, p.notYetApplied && !slices.ContainsFunc(resources, isReady)
	})
}

// judgeProtection records a violation or an excuse if a topic that now keeps less is protected.
func (w *world) judgeProtection(topic string, by cause, before, after sequences.TopicState, what string) {
	p, wasDeleted := w.protections[topic], after.ID != before.ID
	switch isEdit := (by == bySluice || by == byStrimzi) && !wasDeleted; {
	case !p.isOn && (!p.liftedWithEdit || !isEdit):
	case by == byDefault && p.defaultWasPending:
		w.Excuses = append(w.Excuses, DefaultWasPending)
	case by == byNewKafka:
		w.Excuses = append(w.Excuses, KafkaRecreated)
	case by == byStrimzi && p.notYetApplied:
		w.Excuses = append(w.Excuses, ProtectedLate)
	case by == byStrimzi && p.defaultRaised && isEdit && before.Own[topicRetention] == "":
		w.Excuses = append(w.Excuses, DefaultRaised)
	default:
		w.violate(ProtectedLoss, fmt.Sprintf("%s: %s, by %s", topic, what, by))
	}
}
