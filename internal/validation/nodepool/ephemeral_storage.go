package nodepool

import (
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var storageEphemeral = rule.Rule[input]{
	Name: "pool-storage-ephemeral",
	Summary: "`ephemeral` storage is deleted with its pod, so a node loses its data whenever the pod is replaced. Only new node pools get this " +
		"warning.",
	Check: checkStorageEphemeral,
}

// checkStorageEphemeral warns about ephemeral storage. It returns a single finding for all disks, so that adding another
// ephemeral disk to the pool causes no new warning.
func checkStorageEphemeral(in input) []rule.Finding {
	all := volumesOf(in.pool)
	i := slices.IndexFunc(all, func(v volume) bool { return v.Type == apiv1.StorageEphemeral })
	if i < 0 {
		return nil
	}
	return []rule.Finding{{
		Path: all[i].path.Child("type"), Value: apiv1.StorageEphemeral,
		Message: "these disks are deleted with their pods, at every restart, and all topics can be lost: use type: persistent-claim, except for tests",
	}}
}
