package plan

import (
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/words"
)

// unreadableRevision is a ControllerRevision that cannot be decoded. Sluice stores the ConfigMap, PVCs and pod of each Kafka
// node in a ControllerRevision, so that a missing pod can be recreated as it was.
//
// An unreadable ControllerRevision may have been written by a newer version of Sluice, which may need it again. It is therefore
// kept out of State.Revisions, whose entries get replaced and deleted.
type unreadableRevision struct {
	pod string
	err error
}

// SetRevisions puts the cluster's ControllerRevisions into the state, and separates the unreadable ones from the others.
func (s *State) SetRevisions(all []appsv1.ControllerRevision) {
	s.Revisions, s.unreadableRevisions = map[string][]*appsv1.ControllerRevision{}, map[string]unreadableRevision{}
	for i := range all {
		r := &all[i]
		pod := r.Labels[apiv1.LabelPodName]
		if _, err := brokerpod.DecodeControllerRevision(r); err != nil {
			s.unreadableRevisions[r.Name] = unreadableRevision{pod, err}
		} else {
			s.Revisions[pod] = append(s.Revisions[pod], r)
		}
	}
}

// isRevisionUnreadable reports whether a ControllerRevision of this name exists and cannot be read.
func (s *State) isRevisionUnreadable(revision string) bool {
	_, found := s.unreadableRevisions[revision]
	return found
}

// hadPod reports whether a node has had a pod before, which is the case if it has any ControllerRevision, readable or not.
func (s *State) hadPod(pod string) bool {
	return len(s.controllerRevisionsOf(pod)) > 0 ||
		slices.ContainsFunc(slices.Collect(maps.Values(s.unreadableRevisions)), func(r unreadableRevision) bool { return r.pod == pod })
}

// describeUnreadableRevisions describes the ControllerRevisions that cannot be read, with the first error; empty if there are
// none.
func (s *State) describeUnreadableRevisions() string {
	names := slices.Sorted(maps.Keys(s.unreadableRevisions))
	if len(names) == 0 {
		return ""
	}
	return words.NounWithNames("ControllerRevision", names, words.DefaultListLimit) + " cannot be read (" +
		s.unreadableRevisions[names[0]].err.Error() + "), " +
		"so a pod that goes missing may not be recreated as it was. Sluice keeps what it cannot read: " +
		"run the version of Sluice that wrote it, or delete it with kubectl"
}
