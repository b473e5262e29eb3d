package cluster

import (
	"fmt"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/settings"
)

// outcome has the writes, the volumes of the pods, and the calls to Kafka. The reconciler makes some of the writes and calls
// concurrently.
func (e *env) outcome() string {
	all := e.takeWrites()
	for _, name := range e.podNames() {
		all = append(all, fmt.Sprint(name, " has ", len(e.podOf(name).Spec.Volumes), " volumes"))
	}
	for _, id := range e.kafka.Registered() {
		all = append(all, fmt.Sprint(id, " is cordoned: ", e.kafka.Cordoned(id)))
	}
	slices.Sort(all)
	return fmt.Sprintf("%q", all)
}

func TestAnnotationsForScalingAndRestartsTakeEffect(t *testing.T) {
	t.Parallel()
	settings.Observe(t, settings.ClusterScales, func(t *testing.T, c settings.Case) string {
		kafka, brokers, controllers := newKafka(), newPool("brokers", 3, apiv1.RoleBroker), newPool("controllers", 1, apiv1.RoleController)
		controllers.Annotations = map[string]string{apiv1.AnnotationNextNodeIDs: "[100]"}
		c.Configure(kafka)
		c.Annotate(apiv1.KindKafkaNodePool, brokers)
		e := newEnv(t, kafka, controllers, brokers)
		if e.turns(4); !e.isReady() {
			return e.outcome()
		}
		if c.Kind == settings.Pod {
			edit(e, "c-brokers-0", func(p *corev1.Pod) { c.Annotate(settings.Pod, p) })
			edit(e, "c-brokers-1", func(p *corev1.Pod) {
				p.Annotations[apiv1.AnnotationManualRollingUpdate] = "true"
				c.Annotate(settings.Pod, p)
			})
			e.turns(3)
			return e.outcome()
		}
		e.kafka.Create("orders", 3)
		e.scale("brokers", 2)
		e.turns(3)
		return e.outcome()
	})
}

func TestAnnotationsEnableExternalListenersAndMetricsAfterSluiceIsUpgraded(t *testing.T) {
	t.Parallel()
	settings.Observe(t, settings.ClusterOptsIn, func(t *testing.T, c settings.Case) string {
		e := startedCluster(t, newKafka(), 1, 1)
		edit(e, "c-kafka-brokers", func(s *corev1.Service) { s.Annotations = nil }) // as 0.2.0 left it
		e.addListener(apiv1.ListenerLoadBalancer, `{}`)
		e.addMetrics()
		edit(e, "c", c.Configure)
		e.turns(2)
		return e.outcome()
	})
}
