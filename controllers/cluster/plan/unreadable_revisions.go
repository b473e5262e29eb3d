package plan

import (
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/words"
)

// unreadableRevision is a ControllerRevision that cannot be decoded. Each revision stores the ConfigMap, PVCs and pod of a
// node, so that a missing pod can be recreated as it was. A newer version of Sluice may have written this one and may need it
// again, so it is kept out of State.Revisions, whose entries get replaced and deleted.
type unreadableRevision struct {
	pod string
	err error
}

// SetRevisions sets the ControllerRevisions of the cluster.
func (s *State) SetRevisions(all []appsv1.ControllerRevision) {
	s.Revisions, s.unreadable = map[string][]*appsv1.ControllerRevision{}, map[string]unreadableRevision{}
	for i := range all {
		r := &all[i]
		pod := r.Labels[apiv1.LabelPodName]
		if _, err := brokerpod.ReadAccepted(r); err != nil {
			s.unreadable[r.Name] = unreadableRevision{pod, err}
		} else {
			s.Revisions[pod] = append(s.Revisions[pod], r)
		}
	}
}

// isUnreadable reports whether a ControllerRevision of this name exists and cannot be read.
func (s *State) isUnreadable(revision string) bool {
	_, found := s.unreadable[revision]
	return found
}

// hadPod reports whether a node has had a pod before, which is the case if it has any ControllerRevision, readable or not.
func (s *State) hadPod(pod string) bool {
	return len(s.revisionsOf(pod)) > 0 ||
		slices.ContainsFunc(slices.Collect(maps.Values(s.unreadable)), func(r unreadableRevision) bool { return r.pod == pod })
}

// unreadableRevisions describes the ControllerRevisions that cannot be read, with the first error; empty if there are none.
func (s *State) unreadableRevisions() string {
	names := slices.Sorted(maps.Keys(s.unreadable))
	if len(names) == 0 {
		return ""
	}
	return words.Named("ControllerRevision", names, words.Few) + " cannot be read (" + s.unreadable[names[0]].err.Error() + "), " +
		"so a pod that goes missing may not be recreated as it was. Sluice keeps what it cannot read: " +
		"run the version of Sluice that wrote it, or delete it with kubectl"
}
