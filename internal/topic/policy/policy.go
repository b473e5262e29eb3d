// Package policy reads an organization's own rules for topics, and finds the violations of a KafkaTopic.
// docs/reference/policies.md describes the format.
package policy

import (
	"path"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Set is a list of policies. A topic must satisfy every policy that matches it.
type Set []*Policy

// Policy is a set of requirements for the topics that it matches.
type Policy struct {
	Name string
	// Warn reports that a violation only causes a warning.
	Warn bool
	// Help is advice from the policy's author. It is appended to each message about a violation.
	Help string

	// match selects the topics to which the policy applies. A topic is exempt if one of the selectors in except selects it.
	match  selector
	except []selector

	// The remaining fields are the requirements. A bound has the allowed values of a number, a config or a label.
	topicName            *namePattern
	labels               []labelBound
	partitions, replicas *bound
	configs              []*bound
	// onlyListedConfigs refuses every entry of spec.config that the policy does not list in configs.
	onlyListedConfigs bool
	// requiresProtection means that the topics must be protected against deletion.
	requiresProtection bool
	// partitionBudget limits the total number of partitions of the matching topics in each namespace. nil means no limit.
	partitionBudget *int64
}

// selector selects topics by cluster, namespace, name and labels. A topic must match one pattern of every list that is not
// empty.
type selector struct {
	clusters, namespaces, topics patterns
	labels                       map[string]patterns
}

// patterns are names with the wildcards of path.Match.
type patterns []string

func (p patterns) match(name string) bool {
	return len(p) == 0 || slices.ContainsFunc(p, func(pattern string) bool {
		// Nearly all patterns are plain names or prefixes, which are faster to compare without path.Match.
		if prefix, endsWithStar := strings.CutSuffix(pattern, "*"); !strings.Contains(prefix, "*") && !strings.Contains(prefix, "?") {
			return name == prefix || endsWithStar && strings.HasPrefix(name, prefix)
		}
		matches, _ := path.Match(pattern, name) // Parse has checked the pattern
		return matches
	})
}

func (s selector) matches(t *apiv1.KafkaTopic) bool {
	for key, values := range s.labels {
		if value, set := t.Labels[key]; !set || !values.match(value) {
			return false
		}
	}
	return s.namespaces.match(t.Namespace) && s.clusters.match(t.Labels[apiv1.LabelCluster]) && s.topics.match(t.EffectiveName())
}

func (p *Policy) appliesTo(t *apiv1.KafkaTopic) bool {
	return p.match.matches(t) && !slices.ContainsFunc(p.except, func(s selector) bool { return s.matches(t) })
}

// DependsOn reports whether the result of checking a topic against the policy can depend on the topic's namespace, and on its
// cluster. Callers need this to check a manifest that has no namespace or no cluster label.
func (p *Policy) DependsOn() (needsNamespace, needsCluster bool) {
	for _, s := range append(slices.Clip(p.except), p.match) {
		needsNamespace, needsCluster = needsNamespace || len(s.namespaces) > 0, needsCluster || len(s.clusters) > 0
	}
	return needsNamespace || p.topicName != nil && p.topicName.usesNamespace, needsCluster
}

// BoundedConfigs returns the topic configs that a policy of the set limits.
func (s Set) BoundedConfigs() (names []string) {
	for _, p := range s {
		for _, b := range p.configs {
			names = append(names, b.Name)
		}
	}
	return names
}
