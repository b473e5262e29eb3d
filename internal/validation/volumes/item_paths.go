package volumes

import (
	"fmt"
	"path"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
)

var templatedVolumeItemsCollide = rule.Rule[podTemplate]{
	Name:                   "templated-volume-items-collide",
	Summary:                "Two items of a volume have the same path.",
	ChecksPartialManifests: rule.IncludingPatches,
	BlocksPodUpdates:       true,
	Check:                  checkTemplatedVolumeItemsCollide,
}

func checkTemplatedVolumeItemsCollide(p podTemplate) []rule.Finding {
	// Collect the item paths of all templated volumes. Their total length limits for how many nodes the placeholders are
	// replaced.
	var paths []volumeString
	for _, t := range p.volumeStrings {
		if t.kind == kindItemPath {
			paths = append(paths, t)
		}
	}
	if len(paths) < 2 {
		return nil
	}
	nodes := limitNodesToCheck(p.nodes, paths)
	var found []rule.Finding
	for i, v := range p.templated {
		if v.Secret != nil && len(v.Secret.Items) > 1 {
			found = append(found, checkItemPathCollisions(p.templatedListPath.Index(i).Child("secret", "items"),
				v.Name, v.Secret.Items, nodes)...)
		}
		if v.ConfigMap != nil && len(v.ConfigMap.Items) > 1 {
			found = append(found, checkItemPathCollisions(p.templatedListPath.Index(i).Child("configMap", "items"),
				v.Name, v.ConfigMap.Items, nodes)...)
		}
	}
	return found
}

// checkItemPathCollisions refuses each item of a Secret or ConfigMap volume whose path equals that of an earlier item after
// placeholders such as {nodeId} are replaced. An item is reported only once, for the first node on which the paths collide.
func checkItemPathCollisions(itemsPath *field.Path, volume string, items []corev1.KeyToPath, nodes []templating.Node) []rule.Finding {
	var found []rule.Finding
	reported := map[int]bool{}
	for _, n := range nodes {
		firstIndexByPath := make(map[string]int, len(items))
		for i, item := range items {
			file := path.Clean(templating.Replace(item.Path, n))
			j, dup := firstIndexByPath[file]
			if !dup {
				firstIndexByPath[file] = i
				continue
			}
			if item.Path == "" || reported[i] {
				continue
			}
			reported[i] = true
			found = append(found, rule.Finding{
				// DedupKey names the volume and not the item. An update is refused only for new findings, and swapping the two
				// items must not make an existing finding look new.
				Severity: rule.Refuse, Path: itemsPath.Index(i).Child("path"), DedupKey: volume, Value: file,
				Message: fmt.Sprintf("for node %d, items[%d] has this path too: give each item its own", n.ID, j),
			})
		}
	}
	return found
}

var pathFaultMessages = map[templating.PathFault]string{
	templating.PathEmpty:          "an item needs a path: set the file's name in the volume",
	templating.PathAbsolute:       "a path in a volume must be relative: remove the leading /",
	templating.PathStartsWithDots: `a path in a volume must not start with "..": name a file inside the volume`,
	templating.PathHasParent:      `a path in a volume must not have the segment "..": name a file inside the volume`,
}
