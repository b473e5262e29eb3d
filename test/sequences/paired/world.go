package paired

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/test/sequences"
	"github.com/sluice-kafka/sluice/test/sequences/inprocess"
)

const day = 24 * time.Hour

// guards says which guards a run has.
type guards string

const (
	allGuards         guards = "with all guards"
	withoutAnnotation guards = "without the Kafka's annotation"
	withoutAdmission  guards = "without admission"
)

// world is one run of a story. It lives in a synctest bubble.
type world struct {
	*testing.T
	run
	story  Story
	guards guards
	began  time.Time

	sluice *inprocess.Sluice
	// stopSluice and strimzi are nil while the topic operators are down.
	stopSluice func() error
	strimzi    *sequences.StrimziModel
	brokers    brokers
	// applied has the last revision of each Helm release that succeeded, and what kubectl has applied of each other file.
	applied map[File]manifests

	// now and refused belong to the current command.
	now     Circumstances
	refused []Resource

	// mu is held while Kafka is observed, which also happens in the goroutines of the topic controller. These goroutines write
	// to Kafka only while the story sleeps, so the story itself needs no lock.
	mu          sync.Mutex
	topics      map[string]*topicRecords
	protections protections
	deletions   deletions
}

// inWorld installs the start of a story, lets act do something with it, and returns the result.
func inWorld(t *testing.T, story Story, g guards, act func(*world)) (result run) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{T: t, story: story, guards: g, began: time.Now(), applied: map[File]manifests{}}
		w.brokers.Admin, w.protections, w.deletions.byTopic = fake.NewAdmin(), protections{}, map[string]deletion{}
		w.sluice = &inprocess.Sluice{API: inprocess.NewAPI(), Kafka: observedKafka{w.brokers.Admin, func() { w.observe(bySluice) }}}
		defer w.stopOperators()
		w.setUp()
		act(w)
		result = w.run
	})
	return result
}

func (w *world) setUp() {
	w.install(ClusterFile)
	w.reconcileCluster()
	if w.story.operatorOf(ClusterFile) == "" { // these topics are from the time before the entry
		w.startOperators()
		w.letOperatorsWork(time.Second)
		w.stopOperators()
	}
	if w.story.Entry != nil {
		w.sluice.Entries = []inprocess.Entry{*w.story.Entry}
	}
	w.install(TeamFile)
	w.startOperators()
	w.letOperatorsWork(time.Minute)
	w.writeRecords()
	if w.guards != withoutAdmission {
		w.must(w.sluice.EnableAdmission())
	}
	w.Trace, w.protections = nil, protections{}
}

func (w *world) install(file File) {
	w.useTool(command{Step{Action: Apply, File: file}, manifests(w.story.Manifests).in(file)})
}

func (w *world) useTool(c command) {
	if w.story.Helm[c.File] {
		w.helm(c)
	} else {
		w.kubectl(c)
	}
}

// execute carries out a command, waits for its consequences, and returns the resources for which a request was refused.
func (w *world) execute(c command) []Resource {
	w.trace("> %v", c.Step)
	w.now, w.refused = c.Circumstances, nil
	w.deletions.beginCommand(c.Action == DeleteFile && c.manifests.has(theKafka))
	for name, t := range w.topics {
		t.beforeCommand = t.last
		w.protections.beginCommand(name, w.resourcesOf(name))
	}
	w.beginFault()
	switch c.Action {
	case Apply, DeleteFile:
		w.useTool(c)
	case DeleteTopic:
		w.delete(topicIn(c.File, c.Topic), onItsOwn)
	case Tune:
		w.tune(topicIn(c.File, c.Topic))
	case Wait:
		w.pause(c.Pause)
	}
	w.letOperatorsWork(settlingTime)
	w.reconcileCluster()
	w.letOperatorsWork(time.Second)
	w.endFault()
	w.awaitDeletions()
	w.observe(byTime)
	return slices.Clone(w.refused)
}

// sleep lets time pass in the bubble, and returns when everything else waits.
func sleep(d time.Duration) {
	time.Sleep(d) //nolint:forbidigo // the clock of a synctest bubble is fake
	synctest.Wait()
}

func (w *world) must(errs ...error) {
	w.Helper()
	if err := errors.Join(errs...); err != nil {
		w.Fatalf("%v\n%v", err, w.story)
	}
}

func (w *world) trace(format string, args ...any) {
	w.Trace = append(w.Trace, fmt.Sprintf("%10v %s", time.Since(w.began), fmt.Sprintf(format, args...)))
}
