package rule

// Clusters says in which clusters a rule applies. The rule's documentation shows this, and a test in internal/rulesdoc tries the
// rule's example in both kinds of cluster.
type Clusters int

// Clusters of a rule.
const (
	// AllClusters is the default.
	AllClusters Clusters = iota
	// OfSluice are the clusters that Sluice runs. Related.Observed, the state that the operator observed in Kafka, is set only
	// for these clusters.
	OfSluice
	// OfStrimzi are the clusters that Sluice does not run.
	OfStrimzi
)

// Needs says what a rule has to know besides the manifests. Admission has all of this information, but `sluice validate` has only
// some. A test in internal/rulesdoc also tries the rule's example without the information.
type Needs int

// The values of Needs. Each value includes the needs that are listed before it.
const (
	// NeedsManifests is the default.
	NeedsManifests Needs = iota
	// NeedsOldObject is for a rule about an update.
	NeedsOldObject
	// NeedsState is for a rule that depends on the state of a running system: a resource's status, the state of Kafka that the
	// operator has published (package facts), or whether cert-manager is available (Options.NoCertificates).
	NeedsState
	// NeedsDeletion is for a rule about a deletion.
	NeedsDeletion
)

// Reads is how much of an object a rule's findings depend on. `sluice validate` also checks incomplete manifests, such
// as patches and templates, and reports only the findings that hold however the manifest is completed.
type Reads int

// What a rule reads.
const (
	// ReadsObject is the default. The rule needs a complete manifest.
	ReadsObject Reads = iota
	// ReadsSection is for a rule that reads only the part of an object that it reports, such as one listener. The rule
	// does not apply to a patch, but a placeholder elsewhere in the manifest does not matter.
	ReadsSection
	// ReadsValue is for a rule whose findings hold whatever else the object has. The rule applies to a partial manifest.
	ReadsValue
)
