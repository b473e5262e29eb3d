package plan

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/cluster/scaledown"
	"github.com/sluice-kafka/sluice/internal/conditions"
)

// State is the observed state of a cluster in Kubernetes. Its objects are shared with the cache and must not
// be changed.
type State struct {
	Kafka *apiv1.Kafka
	// Pools are the node pools with the cluster's label, sorted by name.
	Pools []*apiv1.KafkaNodePool
	// OtherPools are the names of the pools of other Kafka clusters that have this cluster's label, for example because a user
	// edited the label. They are recognized by the cluster ID in their status, and are left out of Pools.
	OtherPools []string
	// Pods, ConfigMaps and Claims (PVCs) of the Kafka nodes, by name.
	Pods       map[string]*corev1.Pod
	ConfigMaps map[string]*corev1.ConfigMap
	Claims     map[string]*corev1.PersistentVolumeClaim
	Services   map[string]*corev1.Service
	Budgets    map[string]*policyv1.PodDisruptionBudget
	Policies   map[string]*networkingv1.NetworkPolicy
	// Certificates, Issuers and Secrets of the cluster, by name. Secrets is nil if the operator may not read them.
	Certificates map[string]*certmanagerv1.Certificate
	Issuers      map[string]*certmanagerv1.Issuer
	Secrets      map[string]*corev1.Secret
	// UnreadSecrets names the Secrets that have the name of one of the cluster's CAs, but lack the cluster's labels or have
	// another owner. They are left out of Secrets.
	UnreadSecrets []string
	// IssuerCA is the user's Secret with the CA of the user's own issuer; nil if there is none. It is only read.
	IssuerCA *corev1.Secret
	// Trust is the ConfigMap with the CAs that the nodes trust; nil if there is none.
	Trust *corev1.ConfigMap
	// NoCertManager reports that cert-manager is not installed, or that the operator may not use it.
	NoCertManager bool
	// Revisions are the ControllerRevisions that store the ConfigMap, PVCs and pod that each node last ran with, by pod name.
	Revisions map[string][]*appsv1.ControllerRevision
	// unreadableRevisions are the ControllerRevisions that cannot be decoded, by revision name.
	unreadableRevisions map[string]unreadableRevision
	// Unannotated has the sorted names of the pods that lack apiv1.AnnotationRevision, the hash of a pod's configuration. A
	// mutating webhook may have removed the annotation.
	Unannotated []string
	// Facts is the ConfigMap in which the operator publishes Kafka's observed state for the webhooks and the other controllers;
	// nil if there is none.
	Facts *corev1.ConfigMap
	// Rebalances are all KafkaRebalances in the namespace, sorted by name. They are not filtered by cluster, because a
	// KafkaRebalance that serves as a template for automatic rebalances need not have the cluster's label.
	Rebalances []*apiv1.KafkaRebalance
	// PodSets are the names of the StrimziPodSets that Strimzi has created for this cluster.
	PodSets []string
	// PodSetsHadPods reports that the status of a StrimziPodSet has a pod count above zero, which shows that Strimzi ran the
	// cluster. It is filled in only if no pod exists.
	PodSetsHadPods bool
	// StrimziPods are the names of the nodes' pods that Strimzi created, sorted.
	StrimziPods []string
	// HasEntityOperator reports that a pod of Strimzi's entity operator exists.
	HasEntityOperator bool
	// Racks has the racks of Kubernetes nodes, by node name. It has only the nodes whose rack had to be looked up.
	Racks map[string]string
	// NodeAddresses has the addresses of the Kubernetes nodes that brokers advertise, by node name.
	NodeAddresses map[string][]corev1.NodeAddress
	// CordonedMachines tells which Kubernetes nodes ("machines", as opposed to Kafka nodes) are cordoned, by node name. It is
	// filled in only while a cordoned Kubernetes node keeps a pod from being scheduled.
	CordonedMachines map[string]bool
	// MetricsRules is the user's ConfigMap that metricsConfig names; nil if there is none.
	MetricsRules *corev1.ConfigMap
	// ListenerSecrets are the user's Secrets that brokerCertChainAndKey names, by name.
	ListenerSecrets map[string]*corev1.Secret
	// RacksUnreadable reports that the operator may not read Kubernetes nodes, so that it knows neither their racks nor their
	// addresses.
	RacksUnreadable bool
}

// Pool returns a pool by name; nil if there is none.
func (s *State) Pool(name string) *apiv1.KafkaNodePool {
	for _, p := range s.Pools {
		if p.Name == name {
			return p
		}
	}
	return nil
}

// IsLive reports whether a pod exists and is not being deleted.
func IsLive(pod *corev1.Pod) bool { return pod != nil && pod.DeletionTimestamp == nil }

func podIsReady(pod *corev1.Pod) bool { return IsLive(pod) && conditions.PodReady(pod) }

