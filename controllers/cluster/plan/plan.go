// Package plan decides what a Kafka cluster needs, from its observed state in Kubernetes and in Kafka. Its
// functions have no side effects: package cluster makes the changes.
package plan

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/cluster/scaledown"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
)

// Plan describes the desired state of a cluster and the next actions toward that state.
//
// A scale-down takes a broker through three stages:
//
//  1. The pool's spec asks for fewer nodes. The broker is cordoned and emptied (field ScaleDown).
//  2. The broker is empty, and this reconciliation takes its ID out of the pool's status.nodeIds (field Removed).
//  3. From then on, the broker is "leaving": its pod is deleted, and it is unregistered from Kafka (field Departure).
type Plan struct {
	// kafka is the Kafka resource from which objects are rendered. It is the user's resource without the settings that need an
	// opt-in: an earlier release ignored these settings, so they apply only after the user adds an annotation.
	kafka *apiv1.Kafka
	// optInAnnotations lists the opt-in annotations that are in effect.
	optInAnnotations []string
	// bootstrapAddressesForStatus has the bootstrap addresses to list in the Kafka's status, by listener name. While some current
	// addresses are unknown, it also has the earlier addresses.
	bootstrapAddressesForStatus map[string][]apiv1.ListenerAddress
	// addressAndCertificateWaits has a message for each broker or listener that waits for an address or a certificate.
	addressAndCertificateWaits []string
	// addressOverdue reports that the wait for addresses has lasted so long that it will probably not end by itself.
	addressOverdue bool
	// serviceDecisions has the decisions about the Services of external listeners. For example, a load balancer is withheld (not
	// created) if it might be public by mistake.
	serviceDecisions externalServices
	// warningsAboutSettings are warnings about settings that are not in effect.
	warningsAboutSettings []Warning
	// nodeAssignment is the assignment of node IDs to node pools.
	nodeAssignment nodeAssignment
	versions       versions
	encryption     encryption
	// Certificates says which certificates the nodes need, and which CAs they trust.
	Certificates clustercerts.Decision
	// ScaleDown is the decision about the brokers to remove: which to cordon, which to drain, and which are "held", that is,
	// kept because they are not known to be empty yet.
	ScaleDown scaledown.Decision
	// HeldMessage says why a scale-down is blocked; empty if it is not.
	HeldMessage string
	// Departure is stage 3 of a scale-down, which package scaledown calls Removal. It says which leaving brokers to
	// unregister, which are already unregistered, and which cannot be unregistered until they have stopped, are fenced, and
	// are found to be still empty.
	Departure scaledown.Removal
	// Restored has the brokers whose removal is undone because they got replicas in the meantime. It maps each broker ID to the
	// name of its pool.
	Restored map[int32]string
	// Rebalance is the decision about the automatic KafkaRebalance that moves replicas for a scale-up or a scale-down.
	Rebalance autorebalance.Decision
	// Problems says why the Kafka or its pools are invalid, or cannot be applied. While there are problems, nodes keep the
	// configuration that they last ran with, and the reconciliation runs only the steps that are safe for an invalid cluster.
	Problems []string
	// NotStarted says why the cluster was not started: its status has no cluster ID, and choosing an ID is not safe yet. It is
	// nil otherwise.
	NotStarted error
	// LacksPools reports that the only problem is that a new cluster's pools do not all exist yet.
	LacksPools bool
	// pendingConfigs are the dynamic configs that have yet to be changed.
	pendingConfigs []string
	// Nodes are the desired Kafka nodes, sorted by ID.
	Nodes []Node
	// Removed is stage 2 of a scale-down: the nodes that this reconciliation drops from their pool's status, sorted by ID.
	// Their pods still exist, and are deleted in stage 3.
	Removed []nodepool.Node
	// Cordoned are all brokers that must take no new replicas.
	Cordoned map[int32]bool
	// AwaitDemotion are the brokers that are not cordoned yet, because they must first stop being preferred leaders.
	// demotionWaitStart is when that wait began.
	AwaitDemotion     []int32
	demotionWaitStart time.Time
	// desiredPoolStatuses has the node IDs and roles to write to each pool's status, by pool name.
	desiredPoolStatuses map[string]desiredPoolStatus
	// operatorNamespace is the namespace whose operator pods may connect to all nodes.
	operatorNamespace string
	// noNetworkPolicy reports that the cluster must have no NetworkPolicy.
	noNetworkPolicy bool
}

