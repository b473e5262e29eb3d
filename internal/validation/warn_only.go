package validation

import "github.com/sluice-kafka/sluice/internal/validation/rule"

// alwaysEnforced are the rules that refuse in warn-only mode, too, with what a request could do without them. A rule
// belongs here if it protects others from a tenant, if data could be lost without it, or if breaking it gets around
// such a rule. What the other rules find is also rejected or ignored by a controller, Kubernetes or Kafka.
var alwaysEnforced = map[string]string{
	"kafka-pod-security":   "a privileged pod can take over its node",
	"pool-pod-security":    "a privileged pod can take over its node",
	"mount-path":           "a mount can replace the programs, certificates or data of a node",
	"kafka-authorization":  "clients would not be restricted",
	"kafka-encryption":     "connections that should be encrypted might not be",
	"kafka-super-user":     "one name with a `;` can stand for several super users",
	"pool-pod-names-taken": "the pool would take over another cluster's pods and PVCs",
	"topic-duplicate":      "the resource would take over another tenant's topic",
	"topic-renamed":        "the new name could belong to another tenant's topic",

	"field-unknown":                  "a misspelled field counts as removed, and a topic without its `config` loses its retention settings",
	"topic-protected-change":         "deleted records cannot be restored",
	"topic-protected-deletion":       "a deletion cannot be undone",
	"pool-cluster-changed":           "the nodes would leave their cluster with their data",
	"pool-cluster-label-missing":     "removing the label removes the pool from its cluster",
	"pool-controllers-changed":       "the cluster can lose its quorum and its metadata",
	"pool-deletion-controllers":      "the cluster can lose its quorum and its metadata",
	"pool-deletion-replicas":         "a deletion cannot be undone",
	"pool-metadata-log-moves":        "nodes would start without their metadata",
	"pool-metadata-volume-duplicate": "the metadata log can end up on another volume",
	"pool-node-ids-unreadable":       "a scale-down would remove the wrong brokers",
	"pool-replicas-negative":         "all brokers in the pool could be drained",
	"pool-role-missing":              "all brokers in the pool could be drained",
	"pool-role-unknown":              "all brokers in the pool could be drained",
	"pool-jbod-volumes":              "nodes would lose all their volumes",
	"pool-storage-type-changed":      "nodes would start with empty disks",
	"pool-storage-type-unknown":      "the type cannot be corrected later",
	"pool-volume-holds-replicas":     "the replicas would be lost",
	"pool-volumes-replaced":          "nodes would start with empty disks",
	"pool-volume-id-duplicate":       "two volumes would share one disk",
}

// AlwaysEnforced says why a rule refuses in warn-only mode, too. It is empty if the rule only warns then.
func AlwaysEnforced(name string) string { return alwaysEnforced[name] }

// WarnOnly turns refusals into warnings, except those of rules that are always enforced, and also returns the
// refusals that it waived. They come before other warnings, of which an answer shows only a few.
func WarnOnly(r rule.Result) (result rule.Result, waived []rule.Finding) {
	for _, f := range r.Refusals {
		if AlwaysEnforced(f.Rule) != "" {
			result.Refusals = append(result.Refusals, f)
			continue
		}
		waived = append(waived, f)
		f.Severity, f.Message = rule.Warn, "would be refused: "+f.Message
		result.Warnings = append(result.Warnings, f)
	}
	result.Warnings = append(result.Warnings, r.Warnings...)
	return result, waived
}
