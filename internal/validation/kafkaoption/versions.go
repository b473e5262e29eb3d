package kafkaoption

import (
	"errors"
	"slices"
	"sync"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// set is the options of topics, or those of brokers.
type set struct {
	of    string
	find  func(version, name string) (configdef.Option, bool)
	names func() []string
}

// The options of topics and of brokers.
var (
	TopicOptions  = set{"topic", configdef.Topic, configdef.TopicNames}
	BrokerOptions = set{"broker", configdef.Broker, configdef.BrokerNames}
)

// Versions are those of Kafka that may read the options of an object, the newest first: one
// if the object's Kafka specifies it, else all. Only what all of them reject is a fault.
type Versions struct {
	// Named is the version that the object's Kafka has; empty where not known.
	Named string
	// Open reports that the version is not known here, and may have other options.
	Open bool
	// ofValues validate values, and ofNames whether there is an option of a name.
	ofValues, ofNames []string
	// typesOnly reports that another version than those reads the values: ranges
	// may differ there, types hardly do.
	typesOnly bool
}

// allVersions are those that are known, the newest first.
var allVersions = sync.OnceValue(func() []string {
	all := configdef.Versions()
	slices.Reverse(all)
	return all
})

// VersionsOf returns the versions to check options for if a Kafka has this one; empty if that
// is unknown.
func VersionsOf(version string) Versions {
	all := allVersions()
	v := Versions{Named: version, ofValues: all, ofNames: all}
	_, exact, known := configdef.ReleaseOf(version)
	switch {
	case version == "":
	case !known:
		v.typesOnly, v.Open = true, true
	case exact:
		v.ofValues, v.ofNames = []string{version}, []string{version}
	default:
		// A later patch may have got an option that another version has.
		v.ofValues = []string{version}
	}
	return v
}

// DefaultVersions returns the versions to check options for if it is not known which Kafka reads them. Manifests
// for an old version of the API may be for a Kafka that is older than all versions that are known here.
func DefaultVersions(apiVersion string) Versions {
	v := VersionsOf("")
	v.Open = apiVersion != "" && apiVersion != apiv1.GroupVersion.String()
	v.typesOnly = v.Open
	return v
}

// Exact reports whether it is certain which options there are.
func (v Versions) Exact() bool { return len(v.ofNames) == 1 }

// Check returns why no version accepts a value; nil if one does, or if none has the option.
func (v Versions) Check(set set, name, value string) error {
	var newest error
	for _, version := range v.ofValues {
		option, ok := set.find(version, name)
		if !ok {
			continue
		}
		err := option.Check(value)
		if err == nil || v.typesOnly && !errors.Is(err, configdef.ErrType) {
			return nil
		}
		if newest == nil {
			newest = err
		}
	}
	return newest
}

// RunningVersion returns the version of a Kafka that reads the options of topics: the one that
// runs, else the one that is specified. It is empty if neither is known.
func RunningVersion(k *apiv1.Kafka) string {
	if k.Status.KafkaVersion != "" {
		return k.Status.KafkaVersion
	}
	return k.Spec.Kafka.Version
}
