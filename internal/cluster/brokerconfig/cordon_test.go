package brokerconfig_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

func TestBrokerIsCordonedAndUncordonedThroughADynamicConfig(t *testing.T) {
	t.Parallel()
	const option = brokerconfig.CordonedLogDirs
	type synonyms = []observed.ConfigSynonym
	op := func(o brokerconfig.Op) []brokerconfig.Op { return []brokerconfig.Op{o} }
	none := inKafka(option, "")
	emptied := file()
	emptied.Cordon = "/a"
	for name, tc := range map[string]struct {
		file     brokerconfig.File
		entry    synonyms
		features *observed.Value[observed.Features]
		want     []brokerconfig.Op
		state    brokerconfig.CordonState
	}{
		"desired and not set": {
			file: cordoned(), entry: synonyms{none}, want: op(set(option, "*")), state: brokerconfig.CordonChange,
		},
		"desired and set": {
			file: cordoned(), entry: synonyms{onBroker(option, "*"), none}, state: brokerconfig.CordonUpToDate,
		},
		"desired and read from the file": {
			file: cordoned(), entry: synonyms{inFile(option, "*"), none}, state: brokerconfig.CordonUpToDate,
		},
		"desired, and one directory is cordoned": {
			file: cordoned(), entry: synonyms{onBroker(option, "/a"), none}, want: op(set(option, "*")), state: brokerconfig.CordonChange,
		},
		"desired again over an empty override of the file": {
			file: cordoned(), entry: synonyms{onBroker(option, ""), inFile(option, "*"), none}, want: op(set(option, "*")), state: brokerconfig.CordonChange,
		},
		"set and not desired": {
			file: file(), entry: synonyms{onBroker(option, "*"), none}, want: op(del(option)), state: brokerconfig.CordonChange,
		},
		"not set and not desired": {
			file: file(), entry: synonyms{none}, state: brokerconfig.CordonUpToDate,
		},
		"a broker that reports no such option": {
			file: file(), state: brokerconfig.CordonUpToDate,
		},
		"not desired and read from the file": {
			file: file(), entry: synonyms{inFile(option, "*"), none}, want: op(set(option, "")), state: brokerconfig.CordonChange,
		},
		"not desired, set and read from the file": {
			file: file(), entry: synonyms{onBroker(option, "*"), inFile(option, "*"), none}, want: op(set(option, "")), state: brokerconfig.CordonChange,
		},
		"an empty override of the file is what there can be": {
			file: file(), entry: synonyms{onBroker(option, ""), inFile(option, "*"), none}, state: brokerconfig.CordonUpToDate,
		},
		"an empty override goes after the restart": {
			file: file(), entry: synonyms{onBroker(option, ""), none}, want: op(del(option)), state: brokerconfig.CordonChange,
		},
		"an empty override over an empty entry goes": {
			file: file(), entry: synonyms{onBroker(option, ""), inFile(option, ""), none}, want: op(del(option)), state: brokerconfig.CordonChange,
		},
		"one directory in the file": {
			file: file(), entry: synonyms{inFile(option, "/a"), none}, want: op(set(option, "")), state: brokerconfig.CordonChange,
		},
		"a directory, and nothing is set": {
			file: emptied, entry: synonyms{none}, want: op(set(option, "/a")), state: brokerconfig.CordonChange,
		},
		"a directory that is set": {
			file: emptied, entry: synonyms{onBroker(option, "/a"), none}, state: brokerconfig.CordonUpToDate,
		},
		"a directory, and all are cordoned": {
			file: emptied, entry: synonyms{onBroker(option, "*"), inFile(option, "*"), none}, want: op(set(option, "/a")), state: brokerconfig.CordonChange,
		},
		"desired below the metadata version": {
			file: cordoned(), entry: synonyms{none}, features: ptr.To(features(29, true)), state: brokerconfig.CordonAwaitsMetadataVersion,
		},
		"in the file below the metadata version, which has no effect": {
			file: cordoned(), entry: synonyms{inFile(option, "*"), none}, features: ptr.To(features(29, true)), state: brokerconfig.CordonAwaitsMetadataVersion,
		},
		"to be lifted below the metadata version": {
			file: file(), entry: synonyms{inFile(option, "*"), none}, features: ptr.To(features(29, true)), state: brokerconfig.CordonAwaitsMetadataVersion,
		},
		"nothing to do below the metadata version": {
			file: file(), entry: synonyms{none}, features: ptr.To(features(29, true)), state: brokerconfig.CordonUpToDate,
		},
		"the metadata version was not observed": {
			file: cordoned(), entry: synonyms{none}, features: ptr.To(observed.Unknown[observed.Features](errAway)), state: brokerconfig.CordonUnobserved,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			liveConfig := observe(live(option, tc.entry...))
			if tc.features != nil {
				liveConfig.Features = *tc.features
			}
			got := brokerconfig.DiffBroker(tc.file, liveConfig)
			if diff := cmp.Diff(tc.want, plainOps(t, got.Cordon)); diff != "" || got.CordonState != tc.state || len(got.Options) > 0 {
				t.Errorf("%+v, want %s (-want +got):\n%s", got, tc.state, diff)
			}
			if said := got.CordonReason != ""; said != (tc.state != brokerconfig.CordonUpToDate) {
				t.Errorf("%s for the reason %q", got.CordonState, got.CordonReason)
			}
		})
	}
}

