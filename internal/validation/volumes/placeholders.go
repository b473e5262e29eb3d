package volumes

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
	"github.com/sluice-kafka/sluice/internal/words"
)

// stringKind is what a string in a volume's source stands for.
type stringKind int

const (
	kindObjectName stringKind = iota // the name of a Secret, ConfigMap or PVC
	kindItemKey                      // a key in a Secret or ConfigMap
	kindItemPath                     // the path of a file in the volume
)

// volumeString is a string in a volume's source that may contain the placeholders {nodeId} and {nodePodName}: the name of a
// Secret, ConfigMap or PVC, or the key or path of an item. fieldLocation says where the string is in the resource.
type volumeString struct {
	fieldLocation
	volume string
	text   string
	kind   stringKind
}

// appendVolumeStrings appends the names, keys and paths of a volume in which placeholders are replaced.
func appendVolumeStrings(texts []volumeString, at fieldLocation, volume string, secret *corev1.SecretVolumeSource,
	configMap *corev1.ConfigMapVolumeSource, pvc *corev1.PersistentVolumeClaimVolumeSource,
) []volumeString {
	if secret != nil {
		texts = appendStringsOfSource(texts, at, volume, "secret", "secretName", secret.SecretName, secret.Items)
	}
	if configMap != nil {
		texts = appendStringsOfSource(texts, at, volume, "configMap", "name", configMap.Name, configMap.Items)
	}
	if pvc != nil {
		texts = appendStringsOfSource(texts, at, volume, "persistentVolumeClaim", "claimName", pvc.ClaimName, nil)
	}
	return texts
}

func appendStringsOfSource(texts []volumeString, at fieldLocation, volume, source, nameField, name string,
	items []corev1.KeyToPath,
) []volumeString {
	at.source, at.field = source, nameField
	texts = append(texts, volumeString{fieldLocation: at, volume: volume, text: name, kind: kindObjectName})
	for i, item := range items {
		at.inItem, at.itemIndex, at.field = true, i, "key"
		texts = append(texts, volumeString{fieldLocation: at, volume: volume, text: item.Key, kind: kindItemKey})
		at.field = "path"
		texts = append(texts, volumeString{fieldLocation: at, volume: volume, text: item.Path, kind: kindItemPath})
	}
	return texts
}

// volumeStringsOf returns the names, keys and paths of all templated volumes in list.
func volumeStringsOf(list []apiv1.TemplatedVolume, listPath *field.Path) []volumeString {
	texts := make([]volumeString, 0, len(list))
	for i := range list {
		v := &list[i]
		texts = appendVolumeStrings(texts, fieldLocation{listPath: listPath, index: i},
			v.Name, v.Secret, v.ConfigMap, v.PersistentVolumeClaim)
	}
	return texts
}

// describeInvalidBraces describes what is wrong with the braces in s. It returns an empty string if they are valid.
func describeInvalidBraces(s string) string {
	if strings.Count(s, "{") == strings.Count(s, templating.PlaceholderNodeID)+strings.Count(s, templating.PlaceholderNodePodName) {
		return ""
	}
	_, unknown, unclosed := templating.Placeholders(s)
	switch {
	case len(unknown) > 0:
		return fmt.Sprintf("%s is not a placeholder", words.CutMiddle(unknown[0], 60))
	case unclosed:
		return "a brace is not closed"
	}
	return ""
}

const placeholderAdvice = "use " + templating.PlaceholderNodeID + " or " + templating.PlaceholderNodePodName

var templatedVolumePlaceholder = rule.Rule[podTemplate]{
	Name:                   "templated-volume-placeholder",
	Summary:                "The only valid placeholders are `{nodeId}` and `{nodePodName}`. Other braces in an item's path only cause a warning.",
	ChecksPartialManifests: rule.IncludingPatches,
	BlocksPodUpdates:       true,
	Check:                  checkTemplatedVolumePlaceholder,
}

func checkTemplatedVolumePlaceholder(p podTemplate) []rule.Finding {
	var found []rule.Finding
	for _, t := range p.volumeStrings {
		why := describeInvalidBraces(t.text)
		if why == "" {
			continue
		}
		f := rule.Finding{Severity: rule.Refuse, Path: t.path(), DedupKey: t.volume, Value: t.text,
			Message: why + ", and braces are not allowed here: " + placeholderAdvice}
		if t.kind == kindItemPath {
			f.Severity = rule.Warn
			f.Message = why + ": " + placeholderAdvice + " if you meant a placeholder"
		}
		found = append(found, f)
	}
	return found
}

var placeholderInPlainVolume = rule.Rule[podTemplate]{
	Name:                   "volume-placeholder-literal",
	Summary:                "Placeholders are replaced only in `templatedVolumes`, not in `volumes`.",
	ChecksPartialManifests: rule.IncludingPatches,
	Check:                  checkPlaceholderInPlainVolume,
}

// checkPlaceholderInPlainVolume reports placeholders in template.pod.volumes, where they are never replaced. It only warns,
// because an existing volume may work with literal braces, and must keep working.
func checkPlaceholderInPlainVolume(p podTemplate) []rule.Finding {
	var found []rule.Finding
	base := p.templatePath.Child("pod", "volumes")
	for i, v := range p.plainVolumes() {
		at := fieldLocation{listPath: base, index: i}
		texts := appendVolumeStrings(nil, at, v.Name, v.Secret, v.ConfigMap, v.PersistentVolumeClaim)
		addPlaceholdersInJSON := func(name string, j *apiextensionsv1.JSON) {
			// These sources are raw JSON, which is full of braces, so only the two exact placeholders are searched for.
			if j == nil {
				return
			}
			for _, known := range []string{templating.PlaceholderNodeID, templating.PlaceholderNodePodName} {
				if strings.Contains(string(j.Raw), known) {
					at.field = name
					texts = append(texts, volumeString{fieldLocation: at, volume: v.Name, text: known})
				}
			}
		}
		addPlaceholdersInJSON("emptyDir", v.EmptyDir)
		addPlaceholdersInJSON("csi", v.CSI)
		addPlaceholdersInJSON("image", v.Image)
		for _, t := range texts {
			if why := describeUnreplacedPlaceholder(t.text); why != "" {
				found = append(found, rule.Finding{Path: t.path(), DedupKey: v.Name, Value: t.text, Message: why + ": " +
					"a volume that differs from node to node belongs in template.pod.templatedVolumes"})
			}
		}
	}
	return found
}

// describeUnreplacedPlaceholder describes a placeholder or a stray brace in a text in which placeholders are not replaced. It
// returns an empty string if there is none.
func describeUnreplacedPlaceholder(s string) string {
	if !strings.Contains(s, "{") {
		return ""
	}
	if known, _, _ := templating.Placeholders(s); len(known) > 0 {
		return known[0] + " is not replaced"
	}
	return describeInvalidBraces(s)
}
