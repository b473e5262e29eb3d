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
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// TieredStorageContract is the part of Contract whose answers differ if the brokers have tiered
// storage.
func TieredStorageContract(t *testing.T, bootstrap []string) {
	s := newSuite(t, bootstrap, Real)
	if !s.hasTieredStorage(t) {
		t.Fatal("the brokers have no tiered storage")
	}
	s.tieredStorage(t)
}

type options = map[string]string

func set(name, value string) kafkaclient.ConfigOp {
	return kafkaclient.ConfigOp{Name: name, Value: value}
}
func remove(name string) kafkaclient.ConfigOp                { return kafkaclient.ConfigOp{Name: name, Delete: true} }
func ops(all ...kafkaclient.ConfigOp) []kafkaclient.ConfigOp { return all }

// verdict is Kafka's response to a change of one topic's configs.
type verdict struct {
	what   string
	before options
	ops    []kafkaclient.ConfigOp
	// after has the configs that are set after the change, as Kafka shows them. It is nil if Kafka refuses the change.
	after options
}

func (s *suite) verdicts(t *testing.T) {
	const ratio, policy = "min.cleanable.dirty.ratio", "cleanup.policy"
	forever := options{"retention.ms": "-1"}
	s.wantVerdicts(t, "contract-verdict", []verdict{
		{"a value", nil, ops(set("retention.ms", "5000")), options{"retention.ms": "5000"}},
		{"the default", nil, ops(set("retention.ms", "604800000")), options{"retention.ms": "604800000"}},
		{"a removal", forever, ops(remove("retention.ms")), options{}},
		{"the removal of what is not set", forever, ops(remove("flush.ms")), forever},
		{"the removal of an unknown option", forever, ops(remove("retention.millis")), forever},
		{"a whole number as a double", nil, ops(set(ratio, "1")), options{ratio: "1.0"}},
		{"an exponent", nil, ops(set(ratio, "25e-2")), options{ratio: "0.25"}},
		{"a small double", nil, ops(set(ratio, "0.0001")), options{ratio: "1.0E-4"}},
		{"a list in another order", nil, ops(set(policy, "delete , compact")), options{policy: "delete,compact"}},
		{"a list with a duplicate", nil, ops(set(policy, "compact,compact")), options{policy: "compact"}},
		{"an empty list", nil, ops(set(policy, "")), options{policy: ""}},
		{"more in-sync replicas than replicas", nil, ops(set(minInSync, "5")), options{minInSync: "5"}},
		{"an unknown option", nil, ops(set("retention.millis", "1")), nil},
		{"an option in capitals", nil, ops(set("RETENTION.MS", "1")), nil},
		{"an option of brokers", nil, ops(set("log.retention.ms", "1")), nil},
		{"text for a number", nil, ops(set("segment.bytes", "large")), nil},
		{"a fraction for a whole number", nil, ops(set("retention.ms", "1.0")), nil},
		{"no value", nil, ops(set("retention.ms", "")), nil},
		{"a number below the range", nil, ops(set("retention.ms", "-2")), nil},
		{"a number too large for its type", nil, ops(set("segment.bytes", "2147483648")), nil},
		{"a word for a boolean", nil, ops(set("preallocate", "yes")), nil},
		{"a choice in capitals", nil, ops(set("compression.type", "ZSTD")), nil},
		{"an unknown item", nil, ops(set(policy, "compact,archive")), nil},
		{"a good value beside a bad one", nil, ops(set("retention.ms", "5000"), set("segment.bytes", "large")), nil},
		{"a removal beside an unknown option", forever, ops(remove("retention.ms"), set("retention.millis", "-1")), nil},
		{"a value that conflicts with one that is set", options{"max.compaction.lag.ms": "10"}, ops(set("min.compaction.lag.ms", "20")), nil},
		{"two values that only fit together", options{"max.compaction.lag.ms": "10"},
			ops(set("min.compaction.lag.ms", "20"), remove("max.compaction.lag.ms")), options{"min.compaction.lag.ms": "20"}},
	})
}

func (s *suite) hasTieredStorage(t *testing.T) bool {
	t.Helper()
	const system = "remote.log.storage.system.enable"
	brokers, err := s.client.BrokerOptions(t.Context(), []string{system})
	if err != nil {
		t.Fatal(err)
	}
	return brokers[system] == "true"
}