func TestCordoningABrokerIsReportedAsUnsupportedOnOlderKafkaVersions(t *testing.T) {
	t.Parallel()
	in := input()
	in.Version, in.Cordoned = older, true
	got := brokerconfig.DiffBroker(brokerconfig.Render(in), observe(observed.Config{}))
	if got.CordonState != brokerconfig.CordonUnsupported || got.Cordon != nil || !strings.Contains(got.CordonReason, older) {
		t.Errorf("%+v", got)
	}
	in.Cordoned = false
	if got := brokerconfig.DiffBroker(brokerconfig.Render(in), observe(observed.Config{})); got.CordonState != brokerconfig.CordonUpToDate {
		t.Errorf("%+v", got)
	}
}

// The cordon is sent in a call of its own, because one rejected config fails the whole call.
func TestCordonIsSentSeparatelyFromOtherBrokerConfigs(t *testing.T) {
	t.Parallel()
	got := brokerconfig.DiffBroker(cordoned("ssl.protocol", "TLSv1.2"), observe(observed.Config{}))
	if len(got.Cordon) != 1 || len(got.Options) != 1 || got.Options[0].Name != "ssl.protocol" {
		t.Errorf("%+v", got)
	}
}

func TestBrokerWhoseConfigsCannotBeReadGetsNoConfigChanges(t *testing.T) {
	t.Parallel()
	for name, liveConfig := range map[string]brokerconfig.LiveConfig{
		"nobody asked": {},
		"no answer":    {Brokers: map[int32]observed.Value[observed.Config]{3: observed.Unknown[observed.Config](errAway)}},
	} {
		got := brokerconfig.DiffBroker(cordoned("ssl.protocol", "TLSv1.2"), liveConfig)
		if got.Unobserved == nil || got.Cordon != nil || got.Options != nil || got.CordonState != brokerconfig.CordonUnobserved || got.CordonReason == "" {
			t.Errorf("%s: %+v", name, got)
		}
	}
	got := brokerconfig.DiffClusterWide([]brokerconfig.File{file("log.retention.ms", "1")}, brokerconfig.LiveConfig{Default: observed.Unknown[observed.Config](errAway)})
	if got.ObserveErr == nil || got.Ops != nil {
		t.Errorf("%+v", got)
	}
}

func TestControllerOnlyNodeGetsNoDynamicConfigChanges(t *testing.T) {
	t.Parallel()
	in := input("log.retention.ms", "1", "ssl.protocol", "TLSv1.2")
	in.Node, in.Cordoned = node(1, "heads", "controller"), true
	f := brokerconfig.Render(in)
	got := brokerconfig.DiffBroker(f, brokerconfig.LiveConfig{})
	if diff := cmp.Diff(brokerconfig.BrokerChange{CordonState: brokerconfig.CordonUpToDate}, got); diff != "" {
		t.Error(diff)
	}
	if got := brokerconfig.DiffClusterWide([]brokerconfig.File{f}, observe(observed.Config{})); !cmp.Equal(got, brokerconfig.ClusterWideChange{}, cmpopts.EquateErrors()) {
		t.Errorf("%+v", got)
	}
}
