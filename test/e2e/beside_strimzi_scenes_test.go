package e2e

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Events of the broker that comes and goes, in the form in which scenes compare them.
const (
	fillingStarted   = "RebalanceStarted: Filling broker 3"
	fillingFinished  = "RebalanceFinished: Filling broker 3"
	emptyingStarted  = "RebalanceStarted: Emptying broker 3"
	emptyingStopped  = "RebalanceStopped: Emptying broker 3"
	emptyingFinished = "RebalanceFinished: Emptying broker 3"
)

// newBroker adds a broker, whose ID appears in the status of its pool long before Kafka knows the broker.
func (b *beside) newBroker() {
	b.scale("brokers", 4)
	b.isFilled(3)
	b.settlesWith(0, 1, 2, 3)
	b.eventsAre(fillingStarted, fillingFinished)
}

// cancelInTheMiddle gives each broker a partition that takes most of a minute to copy with the lowest throttle.
func (b *beside) cancelInTheMiddle() {
	b.beginWith(4)
	b.createTopic("ballast", 4, 1)
	b.putOn("ballast", []int32{0}, []int32{1}, []int32{2}, []int32{3})
	b.fill("ballast", 4, 50_000_000)
	before := b.mustHold("")[3]
	b.annotateKafka(apiv1.AnnotationReplicationThrottle, "1MB")
	b.scaleDownWhilePaused()
	b.annotateKafka(apiv1.AnnotationPauseRebalance, nil)
	b.await(2*time.Minute, func(ctx context.Context) error {
		held, err := b.holdings(ctx, "")
		if err == nil && held[3] > before*2/3 {
			err = fmt.Errorf("broker 3 has %d of its %d replicas", held[3], before)
		}
		return errors.Join(err, b.isCopiedThrottled(ctx, "ballast", 3))
	})

	b.scale("brokers", 4)
	b.await(2*time.Minute, b.hasTold(emptyingStopped))
	b.annotateKafka(apiv1.AnnotationReplicationThrottle, nil)
	b.isFilled(3)
	b.settlesWith(0, 1, 2, 3)
	b.eventsAre(emptyingStarted, emptyingStopped, fillingStarted, fillingFinished)
	b.deleteTopics("ballast")
}

// isCopiedThrottled fails unless a broker sends a partition of a topic to another one, with a throttle.
func (c *cluster) isCopiedThrottled(ctx context.Context, topic string, from int32) error {
	partitions, err := c.admin.Partitions(ctx)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(partitions, func(p observed.Partition) bool { return p.Topic == topic && slices.Contains(p.Removing, from) }) {
		return fmt.Errorf("no partition of %s is being moved from broker %d", topic, from)
	}
	rates, err := c.admin.ThrottleRates(ctx, from)
	if err == nil && rates == (observed.ThrottleRates{}) {
		err = fmt.Errorf("broker %d has no throttle", from)
	}
	return err
}

// scaleDownWhilePaused returns when Strimzi has cordoned broker 3, however long that takes, and no replica has moved.
func (b *beside) scaleDownWhilePaused() {
	before := b.assignments()
	b.annotateKafka(apiv1.AnnotationPauseRebalance, "true")
	b.await(time.Minute, b.stateIs("Paused"))
	b.scale("brokers", 3)
	b.await(3*time.Minute, b.cordoned(3))
	b.nothingHasMoved(before)
}

func (b *beside) cancelAfterTheDrain() {
	b.beginWith(4)
	b.scaleDownWhilePaused()
	b.strimzi.hold(b.t)
	b.annotateKafka(apiv1.AnnotationPauseRebalance, nil)
	b.await(3*time.Minute, b.hasTold(emptyingFinished))
	if replicas, _ := b.onDisk(3); replicas > 0 {
		b.t.Errorf("Sluice says that broker 3 is empty, but it has %d replicas", replicas)
	}

	b.scale("brokers", 4)
	b.await(2*time.Minute, b.stateIs("Waiting"))
	b.strimzi.release(b.t)
	b.isFilled(3)
	b.settlesWith(0, 1, 2, 3)
	b.eventsAre(emptyingStarted, emptyingFinished, fillingStarted, fillingFinished)
}

// scaleDown has Strimzi cordon the broker after Sluice has begun to empty it.
func (b *beside) scaleDown() {
	b.beginWith(4)
	b.scale("brokers", 3)
	b.settlesWith(0, 1, 2)
	b.eventsAre(emptyingStarted, emptyingFinished)
}

