package v1

import (
	"encoding/json"
	"math"

	utiljson "k8s.io/apimachinery/pkg/util/json"
)

// UnmarshalJSON implements json.Unmarshaler; see unmarshalVolume.
func (v *AdditionalVolume) UnmarshalJSON(data []byte) error {
	type withoutUnmarshaler AdditionalVolume
	return unmarshalVolume(data, (*withoutUnmarshaler)(v))
}

// UnmarshalJSON implements json.Unmarshaler; see unmarshalVolume.
func (v *TemplatedVolume) UnmarshalJSON(data []byte) error {
	type withoutUnmarshaler TemplatedVolume
	return unmarshalVolume(data, (*withoutUnmarshaler)(v))
}

// unmarshalVolume decodes a volume, even if one of its file modes (defaultMode, or the mode of an item) does not fit into an
// int32. Sluice's and Strimzi's CRDs allow any integer there. If one such resource could not be decoded, listing its kind would
// fail, which would stop the operator for all clusters.
//
// Such a mode is replaced by the largest int32, so it stays invalid: Kubernetes allows at most 0777 (validateVolumeSource in
// its pkg/apis/core/validation).
func unmarshalVolume(data []byte, volume any) error {
	err := utiljson.Unmarshal(data, volume)
	if err == nil {
		return nil
	}
	var fields map[string]any
	if utiljson.Unmarshal(data, &fields) != nil || !replaceOverflowingModes(fields) {
		return err
	}
	repairedJSON, marshalErr := json.Marshal(fields)
	if marshalErr != nil {
		return err
	}
	return utiljson.Unmarshal(repairedJSON, volume)
}

// replaceOverflowingModes replaces each file mode of a volume that does not fit into an int32 with the largest int32. It
// reports whether it replaced any mode.
func replaceOverflowingModes(volume map[string]any) bool {
	changed := false
	for _, source := range []string{"secret", "configMap"} {
		s, ok := volume[source].(map[string]any)
		if !ok {
			continue
		}
		changed = replaceOverflowingMode(s, "defaultMode") || changed
		items, _ := s["items"].([]any)
		for _, i := range items {
			if item, ok := i.(map[string]any); ok {
				changed = replaceOverflowingMode(item, "mode") || changed
			}
		}
	}
	return changed
}

func replaceOverflowingMode(fields map[string]any, name string) bool {
	mode, ok := fields[name].(int64)
	if !ok || mode >= math.MinInt32 && mode <= math.MaxInt32 {
		return false
	}
	fields[name] = int64(math.MaxInt32)
	return true
}
