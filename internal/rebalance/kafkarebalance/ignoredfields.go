package kafkarebalance

import (
	"fmt"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

const reasonIgnored = "IgnoredFields"

// ignored warns of fields that the engine of a proposal does not support.
func ignored(r *apiv1.KafkaRebalance, s Session) map[string]string {
	builtin := s.CruiseControl.URL == ""
	disks := !builtin && mode(r) == apiv1.ModeRemoveDisks
	noGoals := builtin || disks
	var names []string
	for _, f := range []struct {
		name         string
		set, ignored bool
	}{
		{"spec.goals", len(r.Spec.Goals) > 0, noGoals},
		{"spec.skipHardGoalCheck", r.Spec.SkipHardGoalCheck, noGoals},
		{"spec.replicaMovementStrategies", len(r.Spec.ReplicaMovementStrategies) > 0, noGoals},
		{"spec.replicationThrottle", r.Spec.ReplicationThrottle > 0, disks},
		{"spec.concurrentIntraBrokerPartitionMovements", r.Spec.ConcurrentIntraBrokerPartitionMovements > 0, disks},
		{"annotation " + apiv1.AnnotationBalance, r.Annotations[apiv1.AnnotationBalance] != "", !builtin},
	} {
		if f.set && f.ignored {
			names = append(names, f.name)
		}
	}
	if len(names) == 0 || s.Kafka == "" { // no engine has been chosen yet
		return map[string]string{}
	}
	why := fmt.Sprintf("Cruise Control does not support it in mode %.20s", mode(r))
	if builtin {
		why = "Sluice moves the replicas of this cluster and not Cruise Control"
	}
	return map[string]string{reasonIgnored: fmt.Sprintf("%s: ignored, because %s; remove it", strings.Join(names, ", "), why)}
}
