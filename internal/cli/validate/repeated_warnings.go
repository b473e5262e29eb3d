package validate

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/words"
)

// ruleEphemeral is the rule that warns about a node pool with ephemeral storage. Tests and examples use such storage on purpose,
// so this rule can cause most of a repository's warnings.
const ruleEphemeral = "pool-storage-ephemeral"

// withoutRepetitions merges all warnings of ruleEphemeral into the first one, to keep the text output short.
func withoutRepetitions(messages []Message) []Message {
	repeats := func(m Message) bool { return m.Rule == ruleEphemeral && m.Severity == Warning }
	first := slices.IndexFunc(messages, repeats)
	if first < 0 {
		return messages
	}
	kept := slices.Clone(messages[:first+1])
	var others []string
	for _, m := range messages[first+1:] {
		switch {
		case !repeats(m):
			kept = append(kept, m)
		case m.File == "": // a stored object
			others = append(others, m.Namespace+"/"+m.Name)
		default:
			others = append(others, m.place())
		}
	}
	if len(others) == 0 {
		return messages
	}
	where := words.List(others, words.Few)
	if len(others) > words.Few {
		where += "; -o json lists all"
	}
	kept[first].addClause(fmt.Sprintf("this also applies to %s (%s)", words.Count(len(others), "other pool"), where))
	return kept
}
