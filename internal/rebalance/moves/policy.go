package moves

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkaannotations"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// Policy says which kinds of partition reassignment the Kubernetes resources of a cluster allow. Every method is a pure
// function of the fields. Each method parses only the annotations that it needs. If all annotations were validated up front,
// a typo in any of them would also fail the calls that stop a running rebalance.
//
// Only the field Kafka is required, because the admission webhook knows nothing but that manifest. A check that depends on
// another field passes if that field is not set.
type Policy struct {
	Kafka *apiv1.Kafka
	// Pools and BrokerStateConfigMap say which brokers must get no new replicas. The latter is the ConfigMap in which the cluster
	// controller publishes the state of the brokers, or nil if that ConfigMap does not exist.
	Pools                []*apiv1.KafkaNodePool
	BrokerStateConfigMap *corev1.ConfigMap
	// PodSets are the names of the cluster's StrimziPodSets, which show that Strimzi really runs it.
	PodSets []string
	// ObservedAt is when PodSets and the status of the Kafka were read; zero if they were not.
	ObservedAt time.Time
}

// PolicyOf returns the Policy of a Kafka's manifest alone.
func PolicyOf(kafka *apiv1.Kafka) Policy { return Policy{Kafka: kafka} }

// Owner is who is in charge of a cluster's rebalances.
type Owner int

// Values of Owner.
const (
	// Strimzi means that Strimzi is in charge: the Kafka does not ask Sluice to move replicas.
	Strimzi Owner = iota
	// SluiceBesideStrimzi means that Sluice moves the replicas of a cluster that Strimzi runs.
	SluiceBesideStrimzi
	// SluiceRunsCluster means that Sluice runs the cluster.
	SluiceRunsCluster
)

// RebalanceOwner returns who is in charge according to the annotations of the Kafka. Use Blocker to find out whether Sluice may really
// move replicas now.
func (p Policy) RebalanceOwner() Owner {
	switch {
	case p.Kafka.HandedOver(): // the annotation sluice.dev/managed hands the cluster from Strimzi to Sluice
		return SluiceRunsCluster
	case p.hasRebalanceAnnotation():
		return SluiceBesideStrimzi
	}
	return Strimzi
}

func (p Policy) hasRebalanceAnnotation() bool {
	return p.Kafka.Annotations[apiv1.AnnotationSluiceRebalance] == "true"
}

// UsesCruiseControl reports whether a Cruise Control rebalances the cluster, on behalf of Sluice or of Strimzi.
func (p Policy) UsesCruiseControl() bool { return p.CruiseControlSettingName() != "" }

// CruiseControlSettingName names the annotation or field that selects Cruise Control; empty if none does.
func (p Policy) CruiseControlSettingName() string {
	switch {
	case p.Kafka.Annotations[apiv1.AnnotationCruiseControlURL] != "":
		return apiv1.AnnotationCruiseControlURL
	case p.StrimziRunsCruiseControl():
		return "spec.cruiseControl"
	}
	return ""
}

// StrimziRunsCruiseControl reports whether Strimzi deploys a Cruise Control. Sluice never deploys one.
func (p Policy) StrimziRunsCruiseControl() bool {
	return p.RebalanceOwner() != SluiceRunsCluster && p.Kafka.Spec.CruiseControl != nil
}

// CruiseControl returns the location of the Cruise Control that Sluice uses to move replicas, or the zero value if Sluice
// uses its builtin engine. An error means that an annotation is invalid, and then neither engine may be used.
func (p Policy) CruiseControl() (cruisecontrol.Location, error) {
	k := p.Kafka
	location := cruisecontrol.Location{URL: k.Annotations[apiv1.AnnotationCruiseControlURL], Secret: k.Annotations[apiv1.AnnotationCruiseControlCredentials]}
	if location.URL == "" {
		return cruisecontrol.Location{}, nil
	}
	annotation := apiv1.AnnotationCruiseControlURL
	_, err := apiv1.ParseCruiseControlURL(location.URL, k.Namespace)
	if location.Secret != "" && len(validation.IsDNS1123Subdomain(location.Secret)) > 0 {
		annotation = apiv1.AnnotationCruiseControlCredentials
		err = errors.New("must be the name of a Secret")
	}
	if err != nil {
		return location, fmt.Errorf("%w: the annotation %s of Kafka %s %w", cruisecontrol.ErrUnavailable, annotation, k.Name, err)
	}
	return location, nil
}

