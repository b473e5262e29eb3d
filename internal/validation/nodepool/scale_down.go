package nodepool

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file has the rules for an update that removes brokers, either by lowering spec.replicas or by removing the broker role.
// The rules use the cluster's "facts": the brokers, replica counts and sizes that the operator last observed in Kafka.
// in.related, which has what is known about the pool's cluster, provides the facts. Its method Facts returns them whether
// Sluice or Strimzi runs the cluster. Its field SluiceClusterFacts has the same facts, but only if Sluice runs the cluster.

// assignNodeIDs returns all known pools of the cluster, and the node IDs that each pool has after this update.
func (in input) assignNodeIDs() (pools []*apiv1.KafkaNodePool, idsByPool map[string]nodepool.Assignment) {
	validated := in.pool.DeepCopy()
	validated.Status = in.poolStatus()
	pools = in.related.PoolsWith(validated)
	hasBrokersNow := func(p *apiv1.KafkaNodePool) bool {
		return slices.Contains(p.Status.Roles, apiv1.RoleBroker) || p.Name == in.pool.Name && in.old != nil && nodepool.IsBroker(in.old)
	}
	return pools, in.related.PredictNodeIDs(pools, hasBrokersNow)
}

// scalesDown reports whether this update lowers the number of brokers of the pool.
func (in input) scalesDown() bool {
	if in.old == nil || !nodepool.MayHoldReplicas(in.old.Spec.Roles) || !nodepool.MayHoldReplicas(in.pool.Spec.Roles) || in.losesBrokerRole() {
		return false
	}
	oldCount, ok1 := nodepool.DesiredReplicas(in.old)
	newCount, ok2 := nodepool.DesiredReplicas(in.pool)
	return ok1 && ok2 && newCount < oldCount
}

// losesBrokerRole reports whether this update takes away the broker role, or an unknown role that may stand for it.
func (in input) losesBrokerRole() bool {
	return in.old != nil && len(in.pool.Spec.Roles) > 0 && !nodepool.IsBroker(in.pool) &&
		slices.ContainsFunc(in.old.Spec.Roles, func(r string) bool { return r != apiv1.RoleController && !slices.Contains(in.pool.Spec.Roles, r) })
}

var scaleDown = rule.Rule[input]{
	Name: "pool-scale-down",
	Summary: "The update removes brokers. The warning says how many replicas and bytes have to move, how long that takes at least, and how full " +
		"the remaining disks become.",
	Needs: rule.NeedsOldObject,
	Check: checkScaleDown,
}

func checkScaleDown(in input) []rule.Finding {
	if !in.scalesDown() {
		return nil
	}
	f := in.newRemovalWarning()
	if len(in.poolStatus().NodeIDs) == 0 {
		oldCount, _ := nodepool.DesiredReplicas(in.old)
		newCount, _ := nodepool.DesiredReplicas(in.pool)
		f.Message = fmt.Sprintf("%s would be removed; it is not known which, and what they hold",
			words.Count(oldCount-newCount, "broker"))
		return []rule.Finding{f}
	}
	if len(in.removal.removedNodeIDs) == 0 {
		return nil
	}
	f.Message = in.describeBrokerRemoval(in.removal.removedNodeIDs, "be removed")
	return []rule.Finding{f}
}

// describeBrokerRemoval returns the text of the warning about brokers that leave the cluster or lose their role, including what
// happens to their replicas. action follows the words "broker 3 would", as in "be removed".
func (in input) describeBrokerRemoval(ids []int32, action string) string {
	text, onceEmpty := fmt.Sprintf("%s would %s; ", words.Brokers(ids, words.DefaultListLimit), action), "that waits until they are known to hold no replicas"
	if len(ids) == 1 {
		onceEmpty = "that waits until it is known to hold no replicas"
	}
	replicasText, replicas, known := in.describeReplicasOn(ids)
	drainText := describeDrainInStrimziCluster(in.related.Kafka, len(ids))
	switch {
	case drainText != "" && replicas == 0:
		return text + drainText
	case drainText != "":
		return text + replicasText + "; " + drainText + in.describeDrainCost()
	case !known:
		return text + replicasText
	case replicas == 0 && skipsScaleDownCheck(in.related.Kafka):
		return text + "any replicas added before the removal are lost: " + apiv1.AnnotationSkipScaleDownCheck + " on the Kafka turns off the check for replicas"
	case replicas == 0:
		// The message does not call the brokers empty, because the replica counts may be minutes old, and topics may have been
		// created since then.
		return text + onceEmpty
	case skipsScaleDownCheck(in.related.Kafka):
		return text + replicasText + ", which are lost: " + apiv1.AnnotationSkipScaleDownCheck + " on the Kafka turns off the check for replicas"
	}
	return text + replicasText + ", which have to move first" + in.describeDrainCost()
}

// describeReplicasOn says how many replicas and bytes some brokers hold, or why that is not known.
func (in input) describeReplicasOn(ids []int32) (text string, replicas int64, known bool) {
	theyHold, theyHeld, clusterFacts := "they hold", "they held", in.related.Facts()
	if len(ids) == 1 {
		theyHold, theyHeld = "it holds", "it held"
	}
	switch {
	case clusterFacts == nil:
		return "it is not known how many replicas " + theyHold, 0, false
	case clusterFacts.UnobservedSince != nil:
		return "it is not known how many replicas " + theyHold + ", because " + describeKafkaUnreachable(clusterFacts), 0, false
	}
	var bytes int64
	sizesKnown := true
	for _, id := range ids {
		b, _ := clusterFacts.Broker(id)
		n, ok := b.ReplicaCount()
		if !ok {
			return fmt.Sprintf("it is not known how many replicas broker %d holds", id), 0, false
		}
		replicas += n
		size, ok := b.Bytes()
		bytes, sizesKnown = bytes+size, sizesKnown && ok
	}
	text = "at last check, " + theyHeld + " " + words.LargeCount(replicas, "replica")
	if sizesKnown && bytes > 0 {
		text += " of " + words.Size(bytes)
	}
	return text, replicas, true
}

