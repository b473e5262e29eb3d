package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
)

func (s *suite) createMixed(t *testing.T) {
	created, err := s.client.CreateTopics(t.Context(), []kafkaclient.NewTopic{
		{Name: "contract-mixed-1", Partitions: 1, ReplicationFactor: 1},
		{Name: "contract-mixed-12", Partitions: 12, ReplicationFactor: 1, Config: map[string]string{"retention.ms": "1000", "cleanup.policy": "compact"}},
		{Name: "contract-mixed-default", Partitions: -1, ReplicationFactor: -1, Config: map[string]string{"segment.bytes": "1048576", minInSync: "2"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	wantErrors(t, createErrors(created), map[string]error{"contract-mixed-1": nil, "contract-mixed-12": nil, "contract-mixed-default": nil})
	s.wantCalls(t, map[string]int{"CreateTopics": 1})

	names := []string{"contract-mixed-1", "contract-mixed-12", "contract-mixed-default"}
	s.shown(t, names...)
	s.calls.Take()
	seen, err := s.client.DescribeTopics(t.Context(), names)
	if err != nil {
		t.Fatal(err)
	}
	s.wantCalls(t, map[string]int{"Metadata": 1})
	for _, name := range names {
		made := created[name]
		if made.ID == "" || made.ID != seen[name].ID {
			t.Errorf("%s: created as %q, described as %q", name, made.ID, seen[name].ID)
		}
		if len(seen[name].Partitions) != int(made.Partitions) {
			t.Errorf("%s: created with %d partitions, described with %d", name, made.Partitions, len(seen[name].Partitions))
		}
		wantReplicas(t, name, seen[name], int(made.ReplicationFactor))
	}
	s.wantMinInSync(t, created["contract-mixed-default"], "2")
	if s.traits.TellsDefaults {
		s.wantMinInSync(t, created["contract-mixed-1"], "1")
	}
	if diff := cmp.Diff([]int32{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11}, partitionIDs(seen["contract-mixed-12"])); diff != "" {
		t.Errorf("partitions (-want +got):\n%s", diff)
	}

	configs, err := s.client.DescribeTopicConfigs(t.Context(), names)
	if err != nil {
		t.Fatal(err)
	}
	s.wantCalls(t, map[string]int{"DescribeConfigs": 1})
	wantEntry(t, configs["contract-mixed-12"], "retention.ms", "1000", true)
	wantEntry(t, configs["contract-mixed-12"], "cleanup.policy", "compact", true)
	wantEntry(t, configs["contract-mixed-default"], "segment.bytes", "1048576", true)
	wantEntry(t, configs["contract-mixed-1"], "retention.ms", "604800000", false)
	wantEntry(t, configs["contract-mixed-1"], minInSync, "1", false)
	wantEntry(t, configs["contract-mixed-default"], minInSync, "2", true)
}

func (s *suite) wantMinInSync(t *testing.T, made kafkaclient.CreatedTopic, want string) {
	t.Helper()
	if made.Entries()[minInSync].Value != want {
		t.Errorf("created with %s=%q, want %q", minInSync, made.Entries()[minInSync].Value, want)
	}
	if got := made.MinInSync; got != want { //nolint:staticcheck // a release offered the field
		t.Errorf("MinInSync is %q, want %q", got, want)
	}
}

func (s *suite) createBad(t *testing.T) {
	s.create(t, "contract-bad.there")
	created, err := s.client.CreateTopics(t.Context(), []kafkaclient.NewTopic{
		{Name: "contract-bad.there", Partitions: 1, ReplicationFactor: 1},
		{Name: "contract-bad_there", Partitions: 1, ReplicationFactor: 1},
		{Name: "contract-bad-rf", Partitions: 1, ReplicationFactor: 100},
		{Name: "contract-bad-partitions", Partitions: 0, ReplicationFactor: 1},
		{Name: "contract-bad-good", Partitions: 2, ReplicationFactor: 1},
	})
	if err != nil {
		t.Fatal(err)
	}
	wantErrors(t, createErrors(created), map[string]error{
		"contract-bad.there":      kafkaclient.ErrTopicExists,
		"contract-bad_there":      kafkaclient.ErrInvalidTopic,
		"contract-bad-rf":         kafkaclient.ErrInvalidReplicationFactor,
		"contract-bad-partitions": kafkaclient.ErrInvalidPartitions,
		"contract-bad-good":       nil,
	})
	if !s.traits.ChecksOptions {
		return
	}
	created, err = s.client.CreateTopics(t.Context(), []kafkaclient.NewTopic{
		{Name: "contract-bad-no-replica", Partitions: 1, ReplicationFactor: 0},
		{Name: "contract-bad/name", Partitions: 1, ReplicationFactor: 1},
		{Name: "contract-bad-value", Partitions: 1, ReplicationFactor: 1, Config: map[string]string{"retention.ms": "soon"}},
		{Name: "contract-bad-option", Partitions: 1, ReplicationFactor: 1, Config: map[string]string{"retention.millis": "1"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	wantErrors(t, createErrors(created), map[string]error{
		"contract-bad-no-replica": kafkaclient.ErrInvalidReplicationFactor,
		"contract-bad/name":       kafkaclient.ErrInvalidTopic,
		"contract-bad-value":      kafkaclient.ErrInvalidConfig,
		"contract-bad-option":     kafkaclient.ErrInvalidConfig,
	})
	if e := created["contract-bad-value"].Err; !strings.Contains(e.Error(), "soon") {
		t.Errorf("the error lost Kafka's own message: %v", e)
	}
}

func (s *suite) describeUnknown(t *testing.T) {
	s.create(t, "contract-known")
	names := []string{"contract-known", "contract-unknown", "contract-known"}
	seen, err := s.client.DescribeTopics(t.Context(), names)
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]error{}
	for name, d := range seen {
		got[name] = d.Err
	}
	wantErrors(t, got, map[string]error{"contract-known": nil, "contract-unknown": kafkaclient.ErrUnknownTopic})

	configs, err := s.client.DescribeTopicConfigs(t.Context(), names)
	if err != nil {
		t.Fatal(err)
	}
	got = map[string]error{}
	for name, c := range configs {
		got[name] = c.Err
	}
	wantErrors(t, got, map[string]error{"contract-known": nil, "contract-unknown": kafkaclient.ErrUnknownTopic})

	// Describing the topic must not have created it.
	seen, err = s.client.DescribeTopics(t.Context(), []string{"contract-unknown"})
	if err != nil {
		t.Fatal(err)
	}
	if err := seen["contract-unknown"].Err; !errors.Is(err, kafkaclient.ErrUnknownTopic) {
		t.Errorf("described again: %v, want that it is unknown", err)
	}
}

func (s *suite) grow(t *testing.T) {
	s.create(t, "contract-grow-a", "contract-grow-b", "contract-grow-same")
	got, err := s.client.CreatePartitions(t.Context(), []kafkaclient.PartitionGrowth{
		{Name: "contract-grow-a", Total: 3},
		{Name: "contract-grow-b", Total: 7},
		{Name: "contract-grow-same", Total: 1},
		{Name: "contract-grow-none", Total: 2},
	})
	if err != nil {
		t.Fatal(err)
	}
	s.wantCalls(t, map[string]int{"CreatePartitions": 1})
	same := kafkaclient.ErrInvalidPartitions
	if !s.traits.RefusesSameCount {
		same = nil
	}
	wantErrors(t, got, map[string]error{
		"contract-grow-a":    nil,
		"contract-grow-b":    nil,
		"contract-grow-same": same,
		"contract-grow-none": kafkaclient.ErrUnknownTopic,
	})
	want := map[string]int{"contract-grow-a": 3, "contract-grow-b": 7, "contract-grow-same": 1}
	Eventually(t, func(ctx context.Context) error {
		seen, err := s.client.DescribeTopics(ctx, []string{"contract-grow-a", "contract-grow-b", "contract-grow-same"})
		if err != nil {
			return err
		}
		counts := map[string]int{}
		for name, d := range seen {
			counts[name] = len(d.Partitions)
		}
		if diff := cmp.Diff(want, counts); diff != "" {
			return fmt.Errorf("partitions (-want +got):\n%s", diff)
		}
		return nil
	})
}

func (s *suite) validateGrowth(t *testing.T) {
	const more, same, fewer, none = "contract-validate-more", "contract-validate-same", "contract-validate-fewer", "contract-validate-none"
	s.create(t, more, same, fewer)
	s.growTo(t, fewer, 3)
	growth := []kafkaclient.PartitionGrowth{{Name: more, Total: 3}, {Name: fewer, Total: 2}, {Name: none, Total: 2}}
	want := map[string]error{more: nil, fewer: kafkaclient.ErrInvalidPartitions, none: kafkaclient.ErrUnknownTopic}
	if s.traits.RefusesSameCount {
		growth, want[same] = append(growth, kafkaclient.PartitionGrowth{Name: same, Total: 1}), kafkaclient.ErrInvalidPartitions
	}
	got, err := s.client.ValidatePartitions(t.Context(), growth)
	if err != nil {
		t.Fatal(err)
	}
	wantErrors(t, got, want)
	// The controller would refuse this request if the topic had three partitions.
	s.growTo(t, more, 2)
	if got, err = s.client.CreatePartitions(t.Context(), growth); err != nil {
		t.Fatal(err)
	}
	wantErrors(t, got, want)
}

func (s *suite) growTo(t *testing.T, name string, total int32) {
	t.Helper()
	got, err := s.client.CreatePartitions(t.Context(), []kafkaclient.PartitionGrowth{{Name: name, Total: total}})
	if err := errors.Join(err, got[name]); err != nil {
		t.Fatal(err)
	}
}

func (s *suite) replicas(t *testing.T) {
	const all, more = "contract-replicas-all", "contract-replicas-more"
	cluster, err := s.client.DescribeCluster(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if id, err := s.client.ClusterID(t.Context()); err != nil || id != cluster.ClusterID {
		t.Errorf("the cluster is described with the ID %q, and has %q (%v)", cluster.ClusterID, id, err)
	}
	brokers := int16(len(cluster.Brokers))
	created, err := s.client.CreateTopics(t.Context(), []kafkaclient.NewTopic{
		{Name: all, Partitions: 2, ReplicationFactor: brokers}, {Name: more, Partitions: 2, ReplicationFactor: brokers + 1},
	})
	if err != nil {
		t.Fatal(err)
	}
	wantErrors(t, createErrors(created), map[string]error{all: nil, more: kafkaclient.ErrInvalidReplicationFactor})
	described := s.described(t, all, created[all].ID)
	wantReplicas(t, all, described, int(brokers))
	for _, id := range described.Partitions[0].Replicas {
		if _, registered := cluster.Broker(id); !registered {
			t.Errorf("a replica is on broker %d, which is not among %+v", id, cluster.Brokers)
		}
	}
}

// described waits until the topic with this ID has the name.
func (s *suite) described(t *testing.T, name, id string) (d kafkaclient.TopicDescription) {
	t.Helper()
	Eventually(t, func(ctx context.Context) error {
		seen, err := s.client.DescribeTopics(ctx, []string{name})
		if d = seen[name]; err == nil && d.Err == nil && d.ID != id {
			return fmt.Errorf("%s has the ID %s, want %s", name, d.ID, id)
		}
		return errors.Join(err, d.Err)
	})
	return d
}

func (s *suite) recreate(t *testing.T) {
	const name = "contract-recreated"
	old := s.createWith(t, name, map[string]string{"cleanup.policy": "compact"})
	// The ID alone says which topic is meant.
	got, err := s.client.DeleteTopics(t.Context(), []kafkaclient.TopicDeletion{{Name: "contract-misnamed", ID: old.ID}})
	if err != nil {
		t.Fatal(err)
	}
	wantErrors(t, got, map[string]error{"contract-misnamed": nil})
	again := s.createWith(t, name, nil)
	if again.ID == old.ID {
		t.Errorf("both topics have the ID %s", old.ID)
	}
	s.configs(t, name, map[string]string{})
	if got, err = s.client.DeleteTopics(t.Context(), []kafkaclient.TopicDeletion{{Name: name, ID: old.ID}}); err != nil {
		t.Fatal(err)
	}
	wantErrors(t, got, map[string]error{name: kafkaclient.ErrUnknownTopicID})
	if got, err = s.client.DeleteTopics(t.Context(), []kafkaclient.TopicDeletion{{Name: name, ID: again.ID}}); err != nil {
		t.Fatal(err)
	}
	wantErrors(t, got, map[string]error{name: nil})
}

// createWith creates a topic with configs, and waits until the metadata shows it.
func (s *suite) createWith(t *testing.T, name string, options map[string]string) kafkaclient.CreatedTopic {
	t.Helper()
	created, err := s.client.CreateTopics(t.Context(), []kafkaclient.NewTopic{{Name: name, Partitions: 1, ReplicationFactor: 1, Config: options}})
	if err := errors.Join(err, created[name].Err); err != nil {
		t.Fatal(err)
	}
	s.described(t, name, created[name].ID)
	return created[name]
}

func (s *suite) badNames(t *testing.T) {
	want := map[string]error{}
	var topics []kafkaclient.NewTopic
	for _, name := range []string{"contract name", "contract-é", ".", "..", strings.Repeat("c", 250)} {
		want[name] = kafkaclient.ErrInvalidTopic
		topics = append(topics, kafkaclient.NewTopic{Name: name, Partitions: 1, ReplicationFactor: 1})
	}
	created, err := s.client.CreateTopics(t.Context(), topics)
	if err != nil {
		t.Fatal(err)
	}
	wantErrors(t, createErrors(created), want)
	names := slices.Collect(maps.Keys(want))
	seen, err := s.client.DescribeTopics(t.Context(), names)
	if err != nil {
		t.Fatal(err)
	}
	configs, err := s.client.DescribeTopicConfigs(t.Context(), names)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if !errors.Is(seen[name].Err, kafkaclient.ErrInvalidTopic) || !errors.Is(configs[name].Err, kafkaclient.ErrInvalidTopic) {
			t.Errorf("%q is described with %v, and its options with %v", name, seen[name].Err, configs[name].Err)
		}
	}
	// Names that differ in case are different topics, and do not collide.
	s.create(t, "contract-case.a", "contract-CASE_a")
}

func (s *suite) repeated(t *testing.T) {
	const twice, option, once = "contract-twice", "contract-twice-option", "contract-once"
	s.create(t, twice, option, once)
	changes := []kafkaclient.TopicConfigChange{
		{Name: twice, Ops: []kafkaclient.ConfigOp{set("retention.ms", "1")}}, {Name: twice, Ops: []kafkaclient.ConfigOp{set("flush.ms", "1")}},
		{Name: option, Ops: []kafkaclient.ConfigOp{set("retention.ms", "1"), remove("retention.ms")}},
		{Name: once, Ops: []kafkaclient.ConfigOp{set("retention.ms", "1")}},
	}
	got, err := s.client.AlterTopicConfigs(t.Context(), changes)
	if err != nil {
		t.Fatal(err)
	}
	wantErrors(t, got, map[string]error{twice: kafkaclient.ErrInvalidRequest, option: kafkaclient.ErrInvalidRequest, once: nil})
	s.configs(t, once, map[string]string{"retention.ms": "1"})
	s.configs(t, twice, map[string]string{})
}

func (s *suite) atRest(t *testing.T) {
	s.create(t, "contract-at-rest")
	moving, err := s.client.Reassignments(t.Context(), []string{"contract-at-rest", "contract-at-rest-none"})
	if err != nil || len(moving) > 0 {
		t.Errorf("reassignments %v, error %v", moving, err)
	}
}

func (s *suite) closed(t *testing.T) {
	s.client.Close()
	if _, err := s.client.DescribeTopics(t.Context(), []string{"contract-known"}); !errors.Is(err, kafkaclient.ErrClosed) {
		t.Errorf("got %v, want %v", err, kafkaclient.ErrClosed)
	}
}

func (s *suite) delete(t *testing.T) {
	s.create(t, "contract-delete-a", "contract-delete-b", "contract-delete-kept")
	b := s.id(t, "contract-delete-b")
	got, err := s.client.DeleteTopics(t.Context(), []kafkaclient.TopicDeletion{
		{Name: "contract-delete-a"}, {Name: "contract-delete-none"}, {Name: "contract-delete-b", ID: b}, {Name: "contract-delete-a"},
		// This ID does not belong to the topic with that name.
		{Name: "contract-delete-kept", ID: "AAAAAAAAAAAAAAAAAAAAAQ"},
	})
	if err != nil {
		t.Fatal(err)
	}
	s.wantCalls(t, map[string]int{"DeleteTopics": 1})
	wantErrors(t, got, map[string]error{"contract-delete-a": nil, "contract-delete-b": nil, "contract-delete-none": kafkaclient.ErrUnknownTopic, "contract-delete-kept": kafkaclient.ErrUnknownTopicID})
	Eventually(t, func(ctx context.Context) error {
		seen, err := s.client.DescribeTopics(ctx, []string{"contract-delete-a", "contract-delete-b", "contract-delete-kept"})
		if err != nil {
			return err
		}
		for _, gone := range []string{"contract-delete-a", "contract-delete-b"} {
			if !errors.Is(seen[gone].Err, kafkaclient.ErrUnknownTopic) {
				return fmt.Errorf("%s is still there", gone)
			}
		}
		return seen["contract-delete-kept"].Err
	})
}

// id waits until a topic's ID shows.
func (s *suite) id(t *testing.T, name string) (id string) {
	Eventually(t, func(ctx context.Context) error {
		seen, err := s.client.DescribeTopics(ctx, []string{name})
		if err == nil {
			id, err = seen[name].ID, seen[name].Err
		}
		return err
	})
	s.calls.Take()
	return id
}

func (s *suite) nothing(t *testing.T) {
	s.calls.Take()
	_, err1 := s.client.DescribeTopics(t.Context(), nil)
	_, err2 := s.client.DescribeTopicConfigs(t.Context(), nil)
	_, err3 := s.client.CreateTopics(t.Context(), nil)
	_, err4 := s.client.CreatePartitions(t.Context(), nil)
	_, err5 := s.client.AlterTopicConfigs(t.Context(), nil)
	_, err6 := s.client.DeleteTopics(t.Context(), nil)
	_, err7 := s.client.ValidatePartitions(t.Context(), nil)
	_, err8 := s.client.ValidateTopicConfigs(t.Context(), nil)
	if err := errors.Join(err1, err2, err3, err4, err5, err6, err7, err8); err != nil {
		t.Error(err)
	}
	s.wantCalls(t, nil)
}

func (s *suite) identity(t *testing.T) {
	s.calls.Take()
	first, err := s.client.ClusterID(t.Context())
	if err != nil || first == "" {
		t.Fatalf("ID %q, error %v", first, err)
	}
	if second, err := s.client.ClusterID(t.Context()); err != nil || second != first {
		t.Errorf("ID %q (%v), then %q", first, err, second)
	}
	s.wantCalls(t, nil)
}

func (s *suite) brokerOptions(t *testing.T) {
	s.calls.Take()
	got, err := s.client.BrokerOptions(t.Context(), []string{"auto.create.topics.enable", "no.such.option"})
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{}
	if s.traits.KnowsAutoCreate {
		want["auto.create.topics.enable"] = "false" // as these clusters are started
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("options (-want +got):\n%s", diff)
	}
	s.wantCalls(t, nil)
}
