package v1

import (
	"encoding/json"
	"math"

	utiljson "k8s.io/apimachinery/pkg/util/json"
)

// UnmarshalJSON implements json.Unmarshaler; see unmarshalVolume.
func (v *AdditionalVolume) UnmarshalJSON(data []byte) error {
	type plain AdditionalVolume
	return unmarshalVolume(data, (*plain)(v))
}

// UnmarshalJSON implements json.Unmarshaler; see unmarshalVolume.
func (v *TemplatedVolume) UnmarshalJSON(data []byte) error {
	type plain TemplatedVolume
	return unmarshalVolume(data, (*plain)(v))
}

// unmarshalVolume decodes a volume, even if one of its file modes does not fit into an int32. Sluice's and Strimzi's CRDs
// allow any number there. If one such resource could not be decoded, listing its kind would fail, which would stop the
// operator for all clusters. The mode is replaced by the largest int32, so it stays invalid: Kubernetes allows at most 0777
// (validateVolumeSource in its pkg/apis/core/validation).
func unmarshalVolume(data []byte, volume any) error {
	err := utiljson.Unmarshal(data, volume)
	if err == nil {
		return nil
	}
	var fields map[string]any
	if utiljson.Unmarshal(data, &fields) != nil || !fitModes(fields) {
		return err
	}
	fitting, marshalErr := json.Marshal(fields)
	if marshalErr != nil {
		return err
	}
	return utiljson.Unmarshal(fitting, volume)
}

// fitModes replaces the file modes of a volume that do not fit into an int32, and reports whether it replaced any.
func fitModes(volume map[string]any) bool {
	changed := false
	for _, source := range []string{"secret", "configMap"} {
		s, ok := volume[source].(map[string]any)
		if !ok {
			continue
		}
		changed = fitMode(s, "defaultMode") || changed
		items, _ := s["items"].([]any)
		for _, i := range items {
			if item, ok := i.(map[string]any); ok {
				changed = fitMode(item, "mode") || changed
			}
		}
	}
	return changed
}

func fitMode(fields map[string]any, name string) bool {
	mode, ok := fields[name].(int64)
	if !ok || mode >= math.MinInt32 && mode <= math.MaxInt32 {
		return false
	}
	fields[name] = int64(math.MaxInt32)
	return true
}
