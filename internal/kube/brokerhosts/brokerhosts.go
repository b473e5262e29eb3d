// Package brokerhosts finds the pods of a Kafka resource by the host names that its Services and brokers report. Users who can
// create a Kafka control what its status, its Services and its brokers say. They must not be able to direct the operator, which
// may have more access than they do, to another cluster. So only the Kafka's own pods are returned, and DNS is not used.
//
// In a cluster that Sluice runs, the nodes may use TLS among themselves. The operator then connects to them with its own
// certificate for that cluster, and accepts only certificates from the cluster's CA. The spec of a node's pod says whether the
// node uses TLS. The pod is read from the API server for each connection, so neither an outdated cache nor an attacker on the
// network can make the operator connect without TLS. Users who may create or change pods in the namespace could, but they gain
// nothing by it: their pods can already mount the certificates of the nodes, and act as a node.
package brokerhosts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/transport"
)

// ErrNoPod means that a host belongs to the Kafka, but that no pod is running there at the moment.
var ErrNoPod = errors.New("no pod runs there")

// Servers returns the addresses at which the operator connects to the nodes of a Kafka that Sluice runs: the internal
// listeners of the pods that have an IP address, sorted. The addresses stay the same while a cluster is migrated to TLS,
// although its nodes use temporary ports then. Lookup maps each port to the port that the node has open at that time.
func Servers(kafka types.NamespacedName, pods iter.Seq[*corev1.Pod]) (brokers, controllers []string) {
	for pod := range pods {
		if pod.Status.PodIP == "" {
			continue
		}
		host := brokerconfig.PodHost(kafka.Name, kafka.Namespace, pod.Name)
		if pod.Labels[apiv1.LabelBrokerRole] == "true" {
			brokers = append(brokers, net.JoinHostPort(host, strconv.Itoa(brokerconfig.ReplicationPort)))
		}
		if pod.Labels[apiv1.LabelControllerRole] == "true" {
			controllers = append(controllers, net.JoinHostPort(host, strconv.Itoa(brokerconfig.ControlPlanePort)))
		}
	}
	slices.Sort(brokers)
	slices.Sort(controllers)
	return brokers, controllers
}

// Hosts resolves host names to the pods of one Kafka. It implements transport.Hosts.
type Hosts struct {
	live         client.Reader
	kafka        types.NamespacedName
	turn         atomic.Uint32
	certificates certificates
}

var _ transport.Hosts = (*Hosts)(nil)

// Of returns the hosts of a Kafka. The reader should ask the API server: a cache may be outdated,
// and the address may belong to the pod of another cluster by now.
func Of(live client.Reader, kafka types.NamespacedName) *Hosts {
	return &Hosts{live: live, kafka: kafka, certificates: certificates{live: live, kafka: kafka, now: time.Now}}
}

// Check implements transport.Hosts. A DNS name is checked by its form alone. Only an IP address requires reading the pods.
func (h *Hosts) Check(ctx context.Context, host string) error {
	want, err := h.parse(host)
	if err != nil || want.ip == "" {
		return err
	}
	_, err = h.pods(ctx, want)
	return err
}

// Lookup implements transport.Hosts.
func (h *Hosts) Lookup(ctx context.Context, host, port string) (transport.Host, error) {
	want, err := h.parse(host)
	if err != nil {
		return transport.Host{}, err
	}
	pods, err := h.pods(ctx, want)
	if err != nil {
		return transport.Host{}, err
	}
	if len(pods) == 0 {
		return transport.Host{}, fmt.Errorf("%w: the Kafka %s has no running pod of that name with its own IP address", ErrNoPod, h.kafka)
	}
	// Rotate through the pods, as a Service does, because the previous pod may have failed.
	pod := &pods[int(h.turn.Add(1))%len(pods)]
	port, encrypted := portOf(port, brokerconfig.EncryptionOf(pod))
	found := transport.Host{IP: pod.Status.PodIP, Port: port}
	if encrypted {
		found.TLS, err = h.certificates.current(ctx)
	}
	return found, err
}

// target is the pod that a host refers to, by name or IP address. The zero value means any broker.
type target struct {
	pod, ip string
}

// parse recognizes an IP address, or a DNS name that Strimzi and Sluice give to pods and to the Services of internal listeners.
// These Services use the same ports as the pods (getServicePorts and getHeadlessServicePorts of Strimzi's KafkaCluster). A name
// may end in the cluster domain.
func (h *Hosts) parse(host string) (target, error) {
	if ip, err := netip.ParseAddr(host); err == nil {
		return target{ip: ip.String()}, nil
	}
	headless := brokerconfig.HeadlessService(h.kafka.Name)
	labels := strings.Split(strings.TrimSuffix(host, "."), ".")
	pod := ""
	if len(labels) > 1 && labels[1] == headless {
		pod, labels = labels[0], labels[1:]
	}
	if len(labels) < 3 || labels[1] != h.kafka.Namespace || labels[2] != "svc" ||
		labels[0] != headless && (pod != "" || labels[0] != brokerpod.BootstrapServiceName(h.kafka.Name)) {
		return target{}, h.foreign()
	}
	return target{pod: pod}, nil
}

func (h *Hosts) foreign() error {
	return fmt.Errorf("%w: the operator connects only to the pods of the Kafka %s", kafka.ErrForeignAddress, h.kafka)
}

// pods returns the pods that a host refers to, sorted by name. For an IP address that none of the Kafka's pods has, it returns
// kafka.ErrForeignAddress.
func (h *Hosts) pods(ctx context.Context, want target) ([]corev1.Pod, error) {
	opts := []client.ListOption{
		client.InNamespace(h.kafka.Namespace),
		client.MatchingLabels{apiv1.LabelCluster: h.kafka.Name, apiv1.LabelComponentType: apiv1.ComponentKafka},
	}
	switch {
	case want.pod != "":
		opts = append(opts, client.MatchingFieldsSelector{Selector: fields.OneTermEqualSelector("metadata.name", want.pod)})
	case want.ip != "":
		opts = append(opts, client.MatchingFieldsSelector{Selector: fields.OneTermEqualSelector("status.podIP", want.ip)})
	}
	var list corev1.PodList
	if err := h.live.List(ctx, &list, opts...); err != nil {
		return nil, fmt.Errorf("listing the pods of Kafka %s: %w", h.kafka, err)
	}
	pods := slices.DeleteFunc(list.Items, func(p corev1.Pod) bool { return !reachable(&p) })
	if want.ip != "" && len(pods) == 0 {
		return nil, h.foreign()
	}
	if want == (target{}) {
		pods = anyBroker(pods)
	}
	slices.SortFunc(pods, func(a, b corev1.Pod) int { return cmp.Compare(a.Name, b.Name) })
	return pods, nil
}

// reachable reports whether a pod is running with an IP address of its own. A terminating pod releases its address before the
// pod is deleted, and a pod on the host network shares the address of its node.
func reachable(p *corev1.Pod) bool {
	return p.Status.PodIP != "" && p.Status.Phase == corev1.PodRunning && p.DeletionTimestamp == nil && !p.Spec.HostNetwork
}

// anyBroker returns the ready broker pods, or all broker pods if none is ready.
func anyBroker(pods []corev1.Pod) []corev1.Pod {
	pods = slices.DeleteFunc(pods, func(p corev1.Pod) bool { return p.Labels[apiv1.LabelBrokerRole] == "false" })
	if slices.ContainsFunc(pods, ready) {
		pods = slices.DeleteFunc(pods, func(p corev1.Pod) bool { return !ready(p) })
	}
	return pods
}

func ready(p corev1.Pod) bool { return conditions.PodReady(&p) }