// Node is a desired Kafka node (a broker, a controller or both) with its configuration and its Kubernetes objects.
type Node struct {
	nodepool.Node
	pool *apiv1.KafkaNodePool
	// input is the input for rendering the node's Kubernetes objects, and config is its Kafka configuration file.
	input  brokerpod.Input
	config brokerconfig.File
	// Next are the parts (ConfigMap, PVCs and pod) that the node gets with its next restart. Next.Pod is nil if the node
	// must not change, or if no pod can be rendered, in which case Err says why.
	Next brokerpod.Parts
	Err  error
	// targetRevision is the revision (a hash of a pod's configuration) that the running pod must have to count as up to date.
	// Normally it is the revision that the Kafka and the pool ask for, even if the node cannot be restarted yet. If only a
	// load balancer's address has changed, the running pod keeps counting as up to date, so targetRevision is that pod's own
	// revision. addressChange then decides when to restart the pod.
	targetRevision string
	// parts are the parts that the node uses until its next restart. configMap, pvcs and DesiredPod are derived from them. So
	// DesiredPod is the pod to create if the node's pod is missing right now. Normally that is the pod that the node last ran
	// with. For a node that is new or is being restarted, it is Next.Pod.
	parts      brokerpod.Parts
	configMap  *corev1.ConfigMap
	pvcs       []*corev1.PersistentVolumeClaim
	DesiredPod *corev1.Pod
	// pvcsOfVolumesAddedBack are the old PVCs that the next pod would mount again, because their volumes were removed and then added
	// back.
	pvcsOfVolumesAddedBack []string
	// Incomplete reports that the next pod cannot be created yet, because it waits for an address or a certificate, or because
	// an object that it needs could not be written.
	Incomplete bool
	// lacksCertificate reports that the next pod has no certificate yet, or one that clients would refuse.
	lacksCertificate bool
	// issuerWaitReason is set if a new node gets no pod yet because the user's cert-manager issuer has not issued the listener
	// certificates, or has issued certificates that clients cannot verify.
	issuerWaitReason issuerWait
	// advertisedAddresses has the addresses that the broker should advertise, by listener port.
	advertisedAddresses map[int64]apiv1.ListenerAddress
	// podWaitsFor describes what the next pod waits for, such as "the address of Service x" or "a certificate for ...". It is
	// empty if no address or certificate is missing.
	podWaitsFor string
	// isBlockedByWithheldService reports that the node is a new broker, which does not start because its load balancer is
	// withheld.
	isBlockedByWithheldService bool
	// addressChange says how the addresses that the running broker advertises differ from advertisedAddresses.
	addressChange addressChange
	// addressTypes lists the types of the broker's advertised addresses, such as ExternalIP/IPv4. It is stored in an annotation
	// of the broker's ConfigMap.
	addressTypes string
	// mayAwaitCertificate reports that the pod may still wait for a certificate with the address of its Kubernetes node,
	// because it was scheduled less than certificateTimeout ago.
	mayAwaitCertificate bool
	// restartLosesMetadata reports that deleting the pod would lose the cluster's metadata, which is on an ephemeral volume.
	restartLosesMetadata bool
}

