package e2e

import (
	"context"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestAdvertisedAddressFollowsTheAddressOfTheKubernetesNode reads the address from the broker's metadata, and checks it against the
// certificate. The nodes have no kube-proxy, so the client connects to the pod.
func TestAdvertisedAddressFollowsTheAddressOfTheKubernetesNode(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Clusters)
	c := startCluster(t, clusterOptions{
		brokers: 1, encrypted: true, nodes: map[string]map[string]string{"node-a": {}},
		installed: func(c *cluster) { c.args = []string{"--cluster-resync-interval=10s"} },
		kafka: func(k *apiv1.Kafka) {
			oneReplica(k)
			k.Spec.Kafka.Listeners = append(k.Spec.Kafka.Listeners, apiv1.KafkaListener{Name: "outside", Port: 9095, Type: apiv1.ListenerNodePort, TLS: true})
		},
	})
	node := &corev1.Node{}
	if err := c.client.Get(t.Context(), client.ObjectKey{Name: "node-a"}, node); err != nil {
		t.Fatal(err)
	}
	c.await(time.Minute, c.advertises(node.Status.Addresses[0].Address))
	others := c.running()
	delete(others, podOf("brokers", 0))

	changed := node.DeepCopy()
	changed.Status.Addresses = []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: "2001:db8::2"}, {Type: corev1.NodeInternalIP, Address: "192.0.2.2"}}
	if err := c.client.Status().Update(t.Context(), changed); err != nil {
		t.Fatal(err)
	}
	c.await(time.Minute, c.warns("AddressOutdated"))
	c.await(6*time.Minute, c.advertises("192.0.2.2")) // the Service has only IPv4
	c.await(time.Minute, c.isReady)
	c.await(time.Minute, c.doesNotWarn("AddressOutdated"))
	c.notRestarted(others)

	// As after an upgrade from 0.3.0, the annotation is missing until the broker itself has confirmed its address.
	cm, key := &corev1.ConfigMap{}, client.ObjectKey{Namespace: namespace, Name: podOf("brokers", 0)}
	cm.Namespace, cm.Name = key.Namespace, key.Name
	c.merge(cm, map[string]any{"metadata": map[string]any{"annotations": nil}})
	c.await(time.Minute, func(ctx context.Context) error {
		if err := c.client.Get(ctx, key, cm); err != nil || cm.Annotations[apiv1.AnnotationAddressTypes] == "InternalIP/IPv4" {
			return err
		}
		return fmt.Errorf("the ConfigMap has the annotations %v", cm.Annotations)
	})
}

// advertises checks that broker 0 names a host in its metadata on port 9095, and shows a certificate for that host.
func (c *cluster) advertises(host string) func(context.Context) error {
	outside := access{Reader: c.client, tls: true}
	pod := fmt.Sprintf("%s.%s-kafka-brokers.%s.svc:9095", podOf("brokers", 0), name, namespace)
	return func(ctx context.Context) error {
		certificate, err := outside.call(ctx, pod)
		if err != nil {
			return err
		}
		if err := certificate.VerifyHostname(host); err != nil {
			return err
		}
		kafka, err := kgo.NewClient(kgo.SeedBrokers(pod), kgo.Dialer(func(ctx context.Context, network, _ string) (net.Conn, error) {
			return outside.dial(ctx, network, pod)
		}))
		if err != nil {
			return err
		}
		defer kafka.Close()
		metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, kafka)
		if err == nil && (len(metadata.Brokers) != 1 || metadata.Brokers[0].Host != host) {
			return fmt.Errorf("the metadata has the brokers %+v, want the host %s", metadata.Brokers, host)
		}
		return err
	}
}