func (s *suite) tieredStorage(t *testing.T) {
	const enable, deletes, local = "remote.storage.enable", "remote.log.delete.on.disable", "local.retention.ms"
	if !s.hasTieredStorage(t) {
		s.wantVerdicts(t, "contract-untiered", []verdict{
			{"turning it on", nil, ops(set(enable, "true")), nil},
			{"leaving it off", nil, ops(set(enable, "false")), options{enable: "false"}},
		})
		return
	}
	tiered := options{enable: "true"}
	s.wantVerdicts(t, "contract-tiered", []verdict{
		{"turning it on", nil, ops(set(enable, "true")), tiered},
		{"turning it on for a compacted topic", options{"cleanup.policy": "compact"}, ops(set(enable, "true")), nil},
		{"turning it off", tiered, ops(set(enable, "false")), nil},
		{"removing it", tiered, ops(remove(enable)), nil},
		{"removing it with consent to delete", options{enable: "true", deletes: "true"}, ops(remove(enable)), options{deletes: "true"}},
		{"removing it and the consent", options{enable: "true", deletes: "true"}, ops(remove(enable), remove(deletes)), nil},
		{"a shorter local retention", tiered, ops(set(local, "1000")), options{enable: "true", local: "1000"}},
		{"a longer local retention", tiered, ops(set(local, "2000"), set("retention.ms", "1000")), nil},
		{"an unlimited local retention", tiered, ops(set(local, "-1")), nil},
		{"a shorter local retention without copies", tiered, ops(set(local, "1000"), set("remote.log.copy.disable", "true")), nil},
	})
}

// wantVerdicts validates the changes, each on its own topic, in one call, and then applies them in another call.
func (s *suite) wantVerdicts(t *testing.T, prefix string, verdicts []verdict) {
	t.Helper()
	none := prefix + "-none"
	changes := []kafkaclient.TopicConfigChange{{Name: none, Ops: ops(set("retention.ms", "1"))}}
	want, before, after := map[string]error{none: kafkaclient.ErrUnknownTopic}, map[string]options{}, map[string]options{}
	for _, v := range verdicts {
		name := prefix + "-" + strings.ReplaceAll(v.what, " ", "-")
		s.createWith(t, name, v.before)
		changes = append(changes, kafkaclient.TopicConfigChange{Name: name, Ops: v.ops})
		want[name], before[name], after[name] = nil, v.before, v.after
		if v.after == nil {
			want[name], after[name] = kafkaclient.ErrInvalidConfig, v.before
		}
	}
	got, err := s.client.ValidateTopicConfigs(t.Context(), changes)
	if err != nil {
		t.Fatal(err)
	}
	wantErrors(t, got, want)
	s.wantSet(t, prefix+"-validated", before)
	if got, err = s.client.AlterTopicConfigs(t.Context(), changes); err != nil {
		t.Fatal(err)
	}
	wantErrors(t, got, want)
	s.wantSet(t, prefix+"-altered", after)
}

// wantSet compares the configs that are set on topics, once all earlier changes show. Brokers read changes in order, so they are
// all visible once a newly created topic is. That topic comes first in the request, because a broker reads its metadata again for
// each topic (ConfigHelper.describeConfigs), and may catch up in between.
func (s *suite) wantSet(t *testing.T, marker string, want map[string]options) {
	t.Helper()
	s.create(t, marker)
	var configs map[string]kafkaclient.TopicConfig
	Eventually(t, func(ctx context.Context) (err error) {
		configs, err = s.client.DescribeTopicConfigs(ctx, slices.AppendSeq([]string{marker}, maps.Keys(want)), minInSync)
		return errors.Join(err, configs[marker].Err)
	})
	for name := range want {
		got := options{}
		for option, e := range configs[name].Entries {
			if e.Dynamic {
				got[option] = e.Value
			}
		}
		if configs[name].Err != nil || !maps.Equal(got, want[name]) {
			t.Errorf("%s: at %s it has %q (%v), want %q", name, marker, got, configs[name].Err, want[name])
		}
	}
}

