package podvolumes

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/utils/ptr"
)

// Difference is a desired volume that a pod lacks, or has with other settings. The desired volumes come from templated volumes,
// whose placeholders, such as {nodeId}, are replaced for each node.
type Difference struct {
	// Actual is the pod's volume; nil if the pod has no volume of that name.
	Actual *corev1.Volume
	// Desired is the templated volume, with its placeholders replaced.
	Desired corev1.Volume
}

// Differences lists the desired volumes that the pod lacks or has with other settings, in the order of desired.
func Differences(pod *corev1.Pod, desired []corev1.Volume) []Difference {
	podVolumes := volumesByName(pod.Spec.Volumes)
	var out []Difference
	for _, volume := range desired {
		existing := podVolumes[volume.Name]
		if existing == nil || !isSameVolume(*existing, volume) {
			out = append(out, Difference{Actual: existing, Desired: volume})
		}
	}
	return out
}

// Overridden lists the templated volumes that a pod does not get, because it already has a different volume of the same name.
// owners are the resources that list the pod's templated volumes, such as its Kafka and KafkaNodePool. Overridden fails if one
// of them is missing, or if the list cannot be parsed.
func Overridden(pod *corev1.Pod, id Identity, owners Owners) ([]Difference, error) {
	volumeList, err := owners.VolumeListFor(id)
	if err != nil {
		return nil, err
	}
	var scratchPlan Plan // collects warnings, which are discarded
	var out []Difference
	for _, d := range Differences(pod, scratchPlan.expandValidVolumes(pod, id.Node, volumeList)) {
		if d.Actual != nil {
			out = append(out, d)
		}
	}
	return out, nil
}

func volumesByName(volumes []corev1.Volume) map[string]*corev1.Volume {
	out := make(map[string]*corev1.Volume, len(volumes))
	for i := range volumes {
		out[volumes[i].Name] = &volumes[i]
	}
	return out
}

// isSameVolume reports whether two volumes are the same once the API server has filled
// in its defaults: an absent defaultMode equals 0644.
func isSameVolume(a, b corev1.Volume) bool {
	return equality.Semantic.DeepEqual(withAPIDefaults(a), withAPIDefaults(b))
}

// withAPIDefaults returns a copy of v with the API server's defaults for Secret and ConfigMap volumes
// (SetDefaults_SecretVolumeSource and SetDefaults_ConfigMapVolumeSource in Kubernetes' pkg/apis/core/v1/defaults.go).
func withAPIDefaults(v corev1.Volume) corev1.Volume {
	out := *v.DeepCopy()
	if s := out.Secret; s != nil && s.DefaultMode == nil {
		s.DefaultMode = ptr.To(corev1.SecretVolumeSourceDefaultMode)
	}
	if c := out.ConfigMap; c != nil && c.DefaultMode == nil {
		c.DefaultMode = ptr.To(corev1.ConfigMapVolumeSourceDefaultMode)
	}
	return out
}

// Hash returns a short hash of the volumes. The hash does not depend on their order, or on whether the API server has filled in
// its defaults.
func Hash(volumes []corev1.Volume) (string, error) {
	sorted := make([]corev1.Volume, 0, len(volumes))
	for _, v := range volumes {
		sorted = append(sorted, withAPIDefaults(v))
	}
	slices.SortFunc(sorted, func(a, b corev1.Volume) int { return strings.Compare(a.Name, b.Name) })
	raw, err := json.Marshal(sorted)
	if err != nil {
		return "", fmt.Errorf("hashing templated volumes: %w", err)
	}
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:8]), nil
}
