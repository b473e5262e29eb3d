package validate

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/words"
)

// ruleEphemeral is the rule that warns about a node pool with ephemeral storage. Tests and examples use such storage on purpose,
// so this rule can cause most of a repository's warnings.
const ruleEphemeral = "pool-storage-ephemeral"

// mergeEphemeralStorageWarnings merges all warnings of ruleEphemeral into the first one, to keep the text output short.
func mergeEphemeralStorageWarnings(messages []Message) []Message {
	isEphemeralWarning := func(m Message) bool { return m.Rule == ruleEphemeral && m.Severity == Warning }
	first := slices.IndexFunc(messages, isEphemeralWarning)
	if first < 0 {
		return messages
	}
	kept := slices.Clone(messages[:first+1])
	var otherLocations []string
	for _, m := range messages[first+1:] {
		switch {
		case !isEphemeralWarning(m):
			kept = append(kept, m)
		case m.File == "": // a stored object
			otherLocations = append(otherLocations, m.Namespace+"/"+m.Name)
		default:
			otherLocations = append(otherLocations, m.location())
		}
	}
	if len(otherLocations) == 0 {
		return messages
	}
	where := words.List(otherLocations, words.DefaultListLimit)
	if len(otherLocations) > words.DefaultListLimit {
		where += "; -o json lists all"
	}
	kept[first].addClause(fmt.Sprintf("this also applies to %s (%s)", words.Count(len(otherLocations), "other pool"), where))
	return kept
}
