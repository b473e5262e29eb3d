package brokerconfig

import (
	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// fromSynonym returns the value of a broker config that is not set and has no default of its own, such as log.retention.ms.
// The value comes from the first synonym that is set in the file, such as log.retention.hours. Looking at the file alone is
// enough, because none of these synonyms can be set dynamically.
func (f File) fromSynonym(name string) (string, bool) {
	option, ok := configdef.TopicOfSynonym(name)
	if !ok || option.Synonyms[0].Name != name || len(option.Synonyms) == 1 {
		return "", false
	}
	for _, s := range option.Synonyms[1:] {
		if value, set := f.Options[s.Name]; set {
			return s.Convert(value), true
		}
	}
	return ptr.Deref(option.Default, ""), option.Default != nil
}