// reusedID adds a broker that reuses an ID, and so inherits the cordon of the previous broker with that ID.
func (b *beside) reusedID() {
	if !slices.Contains(b.toldSince(time.Time{}), emptyingFinished) {
		b.beginWith(4)
	}
	b.beginWith(3)
	b.newBroker()
}

// besidePage has the commands of the scene fullRebalance.
const besidePage = "docs/guides/rebalancing.md"

func (b *beside) fullRebalance() {
	blocks := slices.DeleteFunc(readBlocks(b.t, besidePage), func(c block) bool { return c.mark != markBeside })
	if len(blocks) != 3 {
		b.t.Fatalf("%s has %d blocks to run beside Strimzi, want those to request, approve and follow a rebalance", besidePage, len(blocks))
	}
	request, approve, follow := blocks[0].script, blocks[1].script, blocks[2].script
	term := openTerminal(b.t, *b.cluster)
	b.beginWith(4)
	b.putOn("bulk", slices.Repeat([][]int32{{0, 1, 2}}, besidePartitions)...)
	b.settlesWith(0, 1, 2, 3)
	before := b.assignments()
	term.mustRun(request)
	if b.mustKubectl("get", progressMap, "-o", "jsonpath={.data.proposal}") == "" {
		b.t.Error("there is no proposal to read")
	}
	b.nothingHasMoved(before)

	term.mustRun(approve)
	if out, err := term.run(follow); err != nil || !strings.Contains(out, "Ready: ") {
		b.t.Errorf("the state is %q, %v; want Ready", out, err)
	}
	b.hasItsShare(3)
	b.mustKubectl("annotate", "kafka", name, apiv1.AnnotationRebalanceRequest+"-", apiv1.AnnotationRebalanceApprove+"-")
	b.settlesWith(0, 1, 2, 3)
	b.eventsAre("ProposalReady: Request full", "RebalanceStarted: Request full", "RebalanceFinished: Request full")
}

func (b *beside) secondPool() {
	b.beginWith(4)
	b.apply(newPool("extra", 1, apiv1.RoleBroker))
	b.isFilled(4)
	b.settlesWith(0, 1, 2, 3, 4)
	b.eventsAre("RebalanceStarted: Filling broker 4", "RebalanceFinished: Filling broker 4")
}

func (b *beside) hasSecondPool() bool {
	return b.isGone(&apiv1.KafkaNodePool{}, "extra")(b.t.Context()) != nil
}

func (b *beside) beginWithSecondPool() {
	if !b.hasSecondPool() {
		b.secondPool()
		b.since = time.Now()
	}
}

func (b *beside) poolDeletion() {
	b.beginWithSecondPool()
	before := b.assignments()
	out, err := b.kubectl("delete", "kafkanodepool", "extra")
	if err == nil || !strings.Contains(out, "[pool-deletion-replicas]") || !strings.Contains(out, "scale the pool to 0 first") {
		b.t.Fatalf("the deletion of a pool with replicas is not refused with the fix: %v", err)
	}
	b.hasNodeIDs("extra", 4)
	b.settlesWith(0, 1, 2, 3, 4)
	b.nothingHasMoved(before)
}

// noCredentials follows the advice of the Event, which empties the brokers of two pools at once. The pool without brokers can
// then be deleted.
func (b *beside) noCredentials() {
	b.beginWithSecondPool()
	before := b.assignments()
	b.annotateKafka(apiv1.AnnotationTopicsCredentials, nil)
	b.scale("brokers", 3)
	b.scale("extra", 0)
	b.await(3*time.Minute, b.hasWarned("CannotConnect", apiv1.AnnotationTopicsCredentials))
	b.await(3*time.Minute, b.cordoned(3, 4))
	b.await(time.Minute, b.stateIs("CannotConnect"))
	b.nothingHasMoved(before)

	b.since = time.Now()
	b.annotateKafka(apiv1.AnnotationTopicsCredentials, "sluice")
	b.settlesWith(0, 1, 2)
	b.eventsAre("RebalanceStarted: Emptying brokers 3, 4", "RebalanceFinished: Emptying brokers 3, 4")
	b.mustKubectl("delete", "kafkanodepool", "extra")
}

// namespaceDeletion has to get past the rule that keeps a pool with replicas.
func (b *beside) namespaceDeletion() {
	// The finalizer of Strimzi's topic operator would outlast that operator, also without Sluice.
	b.mustKubectl("delete", "kafkatopic", "orders", "--timeout=10m")
	b.holdsSomeOf("bulk", 0, 1, 2)
	b.mustKubectl("delete", "namespace", namespace, "--timeout=10m")
}
