// Package brokerhosts resolves the host names of a Kafka cluster to the IP addresses of its pods, without DNS.
//
// Users who can create a Kafka resource control the addresses that its status, its Services and its brokers report. They must
// not be able to point the operator at another cluster, because the operator may have more access than they do. So a host
// name resolves only to the Kafka's own pods.
//
// In a cluster that Sluice runs, the nodes may use TLS among themselves. The operator then connects to them with its own
// certificate for that cluster, and accepts only certificates from the cluster's CA. The spec of a node's pod says whether
// the node uses TLS. The pod is read from the API server for each connection, so neither an outdated cache nor an attacker on
// the network can make the operator connect without TLS. Users who may create or change pods in the namespace could turn TLS
// off, but they would gain nothing: their pods can already mount the certificates of the nodes, and act as a node.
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

// Servers returns the sorted addresses at which the operator connects to the brokers and controllers of a Kafka that Sluice
// runs. Pods without an IP address are left out. The addresses always have the usual ports of the internal listeners. While a
// cluster is migrated to TLS, its nodes use temporary ports, and Hosts.Lookup substitutes the port that is open.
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
	apiReader         client.Reader
	kafka             types.NamespacedName
	roundRobinCounter atomic.Uint32
	certificates      certificateCache
}

var _ transport.Hosts = (*Hosts)(nil)

// Of returns the resolver for the host names of a Kafka. apiReader should read from the API server: in an outdated cache, a
// pod may have an IP address that has since passed to a pod of another cluster.
func Of(apiReader client.Reader, kafka types.NamespacedName) *Hosts {
	return &Hosts{apiReader: apiReader, kafka: kafka, certificates: certificateCache{apiReader: apiReader, kafka: kafka, now: time.Now}}
}

// Check implements transport.Hosts. It returns an error if the host does not belong to the Kafka. A DNS name is checked by
// its form alone. Only an IP address requires reading the pods.
func (h *Hosts) Check(ctx context.Context, host string) error {
	selector, err := h.parseHost(host)
	if err != nil || selector.ip == "" {
		return err
	}
	_, err = h.listMatchingPods(ctx, selector)
	return err
}

// Lookup implements transport.Hosts. It returns the IP address, port and TLS settings of a pod that the host refers to. If
// the host names a Service, the operator still connects directly to a pod. The Service's port is valid for the pod too,
// because port and targetPort are equal (getServicePorts and getHeadlessServicePorts of Strimzi's KafkaCluster).
func (h *Hosts) Lookup(ctx context.Context, host, port string) (transport.Host, error) {
	selector, err := h.parseHost(host)
	if err != nil {
		return transport.Host{}, err
	}
	pods, err := h.listMatchingPods(ctx, selector)
	if err != nil {
		return transport.Host{}, err
	}
	if len(pods) == 0 {
		return transport.Host{}, fmt.Errorf("%w: the Kafka %s has no running pod of that name with its own IP address", ErrNoPod, h.kafka)
	}
	pod := h.next(pods)
	// A cluster migrates to TLS in stages. The stage that this pod has reached decides on the port, and whether it uses TLS.
	port, encrypted := portForMigrationStage(port, brokerconfig.EncryptionOf(pod))
	found := transport.Host{IP: pod.Status.PodIP, Port: port}
	if encrypted {
		found.TLS, err = h.readsFor(ctx, selector).tls()
	}
	return found, err
}

// next rotates through the pods, as a Service does, because the previous pod may have failed.
func (h *Hosts) next(pods []corev1.Pod) *corev1.Pod {
	return &pods[int(h.roundRobinCounter.Add(1))%len(pods)]
}

// podSelector selects the pod that a host refers to, by name or IP address. The zero value selects any broker.
type podSelector struct {
	pod, ip string
}

// parseHost accepts an IP address, or one of the DNS names that Strimzi and Sluice use for internal listeners:
//   - POD.HEADLESS-SERVICE.NAMESPACE.svc selects one pod.
//   - HEADLESS-SERVICE.NAMESPACE.svc and BOOTSTRAP-SERVICE.NAMESPACE.svc select any broker.
//
// A name may end in the cluster domain.
func (h *Hosts) parseHost(host string) (podSelector, error) {
	if ip, err := netip.ParseAddr(host); err == nil {
		return podSelector{ip: ip.String()}, nil
	}
	headless := brokerconfig.HeadlessService(h.kafka.Name)
	labels := strings.Split(strings.TrimSuffix(host, "."), ".")
	pod := ""
	if len(labels) > 1 && labels[1] == headless {
		pod, labels = labels[0], labels[1:]
	}
	if len(labels) < 3 || labels[1] != h.kafka.Namespace || labels[2] != "svc" ||
		labels[0] != headless && (pod != "" || labels[0] != brokerpod.BootstrapServiceName(h.kafka.Name)) {
		return podSelector{}, h.foreignAddressError()
	}
	return podSelector{pod: pod}, nil
}

func (h *Hosts) foreignAddressError() error {
	return fmt.Errorf("%w: the operator connects only to the pods of the Kafka %s", kafka.ErrForeignAddress, h.kafka)
}

// listMatchingPods returns the pods that a host refers to, sorted by name. For an IP address that none of the Kafka's pods
// has, it returns kafka.ErrForeignAddress.
func (h *Hosts) listMatchingPods(ctx context.Context, selector podSelector) ([]corev1.Pod, error) {
	pods, err := h.readsFor(ctx, selector).pods()
	if err != nil {
		return nil, err
	}
	return h.matchingPods(pods, selector)
}

func (h *Hosts) matchingPods(pods []corev1.Pod, selector podSelector) ([]corev1.Pod, error) {
	pods = slices.DeleteFunc(slices.Clone(pods), func(p corev1.Pod) bool {
		return !isReachable(&p) || cmp.Or(selector.pod, p.Name) != p.Name || cmp.Or(selector.ip, p.Status.PodIP) != p.Status.PodIP
	})
	if selector.ip != "" && len(pods) == 0 {
		return nil, h.foreignAddressError()
	}
	if selector == (podSelector{}) {
		pods = preferReadyBrokers(pods)
	}
	slices.SortFunc(pods, func(a, b corev1.Pod) int { return cmp.Compare(a.Name, b.Name) })
	return pods, nil
}

// isReachable reports whether a pod is running with an IP address of its own. A terminating pod releases its address before the
// pod is deleted, and a pod on the host network shares the address of its node.
func isReachable(p *corev1.Pod) bool {
	return p.Status.PodIP != "" && p.Status.Phase == corev1.PodRunning && p.DeletionTimestamp == nil && !p.Spec.HostNetwork
}

// preferReadyBrokers returns the ready broker pods, or all broker pods if none is ready.
func preferReadyBrokers(pods []corev1.Pod) []corev1.Pod {
	pods = slices.DeleteFunc(pods, func(p corev1.Pod) bool { return p.Labels[apiv1.LabelBrokerRole] == "false" })
	if slices.ContainsFunc(pods, isReady) {
		pods = slices.DeleteFunc(pods, func(p corev1.Pod) bool { return !isReady(p) })
	}
	return pods
}

func isReady(p corev1.Pod) bool { return conditions.PodReady(&p) }
