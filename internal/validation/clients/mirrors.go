package clients

import (
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/validation/component"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
)

// This file has the rules for spec.mirrors of a KafkaMirrorMaker2. Each entry, a mirror, copies from one source cluster to the
// target cluster. A spec can describe these clusters in two ways:
//   - In all API versions, spec.target describes the target, and the field source of each mirror describes its source.
//   - Only in v1beta2, spec.clusters can list all clusters instead. The fields connectCluster, sourceCluster and targetCluster
//     then refer to the clusters by their aliases.

// mirrorConnectors lists the connectors that a mirror can have, each with its field in the mirror and its Java class.
var mirrorConnectors = []struct{ field, class string }{
	{"sourceConnector", "MirrorSourceConnector"}, {"checkpointConnector", "MirrorCheckpointConnector"}, {"heartbeatConnector", "MirrorHeartbeatConnector"},
}

// mirrorsOf returns all mirrors of a spec. ItemsIdentifiedBy does not filter a list. It labels each item with the value of the
// given field, so that a finding can be matched with the same finding in the old object even if an update reorders the list.
func mirrorsOf(spec untyped.Value) []untyped.Value {
	return spec.Get("mirrors").ItemsIdentifiedBy("source.alias")
}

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

// mirrorConnections returns the connection settings of every Kafka cluster in a MirrorMaker 2 spec. The Connect workers
// themselves connect only to the target. The connectors connect to the sources, so Strimzi may not read the settings of a
// source whose mirrors have no connector.
func mirrorConnections(spec untyped.Value) []connection {
	all := []connection{{Value: spec.Get("target"), usedByWorkersOrBridge: true}}
	usedAliases := map[string]bool{}
	for _, m := range mirrorsOf(spec) {
		hasConnector := slices.ContainsFunc(mirrorConnectors, func(c struct{ field, class string }) bool { return m.Has(c.field) })
		if m.Has("source") {
			all = append(all, connection{Value: m.Get("source"), usedByNothing: !hasConnector})
		} else if hasConnector {
			usedAliases[sourceAlias(m).Text()] = true
		}
	}
	for _, c := range spec.Get("clusters").ItemsIdentifiedBy("alias") {
		alias := c.Get("alias").Text()
		usedByWorkers := !spec.Has("target") && alias == targetAlias(spec).Text()
		all = append(all, connection{Value: c, usedByWorkersOrBridge: usedByWorkers, usedByNothing: !usedByWorkers && !usedAliases[alias]})
	}
	return all
}

var mirrorAlias = rule.Rule[input]{
	Name:    "mirror-alias",
	Summary: "The target and the source of each mirror need different aliases. In `v1beta2` each alias must be one of `spec.clusters`.",
	Kinds:   mirrorMakerKind,
	Check: func(in input) []rule.Finding {
		return append(checkRepeatedAliases(in.spec), checkV1beta2Aliases(in)...)
	},
}

// checkRepeatedAliases warns if a mirror's source has the same alias as the target or as another source. It does not refuse,
// because Strimzi 0.51 rejects repeated aliases, but 0.45 and 1.2 accept them.
// Aliases should be unique, because the names of the connectors contain them, as in a->b.MirrorSourceConnector.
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

// checkV1beta2Aliases checks a v1beta2 spec as Strimzi 0.51 does (KafkaMirrorMaker2Cluster): above all, each alias must name an
// entry of spec.clusters. A fault that Strimzi 0.45 still accepted (KafkaMirrorMaker2Connectors) only causes a warning.
func checkV1beta2Aliases(in input) []rule.Finding {
	spec := in.spec
	if !in.isOldAPI && !spec.Has("clusters") {
		return nil
	}
	var found []rule.Finding
	aliases := map[string]bool{}
	// With "" instead of a field name, ItemsIdentifiedBy returns all clusters without labeling them.
	for _, c := range spec.Get("clusters").ItemsIdentifiedBy("") {
		alias := c.Get("alias")
		if aliases[alias.Text()] {
			found = append(found, alias.Warn("Strimzi rejects two clusters with one alias: rename or remove one"))
		}
		aliases[alias.Text()] = true
	}
	if !spec.Has("target") {
		found = append(found, checkAliasExists(targetAlias(spec), aliases)...)
	}
	if mirrors := spec.Get("mirrors"); mirrors.IsEmpty() {
		found = append(found, mirrors.Warn("Strimzi 0.51 rejects a MirrorMaker 2 without mirrors: add one"))
	}
	for _, m := range mirrorsOf(spec) {
		if !m.Has("source") {
			found = append(found, checkAliasExists(sourceAlias(m), aliases)...)
		}
		found = append(found, checkMirrorTarget(m.Get("targetCluster"), targetAlias(spec), aliases)...)
	}
	return found
}

func checkAliasExists(alias untyped.Value, aliases map[string]bool) []rule.Finding {
	if alias.Exists() && aliases[alias.Text()] {
		return nil
	}
	return []rule.Finding{alias.Refuse("must be the alias of one of spec.clusters")}
}

// checkMirrorTarget checks the targetCluster of a v1beta2 mirror, which should be the cluster that the Connect workers use.
func checkMirrorTarget(alias, workersAlias untyped.Value, aliases map[string]bool) []rule.Finding {
	switch {
	case !alias.Exists() || alias.Text() == workersAlias.Text():
		return nil
	case aliases[alias.Text()]:
		return []rule.Finding{alias.Warn("Strimzi 0.51 rejects another target than " + workersAlias.Path.String() +
			": use one MirrorMaker 2 for each target")}
	}
	return checkAliasExists(alias, aliases)
}

var mirrorPattern = rule.Rule[input]{
	Name:                   "mirror-pattern",
	Summary:                "Topic and group patterns must be comma-separated regular expressions. A single `*` is not a valid regular expression.",
	Kinds:                  mirrorMakerKind,
	ChecksPartialManifests: rule.IncludingPatches,
	Check:                  checkPatterns,
}

// maxPatternBytes limits the total length of the topic and group patterns that are parsed for one resource. The patterns beyond
// that limit are not checked.
const maxPatternBytes = 8 << 10

// checkPatterns warns about a topic or group pattern that is not a valid regular expression. It does not refuse, because the
// workers still start, and only the connector that uses the pattern fails. Like Kafka, it joins the comma-separated parts of a
// pattern into one expression (MirrorUtils.compilePatternList).
func checkPatterns(in input) []rule.Finding {
	var found []rule.Finding
	parsedBytes := 0
	for _, m := range mirrorsOf(in.spec) {
		for _, name := range []string{"topicsPattern", "topicsExcludePattern", "groupsPattern", "groupsExcludePattern"} {
			pattern := m.Get(name)
			if parsedBytes += len(pattern.Text()); parsedBytes > maxPatternBytes {
				return found
			}
			parts := strings.Split(pattern.Text(), ",")
			for i := range parts {
				parts[i] = strings.TrimSpace(parts[i])
			}
			if why := component.JavaRegexpProblem(strings.Join(parts, "|")); why != "" {
				found = append(found, pattern.Warn("the connector fails with what is no regular expression ("+why+"): write one, such as .* for all"))
			}
		}
	}
	return found
}
