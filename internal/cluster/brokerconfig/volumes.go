package brokerconfig

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// dataPath is where a node's disks are mounted, as in Strimzi's pods.
const dataPath = "/var/lib/kafka/"

// metadataShared is the value of kraftMetadata that marks the JBOD volume on which the metadata log is stored along with the
// partitions.
const metadataShared = "shared"

const metadataLogDir = "metadata.log.dir"

// Volume is one disk of a node.
type Volume struct {
	// ID of a JBOD volume; 0 for the single volume of a node.
	ID int64
	// Name of the volume in the pod: data, or data-<ID> for JBOD.
	Name string
	// ClaimName is the name of the PVC, <Name>-<pod>. It is empty for an ephemeral volume.
	ClaimName string
	// MountPath is where the volume is mounted in the node's container.
	MountPath string
	// LogDir is Kafka's log directory on the volume, below MountPath. The path is absolute, because Kafka accepts but
	// ignores a cordon on a relative path (KAFKA-20901).
	LogDir string
	// Type is ephemeral or persistent-claim.
	Type string
	// Size is the size of the PVC, as a Kubernetes quantity.
	Size string
	// Class is the StorageClass of the PVC, or empty for the default class.
	Class string
	// DeleteClaim reports whether the PVC is deleted with its node.
	DeleteClaim bool
	// Metadata reports whether this volume holds the node's metadata log. Exactly one volume does.
	Metadata bool
	// Shared is true if the volume has kraftMetadata: shared in the spec, which asks for the metadata log to be on this
	// volume. An existing node keeps its log where it is, so Shared and Metadata may differ.
	Shared bool
}

// Volumes returns the disks of a node, with JBOD volumes sorted by ID, or nil if the pool has no storage. A JBOD volume
// without an ID is left out, because the ID is what gives a volume its own name and path. The admission webhook rejects such
// a volume.
//
// The metadata log of an existing node stays on its volume, because Kafka does not start if it finds a metadata log outside
// metadata.log.dir (KafkaRaftServer.initializeLogDirs). A new node puts its metadata log on the first volume that has
// kraftMetadata: shared, or else on the first volume.
func Volumes(pool *apiv1.KafkaNodePool, node nodepool.Node) []Volume {
	s := pool.Spec.Storage
	switch {
	case s == nil:
		return nil
	case s.Type != apiv1.StorageJBOD:
		v := volumeOf("data", s.SingleVolume, node)
		v.Metadata = true
		return []Volume{v}
	}
	declared := slices.DeleteFunc(slices.Clone(s.Volumes), func(v apiv1.SingleVolume) bool { return v.ID == nil })
	slices.SortStableFunc(declared, func(a, b apiv1.SingleVolume) int { return cmp.Compare(*a.ID, *b.ID) })
	declared = slices.CompactFunc(declared, func(a, b apiv1.SingleVolume) bool { return *a.ID == *b.ID })
	metadataIndex := slices.IndexFunc(declared, func(v apiv1.SingleVolume) bool { return jbodVolumeName(*v.ID) == node.MetadataVolume })
	if metadataIndex < 0 {
		metadataIndex = max(slices.IndexFunc(declared, hasSharedMetadata), 0)
	}
	volumes := make([]Volume, len(declared))
	for i, d := range declared {
		volumes[i] = volumeOf(jbodVolumeName(*d.ID), d, node)
		volumes[i].ID, volumes[i].Metadata, volumes[i].Shared = *d.ID, i == metadataIndex, hasSharedMetadata(d)
	}
	return volumes
}

func hasSharedMetadata(v apiv1.SingleVolume) bool { return v.KraftMetadata == metadataShared }

// MetadataVolume returns the name of the volume that metadata.log.dir points to in a node's configs, or an empty string if
// that config is not set.
func MetadataVolume(configs map[string]string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(configs[metadataLogDir], dataPath), "/")
	return name
}

func jbodVolumeName(id int64) string { return fmt.Sprintf("data-%d", id) }

func logDir(volume string, node int32) string {
	return fmt.Sprintf("%s%s/kafka-log%d", dataPath, volume, node)
}

// LogDirOf is Kafka's log directory on a JBOD volume of a node.
func LogDirOf(volume int64, node int32) string { return logDir(jbodVolumeName(volume), node) }

// VolumeOfLogDir returns the ID of the volume that a node's log directory is on. For example,
// /var/lib/kafka/data-1/kafka-log3 of node 3 is on volume 1. The single volume of a node without JBOD has the ID 0. Strimzi
// uses the same paths.
func VolumeOfLogDir(path string, node int32) (volume int64, found bool) {
	path = strings.TrimSuffix(path, "/")
	name, _, _ := strings.Cut(strings.TrimPrefix(path, dataPath), "/")
	volume, _ = strconv.ParseInt(strings.TrimPrefix(name, "data-"), 10, 64)
	return volume, volume >= 0 && (path == LogDirOf(volume, node) || path == logDir("data", node))
}

// LogDirAt returns Kafka's log directory on the volume that is mounted at mountPath, or an empty string if that is not a
// data volume.
func LogDirAt(mountPath string, node int32) string {
	name, isDisk := strings.CutPrefix(mountPath, dataPath)
	if !isDisk {
		return ""
	}
	return logDir(name, node)
}

func volumeOf(name string, declared apiv1.SingleVolume, node nodepool.Node) Volume {
	v := Volume{
		Name: name, MountPath: dataPath + name, LogDir: logDir(name, node.ID), Type: declared.Type,
	}
	if declared.Type == apiv1.StoragePersistentClaim {
		v.ClaimName = name + "-" + node.Pod
		v.Size, v.Class, v.DeleteClaim = declared.Size, declared.Class, declared.DeleteClaim
	}
	return v
}

// logDirConfigs returns the configs log.dirs and metadata.log.dir of a node.
func logDirConfigs(in Input) map[string]string {
	configs := map[string]string{}
	var dirs []string
	for _, v := range Volumes(in.Pool, in.Node) {
		dirs = append(dirs, v.LogDir)
		if v.Metadata {
			configs[metadataLogDir] = v.LogDir
		}
	}
	if len(dirs) > 0 {
		configs["log.dirs"] = strings.Join(dirs, ",")
	}
	return configs
}
