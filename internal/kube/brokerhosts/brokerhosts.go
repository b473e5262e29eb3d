// Package brokerhosts finds the pods of a Kafka resource by the host names that its Services and brokers report. Users who can
// create a Kafka control what its status, its Services and its brokers say. They must not be able to direct the operator, which
// may have more access than they do, to another cluster. So only the Kafka's own pods are returned, and DNS is not used.
//
// If a node of a cluster that Sluice runs encrypts the connections between nodes, the operator connects there with its
// certificate for this cluster, and accepts only certificates of the cluster's own CA. Whether a node does so follows from the
// specification of its pod. The pod is read from the API server for each connection: neither an outdated cache nor anybody on
// the network can make the operator connect without TLS. Users who may create or change the pods of the namespace can do so,
// but they gain nothing: such a pod can mount the certificates of the cluster's nodes, and act as one of them.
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

// ErrNoPod means that no pod runs at a host of the Kafka: there may be one later.
var ErrNoPod = errors.New("no pod runs there")

// Servers returns the addresses at which the operator connects to the nodes of a Kafka that Sluice
// runs: the internal listeners of the pods that have an IP address, sorted. They stay the same while the
// cluster is being encrypted: Lookup returns the port that each node has open at that time.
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

// Check implements transport.Hosts. It reads pods only for an IP address.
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

// pods returns the pods that a host refers to, sorted by name. An IP address that no pod has is
// foreign.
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
