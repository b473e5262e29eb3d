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

// metadataShared is the value of kraftMetadata that puts the metadata log on a
// volume of a broker, beside its data.
const metadataShared = "shared"

const metadataLogDir = "metadata.log.dir"

// Volume is one disk of a node.
type Volume struct {
	// ID of a JBOD volume; 0 for the single volume of a node.
	ID int64
	// Name of the volume in the pod: data, or data-<ID> for JBOD.
	Name string
	// ClaimName is that of the PersistentVolumeClaim, <Name>-<pod>; empty for an
	// ephemeral volume.
	ClaimName string
	// MountPath is where the volume is mounted in the node's container.
	MountPath string
	// LogDir is Kafka's log directory on it, below MountPath. It is absolute: in a
	// relative one Kafka accepts a cordon and ignores it (KAFKA-20901).
	LogDir string
	// Type is ephemeral or persistent-claim.
	Type string
	// Size of a persistent claim, as a Kubernetes quantity.
	Size string
	// Class is the storage class of a persistent claim; empty for the default one.
	Class string
	// DeleteClaim reports whether the claim is deleted with its node.
	DeleteClaim bool
	// Metadata reports whether the node's metadata log is on this volume: it is on
	// exactly one.
	Metadata bool
	// Shared reports that kraftMetadata names this volume.
	Shared bool
}

// Volumes returns the disks of a node, those of JBOD by ascending ID; none if the pool has no
// storage. A JBOD volume without an ID, which admission refuses, is left out: its data could not
// be distinguished from another's.
//
// The metadata log stays on its volume: Kafka does not start if it finds one outside of
// metadata.log.dir (KafkaRaftServer.initializeLogDirs). For a new node it is on the volume with the
// lowest ID that has kraftMetadata: shared, else on the one with the lowest ID.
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
	metadata := slices.IndexFunc(declared, func(v apiv1.SingleVolume) bool { return jbodName(*v.ID) == node.MetadataVolume })
	if metadata < 0 {
		metadata = max(slices.IndexFunc(declared, shared), 0)
	}
	volumes := make([]Volume, len(declared))
	for i, d := range declared {
		volumes[i] = volumeOf(jbodName(*d.ID), d, node)
		volumes[i].ID, volumes[i].Metadata, volumes[i].Shared = *d.ID, i == metadata, shared(d)
	}
	return volumes
}

func shared(v apiv1.SingleVolume) bool { return v.KraftMetadata == metadataShared }

// MetadataVolume returns the name of the volume that has the metadata log of a node with these
// options; empty if they do not name it.
func MetadataVolume(options map[string]string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(options[metadataLogDir], dataPath), "/")
	return name
}

func jbodName(id int64) string { return fmt.Sprintf("data-%d", id) }

func logDir(volume string, node int32) string {
	return fmt.Sprintf("%s%s/kafka-log%d", dataPath, volume, node)
}

// LogDirOf is Kafka's log directory on a JBOD volume of a node.
func LogDirOf(volume int64, node int32) string { return logDir(jbodName(volume), node) }

// VolumeOfLogDir returns the ID of the volume that has a log directory of a node. Strimzi uses the same paths.
func VolumeOfLogDir(path string, node int32) (volume int64, found bool) {
	path = strings.TrimSuffix(path, "/")
	name, _, _ := strings.Cut(strings.TrimPrefix(path, dataPath), "/")
	volume, _ = strconv.ParseInt(strings.TrimPrefix(name, "data-"), 10, 64)
	return volume, volume >= 0 && (path == LogDirOf(volume, node) || path == logDir("data", node))
}

// LogDirAt is Kafka's log directory on the disk that is mounted at a path; empty if there is none.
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

func logDirs(in Input) map[string]string {
	options := map[string]string{}
	var dirs []string
	for _, v := range Volumes(in.Pool, in.Node) {
		dirs = append(dirs, v.LogDir)
		if v.Metadata {
			options[metadataLogDir] = v.LogDir
		}
	}
	if len(dirs) > 0 {
		options["log.dirs"] = strings.Join(dirs, ",")
	}
	return options
}
