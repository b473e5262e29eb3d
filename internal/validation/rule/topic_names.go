package rule

import (
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/words"
)

// NameTopics describes KafkaTopics to someone who acts in a namespace, as in "the KafkaTopics a, b and 3 KafkaTopics in
// other namespaces". The KafkaTopics of other namespaces are only counted, because that user may have no right to list them.
func NameTopics(noun, namespace string, topics []*apiv1.KafkaTopic) string {
	var names []string
	for _, t := range topics {
		// A manifest may have no namespace.
		if t.Namespace == namespace || t.Namespace == "" || namespace == "" {
			names = append(names, t.Name)
		}
	}
	slices.Sort(names)
	named, others := words.NounWithNames(noun, names, words.DefaultListLimit), len(topics)-len(names)
	counted := words.Count(others, noun) + " in other namespaces"
	if others == 1 {
		counted = words.Count(others, noun) + " in another namespace"
	}
	switch {
	case others == 0:
		return "the " + named
	case len(names) == 0:
		return counted
	}
	return "the " + named + " and " + counted
}
