package reconcile_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

// ordersOfTwo are the orders in which two resources for one topic can be created (+) and deleted (-).
var ordersOfTwo = []string{"+a +b -a -b", "+a +b -b -a", "+a -a +b -b", "+b +a -a -b", "+b +a -b -a", "+b -b +a -a"}

// pair plays an order of events on two resources of the topic "orders".
type pair struct {
	e *env
	// at is the age of the next resource, which is older than the one after it
	// unless both came in one second.
	at         time.Duration
	sameSecond bool
}

func (p *pair) play(event string) {
	p.e.T.Helper()
	name := event[1:]
	if event[0] == '-' {
		p.e.Delete(name)
		return
	}
	if !p.sameSecond {
		p.at += time.Minute
	}
	p.e.Create(aTopic(name, topicName("orders"), createdAfter(p.at)))
}

// left are the resources that exist after some events.
func left(events []string) []string {
	var names []string
	for _, event := range events {
		if name := event[1:]; event[0] == '+' {
			names = append(names, name)
		} else {
			names = slices.DeleteFunc(names, func(n string) bool { return n == name })
		}
	}
	return names
}

// check verifies the state after some events: either a resource manages the topic, or nothing exists.
func (p *pair) check(events []string, id string) {
	e := p.e
	e.T.Helper()
	topic, there := e.kafka.Topics()["orders"]
	names := left(events)
	if len(names) == 0 && there {
		e.T.Error("the topic exists though both of its resources were deleted")
	}
	if len(names) > 0 && !there {
		e.T.Errorf("the topic is missing though %v exists", names)
	}
	if id != "" && topic.ID != id {
		e.T.Errorf("the topic's ID is %q, was %q", topic.ID, id)
	}
	for _, name := range []string{"a", "b"} {
		if e.Exists(name) != slices.Contains(names, name) {
			e.T.Errorf("%s exists: %v", name, e.Exists(name))
		}
	}
	if len(names) == 1 {
		e.WantReady(names[0])
	}
	e.wantNothingLeft()
}

func eachPair(t *testing.T, test func(t *testing.T, p *pair, events []string)) {
	for _, order := range ordersOfTwo {
		for _, sameSecond := range []bool{false, true} {
			for mode, change := range map[string]func(*env){"finalizers": func(*env) {}, "none": withoutFinalizers} {
				for n := 3; n <= 4; n++ { // with one left, and with none
					events := strings.Fields(order)[:n]
					t.Run(fmt.Sprintf("%s/same second %v/%s", strings.Join(events, " "), sameSecond, mode), func(t *testing.T) {
						t.Parallel()
						test(t, &pair{e: newEnv(t, change), sameSecond: sameSecond}, events)
					})
				}
			}
		}
	}
}

func TestTopicSharedByTwoKafkaTopicsExistsUntilBothAreDeletedInAnyOrder(t *testing.T) {
	eachPair(t, func(_ *testing.T, p *pair, events []string) {
		id := ""
		for i, event := range events {
			p.play(event)
			p.e.turn()
			if len(left(events[:i+1])) == 0 {
				id = ""
			}
			p.check(events[:i+1], id)
			id = p.e.kafka.Topics()["orders"].ID
		}
	})
}

func TestDuplicateKafkaTopicsKeepTheirTopicWhenSeveralEditsArriveAtOnce(t *testing.T) {
	eachPair(t, func(_ *testing.T, p *pair, events []string) {
		for _, event := range events {
			p.play(event)
		}
		p.e.turn()
		p.check(events, "")
	})
}

// The next event happens during a call to Kafka, of each kind and in each batch.
func TestDuplicateKafkaTopicsKeepTheirTopicWhenEditedDuringAKafkaRequest(t *testing.T) {
	for _, call := range []string{fake.DescribeTopics, fake.CreateTopics, fake.DescribeConfigs, fake.DeleteTopics} {
		t.Run(call, func(t *testing.T) {
			t.Parallel()
			eachPair(t, func(_ *testing.T, p *pair, events []string) {
				e, rest, within := p.e, events, false
				e.kafka.BeforeCall = func(c string, _ []string) {
					if c != call || within || len(rest) == 0 {
						return
					}
					within = true
					defer func() { within = false }()
					p.play(rest[0])
					rest = rest[1:]
					e.wantNothingHandedOut()
				}
				for len(rest) > 0 {
					event := rest[0]
					rest = rest[1:]
					p.play(event)
					e.turn()
				}
				e.turn()
				e.clock.Step(batch.MinBackoff) // of a write that met a change
				e.turn()
				p.check(events, "")
			})
		})
	}
}

