package volumes

import (
	"fmt"
	"maps"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/settings"
)

// In this scene, only the second pod has outdated volumes. With another list of volumes, the first one is restarted first.
func TestPodRestartsFollowTheAnnotationsThatListVolumesOrPauseReconciliation(t *testing.T) {
	t.Parallel()
	settings.Observe(t, settings.VolumesDrift, func(t *testing.T, c settings.Case) string {
		k := kafkaC
		objects := cluster()
		kafka, pool, set := objects[1].(*apiv1.Kafka), objects[2], objects[3].(*unstructured.Unstructured)
		meta := *kafka.ObjectMeta.DeepCopy()
		var owner client.Object = kafka
		prefix := "c-brokers-"
		switch c.Kind {
		case apiv1.KindKafkaConnect:
			owner, k.component, prefix = &apiv1.KafkaConnect{ObjectMeta: meta}, apiv1.ComponentKafkaConnect, "c-connect-"
		case apiv1.KindKafkaMirrorMaker2:
			owner, k.component, prefix = &apiv1.KafkaMirrorMaker2{ObjectMeta: meta}, apiv1.ComponentMirrorMaker2, "c-mirrormaker2-"
		default:
			c.Configure(kafka)
			maps.Copy(kafka.Annotations, meta.Annotations)
		}
		c.Annotate(kindOf(k.component), owner)
		c.Annotate(apiv1.KindKafkaNodePool, pool)
		objects[1] = owner
		set.SetLabels(map[string]string{apiv1.LabelCluster: "c", apiv1.LabelKind: kindOf(k.component)})
		var entries []any
		for id, secret := range []string{"creds-0", "old"} {
			name := fmt.Sprint(prefix, id)
			pod, desired := ready(name, secret), entry(name)
			metav1.SetMetaDataLabel(&pod.ObjectMeta, apiv1.LabelComponentType, k.component)
			if err := unstructured.SetNestedField(desired, k.component, "metadata", "labels", apiv1.LabelComponentType); err != nil {
				t.Fatal(err)
			}
			entries, objects = append(entries, desired), append(objects, pod)
		}
		set.Object["spec"] = map[string]any{"pods": entries}
		e := newEnv(t, objects...)
		if _, err := e.Reconcile(t.Context(), k); err != nil {
			t.Fatal(err)
		}
		return fmt.Sprint(e.takeWrites())
	})
}
