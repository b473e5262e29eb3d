package clients

import (
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/validation/component"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
)

// In API version v1, a MirrorMaker 2 has spec.target, and a source in each mirror. In v1beta2, it can either have these fields,
// or refer to the aliases of spec.clusters in connectCluster, sourceCluster and targetCluster.

// mirrorConnectors lists the connectors that a mirror can have, each with its field in the mirror and its Java class.
var mirrorConnectors = []struct{ field, class string }{
	{"sourceConnector", "MirrorSourceConnector"}, {"checkpointConnector", "MirrorCheckpointConnector"}, {"heartbeatConnector", "MirrorHeartbeatConnector"},
}

func mirrorsOf(spec untyped.Value) []untyped.Value { return spec.Get("mirrors").Items("source.alias") }

// sourceAlias returns the field that names the source of a mirror.
func sourceAlias(mirror untyped.Value) untyped.Value {
	if mirror.Has("source") {
		return mirror.Get("source.alias")
	}
	return mirror.Get("sourceCluster")
}

// targetAlias returns the field that names the target cluster, which is the Kafka cluster that the Connect workers use.
func targetAlias(spec untyped.Value) untyped.Value {
	if spec.Has("target") {
		return spec.Get("target.alias")
	}
	return spec.Get("connectCluster")
}

func mirrorConnections(spec untyped.Value) []connection {
	all := []connection{{Value: spec.Get("target"), ofPods: true}}
	used := map[string]bool{}
	for _, m := range mirrorsOf(spec) {
		runs := slices.ContainsFunc(mirrorConnectors, func(c struct{ field, class string }) bool { return m.Has(c.field) })
		if m.Has("source") {
			all = append(all, connection{Value: m.Get("source"), unused: !runs})
		} else if runs {
			used[sourceAlias(m).Text()] = true
		}
	}
	for _, c := range spec.Get("clusters").Items("alias") {
		alias := c.Get("alias").Text()
		ofPods := !spec.Has("target") && alias == targetAlias(spec).Text()
		all = append(all, connection{Value: c, ofPods: ofPods, unused: !ofPods && !used[alias]})
	}
	return all
}

var mirrorAlias = rule.Rule[input]{
	Name:    "mirror-alias",
	Summary: "The target and the source of each mirror need different aliases. In `v1beta2` each alias must be one of `spec.clusters`.",
	Kinds:   mirrorMaker,
	Check:   func(in input) []rule.Finding { return append(checkRepeatedAliases(in.spec), checkReferences(in)...) },
}

// checkRepeatedAliases warns if a mirror's source has the same alias as the target or as another source. It does not refuse,
// because Strimzi 0.51 rejects repeated aliases, but 0.45 and 1.2 accept them.
func checkRepeatedAliases(spec untyped.Value) []rule.Finding {
	var found []rule.Finding
	taken := map[string]bool{targetAlias(spec).Text(): true}
	for _, m := range mirrorsOf(spec) {
		alias := sourceAlias(m)
		if !alias.IsEmpty() && taken[alias.Text()] {
			found = append(found, alias.Warn("the target or another mirror has this alias, which names the connectors; some versions of Strimzi reject that: use another one"))
		}
		taken[alias.Text()] = true
	}
	return found
}

// checkReferences checks a v1beta2 spec as Strimzi 0.51 does (KafkaMirrorMaker2Cluster): above all, each alias must name an
// entry of spec.clusters. A fault that Strimzi 0.45 still accepted (KafkaMirrorMaker2Connectors) only causes a warning.
func checkReferences(in input) []rule.Finding {
	spec := in.spec
	if !in.old && !spec.Has("clusters") {
		return nil
	}
	var found []rule.Finding
	aliases := map[string]bool{}
	for _, c := range spec.Get("clusters").Items("") {
		alias := c.Get("alias")
		if aliases[alias.Text()] {
			found = append(found, alias.Warn("Strimzi rejects two clusters with one alias: rename or remove one"))
		}
		aliases[alias.Text()] = true
	}
	if !spec.Has("target") {
		found = append(found, checkReference(targetAlias(spec), aliases)...)
	}
	if mirrors := spec.Get("mirrors"); mirrors.IsEmpty() {
		found = append(found, mirrors.Warn("Strimzi 0.51 rejects a MirrorMaker 2 without mirrors: add one"))
	}
	for _, m := range mirrorsOf(spec) {
		if !m.Has("source") {
			found = append(found, checkReference(sourceAlias(m), aliases)...)
		}
		found = append(found, checkTarget(m.Get("targetCluster"), targetAlias(spec), aliases)...)
	}
	return found
}

func checkReference(alias untyped.Value, aliases map[string]bool) []rule.Finding {
	if alias.Exists() && aliases[alias.Text()] {
		return nil
	}
	return []rule.Finding{alias.Refuse("must be the alias of one of spec.clusters")}
}

func checkTarget(alias, ofWorkers untyped.Value, aliases map[string]bool) []rule.Finding {
	switch {
	case !alias.Exists() || alias.Text() == ofWorkers.Text():
		return nil
	case aliases[alias.Text()]:
		return []rule.Finding{alias.Warn("Strimzi 0.51 rejects another target than " + ofWorkers.Path.String() + ": use one MirrorMaker 2 for each target")}
	}
	return checkReference(alias, aliases)
}

var mirrorPattern = rule.Rule[input]{
	Name:    "mirror-pattern",
	Summary: "Topic and group patterns must be comma-separated regular expressions. A single `*` is not a valid regular expression.",
	Kinds:   mirrorMaker,
	Reads:   rule.ReadsValue,
	Check:   checkPatterns,
}

// maxPatterns is the total length, in bytes, of the topic and group patterns that are checked in one resource.
const maxPatterns = 8 << 10

// checkPatterns warns about a topic or group pattern that is not a valid regular expression. It does not refuse, because the
// workers still start, and only the connector that uses the pattern fails. Like Kafka, it joins the comma-separated parts of a
// pattern into one expression (MirrorUtils.compilePatternList).
func checkPatterns(in input) []rule.Finding {
	var found []rule.Finding
	parsed := 0
	for _, m := range mirrorsOf(in.spec) {
		for _, name := range []string{"topicsPattern", "topicsExcludePattern", "groupsPattern", "groupsExcludePattern"} {
			pattern := m.Get(name)
			if parsed += len(pattern.Text()); parsed > maxPatterns {
				return found
			}
			parts := strings.Split(pattern.Text(), ",")
			for i := range parts {
				parts[i] = strings.TrimSpace(parts[i])
			}
			if why := component.ExpressionFault(strings.Join(parts, "|")); why != "" {
				found = append(found, pattern.Warn("the connector fails with what is no regular expression ("+why+"): write one, such as .* for all"))
			}
		}
	}
	return found
}
