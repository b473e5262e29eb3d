package paired

import (
	"maps"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/sequences"
)

// Excuse is a reason for which the guarded run may lose records.
type Excuse string

// The losses that a user has asked for.
const (
	PolicyDelete Excuse = "the resource had deletion-policy: delete"
	SingleTopic  Excuse = "a single topic was deleted"
	Expired      Excuse = "the records had expired under the retention of the start"
)

// The exceptions in docs/explanation/guarantees.md that let the guarded run lose what another run keeps.
const (
	FirstUnderStrimzi  Excuse = "the topic came before the Kafka in the file, under Strimzi's Topic Operator"
	FirstUnprotected   Excuse = "the topic came before the Kafka in the file, and the Kafka was not protected"
	FirstTooEarly      Excuse = "the topic came before the Kafka in the file, and the refusal came after the grace period"
	RetentionContinued Excuse = "the records expired under the retention from before the step"
	RefusedDuplicate   Excuse = "a shorter default reached a topic for which a second resource with a retention had been refused"
	DefaultAccepted    Excuse = "a shorter default was accepted, which admission refused in the other run"
	AfterTheHold       Excuse = "a file of topics was deleted after the hold of a refused deletion had ended"
	StrimziRollback    Excuse = "Helm undid a takeover under Strimzi's Topic Operator"
	LateRollback       Excuse = "Helm undid a takeover after more than a day"
)

const (
	// holdLasts is for how long the refused deletion of a Kafka guards its topics.
	holdLasts = 10 * time.Minute
	// gracePeriod is for how long Sluice waits for such a refusal before it deletes a topic of a protected Kafka.
	gracePeriod = 5 * time.Second
)

// deletionReason says why a tool deletes a resource.
type deletionReason int

const (
	onItsOwn deletionReason = iota
	withItsFile
	byRollback
)

// deletions knows which deletions of topics are excused.
type deletions struct {
	// byTopic has the latest deletion of a resource of each topic.
	byTopic map[string]deletion
	// clusterComesLater says that the current command has yet to delete the Kafka and the pool.
	clusterComesLater bool
	// holdEnds is zero until a deletion of the Kafka is refused.
	holdEnds time.Time
}

type deletion struct {
	excuse Excuse
	// excusedFrom is the earliest time at which the excuse applies.
	excusedFrom time.Time
	// afterKafka says that the Kafka was gone already.
	afterKafka bool
}

func (d *deletions) beginCommand(deletesCluster bool) { d.clusterComesLater = deletesCluster }

// noteClusterDeletion takes the answer to a deletion of the Kafka or the pool. The pool counts only if the Kafka is protected.
func (w *world) noteClusterDeletion(r Resource, wasRefused bool) {
	if r == thePool && !w.kafkaIsProtected() {
		return
	}
	d := &w.deletions
	if d.clusterComesLater = false; wasRefused {
		d.holdEnds = time.Now().Add(holdLasts)
	}
	// Sluice can still keep the topics that it has not deleted yet.
	maps.DeleteFunc(d.byTopic, func(_ string, pending deletion) bool {
		return pending.excuse == FirstUnprotected || pending.excuse == FirstTooEarly
	})
}

func (w *world) kafkaIsProtected() bool {
	k := w.get(theKafka)
	return k != nil && policyOf(k) == protect
}

// topicsAreHeld reports whether a deletion of the Kafka was refused a short while ago, and might be refused again. Lifting the
// protection does not settle that if the disks would be deleted, because they may have protected topics.
func (w *world) topicsAreHeld() bool {
	return time.Now().Before(w.deletions.holdEnds) && (w.kafkaIsProtected() || w.story.DeleteClaim)
}

// noteTopicDeletion takes a KafkaTopic whose deletion was accepted.
func (w *world) noteTopicDeletion(r Resource, deleted client.Object, why deletionReason) {
	var noted deletion
	switch byStrimzi := w.story.operatorOf(r.File) == sequences.Strimzi; {
	case policyOf(deleted) == apiv1.DeletionPolicyDelete:
		noted.excuse = PolicyDelete
	case why == onItsOwn:
		noted.excuse = SingleTopic
	case why == byRollback && byStrimzi:
		noted.excuse = StrimziRollback
	case why == byRollback && time.Since(deleted.GetCreationTimestamp().Time) > day:
		noted.excuse = LateRollback
	case why == withItsFile && w.deletions.clusterComesLater && byStrimzi:
		noted.excuse = FirstUnderStrimzi
	case why == withItsFile && w.deletions.clusterComesLater && !w.kafkaIsProtected():
		noted.excuse = FirstUnprotected
	case why == withItsFile && w.deletions.clusterComesLater:
		noted = deletion{excuse: FirstTooEarly, excusedFrom: time.Now().Truncate(time.Second).Add(gracePeriod)} // a deletionTimestamp has whole seconds
	case why == withItsFile && !w.deletions.holdEnds.IsZero() && !w.topicsAreHeld():
		noted.excuse = AfterTheHold
	}
	noted.afterKafka = w.get(theKafka) == nil
	w.deletions.byTopic[r.Topic] = noted
}

// excuseFor takes a topic that has just been deleted in Kafka.
func (d *deletions) excuseFor(topic string) Excuse {
	if noted := d.byTopic[topic]; !time.Now().Before(noted.excusedFrom) {
		return noted.excuse
	}
	return ""
}
