package topic

import (
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
)

// protectorIn returns a protected KafkaTopic for the topic orders.
func protectorIn(namespace, cluster string) *apiv1.KafkaTopic {
	return aTopic("protector", topicName("orders"), fake.InCluster(cluster), annotation(apiv1.AnnotationDeletionPolicy, apiv1.DeletionPolicyProtect),
		func(kt *apiv1.KafkaTopic) { kt.Namespace = namespace })
}

func TestProtectedResourceBesideAKafkaProtectsItsTopicFromAnExternalCluster(t *testing.T) {
	for name, tc := range map[string]struct {
		protector *apiv1.KafkaTopic
		then      func(*Controller, *apiv1.KafkaTopic)
		kept      bool
	}{
		"beside the Kafka":         {protector: protectorIn("kafka", "k"), kept: true},
		"in the watched namespace": {protector: protectorIn("watched", "k"), kept: true},
		"of another Kafka":         {protector: protectorIn("kafka", "other")},
		"of a namesake":            {protector: protectorIn("tenant", "k")},
		"once it is deleted":       {protector: protectorIn("kafka", "k"), then: func(c *Controller, kt *apiv1.KafkaTopic) { c.onTopicDeleted(kt, false) }},
		"once it is unprotected": {protector: protectorIn("kafka", "k"), then: func(c *Controller, kt *apiv1.KafkaTopic) {
			kt.Annotations = nil
			c.onTopicChanged(kt, false)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			e := newKafkasEnv(t, func(o *Options) { o.Clusters[0].LeadsTo = []key{{Namespace: "kafka", Name: "k"}} })
			e.CreateObject(fake.Kafka("k", func(k *apiv1.Kafka) {
				k.Namespace = "kafka"
				k.Spec.EntityOperator = &apiv1.EntityOperatorSpec{TopicOperator: &apiextensionsv1.JSON{Raw: []byte(`{"watchedNamespace": "watched"}`)}}
			}))
			e.c.onTopicChanged(tc.protector, false)
			e.Create(aTopic("orders"))
			e.turn()
			e.WantReady("orders")
			if tc.then != nil {
				tc.then(e.c, tc.protector.DeepCopy())
			}
			e.Delete("orders")
			e.turn()
			if _, kept := e.kafka.Topics()["orders"]; kept != tc.kept || e.Exists("orders") {
				t.Errorf("the topic is kept: %v; the resource exists: %v", kept, e.Exists("orders"))
			}
		})
	}
}

func TestProtectedResourceOfATeamProtectsItsTopicFromALoopThatStartsLater(t *testing.T) {
	e := newKafkasEnv(t, func(o *Options) { o.Clusters[0].LeadsTo = []key{{Namespace: "ns", Name: "k"}} })
	e.Create(protectorIn("ns", "east"))
	// An informer reports only the resources that change, whereas sync would report the protector to the new loop too.
	e.unwatched = true
	reconcileOrders := func() {
		e.c.onTopicChanged(e.Get("orders"), false)
		e.turn()
	}
	e.put(fake.Kafka("k"))
	e.use("k")
	e.Create(aTopic("orders", fake.InCluster("k")))
	reconcileOrders()
	e.WantReady("orders")
	reconcileOrders()
	e.Delete("orders")
	reconcileOrders()
	if e.Exists("orders") || e.CountEvents("TopicKept") != 1 || e.CountEvents("TopicDeleted") != 0 {
		t.Errorf("the resource exists: %v; Events: %q", e.Exists("orders"), e.Events)
	}
}