// nodeIDOf parses the node ID from the name of a pod, ConfigMap or PVC. The name of each such object ends with the pod's
// name.
func nodeIDOf(o client.Object, cluster, pool string) (int32, bool) {
	name := o.GetName()
	prefix := cluster + "-" + pool + "-"
	i := strings.LastIndex(name, prefix)
	if i < 0 || i > 0 && name[i-1] != '-' {
		return 0, false
	}
	id, err := strconv.ParseInt(name[i+len(prefix):], 10, 32)
	if err != nil || id < 0 || nodepool.PodName(cluster, pool, int32(id)) != name[i:] {
		return 0, false
	}
	return int32(id), true
}

// idsOf returns the sorted node IDs of those objects that belong to the pool and for which keep returns true.
func idsOf[T client.Object](objects map[string]T, cluster, pool string, keep func(T) bool) []int32 {
	var ids []int32
	for _, o := range objects {
		if o.GetLabels()[apiv1.LabelPoolName] != pool || !keep(o) {
			continue
		}
		if id, ok := nodeIDOf(o, cluster, pool); ok {
			ids = append(ids, id)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(ids)))
}

func anyObject[T any](T) bool { return true }

// runsAsBroker reports whether a node's pod is a broker, and whether it has a pod.
func (s *State) runsAsBroker(pod string) (broker, hasPod bool) {
	p := s.Pods[pod]
	if p == nil {
		return false, false
	}
	return p.Labels[apiv1.LabelBrokerRole] == "true", true
}

// wasBroker reports whether a pool's nodes have been brokers until now, whatever its spec says. It reads the roles in the
// pool's status, which are updated only when a change of roles is carried out. If the status was lost, it reads the pods'
// labels.
func (s *State) wasBroker(pool *apiv1.KafkaNodePool) bool {
	if len(pool.Status.Roles) > 0 {
		return slices.Contains(pool.Status.Roles, apiv1.RoleBroker)
	}
	for _, p := range s.Pods {
		if p.Labels[apiv1.LabelPoolName] == pool.Name && IsLive(p) && p.Labels[apiv1.LabelBrokerRole] == "true" {
			return true
		}
	}
	return false
}

// wasController reports whether a pool's nodes have been controllers until now. It reads the roles in the pool's status. If the
// pool was deleted and applied again, and so has no status, it reads the labels of the pods and PVCs.
func (s *State) wasController(pool *apiv1.KafkaNodePool) bool {
	if len(pool.Status.Roles) > 0 {
		return slices.Contains(pool.Status.Roles, apiv1.RoleController)
	}
	return s.hasControllers(pool.Name)
}

// hasControllers reports whether a pool has pods or disks of controllers.
func (s *State) hasControllers(pool string) bool {
	return hasController(s.Pods, pool) || hasController(s.Claims, pool)
}

func hasController[T client.Object](objects map[string]T, pool string) bool {
	for _, o := range objects {
		if l := o.GetLabels(); l[apiv1.LabelPoolName] == pool && l[apiv1.LabelControllerRole] == "true" {
			return true
		}
	}
	return false
}

// idsWithObjects returns the IDs of a pool's nodes that still have a pod, a ConfigMap, or a PVC that is deleted with its node.
// A new node cannot get such an ID until these objects are gone.
func (s *State) idsWithObjects(pool *apiv1.KafkaNodePool) []int32 {
	ids := idsOf(s.Pods, s.Kafka.Name, pool.Name, anyObject[*corev1.Pod])
	ids = append(ids, idsOf(s.ConfigMaps, s.Kafka.Name, pool.Name, anyObject[*corev1.ConfigMap])...)
	return append(ids, idsOf(s.Claims, s.Kafka.Name, pool.Name, s.isDeletedWithNode)...)
}

// podsForScaleDown returns the pods of all nodes for the scale-down checks, by node ID, including terminating pods.
func (s *State) podsForScaleDown() map[int32]scaledown.Pod {
	pods := map[int32]scaledown.Pod{}
	for _, pod := range s.Pods {
		if id, ok := nodeIDOf(pod, s.Kafka.Name, pod.Labels[apiv1.LabelPoolName]); ok {
			pods[id] = scaledown.Pod{Ready: podIsReady(pod), Broker: pod.Labels[apiv1.LabelBrokerRole] == "true"}
		}
	}
	return pods
}

// Differs reports whether the Kafka or its pools were edited, added or replaced since an earlier state. It compares only their
// UIDs, generations and annotations, and ignores all other objects.
func (s *State) Differs(before *State) bool {
	same := func(a, b client.Object) bool {
		return a.GetUID() == b.GetUID() && a.GetGeneration() == b.GetGeneration() && maps.Equal(a.GetAnnotations(), b.GetAnnotations())
	}
	return !same(s.Kafka, before.Kafka) ||
		!slices.EqualFunc(s.Pools, before.Pools, func(a, b *apiv1.KafkaNodePool) bool { return same(a, b) })
}
