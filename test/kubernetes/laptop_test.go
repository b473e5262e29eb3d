package kubernetes

import (
	"os"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/laptop"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestCommandsReachKafkaThroughARealKubelet plays the scenarios that CI plays with the fake kubelet.
func TestCommandsReachKafkaThroughARealKubelet(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Kubernetes)
	useCluster(t)
	admin, err := clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))
	if err != nil {
		t.Fatal(err)
	}
	t.Run("port-forwards", func(t *testing.T) {
		startPod(t, namespace, "echo", "", "nc -l -p "+laptop.EchoPort+" -e cat & exec sleep infinity")
		laptop.PortForwardContract(t, admin, types.NamespacedName{Namespace: namespace, Name: "echo"})
	})
	t.Run("commands", func(t *testing.T) {
		sluice, err := harness.Binary(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		startCertManager(t)
		run(t, `helm install sluice charts/sluice -n sluice --create-namespace --wait --set image.repository="$IMAGE"`)
		// With TLS, Kafka's tools read their properties from the standard input, in a container that does not run as root.
		startKafka(t, `encryption: "false"`, `encryption: "true"`, "tls: false}", "tls: false}, {name: tls, port: 9093, type: internal, tls: true}")
		opts := laptop.Options{
			Admin: admin, Kafka: types.NamespacedName{Namespace: namespace, Name: "c"},
			Client:   []kgo.Opt{kgo.SeedBrokers("c-brokers-100:9092"), kgo.Dialer(laptop.PodDialer(admin, namespace))},
			Programs: map[string]string{"sluice": sluice, "kubectl": run(t, "command -v kubectl")},
			Remote:   os.Getenv(envContext) != ownContext,
		}
		t.Run("without TLS", func(t *testing.T) {
			laptop.Open(t, opts).Run(t, "check", "--listener", "plain", "--without-brokers", "100").ExitsWith(t, 0)
		})
		opts.Flags = []string{"--listener", "tls"}
		user := laptop.Open(t, opts)
		user.RunsAllCommands(t)
		user.RunsPrintedKafkaTools(t)
	})
}