// Demoted returns the brokers that the annotation sluice.dev/demote lists. It does not include brokers that were demoted with
// the sluice CLI, which records its demotions in Kafka.
func (p Policy) Demoted() (map[int32]bool, error) { return kafkaannotations.Demoted(p.Kafka) }

// WithCordonsAndDemotions adds to the executor's settings the brokers that must get no new replicas, and those that must not lead. If
// settings.Stop is set, it returns no error, so that a rebalance can always be stopped.
func (p Policy) WithCordonsAndDemotions(settings executor.Settings) (executor.Settings, error) {
	closed, err := p.BrokersClosedToReplicas()
	if err != nil && !settings.Stop {
		return settings, err
	}
	settings.Cordons = BrokerIDSet(closed)
	settings.Demoted, _ = p.Demoted() // an invalid annotation blocks the next plan, but must not keep this one from ending
	return settings, nil
}

// DiskLimit returns the share of a disk that moves may fill; zero for the planner's default.
func (p Policy) DiskLimit() (float64, error) {
	text, isSet := p.Kafka.Annotations[apiv1.AnnotationDiskLimit]
	if !isSet {
		return 0, nil
	}
	limit, err := placement.ParsePercent(text)
	if err != nil {
		return 0, fmt.Errorf("annotation %s of Kafka %s: %w", apiv1.AnnotationDiskLimit, p.Kafka.Name, err)
	}
	return limit, nil
}

// Throttle returns the replication throttle that the Kafka sets, in bytes per second, or zero.
func (p Policy) Throttle() (int64, error) {
	values, invalid := p.parseAnnotation(apiv1.AnnotationReplicationThrottle)
	if invalid.Blocks() {
		return 0, errors.New(invalid.Message)
	}
	return values.Throttle, nil
}

// Blocker is the reason why an operation may not run. The zero value means that it may run.
type Blocker struct {
	Cause Cause
	// Message gives the cause and the remedy.
	Message string
}

// Cause is the kind of a Blocker.
type Cause int

// Values of Cause.
const (
	// NotBlocked means that the operation may run.
	NotBlocked Cause = iota
	// NotEnabled means that the Kafka does not ask Sluice for these moves.
	NotEnabled
	// OtherOperator means that the annotations are wrong about which operator runs the cluster, Sluice or Strimzi.
	OtherOperator
	// OtherEngine means that Cruise Control and the builtin engine would undo each other's moves.
	OtherEngine
	// InvalidAnnotation means that Sluice does not know what the user wants.
	InvalidAnnotation
	// ReconciliationPaused means that the Kafka has the annotation strimzi.io/pause-reconciliation.
	ReconciliationPaused
	// MovesPaused means that the Kafka has the annotation sluice.dev/pause-rebalance.
	MovesPaused
	// ClusterNotStarted means that the cluster has no ID yet.
	ClusterNotStarted
	// ModeOff means that sluice.dev/auto-rebalance, or spec.cruiseControl.autoRebalance, leaves these moves to the user.
	ModeOff
)

// Blocks reports whether the operation has to stop, or must not start.
func (b Blocker) Blocks() bool { return b.Cause != NotBlocked }

func blockedIf(condition bool, cause Cause, format string, args ...any) Blocker {
	if !condition {
		return Blocker{}
	}
	return Blocker{Cause: cause, Message: fmt.Sprintf(format, args...)}
}

