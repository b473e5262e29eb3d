package plan

import (
	"errors"
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

func TestClusterRunsTheRequestedKafkaVersionOnlyIfThatIsSafe(t *testing.T) {
	unknown := observed.Unknown[observed.Features](errors.New("nobody answers"))
	at := func(version string) observed.Value[observed.Features] {
		return observed.Known(observed.Features{MetadataVersion: version})
	}
	tests := map[string]struct {
		version, metadata             string // of the spec
		statusVersion, statusMetadata string
		features                      observed.Value[observed.Features]
		wantRun, wantMetadata         string
		wantRefused, wantNotLowered   bool
		// wantRaise is what the cluster is raised to once all nodes run the version.
		wantRaise string
	}{
		"a new cluster gets the version's own metadata version": {
			version: "4.2.1", features: unknown, wantRun: "4.2.1", wantMetadata: "4.2-IV1"},
		"a new cluster at an older one": {
			version: "4.3.1", metadata: "4.2", features: unknown, wantRun: "4.3.1", wantMetadata: "4.2-IV1"},
		"an upgraded cluster is raised": {
			version: "4.3.1", statusVersion: "4.2.1", features: at("4.2-IV1"), wantRun: "4.3.1", wantMetadata: "4.3-IV0", wantRaise: "4.3-IV0"},
		"an upgraded cluster that stays at its metadata version": {
			version: "4.3.1", metadata: "4.2-IV1", statusVersion: "4.2.1", features: at("4.2-IV1"), wantRun: "4.3.1", wantMetadata: "4.2-IV1"},
		"a downgrade below the finalized level is refused": {
			version: "4.2.1", statusVersion: "4.3.1", features: at("4.3-IV0"), wantRun: "4.3.1", wantMetadata: "4.3-IV0", wantRefused: true},
		"also if no broker answers, by the last observation": {
			version: "4.2.1", statusVersion: "4.3.1", statusMetadata: "4.3-IV0", features: unknown, wantRun: "4.3.1", wantMetadata: "4.3-IV0", wantRefused: true},
		"a downgrade that the level allows": {
			version: "4.2.1", statusVersion: "4.3.1", features: at("4.2-IV1"), wantRun: "4.2.1", wantMetadata: "4.2-IV1"},
		"a metadata version is never lowered": {
			version: "4.3.1", metadata: "4.2", statusVersion: "4.3.1", features: at("4.3-IV0"), wantRun: "4.3.1", wantMetadata: "4.3-IV0", wantNotLowered: true},
		"a version that is not known": {
			version: "3.9.0", statusVersion: "4.3.1", features: at("4.3-IV0"), wantRun: "4.3.1", wantRefused: true},
		"a level that is newer than all that are known": {
			version: "4.3.1", statusVersion: "4.3.1", features: at("level 99"), wantRun: "4.3.1", wantMetadata: "4.3-IV0", wantRefused: true},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			kafka := &apiv1.Kafka{}
			kafka.Spec.Kafka.Version, kafka.Spec.Kafka.MetadataVersion = tc.version, tc.metadata
			kafka.Status.KafkaVersion, kafka.Status.KafkaMetadataVersion = tc.statusVersion, tc.statusMetadata
			got := decideVersions(kafka, tc.features)
			if got.desired != tc.wantRun || got.metadata != tc.wantMetadata || (got.refusal != "") != tc.wantRefused || (got.notLoweredWarning != "") != tc.wantNotLowered {
				t.Errorf("got %+v", got)
			}
			if raise := got.metadataVersionToFinalize(tc.features, true); raise != tc.wantRaise {
				t.Errorf("raised to %q, want %q", raise, tc.wantRaise)
			}
			if raise := got.metadataVersionToFinalize(tc.features, false); raise != "" {
				t.Errorf("raised to %q while a node does not run the version", raise)
			}
		})
	}
}
