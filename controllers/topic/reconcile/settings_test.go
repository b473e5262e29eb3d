package reconcile_test

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/test/settings"
)

func TestAnnotationsDecideWhetherATopicIsUpdatedAndDeleted(t *testing.T) {
	t.Parallel()
	settings.Observe(t, settings.TopicLives, func(t *testing.T, c settings.Case) string {
		e := newEnv(t, ofAKafka)
		namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "ns"}}
		c.Annotate(settings.Namespace, namespace)
		e.CreateObject(namespace)
		e.CreateObject(fake.Kafka("east", c.Configure))
		e.Create(aTopic("orders", config("retention.ms", "1000")))
		e.settle()
		e.Change("orders", func(kt *apiv1.KafkaTopic) {
			c.Annotate(apiv1.KindKafkaTopic, kt)
			config("retention.ms", "2000")(kt)
		})
		e.settle()
		changed := e.kafka.Topics()["orders"].Config

		// The resource is deleted during an outage.
		e.kafka.Unreachable = fmt.Errorf("%w: %w", kafka.ErrUnreachable, fake.ErrOutage)
		e.Delete("orders")
		e.unreachableFor(12*time.Minute, nil)
		e.kafka.Unreachable = nil
		e.elapse(5 * time.Minute)
		return fmt.Sprintf("configs %v, then %d topics", changed, len(e.kafka.Topics()))
	})
}
