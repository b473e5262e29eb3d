package rule

// Clusters are those in which a rule finds something. The page of the rule says so, and a test of
// internal/rulesdoc tries its example in both kinds of cluster.
type Clusters int

// Clusters of a rule.
const (
	// AllClusters is the default.
	AllClusters Clusters = iota
	// OfSluice are those that Sluice runs. Only they have Related.Observed.
	OfSluice
	// OfStrimzi are those that Sluice does not run.
	OfStrimzi
)

// Needs is what a rule has to know besides manifests. Admission has all of it, `sluice validate` only some.
// The same test removes it from the example.
type Needs int

// Needs of a rule; each includes those before it.
const (
	// NeedsManifests is the default.
	NeedsManifests Needs = iota
	// NeedsOldObject is for a rule about an update.
	NeedsOldObject
	// NeedsState is for a rule that reads a status, Related.Observed or Options.NoCertificates.
	NeedsState
	// NeedsDeletion is for a rule about a deletion.
	NeedsDeletion
)
