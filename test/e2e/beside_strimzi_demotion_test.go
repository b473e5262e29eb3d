package e2e

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/suite"
)

// demotionDuringScaling demotes broker 1 while broker 3 is being emptied. Broker 1 leads a partition that would take five minutes
// to copy with the throttle, so the scaling lasts until the scene removes the throttle.
func (b *beside) demotionDuringScaling() {
	suite.Scene(b.t, suite.Nightly)
	const (
		demoted    = 1
		largeTopic = "demotion-large"
		newTopic   = "demotion-new"
	)
	b.beginWith(4)
	b.createTopic(largeTopic, 1, 2)
	b.putOn(largeTopic, []int32{demoted, 3})
	b.await(time.Minute, func(ctx context.Context) error {
		_, err := b.admin.ElectLeaders(ctx, []observed.TopicPartition{{Topic: largeTopic}})
		return errors.Join(err, b.leadsBetween(demoted, largeTopic, 1, 1)(ctx))
	})
	for range 6 {
		b.fill(largeTopic, 1, 50_000_000)
	}
	b.annotateKafka(apiv1.AnnotationReplicationThrottle, "1MB")
	// Without the cordon, the new topic would get replicas on broker 3, and these would need a second plan.
	b.scaleDownWhilePaused()
	b.annotateKafka(apiv1.AnnotationPauseRebalance, nil)
	isScaling := func(ctx context.Context) error {
		return errors.Join(b.stateIs("EmptyingBrokers")(ctx), b.isCopiedThrottled(ctx, largeTopic, 3))
	}
	b.await(2*time.Minute, isScaling)
	b.await(time.Minute, b.hasTold(emptyingStarted))

	b.since = time.Now()
	b.annotateKafka(apiv1.AnnotationDemote, fmt.Sprint(demoted))
	b.awaitTimed("the demotion during the scaling", isScaling, b.leadsOnlyReassigning(demoted, largeTopic))
	// Kafka makes each broker that is not cordoned the leader of two of these partitions.
	b.createTopic(newTopic, 6, 3)
	b.awaitTimed("the demotion for the new topic", isScaling, b.leadsOnlyReassigning(demoted, newTopic))

	b.annotateKafka(apiv1.AnnotationReplicationThrottle, nil)
	b.await(5*time.Minute, b.hasTold(emptyingFinished))
	b.awaitTimed("the rest of the demotion after the scaling", b.leadersSay("demotion", "Demoted"), b.leadsBetween(demoted, "", 0, 0))
	b.deleteTopics("demotion-")
	b.settlesWith(0, 1, 2)
	// A stop or a second plan would have its own Event.
	b.eventsAre(emptyingFinished)

	const share = 2 * besidePartitions / 3
	b.annotateKafka(apiv1.AnnotationDemote, nil)
	b.awaitTimed("the promotion", b.isGone(&corev1.ConfigMap{}, name+"-sluice-leaders"), b.leadsBetween(demoted, "", share-1, share+1))
}

// awaitTimed waits until all checks pass together, and logs how long that took.
func (c *cluster) awaitTimed(what string, checks ...func(context.Context) error) {
	c.t.Helper()
	start := time.Now()
	c.await(slow, func(ctx context.Context) (err error) {
		for _, check := range checks {
			err = errors.Join(err, check(ctx))
		}
		return err
	})
	c.t.Logf("%s took %s", what, time.Since(start).Round(time.Second))
}

// leadsOnlyReassigning checks that a broker is the leader or preferred leader only of partitions that are being reassigned.
// The metadata must be recent enough to include newestTopic.
func (c *cluster) leadsOnlyReassigning(broker int32, newestTopic string) func(context.Context) error {
	return func(ctx context.Context) error {
		partitions, err := c.admin.Partitions(ctx)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(partitions, func(p observed.Partition) bool { return p.Topic == newestTopic }) {
			return fmt.Errorf("topic %s is not in the metadata yet", newestTopic)
		}
		for _, p := range partitions {
			if !p.Reassigning() && (p.Leader == broker || p.Replicas[0] == broker) {
				return fmt.Errorf("broker %d is still the leader or preferred leader of %+v", broker, p)
			}
		}
		return nil
	}
}
