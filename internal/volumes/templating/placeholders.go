package templating

import (
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Expand turns a templated volume into the volume of one node. It replaces placeholders in the names of Secrets, ConfigMaps
// and PVCs, and in the keys and paths of items. Everything else, including the volume's own name, is copied. The result
// shares no memory with v. If v has no source that can be templated, the result has only a name.
func Expand(v apiv1.TemplatedVolume, n Node) corev1.Volume {
	out := corev1.Volume{Name: v.Name}
	if v.Secret != nil {
		out.Secret = v.Secret.DeepCopy()
		out.Secret.SecretName = Replace(out.Secret.SecretName, n)
		expandItems(out.Secret.Items, n)
	}
	if v.ConfigMap != nil {
		out.ConfigMap = v.ConfigMap.DeepCopy()
		out.ConfigMap.Name = Replace(out.ConfigMap.Name, n)
		expandItems(out.ConfigMap.Items, n)
	}
	if v.PersistentVolumeClaim != nil {
		out.PersistentVolumeClaim = v.PersistentVolumeClaim.DeepCopy()
		out.PersistentVolumeClaim.ClaimName = Replace(out.PersistentVolumeClaim.ClaimName, n)
	}
	return out
}

func expandItems(items []corev1.KeyToPath, n Node) {
	for i := range items {
		items[i].Key = Replace(items[i].Key, n)
		items[i].Path = Replace(items[i].Path, n)
	}
}

// Node has the values that replace the placeholders.
type Node struct {
	// ID is the Kafka node ID, or the ordinal of a Connect or MirrorMaker 2
	// worker.
	ID int64
	// PodName is the name of the node's pod.
	PodName string
}

// Placeholders that are replaced in a templated volume.
const (
	// PlaceholderNodeID stands for the node's numeric ID.
	PlaceholderNodeID = "{nodeId}"
	// PlaceholderNodePodName stands for the name of the node's pod.
	PlaceholderNodePodName = "{nodePodName}"
)

// Replace replaces {nodeId} and {nodePodName} in s, and keeps all other text. It makes a single pass, so that inserted text is
// never searched for placeholders again.
func Replace(s string, n Node) string {
	if !strings.Contains(s, "{") {
		return s
	}
	var out strings.Builder
	for {
		open := strings.IndexByte(s, '{')
		if open < 0 {
			out.WriteString(s)
			return out.String()
		}
		out.WriteString(s[:open])
		s = s[open:]
		switch {
		case strings.HasPrefix(s, PlaceholderNodeID):
			out.WriteString(strconv.FormatInt(n.ID, 10))
			s = s[len(PlaceholderNodeID):]
		case strings.HasPrefix(s, PlaceholderNodePodName):
			out.WriteString(n.PodName)
			s = s[len(PlaceholderNodePodName):]
		default:
			out.WriteByte('{')
			s = s[1:]
		}
	}
}

// Placeholders finds all text in braces in s, and returns it with the braces, in order of appearance:
//   - known has the occurrences of {nodeId} and {nodePodName}.
//   - unknown has everything else, such as {nodeID} or {}.
//   - unclosed reports an opening brace that is not closed before the next opening brace or the end of s.
//
// A closing brace without an opening brace is ordinary text, and is not reported.
func Placeholders(s string) (known, unknown []string, unclosed bool) {
	for {
		open := strings.IndexByte(s, '{')
		if open < 0 {
			return known, unknown, unclosed
		}
		s = s[open:]
		end := strings.IndexAny(s[1:], "{}") + 1
		if end == 0 {
			return known, unknown, true
		}
		if s[end] == '{' {
			unclosed = true
			s = s[end:]
			continue
		}
		switch p := s[:end+1]; p {
		case PlaceholderNodeID, PlaceholderNodePodName:
			known = append(known, p)
		default:
			unknown = append(unknown, p)
		}
		s = s[end+1:]
	}
}

// HasPlaceholder reports whether s has a placeholder that Replace replaces.
func HasPlaceholder(s string) bool {
	return strings.Contains(s, PlaceholderNodeID) || strings.Contains(s, PlaceholderNodePodName)
}