// Options of the plan, which are the same for all clusters.
type Options struct {
	// OperatorNamespace is the namespace whose operator pods may connect to all nodes.
	OperatorNamespace string
	// EmptyFor is how long a scale-down must observe a cordoned broker without replicas before it removes the broker.
	// EmptyForUncordoned is that waiting time for a broker that cannot be cordoned.
	EmptyFor, EmptyForUncordoned time.Duration
	// NobodyMoves is true if the operator's rebalance controller is turned off, so that no KafkaRebalance is executed.
	NobodyMoves bool
	// AssignsUsers is true if the platform, such as OpenShift, chooses the Unix user ID (runAsUser) of each pod.
	AssignsUsers bool
	// AllowPrivileged permits pods that do not meet the restricted Pod Security Standard.
	AllowPrivileged bool
	// Domain is the DNS domain of the Kubernetes cluster; empty for cluster.local.
	Domain string
	// NoNetworkPolicy leaves it to the user to restrict who connects to the nodes.
	NoNetworkPolicy bool
	// ExporterImage is the image that contains the metrics exporter; empty if there is none.
	ExporterImage string
}

// Evidence is what earlier reconciliations of a cluster have observed, such as the time since which a broker has been empty.
// Each plan passes it on to the next plan. It is not persisted, and is gathered again after a restart of the operator.
type Evidence struct {
	// scaleDown remembers since when the brokers that are being removed have been observed empty.
	scaleDown scaledown.Evidence
	// rebalance remembers the automatic rebalances that have failed.
	rebalance autorebalance.Attempts
	// demotionWaitStart is when the wait for the brokers in Plan.AwaitDemotion began. That wait has a timeout.
	demotionWaitStart time.Time
	// addressChanges records since when each broker has had a new address, by pod name.
	addressChanges map[string]addressChange
	// RefusedOptions has the dynamic config values that Kafka refused, by config name. An empty value means that Kafka
	// refused to delete the config.
	RefusedOptions map[string]string
}

// UpdateEvidence stores in e the observations that the next call of Decide needs from this plan.
func (p *Plan) UpdateEvidence(e *Evidence) {
	// ScaleDown.Memory says since when brokers have been empty. Rebalance.Memory has the failed automatic rebalances.
	e.scaleDown, e.rebalance, e.demotionWaitStart = p.ScaleDown.Memory, p.Rebalance.Memory, p.demotionWaitStart
	e.addressChanges = p.addressChanges()
}

// Decide returns the plan of a cluster for its state in Kubernetes (s) and in Kafka (observation). It has no side effects.
func Decide(s *State, observation observed.Cluster, evidence Evidence, opts Options) *Plan {
	p := &Plan{versions: decideVersions(s.Kafka, observation.Features), desiredPoolStatuses: map[string]desiredPoolStatus{},
		operatorNamespace: opts.OperatorNamespace}
	p.noNetworkPolicy = opts.NoNetworkPolicy
	p.decideOptIns(s)
	skipScaleDownCheck := s.Kafka.Annotations[apiv1.AnnotationSkipScaleDownCheck] == "true"
	// Skip turns off the check that brokers are empty. Interval is how long a cordoned broker must stay empty before it is
	// removed, and UncordonedInterval is that time for a broker that cannot be cordoned.
	in := scaledown.Input{
		Pods: s.podsForScaleDown(), Observed: observation, VersionSupportsCordons: p.versions.supportsCordon(),
		Skip: skipScaleDownCheck, PreviousEvidence: evidence.scaleDown, Interval: opts.EmptyFor, UncordonedInterval: opts.EmptyForUncordoned,
	}
	p.nodeAssignment = assignNodes(s, observation.Registration, nil)
	in.RemovalCommitted = p.nodeAssignment.leavingBrokers()
	p.Departure = scaledown.FinishRemoval(in)
	if p.Restored = p.nodeAssignment.brokersToRestore(p.Departure); len(p.Restored) > 0 {
		p.nodeAssignment = assignNodes(s, observation.Registration, p.Restored)
		in.RemovalCommitted = p.nodeAssignment.leavingBrokers()
	}
	in.RemovalRequested, in.LosingRole = p.nodeAssignment.brokersToRemove(s)
	p.ScaleDown = p.decideScaleDown(s, in)
	p.HeldMessage = explainBlockedScaleDown(s.Kafka, p.ScaleDown, opts.NobodyMoves)
	faults, missingRoles, mismatches := validate(s, p.kafka)
	for _, message := range mismatches {
		p.warn(reasonResourceMismatch, "%s", message)
	}
	p.Problems = slices.Concat(faults, missingRoles)
	if s.IsContested() { // Strimzi tries to run this cluster too
		p.Problems = append(p.Problems, "Strimzi overwrites the objects of this cluster")
	}
	p.LacksPools = len(faults) == 0 && len(missingRoles) > 0 && s.Kafka.Status.ClusterID == ""
	p.decideExternalServices(s)
	desiredBrokers, addedBrokers := p.nodeAssignment.desiredBrokers()
	p.Rebalance = autorebalance.Decide(autorebalance.Input{
		Kafka: s.Kafka, Rebalances: s.Rebalances, ScaleDown: p.ScaleDown, Staying: desiredBrokers, JustAdded: addedBrokers,
		Observed: observation, NoRebalanceReconciler: opts.NobodyMoves, RetryState: evidence.rebalance, UnableToStart: p.serviceDecisions.blockedBrokers,
	})
	p.decideNodes(s)
	p.postponeCordonsUntilDemoted(s.Kafka, observation, evidence.demotionWaitStart)
	p.finishRemovingLastBrokers(s)
	p.findEphemeralMetadata()
	if p.encryption = p.decideEncryption(s); p.encryption.refusal != "" {
		p.Problems = append(p.Problems, p.encryption.refusal)
	}
	p.renderNodes(s, observation, evidence.RefusedOptions, opts)
	p.decideListeners(s, observation.At)
	p.decideCertificates(s, observation.At, opts.Domain)
	p.awaitBootstrapCertificates()
	p.skipWaitForForbiddenCertificates(s)
	p.updateAddressChangeTimers(s, evidence.addressChanges, observation.At)
	return p
}

