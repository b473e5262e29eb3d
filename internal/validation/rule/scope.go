package rule

// This file has the types of three properties of an admission Rule, which together say where the rule can be applied.

// Clusters says whether a rule applies to clusters that Sluice runs, to clusters that Strimzi runs, or to both. The rule's
// documentation shows this, and a test in internal/rulesdoc tries the rule's example in both kinds of cluster.
type Clusters int

// The values of Clusters.
const (
	// AllClusters is the default.
	AllClusters Clusters = iota
	// RunBySluice are the clusters that Sluice runs. Related.SluiceClusterFacts, the state that the operator observed in Kafka, is set only
	// for these clusters.
	RunBySluice
	// RunByStrimzi are the clusters that Sluice does not run.
	RunByStrimzi
)

// Needs says what a rule has to know besides the manifests. The admission webhook has all of this information, but `sluice
// validate` has only some. To verify the value, a test in internal/rulesdoc also runs the rule's example without that
// information.
type Needs int

// The values of Needs. A rule with several needs declares only the highest of their values. For example, a rule that needs both
// the old object and the live state declares NeedsLiveClusterState.
const (
	// NeedsManifests is the default.
	NeedsManifests Needs = iota
	// NeedsOldObject is for a rule about an update.
	NeedsOldObject
	// NeedsLiveClusterState is for a rule that depends on the state of a running system: a resource's status, the state of Kafka that the
	// operator has published (package facts), or whether cert-manager is available (Options.NoCertificatesReasonAndFix).
	NeedsLiveClusterState
	// NeedsDeleteRequest is for a rule that checks a request to delete an object.
	NeedsDeleteRequest
)

// PartialManifests says to which partial manifests `sluice validate` applies a rule. A partial manifest is a patch, which omits fields,
// or a template, which has placeholders. Only findings that stay true however the manifest is completed may be reported.
type PartialManifests int

// The values of PartialManifests.
const (
	// NoPartialManifests is the default. The rule needs a complete manifest.
	NoPartialManifests PartialManifests = iota
	// ExceptPatches is for a rule that reads only the section that it reports on, such as one listener. The rule is skipped for
	// a patch, which may omit parts of that section. It still applies to a template whose placeholders are in other sections.
	ExceptPatches
	// IncludingPatches is for a rule whose findings do not depend on the rest of the object, such as a check of a single value. The
	// rule applies to both patches and templates.
	IncludingPatches
)
