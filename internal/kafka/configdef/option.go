package configdef

// Type is the type of a config value, as in Kafka's org.apache.kafka.common.config.ConfigDef.Type.
type Type string

// Types of configs.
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

// Update is the update mode of a broker config, which says how a change of the config takes effect.
type Update string

// Values of Update (KIP-226). They have no meaning for topic configs, which can all change at run time.
const (
	// ReadOnly configs are read when the broker starts.
	ReadOnly Update = ""
	// PerBroker configs can change at run time, for each broker separately.
	PerBroker Update = "per-broker"
	// ClusterWide configs change at run time, for one broker or as the cluster's default.
	ClusterWide Update = "cluster-wide"
	// DynamicOnly configs can only be set at run time, and are not read from a broker's properties file.
	DynamicOnly Update = "dynamic-only"
)

// Option is the definition of a broker or topic config in one or several versions of Kafka. It is shared: do not modify its
// slices.
type Option struct {
	// Name as Kafka spells it; it is case-sensitive.
	Name string `json:"name"`
	// Type of its value.
	Type Type `json:"type"`
	// Default is the default value as Kafka shows it, or nil for passwords and configs without a default. The default of a
	// topic config applies unless a broker config overrides it.
	Default *string `json:"default,omitempty"`
	// Synonyms are the broker configs that provide the default of a topic config, such as log.retention.ms and
	// log.retention.hours for retention.ms. If several of them are set, the first in this list wins.
	Synonyms []Synonym `json:"synonyms,omitempty"`
	// Min and Max bound a number, both inclusive; empty if there is no bound.
	Min string `json:"min,omitempty"`
	Max string `json:"max,omitempty"`
	// Values lists the valid values of the config, or of each item of a list. It is empty if the config is not an enumeration.
	Values []string `json:"values,omitempty"`
	// IgnoreCase reports whether Values are compared without regard to case.
	IgnoreCase bool `json:"ignoreCase,omitempty"`
	// NotEmpty reports whether an empty string or list is refused.
	NotEmpty bool `json:"notEmpty,omitempty"`
	// Unique reports whether a list with duplicate items is refused.
	Unique bool `json:"unique,omitempty"`
	// NoEmptyItem reports whether a list with an empty item is refused.
	NoEmptyItem bool `json:"noEmptyItem,omitempty"`
	// SpecialSyntax names a special syntax of the value that the other fields cannot describe. The only such syntax is
	// "throttled-replicas", for lists of throttled replicas.
	SpecialSyntax string `json:"form,omitempty"`
	// Update says how a change takes effect on a broker.
	Update Update `json:"update,omitempty"`
	// Internal configs are for Kafka's own tests, and not documented.
	Internal bool `json:"internal,omitempty"`
	// Deprecated configs will be removed in a later version of Kafka.
	Deprecated bool `json:"deprecated,omitempty"`
}
