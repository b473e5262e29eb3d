package paired

import (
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
	BeforeTheKafka  Excuse = "the topic came before the Kafka in the file, and its deletion could not be stopped"
	AfterTheHold    Excuse = "a file of topics was deleted after the hold of a refused deletion had ended"
	StrimziRollback Excuse = "Helm undid a takeover under Strimzi's Topic Operator"
	LateRollback    Excuse = "Helm undid a takeover after more than a day"
)

// holdLasts is for how long the refused deletion of a Kafka guards its topics.
const holdLasts = 10 * time.Minute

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
	// canBeStopped says that the excuse ends when the command reaches the cluster, because Sluice has not deleted the topic yet.
	canBeStopped bool
}

func (d *deletions) beginCommand(deletesCluster bool) { d.clusterComesLater = deletesCluster }

func (d *deletions) noteClusterDeletion(kafkaWasRefused bool) {
	d.clusterComesLater = false
	if kafkaWasRefused {
		d.holdEnds = time.Now().Add(holdLasts)
	}
	for topic, pending := range d.byTopic {
		if pending.canBeStopped {
			delete(d.byTopic, topic)
		}
	}
}

func (d *deletions) noteLiftedProtection() {
	if d.isHeld() {
		d.holdEnds = time.Now()
	}
}

func (d *deletions) isHeld() bool { return time.Now().Before(d.holdEnds) }

func (d *deletions) noteTopicDeletion(topic string, resource client.Object, operator sequences.Operator, why deletionReason) {
	var noted deletion
	switch {
	case policyOf(resource) == apiv1.DeletionPolicyDelete:
		noted.excuse = PolicyDelete
	case why == onItsOwn:
		noted.excuse = SingleTopic
	case why == byRollback && operator == sequences.Strimzi:
		noted.excuse = StrimziRollback
	case why == byRollback && time.Since(resource.GetCreationTimestamp().Time) > day:
		noted.excuse = LateRollback
	case why == withItsFile && d.clusterComesLater:
		noted = deletion{BeforeTheKafka, operator != sequences.Strimzi}
	case why == withItsFile && !d.holdEnds.IsZero() && !d.isHeld():
		noted.excuse = AfterTheHold
	}
	d.byTopic[topic] = noted
}

func (d *deletions) excuseFor(topic string) Excuse { return d.byTopic[topic].excuse }