// Outcome records the parts of a plan that the steps of a reconciliation could not carry out.
type Outcome struct {
	// NotStarted says why a cluster without an ID was not started; otherwise it is nil.
	NotStarted error
	// Incomplete are the IDs of the nodes whose next pods, or objects that these need, could not be written.
	Incomplete []int32
	// RebalanceUnchanged reports that the automatic KafkaRebalance was not created, changed or deleted as planned.
	RebalanceUnchanged bool
}

// After returns the plan as it stands after the attempt to carry it out: a copy of p that includes the failures in o. The rest
// of the reconciliation, including the status update, uses this copy.
func (p *Plan) After(s *State, o Outcome) *Plan {
	after := *p
	after.NotStarted, after.Nodes = o.NotStarted, slices.Clone(p.Nodes)
	for i := range after.Nodes {
		n := &after.Nodes[i]
		n.Incomplete = n.Incomplete || slices.Contains(o.Incomplete, n.ID)
	}
	if o.RebalanceUnchanged {
		// Keep the previous status, and clear Moving, which is the message of the Kafka's Rebalancing condition.
		after.Rebalance.Status, after.Rebalance.Moving = s.Kafka.Status.AutoRebalance, ""
	}
	return &after
}

// areNodeRemovalsBlocked reports whether all nodes must stay for the time being: a broker is not known to be empty, the
// scale-down waits for a rebalance, or the resources are invalid.
func (p *Plan) areNodeRemovalsBlocked() bool {
	// RemovalWaits is a message that says why empty brokers must wait for a rebalance, or "".
	return len(p.ScaleDown.Held) > 0 || p.Rebalance.RemovalWaits != "" || len(p.Problems) > 0
}

