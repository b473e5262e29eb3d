package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// encodedTopics is an answer with every field of the protocol, as kmsg writes it in a version.
func encodedTopics(version int16) []byte {
	var tags kmsg.Tags
	tags.Set(7, []byte("of a later version"))
	return (&kmsg.MetadataResponse{
		Version: version, ThrottleMillis: 12, ClusterID: new("east"), ControllerID: 2, AuthorizedOperations: 8, ErrorCode: 129, UnknownTags: tags,
		Brokers: []kmsg.MetadataResponseBroker{{NodeID: 1, Host: "one", Port: 9092, Rack: new("a"), UnknownTags: tags}, {NodeID: 2, Host: "two"}},
		Topics: []kmsg.MetadataResponseTopic{
			{Topic: new("secret"), ErrorCode: kerr.TopicAuthorizationFailed.Code},
			{Topic: new("orders"), TopicID: [16]byte{15: 1}, IsInternal: true, AuthorizedOperations: 4, UnknownTags: tags, Partitions: []kmsg.MetadataResponseTopicPartition{
				{Partition: 1, ErrorCode: kerr.LeaderNotAvailable.Code, Leader: -1, Replicas: []int32{3}, OfflineReplicas: []int32{3}},
				{Partition: 0, Leader: 2, LeaderEpoch: 9, Replicas: []int32{2, 1, 3}, ISR: []int32{2, 1}, UnknownTags: tags},
			}},
		},
	}).AppendTo(nil)
}

func readTopics(version int16, raw []byte) (*topicsAnswer, error) {
	a := topicsRequest{MetadataRequest: &kmsg.MetadataRequest{Version: version}}.ResponseKind()
	return a.(*topicsAnswer), a.ReadFrom(raw)
}

func TestTopicMetadataIsDecodedInEveryProtocolVersion(t *testing.T) {
	for version := range kmsg.NewPtrMetadataRequest().MaxVersion() + 1 {
		t.Run(fmt.Sprint(version), func(t *testing.T) {
			if version > lastMetadataVersion {
				t.Fatal("kmsg has a newer version: compare topicsAnswer with it, and raise lastMetadataVersion")
			}
			want := TopicDescription{Partitions: []Partition{{ID: 0, Replicas: []int32{2, 1, 3}}, {ID: 1, Replicas: []int32{3}}}}
			if version >= 10 {
				want.ID = "AAAAAAAAAAAAAAAAAAAAAQ"
			}
			got, err := readTopics(version, encodedTopics(version))
			if diff := gocmp.Diff(want, got.topics["orders"]); err != nil || diff != "" {
				t.Errorf("%v (-want +got):\n%s", err, diff)
			}
			if err := got.topics["secret"].Err; !errors.Is(err, ErrAuthorization) {
				t.Errorf("the refused topic: %v", err)
			}
			if (got.ErrorCode == 129) != (version >= 13) || (got.ThrottleMillis == 12) != (version >= 3) || got.maxReplicaCount != 3 {
				t.Errorf("error %d, throttle %d, at most %d replicas", got.ErrorCode, got.ThrottleMillis, got.maxReplicaCount)
			}
		})
	}
}

// FuzzTopicsAnswer checks that topicsAnswer decodes the same replicas as kmsg, and that no input crashes it.
func FuzzTopicsAnswer(f *testing.F) {
	for version := range int16(lastMetadataVersion + 1) {
		f.Add(uint8(version), encodedTopics(version))
	}
	f.Fuzz(func(t *testing.T, version uint8, raw []byte) {
		theirs := kmsg.MetadataResponse{Version: int16(version % (lastMetadataVersion + 1))}
		ours, err := readTopics(theirs.Version, raw)
		if theirs.ReadFrom(raw) != nil {
			return
		}
		want, got := map[string][]Partition{}, map[string][]Partition{}
		for _, topic := range theirs.Topics {
			var partitions []Partition
			for _, p := range topic.Partitions {
				if topic.ErrorCode == 0 {
					partitions = append(partitions, Partition{ID: p.Partition, Replicas: p.Replicas})
				}
			}
			slices.SortFunc(partitions, func(a, b Partition) int { return cmp.Compare(a.ID, b.ID) })
			want[*cmp.Or(topic.Topic, new(""))] = partitions
		}
		for name, d := range ours.topics {
			got[name] = d.Partitions
		}
		if diff := gocmp.Diff(want, got, cmpopts.EquateEmpty()); err != nil || diff != "" {
			t.Errorf("%v (-kmsg +ours):\n%s", err, diff)
		}
	})
}

func TestTruncatedMetadataResponseIsAnError(t *testing.T) {
	for version := range int16(lastMetadataVersion + 1) {
		raw := encodedTopics(version)
		for end := range raw {
			if _, err := readTopics(version, raw[:end]); err == nil {
				t.Errorf("version %d: %d of %d bytes are read without an error", version, end, len(raw))
			}
		}
	}
}
