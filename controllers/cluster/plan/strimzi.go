package plan

import (
	"fmt"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Strimzi ignores the annotation that tells Sluice to run a Kafka, so both operators may try to run the same cluster. The
// cluster belongs to the operator that created its pods. Strimzi cannot adopt a pod of Sluice, which has a controlling owner.
// Strimzi stops processing a StrimziPodSet at the first such pod, and creates none of the missing pods that are listed after it
// (see its StrimziPodSetController). The two operators' nodes do not accept each other's certificates, so a cluster cannot run
// with a mix of both.

// IsStrimzis reports whether the cluster belongs to Strimzi: it has no pod of Sluice, and Strimzi has created or is about to
// create its pods.
func (s *State) IsStrimzis() bool {
	switch {
	case len(s.Pods) > 0:
		return false
	case len(s.StrimziPods) > 0 || s.PodSetsHadPods:
		return true
	}
	// No pod exists. Sluice stores a ControllerRevision for each pod that it creates, so if there are any, the missing pods
	// were Sluice's.
	return len(s.PodSets) > 0 && len(s.Revisions) == 0
}

// IsContested reports whether Strimzi tries to run a cluster of Sluice. It overwrites ConfigMaps, PVCs and Services then, so
// Sluice only keeps the nodes running as they are.
func (s *State) IsContested() bool { return len(s.PodSets) > 0 && !s.IsStrimzis() }

// hasStrimzisPod reports whether Strimzi created the pod that a node has.
func (s *State) hasStrimzisPod(pod string) bool { return slices.Contains(s.StrimziPods, pod) }

// ObsoleteParts returns the changes that delete the ControllerRevisions of nodes that Strimzi now runs. Sluice recreates
// missing pods from these revisions. Strimzi may change a node's Kafka version and disks, so if Sluice took the cluster over
// again, a pod from an old revision could harm the node's data.
func (s *State) ObsoleteParts() []Change {
	var changes []Change
	for _, pod := range s.StrimziPods {
		for _, r := range s.revisionsOf(pod) {
			changes = append(changes, Change{Verb: Remove, Object: r, Reason: "Strimzi runs the node"})
		}
	}
	return changes
}

const keepStrimziAway = "keep Strimzi away from this Kafka, with its STRIMZI_CUSTOM_RESOURCE_SELECTOR or its watched namespaces"

// Takeover returns a warning that lists the remaining steps before Sluice can take over a cluster from Strimzi.
func (s *State) Takeover() Warning {
	w := Warning{ReasonStrimziPodsRemain, fmt.Sprintf("%s of Strimzi still run without a StrimziPodSet, and nobody recreates them. "+
		"Sluice starts its own when all are gone. Left to do: ", words.Named("pod", s.StrimziPods, words.Few))}
	var steps []string
	if faults, missing := validate(s, s.Kafka); len(faults)+len(missing) > 0 {
		steps = append(steps, "correct what Sluice cannot run ("+words.CutEnd(strings.Join(slices.Concat(faults, missing), "; "), 300)+")")
	}
	if len(s.PodSets) > 0 {
		w = Warning{ReasonStrimziPodSetExists, fmt.Sprintf("Strimzi runs this cluster from the StrimziPodSets %s. To leave it so, remove the annotation %s. "+
			"To have Sluice take it over: ", strings.Join(s.PodSets, ", "), apiv1.AnnotationSluiceManaged)}
		steps = append(steps, keepStrimziAway, s.deletePodSets()+" --cascade=orphan")
	}
	if s.HasEntityOperator {
		steps = append(steps, s.deleteEntityOperator())
	}
	w.Message += strings.Join(append(steps, "delete the pods of all nodes, brokers first, which is an outage of the whole cluster"), "; then ")
	return w
}

// Contest returns a warning that says how to repair a cluster that both Strimzi and Sluice try to run.
func (p *Plan) Contest(s *State, failed error) Warning {
	message := fmt.Sprintf("Strimzi has created the StrimziPodSets %s for this cluster, which Sluice runs, and overwrites its objects. "+
		"Sluice recreates missing pods as they were, and all changes wait. To repair this: %s; then %s",
		strings.Join(s.PodSets, ", "), keepStrimziAway, s.deletePodSets())
	if len(s.StrimziPods) > 0 {
		message += "; this also replaces the pods that Strimzi created, which cannot join the others: " + words.List(s.StrimziPods, words.Few)
	}
	if failed != nil {
		message += "; " + failed.Error()
	}
	return Warning{ReasonStrimziPodSetExists, message}
}

func (s *State) deletePodSets() string {
	return words.Kubectl("delete", "strimzipodsets", s.PodSets, s.Kafka.Namespace)
}

func (s *State) deleteEntityOperator() string {
	return words.Kubectl("delete", "deployment", []string{s.Kafka.Name + "-entity-operator"}, s.Kafka.Namespace)
}

// remainingPods names the pods of Strimzi in a cluster that Sluice runs; empty if there is none.
func (s *State) remainingPods() string {
	if len(s.StrimziPods) == 0 {
		return ""
	}
	return "these pods are Strimzi's, and cannot join the other nodes: " + words.List(s.StrimziPods, words.Few) + ". Delete them, and Sluice creates its own"
}

// RemainingEntityOperator says that Strimzi's entity operator runs; empty if it does not.
func (s *State) RemainingEntityOperator() string {
	if !s.HasEntityOperator {
		return ""
	}
	return "Strimzi's entity operator still runs. The nodes refuse it, so no KafkaUser is applied, and it marks healthy KafkaTopics as not ready. " +
		"For KafkaUsers, run Strimzi's standalone user operator. To remove the entity operator: " + s.deleteEntityOperator()
}