// decideNodes sets the desired, the removed and the cordoned nodes. While any removal has to wait, no node is removed and no
// node loses the broker role, but new nodes are still added.
func (p *Plan) decideNodes(s *State) {
	removalsWait := p.areNodeRemovalsBlocked()
	for _, n := range p.nodeAssignment.pools {
		desired := n.Desired
		if removalsWait && len(n.Removed) > 0 {
			desired = slices.Sorted(slices.Values(append(slices.Clone(n.Current), n.Added...)))
		}
		// Nodes that are to lose the broker role keep it while removals wait.
		broker := n.broker || n.wasBroker && removalsWait && len(n.LosingBrokerRole) > 0
		for _, id := range desired {
			node := nodepool.Node{
				ID: id, Pool: n.pool.Name, Pod: nodepool.PodName(s.Kafka.Name, n.pool.Name, id), Broker: broker, Controller: n.controller,
			}
			node.MetadataVolume = s.metadataVolume(n.pool, node)
			p.Nodes = append(p.Nodes, Node{pool: n.pool, Node: node})
		}
		for _, id := range n.Removed {
			if !removalsWait {
				p.Removed = append(p.Removed, nodepool.Node{
					ID: id, Pool: n.pool.Name, Pod: nodepool.PodName(s.Kafka.Name, n.pool.Name, id), Broker: broker, Controller: n.controller,
				})
			}
		}
		p.desiredPoolStatuses[n.pool.Name] = desiredStatusOf(n, desired, broker)
	}
	slices.SortFunc(p.Nodes, func(a, b Node) int { return cmp.Compare(a.ID, b.ID) })
	slices.SortFunc(p.Removed, func(a, b nodepool.Node) int { return cmp.Compare(a.ID, b.ID) })
	p.Cordoned = p.desiredCordon(s.Kafka)
}

// desiredCordon is the union of the brokers that are being drained and those that the Kafka's annotation sluice.dev/cordon
// lists.
func (p *Plan) desiredCordon(kafka *apiv1.Kafka) map[int32]bool {
	cordoned := map[int32]bool{}
	for _, id := range brokerids.Without(p.ScaleDown.Cordon, p.ScaleDown.Postponed) {
		cordoned[id] = true
	}
	// The error is ignored here, because the function validate reports an invalid annotation.
	annotatedIDs, _ := nodepool.ParseBrokerList(kafka.Annotations[apiv1.AnnotationCordon])
	for _, n := range p.Nodes {
		if n.Broker && annotatedIDs.Contains(n.ID) {
			cordoned[n.ID] = true
		}
	}
	return cordoned
}

// NeedsWrites reports whether carrying out the plan writes anything to Kubernetes. If so, the caller plans again from uncached
// reads. Status fields that only inform the user do not count as writes.
func (p *Plan) NeedsWrites(s *State) bool {
	// A controller without a metadata log formats its disk only after the operator has annotated its pod with
	// sluice.dev/start. The pods in awaitingFormatting wait for that annotation. The pods in doneFormatting are ready, so the
	// annotation has to be removed from them.
	awaitingFormatting, doneFormatting := p.ControllerPods(s)
	changes, err := p.Changes(s)
	if err != nil || changes.Any() || len(p.Certificates.Reissue)+len(awaitingFormatting)+len(doneFormatting) > 0 ||
		p.Rebalance.Action.Verb != "" {
		return true
	}
	if len(p.Problems) > 0 {
		return false
	}
	if len(p.Removed) > 0 || len(p.nodeAssignment.leaving) > 0 {
		return true
	}
	// The remaining writes are, in this order: the cluster ID, owner references for pods without an owner, finalizers to add to
	// pools, finalizers to remove from pools, node IDs and roles in the pools' statuses, and restarts.
	return s.Kafka.Status.ClusterID == "" || len(s.Adoptions())+len(p.PoolsToKeep(s))+len(p.PoolsToRelease(s)) > 0 ||
		len(p.UncommittedPools(s)) > 0 || p.NeedsRestart(s)
}

// AwaitsKafka reports whether the plan waits for a change in Kafka, or for an address.
func (p *Plan) AwaitsKafka() bool {
	return len(p.ScaleDown.Cordon) > 0 || len(p.nodeAssignment.leaving) > 0 || len(p.nodeAssignment.poolsAwaitingIDs) > 0 || len(p.Removed) > 0 ||
		len(p.addressAndCertificateWaits) > 0 && !p.addressOverdue || slices.ContainsFunc(p.Nodes, func(n Node) bool { return n.addressChange.isRecent })
}
