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

// assignment returns all known pools of the cluster, and the node IDs that each pool has after this update.
func (in input) assignment() (pools []*apiv1.KafkaNodePool, all map[string]nodepool.Assignment) {
	validated := in.pool.DeepCopy()
	validated.Status = in.observed()
	pools = in.related.PoolsWith(validated)
	was := func(p *apiv1.KafkaNodePool) bool {
		return slices.Contains(p.Status.Roles, apiv1.RoleBroker) || p.Name == in.pool.Name && in.wasBroker()
	}
	return pools, in.related.Assign(pools, was)
}

// scalesDown reports whether this update lowers the number of brokers of the pool.
func (in input) scalesDown() bool {
	if !in.wasBroker() || !nodepool.IsBroker(in.pool) {
		return false
	}
	was, ok1 := nodepool.DesiredReplicas(in.old)
	now, ok2 := nodepool.DesiredReplicas(in.pool)
	return ok1 && ok2 && now < was
}

// losesRole reports whether this update takes the broker role away.
func (in input) losesRole() bool {
	return in.wasBroker() && len(in.pool.Spec.Roles) > 0 && !nodepool.IsBroker(in.pool)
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
	f := in.atRemoval()
	if len(in.observed().NodeIDs) == 0 {
		was, _ := nodepool.DesiredReplicas(in.old)
		now, _ := nodepool.DesiredReplicas(in.pool)
		f.Message = fmt.Sprintf("%s would be removed; it is not known which, and what they hold", words.Count(was-now, "broker"))
		return []rule.Finding{f}
	}
	if len(in.removal.leaving) == 0 {
		return nil
	}
	f.Message = in.leave(in.removal.leaving, "leave the cluster")
	return []rule.Finding{f}
}

// leave returns the text of the warning about brokers that leave the cluster or lose their role, including what happens to
// their replicas. what completes the words "broker 3 would", as in "leave the cluster".
func (in input) leave(ids []int32, what string) string {
	text, once := fmt.Sprintf("%s would %s; ", words.Brokers(ids, words.Few), what), "they do so once they are known to hold no replicas"
	if len(ids) == 1 {
		once = "it does so once it is known to hold no replicas"
	}
	holdings, replicas, known := in.describeHoldings(ids)
	outcome := outcomeBesideStrimzi(in.related.Kafka, len(ids))
	switch {
	case outcome != "" && replicas == 0:
		return text + outcome
	case outcome != "":
		return text + holdings + "; " + outcome + in.describeCost()
	case !known:
		return text + holdings
	case replicas == 0 && skipsCheck(in.related.Kafka):
		return text + "replicas that are there by then are lost: " + apiv1.AnnotationSkipScaleDownCheck + " on the Kafka switches the check off"
	case replicas == 0:
		// The message does not call the brokers empty, because the replica counts may be minutes old, and topics may have been
		// created since then.
		return text + once
	case skipsCheck(in.related.Kafka):
		return text + holdings + ", which are lost: " + apiv1.AnnotationSkipScaleDownCheck + " on the Kafka switches the check off"
	}
	return text + holdings + ", which have to move first" + in.describeCost()
}

// describeHoldings says how many replicas and bytes some brokers hold, or why that is not known.
func (in input) describeHoldings(ids []int32) (text string, replicas int64, known bool) {
	hold, observed := "they hold", in.related.Facts()
	if len(ids) == 1 {
		hold = "it holds"
	}
	switch {
	case observed == nil:
		return "it is not known how many replicas " + hold, 0, false
	case observed.UnobservedSince != nil:
		return "it is not known how many replicas " + hold + ", because " + unansweredSince(observed), 0, false
	}
	var bytes int64
	sized := true
	for _, id := range ids {
		b, _ := observed.Broker(id)
		n, ok := b.ReplicaCount()
		if !ok {
			return fmt.Sprintf("it is not known how many replicas broker %d holds", id), 0, false
		}
		replicas += n
		size, ok := b.Bytes()
		bytes, sized = bytes+size, sized && ok
	}
	text = hold + " " + words.LargeCount(replicas, "replica")
	if sized {
		text += " of " + words.Size(bytes)
	}
	return text, replicas, true
}

