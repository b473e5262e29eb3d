package plan

import (
	"cmp"
	"fmt"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/validation/kafkaoption"
)

// versions has the Kafka and metadata versions that a cluster runs and should run.
type versions struct {
	// desired is the version of Kafka for all nodes.
	desired string
	// oldest is the oldest version that a node may still run.
	oldest string
	// metadata is the desired metadata version in its full form, such as 4.3-IV0. New log directories are formatted with it.
	metadata string
	// refusal says why spec.kafka.version is not used; empty if it is used.
	refusal string
	// notLoweredWarning is the warning for a spec.kafka.metadataVersion that is below the finalized version; otherwise it is empty.
	notLoweredWarning string
}

// decideVersions normally returns the versions in the spec. The cluster keeps its current Kafka version instead if
// spec.kafka.version is unsupported, or is too old for the finalized metadata version. Controllers with too old a version could
// not read the metadata log.
func decideVersions(kafka *apiv1.Kafka, features observed.Value[observed.Features]) versions {
	spec, status := kafka.Spec.Kafka, kafka.Status
	v := versions{desired: cmp.Or(spec.Version, configdef.Latest())}
	v.oldest = cmp.Or(status.KafkaVersion, v.desired)
	release, _, ok := configdef.ReleaseOf(v.desired)
	if !ok {
		v.refusal = fmt.Sprintf("spec.kafka.version: %q is not supported: use one of %s",
			v.desired, strings.Join(configdef.Versions(), ", "))
		v.desired = v.oldest
		return v
	}
	finalized := status.KafkaMetadataVersion
	if f, answered := features.Get(); answered {
		finalized = f.MetadataVersion
	}
	if err := kafkaoption.CheckDowngrade(v.desired, finalized); err != nil {
		v.refusal = "spec.kafka.version: " + err.Error()
		v.desired = v.oldest
		if release, _, ok = configdef.ReleaseOf(v.desired); !ok {
			return v
		}
	}
	if isOlderMinorVersion(v.desired, v.oldest) {
		v.oldest = v.desired
	}
	v.decideMetadata(release, spec.MetadataVersion, finalized)
	return v
}

// isOlderMinorVersion reports whether Kafka version a is older than b, ignoring the patch version: 4.2.1 is older than 4.3.0,
// but not older than 4.2.2.
func isOlderMinorVersion(a, b string) bool {
	return configdef.CompareMetadataVersions(minorOf(a), minorOf(b)) < 0
}

func minorOf(version string) string {
	parts := strings.SplitN(version, ".", 3)
	return strings.Join(parts[:min(len(parts), 2)], ".")
}

// supportsCordon reports whether all nodes run a Kafka version that can cordon brokers (cordoned.log.dirs).
func (v versions) supportsCordon() bool { return brokerconfig.CanCordon(v.oldest) }

// VersionRefusal says why spec.kafka.version is not used; empty if it is used.
func (p *Plan) VersionRefusal() string { return p.versions.refusal }

// decideMetadata uses the metadata version in the spec, or else the newest metadata version of the release. A finalized
// metadata version is never lowered.
func (v *versions) decideMetadata(release configdef.Release, desired, finalized string) {
	v.metadata = fullMetadataVersion(release, desired)
	if finalized != "" && configdef.IsWellFormedMetadataVersion(finalized) && configdef.CompareMetadataVersions(v.metadata, finalized) < 0 {
		if desired != "" {
			v.notLoweredWarning = fmt.Sprintf("spec.kafka.metadataVersion: the cluster runs at %s, and Kafka's metadata version is not lowered to %s: "+
				"set it to %s", finalized, v.metadata, finalized)
		}
		v.metadata = finalized
	}
}

// fullMetadataVersion expands a metadata version: "4.3" stands for the newest metadata version of 4.3, and "" for the newest of
// the release. An unknown metadata version also yields the newest one. The validation of the Kafka reports it as a fault.
func fullMetadataVersion(release configdef.Release, desired string) string {
	full := release.LatestMetadataVersion()
	if desired == "" {
		return full
	}
	for _, v := range release.MetadataVersions {
		if minor, _, _ := strings.Cut(v, "-"); v == desired || minor == desired {
			full = v
		}
	}
	return full
}

// assumeAllUpgraded makes metadataVersionToFinalize return the version that is due once all nodes are upgraded.
const assumeAllUpgraded = true

// metadataVersionToFinalize returns the desired metadata version if it is higher than the finalized version, and "" otherwise.
// It also returns "" unless allUpgraded is true, because a node with an older Kafka version may not support it.
func (v versions) metadataVersionToFinalize(features observed.Value[observed.Features], allUpgraded bool) string {
	f, answered := features.Get()
	if !answered || !allUpgraded || v.metadata == "" || !configdef.IsWellFormedMetadataVersion(f.MetadataVersion) {
		return ""
	}
	if configdef.CompareMetadataVersions(v.metadata, f.MetadataVersion) <= 0 {
		return ""
	}
	return v.metadata
}

// allNodesUpgraded reports whether every pod runs the desired Kafka version, including the pods of nodes that are being
// removed. Every broker must also be registered and unfenced, so that it can accept a new metadata version.
func (p *Plan) allNodesUpgraded(s *State, observation observed.Cluster) bool {
	registration, answered := observation.Registration.Get()
	if !answered {
		return false
	}
	for _, n := range p.Nodes {
		if n.isBlockedByWithheldService && s.Pods[n.Pod] == nil {
			// This new broker does not start while Sluice refuses to create its Service, which might be public by mistake. It
			// will start with the desired version.
			continue
		}
		if s.Pods[n.Pod] == nil {
			return false
		}
		if b, ok := registration.Broker(n.ID); n.Broker && (!ok || b.Fenced) {
			return false
		}
	}
	for _, pod := range s.Pods {
		if pod.Annotations[apiv1.AnnotationKafkaVersion] != p.versions.desired {
			return false
		}
	}
	return true
}

// NextMetadataVersion is the metadata version to finalize next; empty if there is none. ready reports whether all
// nodes support it.
func (p *Plan) NextMetadataVersion(s *State, observation observed.Cluster) (version string, ready bool) {
	return p.versions.metadataVersionToFinalize(observation.Features, assumeAllUpgraded),
		p.versions.metadataVersionToFinalize(observation.Features, p.allNodesUpgraded(s, observation)) != ""
}

// fillMetadataVersion sets the metadata version in the status to the version that Kafka reports. If the controllers are ready
// but Kafka has never answered, it uses the version with which the disks were formatted. Otherwise the field would stay empty,
// and the cluster would still count as new.
func (p *Plan) fillMetadataVersion(s *State, observation observed.Cluster, status *apiv1.KafkaStatus) {
	f, answered := observation.Features.Get()
	switch {
	case status.ClusterID == "": // without a cluster ID to compare, the answer may come from another cluster
	case answered:
		status.KafkaMetadataVersion = f.MetadataVersion
	case status.KafkaMetadataVersion == "" && len(p.Problems) == 0 && p.areControllersReady(s):
		status.KafkaMetadataVersion = p.versions.metadata
	}
}
