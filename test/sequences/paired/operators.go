package paired

import (
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/test/sequences"
)

const (
	// settlingTime is enough for the topic controller to act on a change, and recoveryTime is longer than its longest backoff.
	settlingTime = 10 * time.Second
	recoveryTime = 70 * time.Second
)

func (w *world) startOperators() {
	var err error
	w.stopSluice, err = w.sluice.StartController(w.Context())
	w.must(err)
	if w.story.Operator == sequences.Strimzi {
		w.startStrimzi()
	}
	sleep(time.Millisecond)
}

func (w *world) startStrimzi() {
	kafka := observedKafka{w.brokers.Admin, func() { w.observe(byStrimzi) }}
	w.strimzi = &sequences.StrimziModel{Client: w.sluice.API, Kafka: kafka, Namespace: kafkaNamespace}
}

func (w *world) stopOperators() {
	if w.stopSluice != nil {
		w.must(w.stopSluice())
	}
	w.stopSluice, w.strimzi = nil, nil
}

// letOperatorsWork lets time pass, in which Sluice's controller works on its own. The model of Strimzi has to be called.
func (w *world) letOperatorsWork(d time.Duration) {
	canWork := w.strimzi != nil && w.brokers.areUp && w.now.Fault != KafkaUnreachable && w.now.Fault != ConfigReadsFail
	for changed := canWork; changed; {
		var err error
		changed, err = w.strimzi.ReconcileAll(w.Context())
		w.must(err)
	}
	if canWork {
		for name := range w.topics {
			w.protections.noteStrimziAtRest(name, w.resourcesOf(name))
		}
	}
	sleep(d)
}

// pause lets a long time pass. The operators first finish their work, and are then stopped, which spares their resyncs.
func (w *world) pause(d time.Duration) {
	if w.stopSluice != nil {
		w.letOperatorsWork(settlingTime)
		w.stopOperators()
		defer w.startOperators()
	}
	sleep(d)
}

func (w *world) beginFault() {
	if w.now.Fault == OperatorsDown {
		w.stopOperators()
	}
	w.updateFaults()
}

func (w *world) endFault() {
	if w.now.Fault == "" {
		return
	}
	w.letOperatorsWork(w.now.FaultLasts)
	w.trace("the fault ends")
	if w.now.Fault == OperatorsDown {
		w.startOperators()
	}
	w.now.Fault = ""
	w.updateFaults()
	w.letOperatorsWork(recoveryTime)
}

// updateFaults makes the API server and Kafka fail as the circumstances and the state of the brokers say.
func (w *world) updateFaults() {
	w.sluice.ReadsFail.Store(w.now.Fault == APIReadsFail)
	kafka := w.brokers.Admin
	kafka.Reset()
	if w.now.Fault == KafkaUnreachable || !w.brokers.areUp {
		kafka.Unreachable = errUnreachable
	}
	if w.now.Fault == DefaultReadsFail {
		kafka.BrokerOptionsErr = fake.ErrTimedOut
	}
	if call, fails := map[Fault]string{ConfigReadsFail: fake.DescribeConfigs, OffsetReadsFail: fake.Written}[w.now.Fault]; fails {
		for name := range w.topics {
			kafka.TopicErrs[call+" "+name] = fake.ErrTimedOut
		}
	}
}

// awaitDeletions waits for Sluice's finalizers, as kubectl does. None may remain if the Kafka is gone.
func (w *world) awaitDeletions() {
	hangs := func(r Resource) bool {
		t := w.get(r)
		return t != nil && t.GetDeletionTimestamp() != nil && w.story.operatorOf(r.File) != sequences.Strimzi
	}
	if !slices.ContainsFunc(allTopicResources(), hangs) {
		return
	}
	w.letOperatorsWork(recoveryTime)
	for _, r := range allTopicResources() {
		if hangs(r) && w.get(theKafka) == nil {
			w.violate(DeletionHangs, r.name()+" still waits, although its Kafka is gone")
		}
	}
}