// wantNothingHandedOut checks that the keys of a topic wait while a batch works on that topic.
func (e *env) wantNothingHandedOut() {
	e.T.Helper()
	if b, ready := e.next(); ready {
		e.T.Errorf("%v is in a batch while another one has its topic", b.Keys)
		e.queue.Done(b)
	}
}

func TestDuplicateKafkaTopicGetsAFinalizerBeforeTheOriginalIsGone(t *testing.T) {
	for name, meanwhile := range map[string]func(e *env){
		"nothing happens":      func(*env) {},
		"the heir is deleted":  func(e *env) { e.Delete("heir") },
		"the heir is paused":   func(e *env) { e.Change("heir", annotation(apiv1.AnnotationPauseReconciliation, "true")) },
		"the write fails once": func(e *env) { e.FailWrite = func(string) error { e.FailWrite = nil; return fake.ErrOutage } },
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.Create(aTopic("manager", topicName("orders")), aTopic("heir", topicName("orders"), createdAfter(time.Minute)))
			e.turn()
			id := e.kafka.Topics()["orders"].ID
			e.TakeWrites()
			e.Delete("manager")
			b, err := e.queue.Next(e.ctx, batch.Window{MaxSize: 1})
			if err != nil {
				t.Fatal(err)
			}
			meanwhile(e)
			e.reconcile(b)
			e.queue.Done(b)
			e.sync()
			if e.Exists("heir") && !e.Exists("manager") && !hasFinalizer(e.Get("heir")) {
				t.Error("the manager was released before the next had the finalizer")
			}
			e.settleDeletion()
			if got := e.kafka.Topics()["orders"].ID; e.Exists("heir") && got != id {
				t.Errorf("the topic's ID is %q, was %q", got, id)
			}
			if e.Exists("heir") {
				e.Delete("heir")
				e.settleDeletion()
			}
			if len(e.kafka.Topics()) > 0 || e.Exists("manager") || e.Exists("heir") {
				t.Errorf("topics: %v, want nothing once both are deleted", e.kafka.Topics())
			}
		})
	}
}

func TestResourceDeletedAfterARefusedRenameDeletesOnlyItsOriginalTopic(t *testing.T) {
	for mode, change := range map[string]func(*env){"finalizers": func(*env) {}, "none": withoutFinalizers} {
		t.Run(mode, func(t *testing.T) {
			e := newEnv(t, change)
			e.Create(aTopic("orders"), aTopic("payments"))
			e.turn()
			e.kafka.BeforeCall = func(string, []string) {
				e.kafka.BeforeCall = func(string, []string) {}
				e.Change("orders", topicName("payments"))
				e.Delete("orders")
			}
			e.queue.Add(batch.PriorityResync, e.index.Keys()...)
			e.settleDeletion()
			topics := e.kafka.Topics()
			if _, there := topics["orders"]; there || e.Exists("orders") {
				t.Error("the old name was not deleted")
			}
			if _, there := topics["payments"]; !there {
				t.Error("another's topic was deleted")
			}
			e.WantReady("payments")
		})
	}
}

func TestDeletingAKafkaTopicAfterRemovingItsClusterLabelKeepsTheTopic(t *testing.T) {
	for mode, change := range map[string]func(*env){"finalizers": func(*env) {}, "none": withoutFinalizers} {
		for name, inFlight := range map[string]bool{"at rest": false, "in flight": true} {
			t.Run(mode+"/"+name, func(t *testing.T) {
				e := newEnv(t, change)
				e.Create(aTopic("orders"))
				e.turn()
				relabel := func(string, []string) {
					e.kafka.BeforeCall = func(string, []string) {}
					e.Change("orders", func(kt *apiv1.KafkaTopic) { kt.Labels = nil })
					e.Delete("orders")
				}
				if inFlight {
					e.kafka.BeforeCall = relabel
					e.queue.Add(batch.PriorityResync, e.index.Keys()...)
				} else {
					relabel("", nil)
				}
				e.turn()
				e.settleDeletion()
				if len(e.kafka.Topics()) != 1 || e.Exists("orders") {
					t.Error("want the topic kept and the resource deleted")
				}
				e.wantNothingLeft()
			})
		}
	}
}
