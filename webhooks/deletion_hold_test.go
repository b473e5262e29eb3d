package webhooks

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

const (
	held           = "refused by topic-deletion-with-kafka"
	kafkaProtected = "refused by kafka-protected-deletion"
)

// advanceFakeClock must be called in a synctest bubble, where it takes no real time.
func advanceFakeClock(d time.Duration) { <-time.After(d) }

func TestTopicsCannotBeDeletedForTenMinutesAfterTheDeletionOfTheirKafkaWasRefused(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		kafka, orders := kafkaYAML(protect, 168, topicOperator, ready), topicYAML("my-cluster/kafka/orders", "", "")
		e := newEnv(t, nil, kafka)
		other := e.replica(interceptor.Funcs{})
		e.want("a topic alone", "accepted", other.review(orders, ""))
		e.dryRun = true
		e.want("a dry run", kafkaProtected, e.review(kafka, ""))
		e.dryRun = false
		e.want("a request about another UID", kafkaProtected, e.review(strings.Replace(kafka, "uid: k1", "uid: k2", 1), ""))
		var leases coordinationv1.LeaseList
		if err := e.api.List(t.Context(), &leases); err != nil || len(leases.Items) > 0 {
			t.Errorf("Leases: %v, %v", leases.Items, err)
		}

		e.want("the Kafka", kafkaProtected, e.review(kafka, ""))
		advanceFakeClock(10*time.Minute - time.Second)
		e.want("the topic on another replica", held, other.review(orders, ""))
		e.want("the Kafka again", kafkaProtected, other.review(kafka, ""))
		advanceFakeClock(10*time.Minute - time.Second)
		e.want("the topic after the second refusal", held, e.review(orders, ""))
		advanceFakeClock(time.Second)
		e.want("the topic after the wait", "accepted", e.review(orders, ""))
	})
}

func TestRefusedKafkaDeletionHoldsOnlyItsOwnTopicsThatWouldBeDeleted(t *testing.T) {
	t.Parallel()
	const retain, watchesShop = "sluice.dev/deletion-policy: retain", "entityOperator: {topicOperator: {watchedNamespace: shop}}"
	for name, tc := range map[string]struct{ spec, topic, annotations, want string }{
		"beside the Kafka":                {"", "my-cluster/kafka/t", "", held},
		"of a team":                       {"", "shared/team-a/t", "", held},
		"in the watched namespace":        {watchesShop, "my-cluster/shop/t", "", held},
		"of another Kafka":                {"", "other/kafka/t", "", "accepted"},
		"of a namesake of the Kafka":      {"", "my-cluster/shop/t", "", "accepted"},
		"confirmed":                       {"", "my-cluster/kafka/t", "sluice.dev/deletion-policy: Delete", "accepted"},
		"unmanaged":                       {"", "my-cluster/kafka/t", unmanaged, kept},
		"retained by Sluice":              {"", "my-cluster/kafka/t", retain, kept},
		"retained, which Strimzi ignores": {topicOperator, "my-cluster/kafka/t", retain, held},
		"protected":                       {"", "my-cluster/kafka/t", protect, "refused by topic-protected-deletion"},
	} {
		kafka := kafkaYAML(protect+", "+sluiceTopics, 168, tc.spec, ready)
		e := newEnv(t, entryOfTeams, kafka)
		e.want(name, kafkaProtected, e.review(kafka, ""))
		e.want(name, tc.want, e.review(topicYAML(tc.topic, tc.annotations, ""), ""))
	}
}

func TestLiftingTheProtectionEndsTheHoldBeforeTheCacheSeesIt(t *testing.T) {
	t.Parallel()
	kafka := kafkaYAML(protect, 168, "", ready)
	e := newEnv(t, nil, kafka)
	e.cache = newEnv(t, nil, kafka).api
	e.want("the Kafka", kafkaProtected, e.review(kafka, ""))
	e.store(kafkaYAML("", 168, "", ready))
	e.want("the topic", "accepted", e.review(topicYAML("my-cluster/kafka/orders", "", ""), ""))
}