// outcomeBesideStrimzi returns the part of a warning that says whether Sluice moves the replicas off the leaving brokers of a
// cluster that Strimzi runs. It returns an empty string if the Kafka does not ask Sluice for that, or leaves the moves to
// Cruise Control.
func outcomeBesideStrimzi(k *apiv1.Kafka, brokers int) string {
	policy := moves.PolicyOf(k)
	if k == nil || policy.Owner() != moves.SluiceBesideStrimzi {
		return ""
	}
	them := "them"
	if brokers == 1 {
		them = "it"
	}
	blocker := policy.Draining()
	switch {
	case blocker.Cause == moves.OtherEngine:
		return ""
	case skipsCheck(k):
		return fmt.Sprintf("Strimzi does not wait for Sluice to empty %s, so replicas can be lost: remove %s from the Kafka", them, apiv1.AnnotationSkipScaleDownCheck)
	case blocker.Blocks():
		return blocker.Explain("Sluice cannot empty " + them)
	}
	return "Sluice empties " + them + " first"
}

// unansweredSince returns the part of a message that says since when Kafka has not answered the operator. The state that the
// operator has published, such as the replica counts, may be outdated since then.
func unansweredSince(observed *facts.Cluster) string {
	return "Kafka has not answered since " + observed.UnobservedSince.UTC().Format(time.RFC3339)
}

// skipsCheck reports whether the Kafka allows its operator to remove brokers that still hold replicas. Strimzi ignores the case
// of the annotation's value (booleanAnnotation in its Annotations.java).
func skipsCheck(k *apiv1.Kafka) bool {
	if k == nil {
		return false
	}
	value := k.Annotations[apiv1.AnnotationSkipScaleDownCheck]
	return value == "true" || !k.HandedOver() && strings.EqualFold(value, "true")
}

var scaleDownNeverEnds = rule.Rule[input]{
	Name: "pool-scale-down-never-ends",
	Summary: "A topic's replication factor exceeds the number of remaining brokers, so the scale-down could never finish. In a Strimzi cluster, the " +
		"rule only warns if the pool loses all its brokers, because the pool that replaces it may follow in the same apply.",
	Needs: rule.NeedsState,
	Check: checkScaleDownNeverEnds,
}

// checkScaleDownNeverEnds reports a scale-down to fewer brokers than the highest replication factor. A broker never holds two
// replicas of one partition, so the last replicas would have nowhere to go.
func checkScaleDownNeverEnds(in input) []rule.Finding {
	observed, k := in.related.Facts(), in.related.Kafka
	if k == nil || observed == nil || observed.HighestFactor == nil || skipsCheck(k) || !in.removesBrokers() {
		return nil
	}
	remain, highest := in.remaining(), observed.HighestFactor
	if remain >= highest.Factor {
		return nil
	}
	f := in.atRemoval()
	f.Severity, f.Element = rule.Refuse, highest.Topic
	f.Message = fmt.Sprintf("only %s would remain, and topic %s has replication factor %d, so the scale-down would never finish: "+
		"keep %[3]d or more, add a pool of brokers first, or lower the replication factor", words.Count(remain, "broker"), words.Quote(highest.Topic), highest.Factor)
	if now, _ := nodepool.DesiredReplicas(in.pool); in.related.Observed == nil && (now == 0 || in.losesRole()) {
		f.Severity = rule.Warn
	}
	return []rule.Finding{f}
}

func (in input) removesBrokers() bool { return in.scalesDown() || in.losesRole() }

// atRemoval returns a warning without a message that points at the field that removes the brokers. That field is spec.roles if
// the pool loses the broker role, and otherwise spec.replicas.
func (in input) atRemoval() rule.Finding {
	if in.losesRole() {
		return rule.Finding{Path: field.NewPath("spec", "roles"), Value: strings.Join(in.pool.Spec.Roles, ",")}
	}
	now, _ := nodepool.DesiredReplicas(in.pool)
	return rule.Finding{Path: field.NewPath("spec", "replicas"), Value: strconv.FormatInt(now, 10)}
}

// remaining counts the existing and new brokers that remain after the update. A broker whose pool is unknown counts as remaining.
func (in input) remaining() int64 {
	drain := in.removal.drain
	count := len(drain.NewDisks)
	for _, b := range in.related.Facts().Brokers {
		if !drain.Leaving[b.ID] {
			count++
		}
	}
	return int64(count)
}
