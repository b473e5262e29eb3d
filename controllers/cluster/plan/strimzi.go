package plan

import (
	"fmt"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Strimzi ignores the annotation that tells Sluice to run a Kafka, so both operators may try to run the same cluster. This file
// detects that, and tells the user what to do. The cluster belongs to the operator that created its pods.
//
// A cluster cannot run with a mix of both operators' pods:
//
//   - Their Kafka nodes do not accept each other's certificates.
//   - Strimzi cannot adopt a pod of Sluice, which already has a controlling owner. Strimzi stops processing a StrimziPodSet at
//     the first such pod, and creates none of the missing pods that are listed after it (see its StrimziPodSetController).

// IsStrimzis (read "is Strimzi's") reports whether the cluster belongs to Strimzi: Sluice has no pod in it, and Strimzi has
// created or is about to create its pods. s.Pods has only the pods of Sluice.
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

// IsContested reports whether Strimzi tries to run a cluster that belongs to Sluice. Strimzi then overwrites ConfigMaps, PVCs
// and Services, so Sluice only keeps the nodes running as they are.
func (s *State) IsContested() bool { return len(s.PodSets) > 0 && !s.IsStrimzis() }

// isStrimziPod reports whether Strimzi created the named pod.
func (s *State) isStrimziPod(pod string) bool { return slices.Contains(s.StrimziPods, pod) }

// ObsoleteParts returns the changes that delete the ControllerRevisions of nodes that Strimzi runs. These revisions store a
// node's "parts" (its ConfigMap, PVCs and pod), from which Sluice recreates a missing pod. Strimzi may change a node's Kafka
// version and disks, so if Sluice took the cluster over again, a pod from an old revision could harm the node's data.
func (s *State) ObsoleteParts() []Change {
	var changes []Change
	for _, pod := range s.StrimziPods {
		for _, r := range s.controllerRevisionsOf(pod) {
			changes = append(changes, Change{Verb: Remove, Object: r, Reason: "Strimzi runs the node"})
		}
	}
	return changes
}

const keepStrimziAwayAdvice = "keep Strimzi away from this Kafka, with its STRIMZI_CUSTOM_RESOURCE_SELECTOR or its watched namespaces"

// Takeover builds the warning for a cluster that still belongs to Strimzi. The warning lists the steps that the user has to take
// before Sluice can take the cluster over.
func (s *State) Takeover() Warning {
	w := Warning{ReasonStrimziPodsRemain, fmt.Sprintf("%s of Strimzi still run without a StrimziPodSet, and nobody recreates them. "+
		"Sluice starts its own when all are gone. Left to do: ", words.NounWithNames("pod", s.StrimziPods, words.DefaultListLimit))}
	var steps []string
	if faults, missingRoles, _ := validate(s, s.Kafka); len(faults)+len(missingRoles) > 0 {
		steps = append(steps, "correct what Sluice cannot run ("+words.CutEnd(strings.Join(slices.Concat(faults, missingRoles), "; "), 300)+")")
	}
	if len(s.PodSets) > 0 {
		w = Warning{ReasonStrimziPodSetExists, fmt.Sprintf("Strimzi runs this cluster from the StrimziPodSets %s. To keep using Strimzi, remove the annotation %s. "+
			"To have Sluice take it over: ", strings.Join(s.PodSets, ", "), apiv1.AnnotationSluiceManaged)}
		steps = append(steps, keepStrimziAwayAdvice, s.deletePodSetsCommand()+" --cascade=orphan")
	}
	if s.HasEntityOperator {
		steps = append(steps, s.deleteEntityOperatorCommand())
	}
	w.Message += strings.Join(append(steps, "delete the pods of all nodes, brokers first, which is an outage of the whole cluster"), "; then ")
	if s.Kafka.Spec.Kafka.TieredStorage != nil { // admission refuses this takeover, but may have been disabled
		w.Message = "A takeover makes the records in remote storage unreadable, because Sluice does not support tiered storage. " + w.Message
	}
	return w
}

// Contest builds the warning for a cluster that both Strimzi and Sluice try to run (see IsContested). The warning says how to
// repair the cluster.
func (p *Plan) Contest(s *State, reconcileErr error) Warning {
	message := fmt.Sprintf("Strimzi has created the StrimziPodSets %s for this cluster, which Sluice runs, and overwrites its objects. "+
		"Sluice recreates missing pods as they were, and all changes wait. To repair this: %s; then %s",
		strings.Join(s.PodSets, ", "), keepStrimziAwayAdvice, s.deletePodSetsCommand())
	if len(s.StrimziPods) > 0 {
		message += "; this also replaces the pods that Strimzi created, which cannot join the others: " + words.List(s.StrimziPods, words.DefaultListLimit)
	}
	if reconcileErr != nil {
		message += "; " + reconcileErr.Error()
	}
	return Warning{ReasonStrimziPodSetExists, message}
}

func (s *State) deletePodSetsCommand() string {
	return words.Kubectl("delete", "strimzipodsets", s.PodSets, s.Kafka.Namespace)
}

func (s *State) deleteEntityOperatorCommand() string {
	return words.Kubectl("delete", "deployment", []string{s.Kafka.Name + "-entity-operator"}, s.Kafka.Namespace)
}

// describeRemainingStrimziPods names the pods of Strimzi in a cluster that Sluice runs; empty if there is none.
func (s *State) describeRemainingStrimziPods() string {
	if len(s.StrimziPods) == 0 {
		return ""
	}
	return "these pods are Strimzi's, and cannot join the other nodes: " + words.List(s.StrimziPods, words.DefaultListLimit) +
		". Delete them, and Sluice creates its own"
}

// RemainingEntityOperator returns a warning if Strimzi's entity operator still runs, and "" otherwise.
func (s *State) RemainingEntityOperator() string {
	if !s.HasEntityOperator {
		return ""
	}
	return "Strimzi's entity operator still runs. The Kafka nodes reject its connections, so no KafkaUser is applied, and it marks healthy KafkaTopics as not ready. " +
		"For KafkaUsers, run Strimzi's standalone user operator. To remove the entity operator: " + s.deleteEntityOperatorCommand()
}