// describeDrainInStrimziCluster returns the part of a warning that says whether Sluice moves the replicas off the leaving
// brokers. It is for clusters that Strimzi runs and whose Kafka asks Sluice to move replicas. It returns an empty string for
// all other clusters, and if Cruise Control moves the replicas.
func describeDrainInStrimziCluster(k *apiv1.Kafka, brokerCount int) string {
	policy := moves.PolicyOf(k)
	// SluiceBesideStrimzi means that Strimzi runs the cluster, and Sluice moves its replicas.
	if k == nil || policy.RebalanceOwner() != moves.SluiceBesideStrimzi {
		return ""
	}
	them := "them"
	if brokerCount == 1 {
		them = "it"
	}
	blocker := policy.ScaleDownBlocker()
	switch {
	case blocker.Cause == moves.OtherEngine:
		return ""
	case skipsScaleDownCheck(k):
		return fmt.Sprintf("Strimzi does not wait for Sluice to empty %s, so replicas can be lost: remove %s from the Kafka", them, apiv1.AnnotationSkipScaleDownCheck)
	case blocker.Blocks():
		return blocker.MessageWithEffect("Sluice cannot empty " + them)
	}
	return "Sluice empties " + them + " first"
}

// describeKafkaUnreachable returns the part of a message that says since when the operator has not observed Kafka. The observed
// replica counts and sizes may have changed since then.
func describeKafkaUnreachable(observed *facts.Cluster) string {
	return "Sluice has not observed Kafka since " + observed.UnobservedSince.UTC().Format(time.RFC3339)
}

// skipsScaleDownCheck reports whether the Kafka allows its operator to remove brokers that still hold replicas. If Sluice runs
// the cluster (HandedOver), the annotation must be exactly "true". Strimzi also accepts other capitalizations, such as "True"
// (booleanAnnotation in its Annotations.java).
func skipsScaleDownCheck(k *apiv1.Kafka) bool {
	if k == nil {
		return false
	}
	value := k.Annotations[apiv1.AnnotationSkipScaleDownCheck]
	return value == "true" || !k.HandedOver() && strings.EqualFold(value, "true")
}

var scaleDownNeverEnds = rule.Rule[input]{
	Name: "pool-scale-down-never-ends",
	Summary: "A topic's replication factor exceeds the number of remaining brokers, so the scale-down could never finish. " +
		"Admission only warns if the pool loses all its brokers, because the pool that replaces it may follow.",
	Needs: rule.NeedsLiveClusterState,
	Check: checkScaleDownNeverEnds,
}

// checkScaleDownNeverEnds reports a scale-down to fewer brokers than the highest replication factor. A broker never holds two
// replicas of one partition, so the last replicas would have nowhere to go.
func checkScaleDownNeverEnds(in input) []rule.Finding {
	clusterFacts, k := in.related.Facts(), in.related.Kafka
	if k == nil || clusterFacts == nil || clusterFacts.HighestFactor == nil || skipsScaleDownCheck(k) || !in.removesBrokers() {
		return nil
	}
	remaining, highest := in.countRemainingBrokers(), clusterFacts.HighestFactor
	if remaining >= highest.Factor {
		return nil
	}
	f := in.newRemovalWarning()
	f.Severity, f.DedupKey = rule.Refuse, highest.Topic
	f.Message = fmt.Sprintf("only %s would remain, and topic %s has replication factor %d, so the scale-down would never finish: "+
		"keep %[3]d or more, add a pool of brokers first, or lower the replication factor (%[4]s)",
		words.Count(remaining, "broker"), words.Quote(highest.Topic), highest.Factor, rule.FactsMayLag) + in.related.DescribeAgeOfFacts(highest.UnobservedSince)
	newCount, _ := nodepool.DesiredReplicas(in.pool)
	mayBeReplaced := (newCount == 0 || in.losesBrokerRole()) && (in.related.SluiceClusterFacts == nil || !in.related.OutsideOfAdmission)
	undoesScaleUp := in.scalesDown() && len(in.poolStatus().NodeIDs) > 0 && len(in.removal.removedNodeIDs) == 0
	if mayBeReplaced || undoesScaleUp {
		f.Severity = rule.Warn
	}
	return []rule.Finding{f}
}

func (in input) removesBrokers() bool { return in.scalesDown() || in.losesBrokerRole() }

// newRemovalWarning returns a warning whose message the caller fills in. Its path is the field that removes the brokers:
// spec.roles if the pool loses the broker role, and otherwise spec.replicas.
func (in input) newRemovalWarning() rule.Finding {
	if in.losesBrokerRole() {
		return rule.Finding{Path: field.NewPath("spec", "roles"), Value: strings.Join(in.pool.Spec.Roles, ",")}
	}
	newCount, _ := nodepool.DesiredReplicas(in.pool)
	return rule.Finding{Path: field.NewPath("spec", "replicas"), Value: strconv.FormatInt(newCount, 10)}
}

// countRemainingBrokers counts the existing and new brokers that remain after the update. A broker whose pool is unknown counts
// as remaining.
func (in input) countRemainingBrokers() int64 {
	drain := in.removal.drain
	count := len(drain.CapacityOfNewBrokers) // one entry for each broker that is being added
	for _, b := range in.related.Facts().Brokers {
		if !drain.Leaving[b.ID] {
			count++
		}
	}
	return int64(count)
}