// Blocker returns the first reason why an operation may not run. A Mover is a kind of operation, such as changing the
// replication factor of topics (ReplicationFactor) or executing a KafkaRebalance resource (KafkaRebalance).
func (p Policy) Blocker(operationKind Mover) Blocker {
	var checks []func() Blocker
	switch {
	case operationKind == ReplicationFactor:
		// A paused Kafka does not block this operation, because KafkaTopics have their own strimzi.io/pause-reconciliation.
		checks = append(checks, p.needsReplicationFactorEngine)
		if p.RebalanceOwner() == SluiceBesideStrimzi {
			checks = append(checks, p.needsMovesUnpaused)
		}
	// These are the leader changes that Sluice makes by itself, for sluice.dev/keep-balanced and sluice.dev/demote.
	case operationKind == AutoLeaderBalancing, operationKind == Demotion:
		checks = append(checks, p.needsBuiltinEngine, p.needsSluice, p.needsValidDemotion, p.needsMovesUnpaused,
			p.needsReconciliationUnpaused, p.needsClusterID)
	case operationKind == KafkaRebalance, operationKind == RequestedLeaderRebalance && p.RebalanceOwner() == SluiceRunsCluster:
		// A KafkaRebalance has its own throttle and pause, so the Kafka's annotations for those are not checked.
		checks = append(checks, p.needsSluiceRunningCluster, p.needsReconciliationUnpaused)
	default:
		checks = append(checks, p.needsSluiceBesideStrimzi, p.needsBuiltinEngine, p.needsReconciliationUnpaused, p.needsPodSets,
			p.needsValidThrottle, p.needsValidModes, p.needsMovesUnpaused, p.needsClusterID)
	}
	for _, check := range checks {
		if b := check(); b.Blocks() {
			return b
		}
	}
	return Blocker{}
}

// ScaleDownBlocker returns the Blocker that keeps Sluice from emptying the brokers that a scale-down removes, whoever runs the cluster.
func (p Policy) ScaleDownBlocker() Blocker {
	operationKind := Scaling // empties or fills the brokers of a cluster that Strimzi runs
	if p.RebalanceOwner() == SluiceRunsCluster {
		operationKind = KafkaRebalance
	}
	const mode = apiv1.ModeRemoveBrokers
	return cmp.Or(p.Blocker(operationKind), p.needsValidModes(),
		blockedIf(!autorebalance.Enabled(p.Kafka, mode), ModeOff, "%s: add that mode there, or move the replicas yourself", autorebalance.WhyOff(p.Kafka, mode)))
}

// StrimziScaling returns which brokers Strimzi is adding and removing, and which auto-rebalance modes (add-brokers,
// remove-brokers) are turned off. knownBrokers already have their share of the replicas; nil means that all brokers do.
//
// If the annotation sluice.dev/auto-rebalance is invalid, all modes count as on. Otherwise a broker that is added before the
// annotation is corrected would never get replicas.
func (p Policy) StrimziScaling(knownBrokers []int32) autorebalance.Scaling {
	s := autorebalance.ScalingOf(p.Pools, knownBrokers)
	if p.needsValidModes().Blocks() {
		return s
	}
	return s.WithModesOf(p.Kafka)
}

// needsSluice requires that Sluice is in charge of rebalances, alone or beside Strimzi. Like the other methods whose names
// begin with "needs", it checks one requirement, and returns the zero Blocker if the requirement is met.
func (p Policy) needsSluice() Blocker {
	if p.RebalanceOwner() == SluiceRunsCluster {
		return p.needsSluiceRunningCluster()
	}
	return p.needsSluiceBesideStrimzi()
}

func (p Policy) needsSluiceRunningCluster() Blocker {
	if p.RebalanceOwner() != SluiceRunsCluster {
		return Blocker{NotEnabled, fmt.Sprintf(`no operator runs Kafka %s; for Sluice to run it, annotate it with %s: "true"`, p.Kafka.Name, apiv1.AnnotationSluiceManaged)}
	}
	return blockedIf(len(p.PodSets) > 0, OtherOperator,
		"Strimzi runs this Kafka: replace the annotation %s with %s", apiv1.AnnotationSluiceManaged, apiv1.AnnotationSluiceRebalance)
}

func (p Policy) needsSluiceBesideStrimzi() Blocker {
	if !p.hasRebalanceAnnotation() {
		return Blocker{NotEnabled, fmt.Sprintf(`the Kafka lacks the annotation %s: "true"`, apiv1.AnnotationSluiceRebalance)}
	}
	return blockedIf(p.RebalanceOwner() == SluiceRunsCluster, OtherOperator,
		"%s is for clusters that Strimzi runs, and %s asks Sluice to run this one: remove one of the two annotations",
		apiv1.AnnotationSluiceRebalance, apiv1.AnnotationSluiceManaged)
}

// podSetCreationTime is how long Strimzi may take to create the StrimziPodSets of a new Kafka.
const podSetCreationTime = 5 * time.Minute

