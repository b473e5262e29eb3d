package configdef

// Type is the type of an option's value: those of Kafka's
// org.apache.kafka.common.config.ConfigDef.Type.
type Type string

// Types of options.
const (
	Boolean  Type = "BOOLEAN"
	String   Type = "STRING"
	Int      Type = "INT"
	Short    Type = "SHORT"
	Long     Type = "LONG"
	Double   Type = "DOUBLE"
	List     Type = "LIST"
	Class    Type = "CLASS"
	Password Type = "PASSWORD"
)

// Update says how a change of a broker's option takes effect.
type Update string

// Values of Update (KIP-226). They have no meaning for topic options, which can all change at run
// time.
const (
	// ReadOnly options are read when the broker starts.
	ReadOnly Update = ""
	// PerBroker options change at run time, each broker's own.
	PerBroker Update = "per-broker"
	// ClusterWide options change at run time, for one broker or as the cluster's
	// default.
	ClusterWide Update = "cluster-wide"
	// DynamicOnly options change at run time and are not read from a broker's
	// file.
	DynamicOnly Update = "dynamic-only"
)

// Option is the definition of an option in one or several versions of Kafka. It is shared: do not
// modify its slices.
type Option struct {
	// Name as Kafka spells it; it is case-sensitive.
	Name string `json:"name"`
	// Type of its value.
	Type Type `json:"type"`
	// Default as Kafka shows it; nil if there is none, and for a password. That of a topic option
	// applies unless the broker has a setting.
	Default *string `json:"default,omitempty"`
	// Synonyms of a topic config are the broker configs that provide its default. The first that is set counts.
	Synonyms []Synonym `json:"synonyms,omitempty"`
	// Min and Max bound a number, both inclusive; empty if there is no bound.
	Min string `json:"min,omitempty"`
	Max string `json:"max,omitempty"`
	// Values are all valid values of the option, or of each item of a list; empty if others are
	// valid, too.
	Values []string `json:"values,omitempty"`
	// IgnoreCase reports whether Values are compared without regard to case.
	IgnoreCase bool `json:"ignoreCase,omitempty"`
	// NotEmpty reports whether an empty string or list is refused.
	NotEmpty bool `json:"notEmpty,omitempty"`
	// Unique reports whether a list with duplicate items is refused.
	Unique bool `json:"unique,omitempty"`
	// NoEmptyItem reports whether a list with an empty item is refused.
	NoEmptyItem bool `json:"noEmptyItem,omitempty"`
	// Form names a syntax that no other field describes; see formThrottled.
	Form string `json:"form,omitempty"`
	// Update says how a change takes effect on a broker.
	Update Update `json:"update,omitempty"`
	// Internal options are for Kafka's own tests, and not documented.
	Internal bool `json:"internal,omitempty"`
	// Deprecated options will be removed in a later version of Kafka.
	Deprecated bool `json:"deprecated,omitempty"`
}
