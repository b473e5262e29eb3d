package rulesdoc

import (
	"strings"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// clustersText and validateNeedsText hold the phrases with which the documentation of a validation rule says where the rule
// applies.
var clustersText = map[rule.Clusters]string{
	rule.AllClusters:  "in all clusters",
	rule.RunBySluice:  "only in clusters that Sluice runs",
	rule.RunByStrimzi: "only in clusters that Sluice does not run",
}

var validateNeedsText = map[rule.Needs]string{
	rule.NeedsManifests:        "`sluice validate` needs only the manifests.",
	rule.NeedsOldObject:        "`sluice validate` needs the previous version of the resource from `--old` or `--kube-context`.",
	rule.NeedsLiveClusterState: "`sluice validate` needs the cluster state from `--kube-context`.",
	rule.NeedsDeleteRequest:    "`sluice validate --old` checks a removed manifest only if the rule needs nothing but the files.",
}

// describeScope says in which clusters the webhook checks a rule, what `sluice validate` needs to check it, and which kinds it
// covers. `sluice explain` prints this text.
func describeScope(d rule.Description) string {
	text := describeWebhookScope(d) + " " + validateNeedsText[d.Needs]
	if len(d.Kinds) > 1 {
		text += "\n\nThe rule covers these kinds: " + strings.Join(d.Kinds, ", ") + "."
	}
	return text
}

// describeNonDefaultScope is a shorter form of describeScope for the pages of the manual. It says only what differs from the
// default, which is that a rule applies to all clusters and needs only the manifests. The overview page states that default, and
// lists the kinds of each rule.
func describeNonDefaultScope(d rule.Description) string {
	var sentences []string
	if d.Clusters != rule.AllClusters {
		sentences = append(sentences, describeWebhookScope(d))
	}
	if d.Needs != rule.NeedsManifests {
		sentences = append(sentences, validateNeedsText[d.Needs])
	}
	return strings.Join(sentences, " ")
}

func describeWebhookScope(d rule.Description) string {
	return "The admission webhook checks this rule " + clustersText[d.Clusters] + "."
}
