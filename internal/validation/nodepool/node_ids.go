package nodepool

import (
	"fmt"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

var nodeIDsUnreadable = rule.Rule[input]{
	Name:                   "pool-node-ids-unreadable",
	Summary:                "`strimzi.io/next-node-ids` and `strimzi.io/remove-node-ids` must be lists of node IDs and ranges.",
	ChecksPartialManifests: rule.IncludingPatches,
	BlocksPodUpdates:       true,
	AlwaysEnforcedBecause:  "a scale-down would remove the wrong brokers",
	Check:                  checkNodeIDsUnreadable,
}

func checkNodeIDsUnreadable(in input) []rule.Finding {
	var found []rule.Finding
	for _, key := range []string{apiv1.AnnotationNextNodeIDs, apiv1.AnnotationRemoveNodeIDs} {
		text := in.pool.Annotations[key]
		if _, err := nodepool.ParseIDs(text); err != nil {
			found = append(found, rule.Finding{
				Severity: rule.Refuse, Path: rule.AnnotationPath(key), DedupKey: key, Value: text,
				Message: err.Error() + "; list IDs and ranges, as in [0, 1, 10-20]",
			})
		}
	}
	return found
}

var removeNodeIDsLeftOver = rule.Rule[input]{
	Name:    "pool-remove-node-ids-used",
	Summary: "`strimzi.io/remove-node-ids` is still set after an earlier scale-down, and its IDs match brokers that the next scale-down would remove.",
	Needs:   rule.NeedsLiveClusterState,
	Check:   checkRemoveNodeIDsLeftOver,
}

// checkRemoveNodeIDsLeftOver warns if an update scales a pool down without changing the annotation strimzi.io/remove-node-ids, and
// that annotation selects brokers to remove. It may be left over from an earlier scale-down.
func checkRemoveNodeIDsLeftOver(in input) []rule.Finding {
	text := in.pool.Annotations[apiv1.AnnotationRemoveNodeIDs]
	annotatedIDs, err := nodepool.ParseIDs(text)
	if err != nil || !in.scalesDown() || in.old.Annotations[apiv1.AnnotationRemoveNodeIDs] != text {
		return nil
	}
	_, assignments := in.assignNodeIDs()
	selectedIDs := slices.DeleteFunc(slices.Clone(assignments[in.pool.Name].Removed),
		func(id int32) bool { return !annotatedIDs.Contains(id) })
	if len(selectedIDs) == 0 {
		return nil
	}
	return []rule.Finding{{
		Path: rule.AnnotationPath(apiv1.AnnotationRemoveNodeIDs), Value: words.Brokers(selectedIDs, words.DefaultListLimit),
		Message: fmt.Sprintf("still set, and selects %s. Remove it after the scale-down: %s",
			words.Brokers(selectedIDs, words.DefaultListLimit),
			words.Kubectl("annotate", "kafkanodepool", []string{in.pool.Name}, in.pool.Namespace, apiv1.AnnotationRemoveNodeIDs+"-")),
	}}
}
