package component

import (
	"strings"

	"k8s.io/apimachinery/pkg/api/validate/content"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
)

// CheckVolumes checks the names of the volumes in a pod template, and the mounts in the templates of its containers.
// strimziVolumes are the names of the volumes that Strimzi adds itself. CheckVolumes is for pods with plain volumes only;
// internal/validation/volumes checks the pods that can have a different volume on each node (templatedVolumes).
func CheckVolumes(pod untyped.Value, strimziVolumes []string, containers ...untyped.Value) []rule.Finding {
	var found []rule.Finding
	names := map[string]bool{}
	for _, name := range strimziVolumes {
		names[name] = true
	}
	// ItemsIdentifiedBy returns all items of a list. Its argument is the field that tells the items apart when findings are
	// matched with those of the old object. Volumes need no such field (""), because their findings already have the name as
	// their value.
	for _, volume := range pod.Get("volumes").ItemsIdentifiedBy("") {
		name := volume.Get("name")
		switch text := name.Text(); {
		case len(text) < 2 || len(content.IsDNS1123Label(text)) > 0:
			found = append(found, name.Refuse("must be 2 to 63 lowercase letters, digits and '-', and begin and end with a letter or digit"))
		case names[text]:
			found = append(found, name.Refuse("the pod has a volume with this name already: use another one"))
		}
		names[name.Text()] = true
	}
	for _, container := range containers {
		found = append(found, checkMounts(container, names)...)
	}
	return found
}

func checkMounts(container untyped.Value, volumes map[string]bool) []rule.Finding {
	var found []rule.Finding
	paths := map[string]bool{}
	for _, mount := range container.Get("volumeMounts").ItemsIdentifiedBy("name") {
		mountPath := mount.Get("mountPath")
		switch {
		case !strings.HasPrefix(mountPath.Text(), "/mnt"):
			found = append(found, mountPath.Refuse("Strimzi rejects a mount outside of /mnt: use a path below it"))
		case paths[mountPath.Text()]:
			found = append(found, mountPath.Refuse("another mount of this container has this path: use another one"))
		}
		paths[mountPath.Text()] = true
		// This is only a warning, because the mount may refer to a volume that is not in strimziVolumes. Depending on the spec,
		// Strimzi adds more volumes, such as those for TLS certificates.
		if name := mount.Get("name"); !volumes[name.Text()] {
			found = append(found, name.Warn("the template of the pod has no volume with this name: add it, or correct the name"))
		}
	}
	return found
}
