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
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
)

// Plan describes the desired state of a cluster and the next actions toward that state.
type Plan struct {
	// kafka is the Kafka from which objects are rendered. It lacks the settings that an earlier release ignored, until the user
	// opts in to them with an annotation. optedIn lists the opt-in annotations that are in effect.
	kafka   *apiv1.Kafka
	optedIn []string
	// bootstrap has the addresses of each listener by name, and addressWaits names the brokers and listeners that lack an
	// address. addressOverdue reports that this wait has lasted so long that it counts as a fault.
	bootstrap      map[string][]apiv1.ListenerAddress
	addressWaits   []string
	addressOverdue bool
	// services says which external Services are not created because they might be public by mistake, and whether the listener's
	// or the template's annotations take precedence on the others.
	services externalServices
	// ignored are warnings about settings that are not in effect.
	ignored    []Warning
	layout     layout
	versions   versions
	encryption encryption
	// Certificates says which certificates the nodes need, and which CAs they trust.
	Certificates clustercerts.Decision
	// ScaleDown says which of the brokers that are to be removed are cordoned, which are drained, and which are "held": kept
	// because they are not known to be empty yet.
	ScaleDown scaledown.Decision
	// HeldMessage is why brokers are not removed yet; empty if none is held.
	HeldMessage string
	// Departure says what happens next to the brokers whose removal is recorded in their pool's status.
	Departure scaledown.Removal
	// Restored has the brokers whose removal is undone because they got replicas in the meantime. It maps their IDs to their
	// pools.
	Restored map[int32]string
	// Rebalance says how replicas are moved after the nodes changed.
	Rebalance autorebalance.Decision
	// Problems says why the Kafka or its pools are invalid, or cannot be applied. While there are problems, nodes keep the
	// configuration that they last ran with, and the reconciliation runs only the steps that are safe for an invalid cluster.
	Problems []string
	// NotStarted says why a cluster without an ID must not start; nil if it may start.
	NotStarted error
	// LacksPools reports that the only problem is that a new cluster's pools do not all exist yet.
	LacksPools bool
	// pendingOptions are the dynamic configs that have yet to be changed.
	pendingOptions []string
	// Nodes are the desired nodes, by ID.
	Nodes []Node
	// Removed are the nodes whose removal this reconciliation commits by recording it in the pool's status, sorted by ID.
	Removed []nodepool.Node
	// Cordoned are all brokers that must take no new replicas.
	Cordoned map[int32]bool
	// AwaitDemotion are brokers whose cordon has been put off since demotingSince.
	AwaitDemotion []int32
	demotingSince time.Time
	// commitments has the node IDs and roles to record in each pool's status, by pool name.
	commitments map[string]commitment
	// operatorNamespace is the namespace whose operator pods may connect to all nodes.
	operatorNamespace string
	// noNetworkPolicy reports that the cluster must have no NetworkPolicy.
	noNetworkPolicy bool
}

// Node is a desired node with its configuration and objects.
type Node struct {
	nodepool.Node
	pool *apiv1.KafkaNodePool
	// input and config are what its objects are rendered from.
	input  brokerpod.Input
	config brokerconfig.File
	// Next are the parts (ConfigMap, PVCs and pod) that the node gets with its next restart. Next.Pod is nil if the node
	// must not change, or if no pod can be rendered, in which case Err says why.
	Next brokerpod.Parts
	Err  error
	// desired is the revision (the identifier of a pod's configuration) that the Kafka and the pool ask for, even if the node
	// cannot be restarted with it yet.
	desired string
	// parts are the parts that the node uses until its next restart. configMap, claims and DesiredPod are derived from them.
	parts      brokerpod.Parts
	configMap  *corev1.ConfigMap
	claims     []*corev1.PersistentVolumeClaim
	DesiredPod *corev1.Pod
	// returnedClaims are the old PVCs that the next pod would mount again, because their volumes were removed and then added
	// back.
	returnedClaims []string
	// Incomplete reports that the next pod cannot be created yet, because it waits for an address or a certificate, or because
	// an object that it needs could not be written.
	Incomplete bool
	// lacksCertificate reports that the next pod has no certificate yet, or one that clients would refuse.
	lacksCertificate bool
	// awaitsIssuer is why a new node gets no pod yet.
	awaitsIssuer issuerWait
	// advertised has the node's addresses by listener port. awaitsAddress names a missing address or certificate for which
	// the next pod waits.
	advertised    map[int64]apiv1.ListenerAddress
	awaitsAddress string
	// awaitsHeldService reports that the node is a new broker, which does not start because its load balancer is held back.
	awaitsHeldService bool
	// addressChange says how the addresses of the running broker differ from advertised. addressTypes lists the types of the
	// addresses that the broker advertises, such as ExternalIP/IPv4, for an annotation of its ConfigMap.
	addressChange addressChange
	addressTypes  string
	// mayAwaitCertificate reports that the pod may still wait for a certificate with the address of its Kubernetes node,
	// because it was scheduled less than certificateTime ago.
	mayAwaitCertificate bool
	// losesMetadata reports that the cluster's metadata is lost with the node's pod.
	losesMetadata bool
}

