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

// assignment is what this update makes of all known nodes of the cluster.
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
	Name:    "pool-scale-down",
	Summary: "The update removes brokers. The warning lists the brokers and how many replicas they hold.",
	Needs:   rule.NeedsOldObject,
	Check:   checkScaleDown,
}

func checkScaleDown(in input) []rule.Finding {
	if !in.scalesDown() {
		return nil
	}
	now, _ := nodepool.DesiredReplicas(in.pool)
	f := rule.Finding{Path: field.NewPath("spec", "replicas"), Value: strconv.FormatInt(now, 10)}
	if len(in.observed().NodeIDs) == 0 {
		was, _ := nodepool.DesiredReplicas(in.old)
		f.Message = fmt.Sprintf("%s would be removed; it is not known which, and what they hold", words.Count(was-now, "broker"))
		return []rule.Finding{f}
	}
	_, all := in.assignment()
	leaving := all[in.pool.Name].Removed
	if len(leaving) == 0 {
		return nil
	}
	f.Message = in.leave(leaving, "leave the cluster")
	return []rule.Finding{f}
}

// leave says what becomes of brokers and of what they hold.
func (in input) leave(ids []int32, what string) string {
	text, hold, once := fmt.Sprintf("%s would %s; ", words.Brokers(ids, words.Few), what), "they hold", "they do so once they are known to hold no replicas"
	if len(ids) == 1 {
		hold, once = "it holds", "it does so once it is known to hold no replicas"
	}
	if outcome := outcomeBesideStrimzi(in.related.Kafka, len(ids)); outcome != "" {
		return text + outcome
	}
	observed := in.related.Observed
	switch {
	case observed == nil:
		return text + "it is not known how many replicas " + hold
	case observed.UnobservedSince != nil:
		return text + "it is not known how many replicas " + hold + ", because " + unanswered(observed)
	}
	var replicas, bytes int64
	sized := true
	for _, id := range ids {
		b, _ := observed.Broker(id)
		n, ok := b.ReplicaCount()
		if !ok {
			return text + fmt.Sprintf("it is not known how many replicas broker %d holds", id)
		}
		replicas += n
		size, ok := b.Bytes()
		bytes, sized = bytes+size, sized && ok
	}
	switch {
	case replicas > 0:
	case skipsCheck(in.related.Kafka):
		return text + "replicas that are there by then are lost: " + apiv1.AnnotationSkipScaleDownCheck + " on the Kafka switches the check off"
	default:
		// What was observed may be minutes old, and topics created since.
		return text + once
	}
	text += hold + " " + words.Count(replicas, "replica")
	if sized {
		text += " of " + words.Size(bytes)
	}
	if skipsCheck(in.related.Kafka) {
		return text + ", which are lost: " + apiv1.AnnotationSkipScaleDownCheck + " on the Kafka switches the check off"
	}
	return text + ", which have to move to other brokers first"
}

// outcomeBesideStrimzi says whether Sluice empties the leaving brokers of a cluster that Strimzi runs. It returns an empty
// string if the Kafka does not ask Sluice for that, or leaves the moves to Cruise Control.
func outcomeBesideStrimzi(k *apiv1.Kafka, brokers int) string {
	policy := moves.PolicyOf(k)
	if k == nil || policy.Owner() != moves.SluiceBesideStrimzi {
		return ""
	}
	them := "them"
	if brokers == 1 {
		them = "it"
	}
	blocker := policy.Blocker(moves.Scaling)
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

// unanswered says since when what was observed of a cluster may be outdated.
func unanswered(observed *facts.Cluster) string {
	return "Kafka has not answered since " + observed.UnobservedSince.UTC().Format(time.RFC3339)
}

// skipsCheck reports whether the operator of a Kafka removes brokers that hold replicas. Strimzi accepts the
// value in any case (booleanAnnotation in its Annotations.java).
func skipsCheck(k *apiv1.Kafka) bool {
	if k == nil {
		return false
	}
	value := k.Annotations[apiv1.AnnotationSkipScaleDownCheck]
	return value == "true" || !k.HandedOver() && strings.EqualFold(value, "true")
}

var scaleDownNeverEnds = rule.Rule[input]{
	Name:     "pool-scale-down-never-ends",
	Summary:  "A topic's replication factor exceeds the number of remaining brokers, so the scale-down could never finish.",
	Clusters: rule.OfSluice,
	Needs:    rule.NeedsState,
	Check:    checkScaleDownNeverEnds,
}

// checkScaleDownNeverEnds: a partition never has two replicas on one broker, so
// with fewer brokers than the factor the last replicas have nowhere to go.
func checkScaleDownNeverEnds(in input) []rule.Finding {
	observed, k := in.related.Observed, in.related.Kafka
	if k == nil || observed == nil || observed.HighestFactor == nil || skipsCheck(k) || !in.scalesDown() && !in.losesRole() {
		return nil
	}
	remain, highest := in.remaining(), observed.HighestFactor
	if remain >= highest.Factor {
		return nil
	}
	f := rule.Finding{
		Severity: rule.Refuse, Path: field.NewPath("spec", "replicas"), Element: highest.Topic,
		Message: fmt.Sprintf("only %s would remain, and topic %s has replication factor %d, so its replicas cannot move away and the scale-down would never finish: "+
			"keep %d or more, or lower the replication factor of the topic first", words.Count(remain, "broker"), words.Quote(highest.Topic), highest.Factor, highest.Factor),
	}
	if in.losesRole() {
		f.Path, f.Value = field.NewPath("spec", "roles"), strings.Join(in.pool.Spec.Roles, ",")
		return []rule.Finding{f}
	}
	now, _ := nodepool.DesiredReplicas(in.pool)
	f.Value = strconv.FormatInt(now, 10)
	return []rule.Finding{f}
}

// remaining counts the brokers that there are or will be, without those that are
// going. One whose pool is not known stays.
func (in input) remaining() int64 {
	pools, all := in.assignment()
	brokers := in.related.Observed.IDs()
	for _, p := range pools {
		a := all[p.Name]
		for _, id := range slices.Concat(a.Removed, a.UsedToBeBroker) {
			delete(brokers, id)
		}
		if nodepool.IsBroker(p) {
			for _, id := range a.Desired {
				brokers[id] = true
			}
		}
	}
	return int64(len(brokers))
}
