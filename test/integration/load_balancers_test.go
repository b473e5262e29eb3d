package integration

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// restrictLoadBalancers changes the source ranges of a listener together with fields that the API server refuses. No load
// balancer gets an address here, so admission accepts the change of the class.
func restrictLoadBalancers(t *testing.T, c client.Client, kafka *apiv1.Kafka) {
	t.Helper()
	key, service := client.ObjectKey{Namespace: kafka.Namespace, Name: "c-kafka-out-bootstrap"}, &corev1.Service{}
	patch := func(op, path, value string) {
		t.Helper()
		text := fmt.Sprintf(`[{"op":%q,"path":"/spec/kafka/listeners/%s","value":%s}]`, op, path, value)
		if err := c.Patch(t.Context(), kafka, client.RawPatch(types.JSONPatchType, []byte(text))); err != nil {
			t.Fatal(err)
		}
	}
	await := func(class string, nodePort int32, ranges []string, condition string) {
		t.Helper()
		eventually(t, func() error {
			service = &corev1.Service{}
			if err := c.Get(t.Context(), key, service); err != nil {
				return err
			}
			if s := service.Spec; *s.LoadBalancerClass != class || s.Ports[0].NodePort != nodePort || !slices.Equal(s.LoadBalancerSourceRanges, ranges) {
				return fmt.Errorf("the Service is %+v", s)
			}
			if err := c.Get(t.Context(), client.ObjectKeyFromObject(kafka), kafka); err != nil {
				return err
			}
			if said := fmt.Sprint(kafka.Status.Conditions); !strings.Contains(said, condition) {
				return fmt.Errorf("no condition has %q: %s", condition, said)
			}
			return nil
		})
	}
	const classA, classB = "example.com/a", "example.com/b"
	patch("add", "-", `{"name":"out","port":9095,"type":"loadbalancer","tls":false,"configuration":{"class":"example.com/a","bootstrap":{"nodePort":30010}}}`)
	await(classA, 30010, nil, "")

	patch("replace", "1/configuration", `{"class":"example.com/b","bootstrap":{"nodePort":30010},"loadBalancerSourceRanges":["10.0.0.0/8"]}`)
	await(classA, 30010, []string{"10.0.0.0/8"}, "kubectl delete service "+key.Name)
	if err := c.Delete(t.Context(), service); err != nil {
		t.Fatal(err)
	}
	await(classB, 30010, []string{"10.0.0.0/8"}, "")

	other := &corev1.Service{Spec: corev1.ServiceSpec{Type: corev1.ServiceTypeNodePort, Ports: []corev1.ServicePort{{Port: 80, NodePort: 30011}}}}
	other.Namespace, other.Name = kafka.Namespace, "other"
	if err := c.Create(t.Context(), other); err != nil {
		t.Fatal(err)
	}
	patch("replace", "1/configuration", `{"class":"example.com/b","bootstrap":{"nodePort":30011},"loadBalancerSourceRanges":["10.1.0.0/16"]}`)
	await(classB, 30010, []string{"10.1.0.0/16"}, "already allocated")

	patch("replace", "1/configuration", `{"class":"example.com/b","bootstrap":{"nodePort":30012}}`)
	await(classB, 30012, nil, "")
}