func TestTopicsAreHeldIfAProtectedTopicKeptTheirKafkaFromBeingDeleted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		kafka := kafkaYAML("", 168, "", ready)
		e := newEnv(t, nil, kafka, poolYAML(deletedDisk), topicYAML("my-cluster/kafka/ledger", protect, ""))
		e.want("the Kafka", "refused by kafka-deletion-protected-topics", e.review(kafka, ""))
		e.want("another topic", held, e.review(topicYAML("my-cluster/kafka/orders", "", ""), ""))
	})
}

func TestUnreadableLeaseBlocksTheDeletionOfTopicsOnlyInAProtectedKafka(t *testing.T) {
	t.Parallel()
	readsFail := interceptor.Funcs{Get: func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
		return errors.New("no answer")
	}}
	for annotations, want := range map[string]string{protect: "unavailable", "": "accepted"} {
		e := newEnv(t, nil, kafkaYAML(annotations, 168, "", ready)).replica(readsFail)
		e.want(annotations, want, e.review(topicYAML("my-cluster/kafka/orders", "", ""), ""))
	}
}

func TestHoldContinuesWhileTheKafkaCannotBeReadFromTheAPIServer(t *testing.T) {
	t.Parallel()
	kafka := kafkaYAML(protect, 168, "", ready)
	e := newEnv(t, nil, kafka)
	e.want("the Kafka", kafkaProtected, e.review(kafka, ""))
	e.apiServer = interceptor.NewClient(e.api, interceptor.Funcs{
		Get: func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
			return errors.New("no answer")
		},
	})
	e.want("the topic", held, e.review(topicYAML("my-cluster/kafka/orders", "", ""), ""))
}

func TestRefusalThatCannotBeRecordedWarnsAndStillHoldsOnItsReplica(t *testing.T) {
	t.Parallel()
	kafka := kafkaYAML(protect, 168, "", ready)
	e := newEnv(t, nil, kafka).replica(interceptor.Funcs{Create: func(context.Context, client.WithWatch, client.Object, ...client.CreateOption) error {
		return errors.New("no answer")
	}})
	if resp := e.review(kafka, ""); resp.Allowed || len(resp.Warnings) != 1 {
		t.Errorf("the Kafka: %+v", resp.AdmissionResponse)
	}
	e.want("the topic", held, e.review(topicYAML("my-cluster/kafka/orders", "", ""), ""))
}

func TestRefusedDeletionOfAProtectedKafkasControllersHoldsItsTopics(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ kafka, roles, want string }{
		"controllers":                  {protect, "[broker, controller]", held},
		"only brokers":                 {protect, "[broker]", "accepted"},
		"controllers of another Kafka": {"", "[broker, controller]", "accepted"},
	} {
		synctest.Test(t, func(t *testing.T) {
			pool := strings.Replace(poolYAML(deletedDisk), "[broker]", tc.roles, 1)
			e := newEnv(t, nil, kafkaYAML(tc.kafka, 168, "", ready), pool)
			if e.review(pool, "").Allowed {
				t.Errorf("%s: the pool may be deleted", name)
			}
			e.want(name, tc.want, e.review(topicYAML("my-cluster/kafka/orders", "", ""), ""))
		})
	}
}

func TestControllersThatCannotBeCheckedStillHoldTheTopicsOfAProtectedKafka(t *testing.T) {
	t.Parallel()
	pool := strings.Replace(poolYAML(deletedDisk), "[broker]", "[controller]", 1)
	e := newEnv(t, nil, kafkaYAML(protect, 168, "", ready), pool)
	failing := *e
	failing.apiServer = interceptor.NewClient(e.api, interceptor.Funcs{
		Get: func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
			return errors.New("no answer")
		},
	})
	e.want("the pool", "unavailable", failing.review(pool, ""))
	e.want("the topic", held, e.review(topicYAML("my-cluster/kafka/orders", "", ""), ""))
}
