package topic

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

// ledToAKafka lets the entry east lead to the Kafka platform/east, or to a namesake beside the topics.
func ledToAKafka(o *Options) {
	o.Namespace, o.Clusters[0].LeadsTo = "sluice", []key{{Namespace: "ns", Name: "east"}, {Namespace: "platform", Name: "east"}}
}

func platformKafka(clusterID string) *apiv1.Kafka {
	return &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: "platform", Name: "east"}, Status: apiv1.KafkaStatus{ClusterID: clusterID}}
}

func (e *env) failToReadConfigMaps(err error) {
	e.setLive(interceptor.NewClient(e.Client, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, k client.ObjectKey, o client.Object, _ ...client.GetOption) error {
			if _, isConfigMap := o.(*corev1.ConfigMap); isConfigMap {
				return err
			}
			return c.Get(ctx, k, o)
		},
	}))
}

func TestTopicOfAnEntryIsKeptOnlyIfItsKafkaWasDeleted(t *testing.T) {
	type steps []func(*env)
	var (
		ownKafka      = func(e *env) { e.CreateObject(platformKafka(e.kafka.ID)) }
		otherKafka    = func(e *env) { e.CreateObject(platformKafka("other")) }
		kafkaNeverRan = func(e *env) { e.CreateObject(platformKafka("")) }
		namesake      = func(e *env) {
			e.CreateObject(fake.Kafka("east", func(k *apiv1.Kafka) { k.Status.ClusterID = "other" }))
		}
		deleteKafka = func(e *env) { e.DeleteObject(platformKafka("")) }
		deleteTopic = func(e *env) { e.Delete("orders") }
		brokersStop = func(e *env) { e.kafka.Unreachable = fmt.Errorf("%w: %w", kafka.ErrUnreachable, fake.ErrOutage) }
		migrate     = func(e *env) { e.kafka.ID = "hosted" }
		restart     = (*env).restart
	)
	connect := func(e *env) {
		if err := e.loop.connection.Check(e.ctx); err != nil {
			e.T.Fatal(err)
		}
	}
	createKafka := func(after time.Duration, finalizers ...string) func(*env) {
		return func(e *env) {
			k := platformKafka(e.kafka.ID)
			k.CreationTimestamp, k.Finalizers = metav1.NewTime(time.Now().Add(after)), finalizers
			e.CreateObject(k)
		}
	}
	forbid := func(e *env) {
		e.failToReadConfigMaps(apierrors.NewForbidden(corev1.Resource("configmaps"), "", errors.New("no role")))
	}
	failOnce := func(e *env) {
		e.failToReadConfigMaps(errors.New("timed out"))
		e.turn()
		e.setLive(e.Client)
	}
	for name, tc := range map[string]struct {
		before, then steps
		kept         bool
	}{
		"the Kafka exists":                      {steps{ownKafka}, steps{deleteTopic}, false},
		"the brokers still answer":              {steps{ownKafka}, steps{deleteKafka, deleteTopic}, true},
		"the brokers have stopped":              {steps{ownKafka}, steps{deleteKafka, brokersStop, deleteTopic}, true},
		"the Kafka is terminating":              {steps{createKafka(-time.Hour, "foregroundDeletion")}, steps{deleteKafka, deleteTopic}, true},
		"the operator restarts in between":      {steps{ownKafka}, steps{deleteKafka, restart, deleteTopic}, true},
		"the link cannot be read at first":      {steps{ownKafka}, steps{deleteKafka, restart, deleteTopic, failOnce}, true},
		"a team has a namesake of the Kafka":    {steps{ownKafka, namesake}, steps{deleteKafka, restart, deleteTopic}, true},
		"the Kafka is back before the release":  {steps{ownKafka}, steps{deleteKafka, deleteTopic, createKafka(time.Minute)}, true},
		"the Kafka is back before the deletion": {steps{ownKafka}, steps{deleteKafka, createKafka(-time.Minute), deleteTopic}, false},
		"ConfigMaps are forbidden":              {steps{forbid, ownKafka}, steps{deleteKafka, deleteTopic}, true},
		"hosted":                                {nil, steps{deleteTopic}, false},
		"hosted, and ConfigMaps are forbidden":  {steps{forbid}, steps{deleteTopic}, false},
		"hosted, beside another cluster":        {steps{otherKafka}, steps{deleteKafka, deleteTopic}, false},
		"hosted, beside a Kafka that never ran": {steps{kafkaNeverRan}, steps{deleteKafka, deleteTopic}, false},
		"hosted after a migration":              {steps{ownKafka}, steps{deleteKafka, migrate, restart, connect, deleteTopic}, false},
	} {
		for _, finalizers := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s/finalizers=%t", name, finalizers), func(t *testing.T) {
				e := newEnv(t, ledToAKafka, func(o *Options) { o.UseFinalizers = finalizers })
				e.clock.SetTime(time.Now()) // the fake API server takes a deletionTimestamp from the real clock
				connect(e)
				for _, step := range tc.before {
					step(e)
				}
				e.Create(aTopic("orders"))
				e.turn()
				e.WantReady("orders")
				for _, step := range tc.then {
					step(e)
				}
				e.clock.Step(10 * batch.MaxBackoff)
				e.turn()
				if _, kept := e.kafka.Topics()["orders"]; kept != tc.kept || e.Exists("orders") || len(e.loop.index.Deleted()) > 0 {
					t.Errorf("the topic is kept: %t, want %t; the resource exists: %t; Events: %q", kept, tc.kept, e.Exists("orders"), e.Events)
				}
			})
		}
	}
}

func TestUnchangedLinkIsNotWrittenAgain(t *testing.T) {
	e := newEnv(t, ledToAKafka)
	e.CreateObject(platformKafka(e.kafka.ID))
	e.Create(aTopic("orders"))
	e.settle()
	e.restart()
	e.settle()
	var all corev1.ConfigMapList
	if err := e.Client.List(e.ctx, &all); err != nil || len(all.Items) != 1 || all.Items[0].ResourceVersion != "1" {
		t.Errorf("got %+v, %v", all.Items, err)
	}
}
