package brokerhosts

import (
	"errors"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/test/cruisecontrol/stub"
)

func TestCruiseControlClientConnectsOnlyToAPodInTheKafkasNamespace(t *testing.T) {
	server := httptest.NewServer(&stub.Server{Username: "admin", Password: "secret"})
	defer server.Close()
	address := netip.MustParseAddrPort(server.Listener.Addr().String())
	scheme := runtime.NewScheme()
	if err := errors.Join(corev1.AddToScheme(scheme), apiv1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	type setup struct {
		at         cruisecontrol.Location
		service    corev1.Service
		pod, other corev1.Pod
		secret     corev1.Secret
		second     apiv1.Kafka
	}
	for name, tc := range map[string]struct {
		change func(*setup)
		says   string
	}{
		"a named port":             {func(*setup) {}, ""},
		"a numbered port":          {func(s *setup) { s.service.Spec.Ports[0].TargetPort = intstr.FromInt(int(address.Port())) }, ""},
		"an IP address":            {func(s *setup) { s.at.URL = server.URL }, "URL of a Service"},
		"another namespace":        {func(s *setup) { s.at.URL = "http://balancer.other.svc:9090" }, "not in other"},
		"another port":             {func(s *setup) { s.at.URL = "http://balancer" }, "the port 80"},
		"endpoints of its own":     {func(s *setup) { s.service.Spec.Selector = nil }, "must have a selector"},
		"a pod elsewhere":          {func(s *setup) { s.pod.Namespace = "other" }, "no running pod"},
		"a pod on the node":        {func(s *setup) { s.pod.Spec.HostNetwork = true }, "no running pod"},
		"the pod of another Kafka": {func(s *setup) { s.pod.Labels[apiv1.LabelCluster] = "other" }, "Kafka other"},
		"two Kafkas":               {func(s *setup) { s.second.Namespace = "kafka" }, "needs the label"},
		"two Kafkas and a label":   {func(s *setup) { s.second.Namespace, s.service.Labels[apiv1.LabelCluster] = "kafka", "my-cluster" }, ""},
		"two pods":                 {func(s *setup) { s.other.Status = s.pod.Status }, "has 2 pods"},
		"a Secret elsewhere":       {func(s *setup) { s.secret.Namespace = "other" }, "not found"},
	} {
		t.Run(name, func(t *testing.T) {
			named := func(name string) metav1.ObjectMeta {
				return metav1.ObjectMeta{Namespace: "kafka", Name: name, Labels: map[string]string{"app": "balancer"}}
			}
			s := setup{
				at: cruisecontrol.Location{URL: "http://balancer.kafka.svc:9090", Secret: "admin"},
				service: corev1.Service{ObjectMeta: named("balancer"), Spec: corev1.ServiceSpec{
					Selector: named("").Labels, Ports: []corev1.ServicePort{{Port: 9090, TargetPort: intstr.FromString("api")}},
				}},
				pod: corev1.Pod{
					ObjectMeta: named("first"),
					Spec:       corev1.PodSpec{Containers: []corev1.Container{{Ports: []corev1.ContainerPort{{Name: "api", ContainerPort: int32(address.Port())}}}}},
					Status: corev1.PodStatus{
						Phase: corev1.PodRunning, PodIP: address.Addr().String(), Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}},
					},
				},
				other:  corev1.Pod{ObjectMeta: named("second")},
				secret: corev1.Secret{ObjectMeta: named("admin"), Data: map[string][]byte{"username": []byte("admin"), "password": []byte("secret\n")}},
			}
			s.second.Namespace, s.second.Name = "other", "second"
			tc.change(&s)
			live := fake.NewClientBuilder().WithScheme(scheme).WithObjects(&apiv1.Kafka{ObjectMeta: named("my-cluster")}, &s.second, &s.service, &s.pod, &s.other, &s.secret).Build()
			_, err := CruiseControl(live, types.NamespacedName{Namespace: "kafka", Name: "my-cluster"}, s.at).Executor(t.Context())
			if (err == nil) != (tc.says == "") || err != nil && !strings.Contains(err.Error(), tc.says) {
				t.Errorf("want %q: %v", tc.says, err)
			}
		})
	}
}
