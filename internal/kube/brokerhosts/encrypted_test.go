package brokerhosts

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

func stage(e brokerconfig.EncryptionStage) func(*corev1.Pod) {
	return func(p *corev1.Pod) {
		p.Spec.Containers = []corev1.Container{{Env: []corev1.EnvVar{{Name: brokerconfig.EnvEncryption, Value: e.String()}}}}
	}
}

func TestLookupReturnsThePortThatABrokerListensOnDuringMigrationToTLS(t *testing.T) {
	cluster := newTestCluster(t, "k")
	h := hostsOf(append(cluster.objects(),
		aPod("k-brokers-0", "10.0.0.10"), aPod("k-brokers-1", "10.0.0.11", stage(brokerconfig.TemporaryPortsOpen)),
		aPod("k-brokers-2", "10.0.0.12", stage(brokerconfig.ConnectsToTemporaryPorts)),
		aPod("k-brokers-3", "10.0.0.13", stage(brokerconfig.UsualPortsEncrypted)),
		aPod("k-brokers-4", "10.0.0.14", stage(brokerconfig.Encrypted)),
	)...)
	for _, test := range []struct {
		pod, want string
		encrypted bool
	}{
		{"k-brokers-0", "10.0.0.10:9091", false},
		{"k-brokers-1", "10.0.0.11:9091", false},
		{"k-brokers-2", "10.0.0.12:9089", true},
		{"k-brokers-3", "10.0.0.13:9091", true},
		{"k-brokers-4", "10.0.0.14:9091", true},
	} {
		// Other brokers may still report a port from an earlier stage.
		for _, port := range []string{"9091", "9089"} {
			found, err := h.Lookup(t.Context(), test.pod+".k-kafka-brokers.ns.svc", port)
			if err != nil || found.IP+":"+found.Port != test.want || (found.TLS != nil) != test.encrypted {
				t.Errorf("%s:%s is %+v, want %s with TLS: %t, %v", test.pod, port, found, test.want, test.encrypted, err)
			}
		}
		if found, err := h.Lookup(t.Context(), test.pod+".k-kafka-brokers.ns.svc", "9093"); err != nil || found.Port != "9093" || found.TLS != nil {
			t.Errorf("a listener of the user: %+v, %v", found, err)
		}
	}
}

// A broker reports only brokers that have the listener through which it was asked.
func TestOperatorUsesAListenerThatAllNodesHaveDuringTheMigrationToTLS(t *testing.T) {
	options := func(e brokerconfig.EncryptionStage) map[string]string {
		return brokerconfig.Render(brokerconfig.Input{
			Kafka: &apiv1.Kafka{}, Pool: &apiv1.KafkaNodePool{Spec: apiv1.KafkaNodePoolSpec{Storage: &apiv1.Storage{}}},
			Node: nodepool.Node{Broker: true, Controller: true}, Version: "4.3.1", Encryption: e,
		}).Configs
	}
	for e := brokerconfig.Plain; e <= brokerconfig.Encrypted; e++ {
		for _, of := range []int{brokerconfig.ControlPlanePort, brokerconfig.ReplicationPort} {
			port, encrypted := portForMigrationStage(strconv.Itoa(of), e)
			number, _ := strconv.ParseInt(port, 10, 64)
			name := brokerconfig.ListenerNames(options(e)["listeners"])[number]
			protocol := map[bool]string{false: "PLAINTEXT", true: "SSL"}[encrypted]
			if name == "" || !strings.Contains(options(e)["listener.security.protocol.map"], name+":"+protocol) {
				t.Errorf("%s: the listener %q at port %s is not %s", e, name, port, protocol)
			}
			for _, neighbour := range []brokerconfig.EncryptionStage{max(e-1, brokerconfig.Plain), min(e+1, brokerconfig.Encrypted)} {
				if brokerconfig.ListenerNames(options(neighbour)["listeners"])[number] != name {
					t.Errorf("a broker in the stage %s does not report those in the stage %s", e, neighbour)
				}
			}
			if brokerconfig.Authorizes(authorizing, min(e+1, brokerconfig.Encrypted)) && !encrypted {
				t.Errorf("%s: the operator has no rights in the next stage", e)
			}
		}
	}
}

var authorizing = &apiv1.Kafka{Spec: apiv1.KafkaSpec{Kafka: apiv1.KafkaClusterSpec{Authorization: &apiextensionsv1.JSON{Raw: []byte(`{"type":"simple"}`)}}}}

func TestOperatorNeverUsesPlaintextOnceABrokerPodHasTLSEnabled(t *testing.T) {
	plain, cluster := aPod("k-brokers-0", "10.0.0.10"), newTestCluster(t, "k")
	h := hostsOf(plain)
	const host = "k-brokers-0.k-kafka-brokers.ns.svc"
	if found, err := h.Lookup(t.Context(), host, "9091"); err != nil || found.TLS != nil {
		t.Fatalf("a plain node: %v, %v", found.TLS, err)
	}
	live := h.apiReader.(client.Client)
	stage(brokerconfig.UsualPortsEncrypted)(plain)
	if err := live.Update(t.Context(), plain); err != nil {
		t.Fatal(err)
	}
	if found, err := h.Lookup(t.Context(), host, "9091"); err == nil {
		t.Errorf("without certificates it is connected to with %v", found.TLS)
	}
	for _, o := range cluster.objects() {
		if err := live.Create(t.Context(), o); err != nil {
			t.Fatal(err)
		}
	}
	if found, err := h.Lookup(t.Context(), host, "9091"); err != nil || found.TLS == nil {
		t.Errorf("an encrypted node: %v, %v", found.TLS, err)
	}
}

func TestClusterCountsAsEncryptedOnlyWhenAllBrokersUseTLS(t *testing.T) {
	k := types.NamespacedName{Namespace: "ns", Name: "k"}
	controller := label(apiv1.LabelBrokerRole, "false")
	for name, test := range map[string]struct {
		pods []client.Object
		want bool
		err  error
	}{
		"no brokers":            {pods: []client.Object{aPod("k-controllers-0", "10.0.0.10", controller)}, err: ErrNoPod},
		"plain brokers":         {pods: []client.Object{aPod("k-brokers-0", "10.0.0.10")}},
		"a plain one among two": {pods: []client.Object{aPod("k-brokers-0", "", stage(brokerconfig.ConnectsToTemporaryPorts)), aPod("k-brokers-1", "", stage(brokerconfig.TemporaryPortsOpen))}},
		"encrypted brokers": {
			pods: []client.Object{
				aPod("k-brokers-0", "", stage(brokerconfig.ConnectsToTemporaryPorts)), aPod("k-brokers-1", "", stage(brokerconfig.UsualPortsEncrypted)),
				aPod("k-controllers-2", "10.0.0.10", controller), aPod("other-0", "10.0.0.10", label(apiv1.LabelCluster, "other")),
			},
			want: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			if got, err := Encrypted(t.Context(), hostsOf(test.pods...).apiReader, k); got != test.want || !errors.Is(err, test.err) {
				t.Errorf("got %t and %v, want %t and %v", got, err, test.want, test.err)
			}
		})
	}
}