// Options of the plan, which are the same for all clusters.
type Options struct {
	// OperatorNamespace is the namespace whose operator pods may connect to all nodes.
	OperatorNamespace string
	// EmptyFor is how long a cordoned broker must be observed empty before it is removed, and
	// EmptyForUncordoned the same for one that cannot be cordoned.
	EmptyFor, EmptyForUncordoned time.Duration
	// NobodyMoves reports that no controller executes KafkaRebalances.
	NobodyMoves bool
	// AssignsUsers reports that the platform assigns the user IDs of pods.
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

// Evidence is what each plan of a cluster passes on to the next plan, such as since when something has been observed. It is
// kept only in memory, and is gathered again if it is lost.
type Evidence struct {
	// guard remembers since when the brokers that are being removed have been observed empty.
	guard scaledown.Evidence
	// rebalance remembers the automatic rebalances that have failed.
	rebalance autorebalance.Attempts
	// demotingSince is when cordons began to wait for their brokers to be demoted from preferred leaders. That wait is limited.
	demotingSince time.Time
	// addressChanges records since when each broker has had a new address, by pod name.
	addressChanges map[string]addressChange
	// RefusedOptions has the dynamic config values that Kafka refused, by config name. An empty value means that Kafka
	// refused to delete the config.
	RefusedOptions map[string]string
}

// UpdateEvidence stores in e what the next plan needs to know from this plan.
func (p *Plan) UpdateEvidence(e *Evidence) {
	e.guard, e.rebalance, e.demotingSince = p.ScaleDown.Memory, p.Rebalance.Memory, p.demotingSince
	e.addressChanges = p.addressChanges()
}

// Decide returns the plan of a cluster for its observed state. It has no side effects.
func Decide(s *State, observation observed.Cluster, evidence Evidence, opts Options) *Plan {
	p := &Plan{versions: decideVersions(s.Kafka, observation.Features), commitments: map[string]commitment{}, operatorNamespace: opts.OperatorNamespace}
	p.noNetworkPolicy = opts.NoNetworkPolicy
	p.decideOptIns(s)
	skip := s.Kafka.Annotations[apiv1.AnnotationSkipScaleDownCheck] == "true"
	in := scaledown.Input{
		Pods: s.guardedPods(), Observed: observation, VersionCordons: p.versions.cordons(), Skip: skip, Memory: evidence.guard,
		Interval: opts.EmptyFor, UncordonedInterval: opts.EmptyForUncordoned,
	}
	p.layout = assignNodes(s, observation.Registration, nil)
	in.Leaving = p.layout.leavingBrokers()
	p.Departure = scaledown.FinishRemoval(in)
	if p.Restored = p.layout.poolsToRestore(p.Departure); len(p.Restored) > 0 {
		p.layout = assignNodes(s, observation.Registration, p.Restored)
		in.Leaving = p.layout.leavingBrokers()
	}
	in.Removing, in.LosingRole = p.layout.brokersToRemove(s)
	p.ScaleDown = scaledown.Decide(in)
	p.HeldMessage = heldMessageFor(s.Kafka, p.ScaleDown, opts.NobodyMoves)
	faults, missing := validate(s, p.kafka)
	p.Problems = slices.Concat(faults, missing)
	if s.IsContested() {
		p.Problems = append(p.Problems, "Strimzi overwrites the objects of this cluster")
	}
	p.LacksPools = len(faults) == 0 && len(missing) > 0 && s.Kafka.Status.ClusterID == ""
	p.reviewListeners(s)
	staying, gained := p.layout.stayingBrokers()
	p.Rebalance = autorebalance.Decide(autorebalance.Input{
		Kafka: s.Kafka, Rebalances: s.Rebalances, ScaleDown: p.ScaleDown, Staying: staying, Gained: gained, Observed: observation,
		NoRebalancer: opts.NobodyMoves, Memory: evidence.rebalance, Blocked: p.services.blockedBrokers,
	})
	p.decideNodes(s)
	p.awaitDemotion(s.Kafka, observation, evidence.demotingSince)
	p.releaseLastBrokers(s)
	p.findEphemeralMetadata()
	if p.encryption = p.decideEncryption(s); p.encryption.refusal != "" {
		p.Problems = append(p.Problems, p.encryption.refusal)
	}
	p.composeNodes(s, observation, evidence.RefusedOptions, opts)
	p.decideListeners(s, observation.At)
	p.decideCertificates(s, observation.At, opts.Domain)
	p.awaitBootstrapCertificates()
	p.skipForbiddenCertificates(s)
	p.timeAddressChanges(s, evidence.addressChanges, observation.At)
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

// After returns a copy of the plan that is adjusted for an outcome. Later steps and the statuses use this copy.
func (p *Plan) After(s *State, o Outcome) *Plan {
	after := *p
	after.NotStarted, after.Nodes = o.NotStarted, slices.Clone(p.Nodes)
	for i := range after.Nodes {
		n := &after.Nodes[i]
		n.Incomplete = n.Incomplete || slices.Contains(o.Incomplete, n.ID)
	}
	if o.RebalanceUnchanged {
		after.Rebalance.Status, after.Rebalance.Moving = s.Kafka.Status.AutoRebalance, ""
	}
	return &after
}

// held reports whether removals have to wait.
func (p *Plan) held() bool {
	return len(p.ScaleDown.Held) > 0 || p.Rebalance.RemovalWaits != "" || len(p.Problems) > 0
}

// decideNodes decides on the nodes and their roles. While any removal has to wait, no node is removed, and the previous
// nodes and roles stay as they are.
func (p *Plan) decideNodes(s *State) {
	held := p.held()
	for _, n := range p.layout.pools {
		desired := n.Desired
		if held && len(n.Removed) > 0 {
			desired = slices.Sorted(slices.Values(append(slices.Clone(n.Current), n.Added...)))
		}
		broker := n.broker || n.wasBroker && held && len(n.UsedToBeBroker) > 0
		for _, id := range desired {
			node := nodepool.Node{
				ID: id, Pool: n.pool.Name, Pod: nodepool.PodName(s.Kafka.Name, n.pool.Name, id), Broker: broker, Controller: n.controller,
			}
			node.MetadataVolume = s.metadataVolume(n.pool, node)
			p.Nodes = append(p.Nodes, Node{pool: n.pool, Node: node})
		}
		for _, id := range n.Removed {
			if !held {
				p.Removed = append(p.Removed, nodepool.Node{
					ID: id, Pool: n.pool.Name, Pod: nodepool.PodName(s.Kafka.Name, n.pool.Name, id), Broker: broker, Controller: n.controller,
				})
			}
		}
		p.commitments[n.pool.Name] = commitmentOf(n, desired, broker)
	}
	slices.SortFunc(p.Nodes, func(a, b Node) int { return cmp.Compare(a.ID, b.ID) })
	slices.SortFunc(p.Removed, func(a, b nodepool.Node) int { return cmp.Compare(a.ID, b.ID) })
	p.Cordoned = p.desiredCordon(s.Kafka)
}

// desiredCordon is the union of the brokers that are being drained and those that the Kafka's annotation sluice.dev/cordon
// lists.
func (p *Plan) desiredCordon(kafka *apiv1.Kafka) map[int32]bool {
	cordoned := map[int32]bool{}
	for _, id := range p.ScaleDown.Cordon {
		cordoned[id] = true
	}
	// The error is ignored here, because the function validate reports an invalid annotation.
	byHand, _ := nodepool.ParseCordon(kafka.Annotations[apiv1.AnnotationCordon])
	for _, m := range p.Nodes {
		if m.Broker && byHand.Contains(m.ID) {
			cordoned[m.ID] = true
		}
	}
	return cordoned
}

// NeedsWrites reports whether carrying out the plan writes anything to Kubernetes, other than the parts of statuses that only
// inform the user. If so, the caller plans again from uncached reads.
func (p *Plan) NeedsWrites(s *State) bool {
	waiting, done := p.ControllerPods(s)
	changes, err := p.Changes(s)
	if err != nil || changes.Any() || len(p.Certificates.Reissue)+len(waiting)+len(done) > 0 || p.Rebalance.Action.Verb != "" {
		return true
	}
	if len(p.Problems) > 0 {
		return false
	}
	if len(p.Removed) > 0 || len(p.layout.leaving) > 0 {
		return true
	}
	return s.Kafka.Status.ClusterID == "" || len(s.Adoptions())+len(p.PoolsToKeep(s))+len(p.PoolsToRelease(s)) > 0 ||
		len(p.UncommittedPools(s)) > 0 || p.NeedsRestart(s)
}

// AwaitsKafka reports whether the plan waits for a change in Kafka, or for an address.
func (p *Plan) AwaitsKafka() bool {
	return len(p.ScaleDown.Cordon) > 0 || len(p.layout.leaving) > 0 || len(p.layout.waiting) > 0 || len(p.Removed) > 0 ||
		len(p.addressWaits) > 0 && !p.addressOverdue || slices.ContainsFunc(p.Nodes, func(m Node) bool { return m.addressChange.isRecent })
}