// needsPodSets requires that Strimzi really runs the cluster, which its StrimziPodSets show. A new Kafka may lack them.
func (p Policy) needsPodSets() Blocker {
	isNew := p.Kafka.Status.ClusterID == "" && p.ObservedAt.Sub(p.Kafka.CreationTimestamp.Time) < podSetCreationTime
	return blockedIf(!p.ObservedAt.IsZero() && len(p.PodSets) == 0 && !isNew, OtherOperator,
		"Strimzi does not run this Kafka, which has no StrimziPodSet: for Sluice to run it, use the annotation %s instead of %s",
		apiv1.AnnotationSluiceManaged, apiv1.AnnotationSluiceRebalance)
}

func (p Policy) needsClusterID() Blocker {
	return blockedIf(!p.ObservedAt.IsZero() && p.Kafka.Status.ClusterID == "",
		ClusterNotStarted, "the cluster has not started: the Kafka has no status.clusterId yet")
}

func (p Policy) needsBuiltinEngine() Blocker {
	return blockedIf(p.UsesCruiseControl(), OtherEngine,
		"%s is set, and Cruise Control would undo what Sluice changes: remove that field to have Sluice balance this cluster", p.CruiseControlSettingName())
}

// needsReplicationFactorEngine requires something that can change the replication factor of topics: the builtin executor, or
// a Cruise Control. Kafka.TopicsEngine returns which of the two changes replication factors in this cluster. It returns "" if
// the cluster needs Cruise Control for that, but the annotation sluice.dev/cruise-control-url is missing.
func (p Policy) needsReplicationFactorEngine() Blocker {
	return blockedIf(p.Kafka.TopicsEngine() == "", OtherEngine,
		"Sluice does not know the URL of the cluster's Cruise Control (annotate the Kafka with sluice.dev/cruise-control-url, "+
			"or with sluice.dev/rebalance-engine: builtin to let Sluice move the replicas itself)")
}

func (p Policy) needsReconciliationUnpaused() Blocker {
	return blockedIf(apiv1.Paused(p.Kafka), ReconciliationPaused, "the Kafka is paused: remove the annotation %s to continue", apiv1.AnnotationPauseReconciliation)
}

func (p Policy) needsMovesUnpaused() Blocker {
	values, invalid := p.parseAnnotation(apiv1.AnnotationPauseRebalance)
	if invalid.Blocks() {
		return invalid
	}
	return blockedIf(values.Paused, MovesPaused, "the Kafka has the annotation %s: remove it to continue", apiv1.AnnotationPauseRebalance)
}

// needsValidThrottle blocks while the throttle annotation is invalid. Without its value, copies could take more bandwidth
// than the user wants to give them.
func (p Policy) needsValidThrottle() Blocker {
	_, invalid := p.parseAnnotation(apiv1.AnnotationReplicationThrottle)
	return invalid
}

// needsValidModes blocks while sluice.dev/auto-rebalance is invalid. Otherwise a mistyped mode would count as turned off.
func (p Policy) needsValidModes() Blocker {
	err := autorebalance.CheckModes(p.Kafka)
	return blockedIf(err != nil, InvalidAnnotation, "annotation %s: %v", apiv1.AnnotationAutoRebalance, err)
}

// needsValidDemotion blocks while sluice.dev/demote is invalid. Otherwise it would count as empty, and the demoted brokers
// would be promoted.
func (p Policy) needsValidDemotion() Blocker {
	_, err := p.Demoted()
	return blockedIf(err != nil, InvalidAnnotation, "%v", err)
}

func (p Policy) parseAnnotation(annotation string) (kafkaannotations.Values, Blocker) {
	values, problems := kafkaannotations.Parse(map[string]string{annotation: p.Kafka.Annotations[annotation]})
	if len(problems) > 0 {
		return values, Blocker{InvalidAnnotation, problems[0].String()}
	}
	return values, Blocker{}
}

// MessageWithEffect returns the message of a Blocker with its effect, such as "no replica is moved"; empty if nothing blocks.
func (b Blocker) MessageWithEffect(effect string) string {
	switch b.Cause {
	case NotBlocked:
		return ""
	case InvalidAnnotation:
		return b.Message + "; " + effect + " until it is corrected"
	}
	return effect + ", because " + b.Message
}