func (s *suite) defaults(t *testing.T) {
	const name = "contract-defaults"
	created := s.createWith(t, name, nil)
	configs, err := s.client.DescribeTopicConfigs(t.Context(), []string{name})
	if err != nil {
		t.Fatal(err)
	}
	types := map[configdef.Type]kafkaclient.ConfigType{
		configdef.Boolean: kafkaclient.ConfigTypeBoolean, configdef.String: kafkaclient.ConfigTypeString, configdef.Int: kafkaclient.ConfigTypeInt,
		configdef.Long: kafkaclient.ConfigTypeLong, configdef.Double: kafkaclient.ConfigTypeDouble, configdef.List: kafkaclient.ConfigTypeList,
	}
	// The table has the newest patch release, which may have more configs than an older release.
	older := !slices.Contains(configdef.Versions(), s.traits.Version)
	described, untyped := map[string]kafkaclient.ConfigEntry{}, map[string]kafkaclient.ConfigEntry{}
	for _, option := range configdef.TopicConfigNames() {
		o, known := configdef.Topic(s.traits.Version, option)
		if _, shown := configs[name].Entries[option]; known && !o.Internal && (shown || !older) {
			described[option] = kafkaclient.ConfigEntry{Value: *o.Default, Type: types[o.Type]}
			untyped[option] = kafkaclient.ConfigEntry{Value: *o.Default}
		}
	}
	if diff := cmp.Diff(described, configs[name].Entries); diff != "" {
		t.Errorf("described options (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(untyped, created.Entries()); diff != "" {
		t.Errorf("options in the answer to the creation (-want +got):\n%s", diff)
	}
}

func (s *suite) values(t *testing.T) {
	given := map[string]string{
		"min.cleanable.dirty.ratio": "0.50",
		"cleanup.policy":            "compact, delete",
		"preallocate":               "TRUE",
		"retention.ms":              " 0100 ",
		"segment.bytes":             "+1048576",
		"compression.type":          " zstd ",
	}
	kept := map[string]string{
		"min.cleanable.dirty.ratio": "0.5",
		"cleanup.policy":            "compact,delete",
		"preallocate":               "true",
		"retention.ms":              "100",
		"segment.bytes":             "1048576",
		"compression.type":          "zstd",
	}
	if !s.traits.NormalisesValues {
		kept = given
	}
	created, err := s.client.CreateTopics(t.Context(), []kafkaclient.NewTopic{{Name: "contract-values", Partitions: 1, ReplicationFactor: 1, Config: given}})
	if err != nil {
		t.Fatal(err)
	}
	wantErrors(t, createErrors(created), map[string]error{"contract-values": nil})
	s.shown(t, "contract-values")
	configs, err := s.client.DescribeTopicConfigs(t.Context(), []string{"contract-values"})
	if err != nil {
		t.Fatal(err)
	}
	config := configs["contract-values"]
	for option, value := range kept {
		wantEntry(t, config, option, value, true)
		if s.traits.TellsDefaults {
			// The answer to the creation repeats the values as they were given.
			wantEntry(t, kafkaclient.TopicConfig{Entries: created["contract-values"].Entries()}, option, given[option], true)
		}
	}
	types := map[string]kafkaclient.ConfigType{
		"retention.ms":   kafkaclient.ConfigTypeLong,
		"segment.bytes":  kafkaclient.ConfigTypeInt,
		"cleanup.policy": kafkaclient.ConfigTypeList,
	}
	if s.traits.ChecksOptions {
		types["preallocate"] = kafkaclient.ConfigTypeBoolean
		types["min.cleanable.dirty.ratio"] = kafkaclient.ConfigTypeDouble
		types["compression.type"] = kafkaclient.ConfigTypeString
	}
	for option, want := range types {
		if got := config.Entries[option].Type; got != want {
			t.Errorf("%s: type %d, want %d", option, got, want)
		}
	}
}

func (s *suite) alter(t *testing.T) {
	s.create(t, "contract-alter-a", "contract-alter-b")
	changes := []kafkaclient.TopicConfigChange{
		{Name: "contract-alter-a", Ops: []kafkaclient.ConfigOp{{Name: "retention.ms", Value: "5000"}, {Name: "segment.bytes", Value: "1048576"}}},
		{Name: "contract-alter-b", Ops: []kafkaclient.ConfigOp{{Name: "cleanup.policy", Value: "compact"}}},
		{Name: "contract-alter-none", Ops: []kafkaclient.ConfigOp{{Name: "cleanup.policy", Value: "compact"}}},
	}
	got, err := s.client.AlterTopicConfigs(t.Context(), changes)
	if err != nil {
		t.Fatal(err)
	}
	s.wantCalls(t, map[string]int{"IncrementalAlterConfigs": 1})
	wantErrors(t, got, map[string]error{"contract-alter-a": nil, "contract-alter-b": nil, "contract-alter-none": kafkaclient.ErrUnknownTopic})
	s.configs(t, "contract-alter-a", map[string]string{"retention.ms": "5000", "segment.bytes": "1048576"})
	s.configs(t, "contract-alter-b", map[string]string{"cleanup.policy": "compact"})

	got, err = s.client.AlterTopicConfigs(t.Context(), []kafkaclient.TopicConfigChange{
		{Name: "contract-alter-a", Ops: []kafkaclient.ConfigOp{{Name: "retention.ms", Delete: true}, {Name: "segment.bytes", Value: "2097152"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	wantErrors(t, got, map[string]error{"contract-alter-a": nil})
	s.configs(t, "contract-alter-a", map[string]string{"segment.bytes": "2097152"})
}

// configs waits until exactly these configs are set on the topic.
func (s *suite) configs(t *testing.T, name string, want map[string]string) {
	t.Helper()
	Eventually(t, func(ctx context.Context) error {
		configs, err := s.client.DescribeTopicConfigs(ctx, []string{name})
		if err != nil {
			return err
		}
		got := map[string]string{}
		for option, e := range configs[name].Entries {
			if e.Dynamic {
				got[option] = e.Value
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			return fmt.Errorf("%s: options (-want +got):\n%s", name, diff)
		}
		return nil
	})
	s.some(t, name, want)
}

// some checks that the response has only the configs that are set on the topic, and the config that was asked for.
func (s *suite) some(t *testing.T, name string, set map[string]string) {
	t.Helper()
	const named = "max.message.bytes"
	configs, err := s.client.DescribeTopicConfigs(t.Context(), []string{name}, named)
	if err != nil {
		t.Fatal(err)
	}
	want := slices.Sorted(maps.Keys(set))
	if _, ok := set[named]; !ok {
		want = slices.Sorted(slices.Values(append(want, named)))
	}
	if got := slices.Sorted(maps.Keys(configs[name].Entries)); !slices.Equal(got, want) {
		t.Errorf("%s: the answer has the options %v, want %v", name, got, want)
	}
}
