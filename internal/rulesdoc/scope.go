package rulesdoc

import "github.com/sluice-kafka/sluice/internal/validation/rule"

// clustersText has the words for a sentence, and for the cell of a table.
var clustersText = map[rule.Clusters]struct{ sentence, cell string }{
	rule.AllClusters: {"in all clusters", "all"},
	rule.OfSluice:    {"only in clusters that Sluice runs", "Sluice's"},
	rule.OfStrimzi:   {"only in clusters that Sluice does not run", "Strimzi's"},
}

var offlineText = map[rule.Needs]string{
	rule.NeedsManifests: "`sluice validate` needs only the manifests.",
	rule.NeedsOldObject: "`sluice validate` needs the previous version of the resource from `--old` or `--kube-context`.",
	rule.NeedsState:     "`sluice validate` needs the cluster state from `--kube-context`.",
	rule.NeedsDeletion:  "`sluice validate` checks only the deletion of topics, and needs `--old` for that.",
}

// scope says where a rule works.
func scope(d rule.Description) string {
	return "The admission webhook checks this rule " + clustersText[d.Clusters].sentence + ". " + offlineText[d.Needs]
}
