package nodepool

import (
	"fmt"
	"strconv"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// volume is a disk that each node of a pool has: one entry of spec.storage.volumes with JBOD, and otherwise spec.storage
// itself.
type volume struct {
	path *field.Path
	// key identifies the volume within its pool. It is "id N" for a JBOD volume, empty for a JBOD volume without an ID, and
	// "single" for storage that is not JBOD. id is the JBOD volume's ID, and otherwise 0.
	key string
	id  int64
	apiv1.SingleVolume
}

func storagePath() *field.Path { return field.NewPath("spec", "storage") }

// volumesOf returns the disks that each node of a pool has.
func volumesOf(p *apiv1.KafkaNodePool) []volume {
	s := p.Spec.Storage
	switch {
	case s == nil:
		return nil
	case s.Type != apiv1.StorageJBOD && (len(s.Volumes) == 0 || !nodepool.HasUnknownStorage(p)): // an unknown type may use its volumes
		return []volume{{path: storagePath(), key: "single", SingleVolume: s.SingleVolume}}
	}
	var all []volume
	for i, v := range s.Volumes {
		d := volume{path: storagePath().Child("volumes").Index(i), SingleVolume: v}
		if v.ID != nil {
			d.id, d.key = *v.ID, "id "+strconv.FormatInt(*v.ID, 10)
		}
		all = append(all, d)
	}
	return all
}

// volumesByKey indexes volumes by their key. It skips volumes without a key, and keeps the first of several volumes with the
// same key.
func volumesByKey(all []volume) map[string]volume {
	m := make(map[string]volume, len(all))
	for _, v := range all {
		if _, dup := m[v.key]; !dup && v.key != "" {
			m[v.key] = v
		}
	}
	return m
}

func storageType(p *apiv1.KafkaNodePool) string {
	if p.Spec.Storage == nil {
		return ""
	}
	return p.Spec.Storage.Type
}

var storageTypeUnknown = rule.Rule[input]{
	Name:                   "pool-storage-type-unknown",
	Summary:                "The storage type must be `ephemeral`, `persistent-claim` or `jbod`.",
	ChecksPartialManifests: rule.IncludingPatches,
	BlocksPodUpdates:       true,
	AlwaysEnforcedBecause:  "the type cannot be corrected later",
	Check:                  checkStorageTypeUnknown,
}

func checkStorageTypeUnknown(in input) []rule.Finding {
	found := rule.CheckSupported(storagePath().Child("type"), "", storageType(in.pool),
		apiv1.StorageEphemeral, apiv1.StoragePersistentClaim, apiv1.StorageJBOD)
	if storageType(in.pool) != apiv1.StorageJBOD {
		return found
	}
	for _, v := range volumesOf(in.pool) {
		found = append(found, rule.CheckSupported(v.path.Child("type"), v.key, v.Type, apiv1.StorageEphemeral, apiv1.StoragePersistentClaim)...)
	}
	return found
}

var volumeIDMissing = rule.Rule[input]{
	Name:                   "pool-volume-id-missing",
	Summary:                "A JBOD volume needs an ID. If the ID is missing, Strimzi rejects the cluster, whereas Sluice omits the disk.",
	ChecksPartialManifests: rule.ExceptPatches,
	BlocksPodUpdates:       false, // the nodes still run, because Sluice omits a volume without an ID
	Check:                  checkVolumeIDMissing,
}

// checkVolumeIDMissing refuses the first JBOD volume that has no ID. The rule pool-volume-id-duplicate reports any further volumes
// without an ID.
func checkVolumeIDMissing(in input) []rule.Finding {
	for _, v := range volumesOf(in.pool) {
		if v.key == "" {
			return []rule.Finding{{
				Severity: rule.Refuse, Path: v.path.Child("id"),
				Message: "the name of the disk contains its ID: set a number that no other volume has",
			}}
		}
	}
	return nil
}

var volumeIDDuplicate = rule.Rule[input]{
	Name:                   "pool-volume-id-duplicate",
	Summary:                "Two JBOD volumes have the same ID.",
	ChecksPartialManifests: rule.IncludingPatches,
	BlocksPodUpdates:       true,
	AlwaysEnforcedBecause:  "two volumes would share one disk",
	Check:                  checkVolumeIDDuplicate,
}

func checkVolumeIDDuplicate(in input) []rule.Finding {
	var found []rule.Finding
	seen := map[string]bool{}
	for _, v := range volumesOf(in.pool) {
		if seen[v.key] {
			f := rule.Finding{
				Severity: rule.Refuse, Path: v.path.Child("id"), DedupKey: v.key, Value: strconv.FormatInt(v.id, 10),
				Message: "another volume has this ID: give each volume its own",
			}
			if v.ID == nil {
				f.Value = ""
				f.Message = "another volume has no ID either: give each volume its own"
			}
			found = append(found, f)
		}
		seen[v.key] = true
	}
	return found
}

var storageTypeChanged = rule.Rule[input]{
	Name:                  "pool-storage-type-changed",
	Summary:               "The storage type cannot be changed or removed, because the data would not be migrated.",
	Needs:                 rule.NeedsOldObject,
	AlwaysEnforcedBecause: "nodes would start with empty disks",
	Check:                 checkStorageTypeChanged,
}

// checkStorageTypeChanged refuses a new storage type, because the data would stay on the old disks.
func checkStorageTypeChanged(in input) []rule.Finding {
	if in.old == nil {
		return nil
	}
	oldType, newType := storageType(in.old), storageType(in.pool)
	switch {
	case oldType == "" || oldType == newType:
	case in.pool.Spec.Storage == nil:
		return []rule.Finding{{Severity: rule.Refuse, Path: storagePath(), Message: "cannot be removed, because the nodes have their data on it: put it back"}}
	default:
		return []rule.Finding{in.refuseTypeChange(storagePath(), "", oldType, newType)}
	}
	var found []rule.Finding
	oldVolumes := volumesByKey(volumesOf(in.old))
	for _, v := range volumesOf(in.pool) {
		if old, ok := oldVolumes[v.key]; ok && old.Type != v.Type && old.Type != "" {
			found = append(found, in.refuseTypeChange(v.path, v.key, old.Type, v.Type))
		}
	}
	return found
}

// refuseTypeChange returns the refusal of a changed storage type. Removing the type is refused too, because the next update
// could then set any type.
func (in input) refuseTypeChange(storage *field.Path, element, oldType, newType string) rule.Finding {
	f := rule.Finding{Severity: rule.Refuse, Path: storage.Child("type"), DedupKey: element, Value: newType}
	f.Message = fmt.Sprintf("the storage type cannot change from %s to %s, because the data would not move along: "+
		"set it back; %s", oldType, newType, nodepool.AdviceForReplacingDisks(in.old))
	if newType == "" {
		f.Message = "the storage type cannot be removed: set it back to " + oldType
	}
	return f
}
