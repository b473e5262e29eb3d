package kafka_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// throttledTopics makes an embedded Kafka return each topic's lists of throttled leaders in turn, and then repeat the last
// list. A topic without lists does not exist.
func throttledTopics(embedded *testkafka.Embedded, shown map[string][]string) {
	answered(embedded, func(q *kmsg.DescribeConfigsRequest, a *kmsg.DescribeConfigsResponse) {
		for _, asked := range q.Resources {
			r := kmsg.NewDescribeConfigsResponseResource()
			r.ResourceType, r.ResourceName = asked.ResourceType, asked.ResourceName
			lists := shown[asked.ResourceName]
			switch {
			case len(lists) == 0:
				r.ErrorCode = kerr.UnknownTopicOrPartition.Code
			case lists[0] == "secret":
				r.ErrorCode = kerr.TopicAuthorizationFailed.Code
			default:
				entry := kmsg.NewDescribeConfigsResponseResourceConfig()
				entry.Name, entry.Value, entry.Source = "leader.replication.throttled.replicas", &lists[0], kmsg.ConfigSourceDynamicTopicConfig
				if lists[0] == "unset" {
					entry.Value, entry.Source = kmsg.StringPtr(""), kmsg.ConfigSourceDefaultConfig
				}
				r.Configs = append(r.Configs, entry)
			}
			if len(lists) > 1 {
				shown[asked.ResourceName] = lists[1:]
			}
			a.Resources = append(a.Resources, r)
		}
	})
}

// altering makes an embedded Kafka accept and record every config change. Long values are recorded by their length.
func altering(embedded *testkafka.Embedded) *[]string {
	changes := &[]string{}
	answered(embedded, func(q *kmsg.IncrementalAlterConfigsRequest, a *kmsg.IncrementalAlterConfigsResponse) {
		for i := range q.Resources {
			r := kmsg.NewIncrementalAlterConfigsResponseResource()
			r.ResourceType, r.ResourceName = q.Resources[i].ResourceType, q.Resources[i].ResourceName
			a.Resources = append(a.Resources, r)
			for _, op := range q.Resources[i].Configs {
				value := "null"
				if op.Value != nil {
					value = *op.Value
				}
				if len(value) > 100 {
					value = fmt.Sprintf("%d bytes", len(value))
				}
				if strings.HasPrefix(value, "2147483647:") {
					value = "marker"
				}
				option, _, _ := strings.Cut(op.Name, ".")
				*changes = append(*changes, strings.Join([]string{r.ResourceName, op.Op.String(), option, value}, " "))
			}
		}
	})
	return changes
}

func leaders(entries ...string) observed.ThrottledReplicas {
	return observed.ThrottledReplicas{Leaders: entries}
}

// many returns n entries, each of which takes 6 bytes plus a comma.
func many(n int) []string {
	entries := make([]string, n)
	for i := range entries {
		entries[i] = fmt.Sprintf("%04d:1", i)
	}
	return entries
}

func TestThrottledReplicasAreReadFromTopicConfigs(t *testing.T) {
	embedded := kafkatest.StartEmbedded(t, 1)
	c, calls := newClient(t, patience, embedded.Bootstrap()...)
	throttledTopics(embedded, map[string][]string{"some": {"0:1, 1:2"}, "all": {"*"}, "none": {""}, "hidden": {"secret"}})
	got, err := c.ThrottledReplicas(t.Context(), []string{"some", "all", "none", "hidden", "gone"})
	if err != nil || len(got) != 4 || !errors.Is(got["hidden"].Err(), kafka.ErrAuthorization) {
		t.Fatalf("got %v, %v", got, err)
	}
	for topic, want := range map[string]observed.ThrottledReplicas{"some": leaders("0:1", "1:2"), "all": leaders("*"), "none": {}} {
		seen, _ := got[topic].Get()
		if diff := cmp.Diff(want, seen); diff != "" {
			t.Errorf("%s (-want +got):\n%s", topic, diff)
		}
	}
	if diff := cmp.Diff(map[string]int{"DescribeConfigs": 1}, calls.Take()); diff != "" {
		t.Errorf("requests (-want +got):\n%s", diff)
	}
}

func TestAddThrottledReplicasAppendsOnlyAsManyEntriesAsFitInTheTopicConfig(t *testing.T) {
	many := many(5_000)
	for name, test := range map[string]struct {
		shown   []string
		add     observed.ThrottledReplicas
		want    []string
		wantErr error
	}{
		"both lists": {shown: []string{"unset"}, add: observed.ThrottledReplicas{Leaders: []string{"0:1", "0:2"}, Followers: []string{"0:3"}}, want: []string{"t APPEND leader 0:1,0:2", "t APPEND follower 0:3"}},
		"one that is there as far as the broker knows":    {shown: []string{"0:1,5:5"}, add: leaders("0:1", "0:2"), want: []string{"t APPEND leader 0:1,0:2"}},
		"all are throttled":                               {shown: []string{"*"}, add: leaders("0:1")},
		"a topic that the broker does not know yet":       {add: leaders("0:1"), want: []string{"t APPEND leader 0:1"}},
		"a list that may not be read":                     {shown: []string{"secret"}, add: leaders("0:1"), wantErr: kafka.ErrAuthorization},
		"as many as fit":                                  {shown: []string{"unset"}, add: leaders(many...), want: []string{"t APPEND leader 31996 bytes"}, wantErr: kafka.ErrThrottledReplicasFull},
		"as many as fit beside those of others":           {shown: []string{strings.Join(many[:4_000], ",")}, add: leaders(many[4_000:]...), want: []string{"t APPEND leader 3996 bytes"}, wantErr: kafka.ErrThrottledReplicasFull},
		"none fits, and those that are there are no more": {shown: []string{strings.Join(many[:4_571], ",")}, add: leaders(many[4_570], "9999:1"), want: []string{"t APPEND leader 4570:1"}, wantErr: kafka.ErrThrottledReplicasFull},
	} {
		t.Run(name, func(t *testing.T) {
			embedded := kafkatest.StartEmbedded(t, 1)
			c, _ := newClient(t, patience, embedded.Bootstrap()...)
			throttledTopics(embedded, map[string][]string{"t": test.shown})
			changes := altering(embedded)
			got, err := c.AddThrottledReplicas(t.Context(), map[string]observed.ThrottledReplicas{"t": test.add})
			if answer, answered := got["t"]; err != nil || !answered || !errors.Is(answer, test.wantErr) {
				t.Errorf("got %v, %v, want %v", got, err, test.wantErr)
			}
			if diff := cmp.Diff(test.want, *changes); diff != "" && len(test.want)+len(*changes) > 0 {
				t.Errorf("changes (-want +got):\n%s", diff)
			}
		})
	}
}

func TestUnthrottlingRemovesOnlyTheGivenReplicasFromTheThrottleConfig(t *testing.T) {
	for name, test := range map[string]struct {
		shown   []string
		remove  observed.ThrottledReplicas
		want    []string
		wantErr error
	}{
		"entries of others stay": {shown: []string{"5:5"}, remove: leaders("0:1"), want: []string{"t SUBTRACT leader 0:1"}},
		"the last is deleted":    {shown: []string{""}, remove: leaders("0:1"), want: []string{"t SUBTRACT leader 0:1", "t DELETE leader null"}},
		// Kafka then sets the list to an empty value, which the broker may not show at once.
		"a list that was not set": {shown: []string{"unset", ""}, remove: leaders("0:1"), want: []string{"t SUBTRACT leader 0:1", "t DELETE leader null"}},
		"a list that was deleted": {shown: []string{"unset"}, remove: leaders("0:1"), want: []string{"t SUBTRACT leader 0:1"}},
		"more than a request can name": {
			shown: []string{"5:5"}, remove: leaders(many(5_000)...), want: []string{"t SUBTRACT leader 31996 bytes", "t SUBTRACT leader 3002 bytes"},
		},
		"all is left alone":       {shown: []string{"*"}, remove: leaders("*", "0:1"), want: []string{"t SUBTRACT leader 0:1"}},
		"nothing":                 {shown: []string{""}},
		"a broker that is behind": {shown: []string{"0:1", "0:1,0:2", "0:2"}, remove: leaders("0:1"), want: []string{"t SUBTRACT leader 0:1"}},
		// A lagging broker's list may lack the entries of other tools, so it is not written back.
		"a broker that stays so": {
			shown: []string{"0:1,5:5"}, remove: leaders("0:1"), wantErr: kafka.ErrTimeout,
			want: []string{"t SUBTRACT leader 0:1", "t APPEND leader marker", "t SUBTRACT leader marker"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			embedded := kafkatest.StartEmbedded(t, 1)
			c, _ := newClient(t, patience, embedded.Bootstrap()...)
			throttledTopics(embedded, map[string][]string{"t": test.shown})
			changes := altering(embedded)
			got, err := c.RemoveThrottledReplicas(t.Context(), map[string]observed.ThrottledReplicas{"t": test.remove})
			if answer, answered := got["t"]; err != nil || !answered || !errors.Is(answer, test.wantErr) {
				t.Errorf("got %v, %v, want %v", got, err, test.wantErr)
			}
			if diff := cmp.Diff(test.want, *changes); diff != "" && len(test.want)+len(*changes) > 0 {
				t.Errorf("changes (-want +got):\n%s", diff)
			}
		})
	}
}

// storedList makes an embedded Kafka keep one list as text, as a real one does: it shows the entries
// trimmed, and subtracts those that equal what is stored.
func storedList(embedded *testkafka.Embedded, text string) *[]string {
	parts := strings.Split(text, ",")
	answered(embedded, func(q *kmsg.DescribeConfigsRequest, a *kmsg.DescribeConfigsResponse) {
		a.Resources = []kmsg.DescribeConfigsResponseResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: q.Resources[0].ResourceName,
			Configs: []kmsg.DescribeConfigsResponseResourceConfig{{
				Name: "leader.replication.throttled.replicas", Source: kmsg.ConfigSourceDynamicTopicConfig,
				Value: new(strings.ReplaceAll(strings.Join(parts, ","), " ", "")),
			}},
		}}
	})
	answered(embedded, func(q *kmsg.IncrementalAlterConfigsRequest, a *kmsg.IncrementalAlterConfigsResponse) {
		a.Resources = []kmsg.IncrementalAlterConfigsResponseResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: q.Resources[0].ResourceName}}
		switch op := q.Resources[0].Configs[0]; op.Op {
		case kmsg.IncrementalAlterConfigOpDelete:
			parts = nil
		case kmsg.IncrementalAlterConfigOpSet:
			parts = strings.Split(*op.Value, ",")
		case kmsg.IncrementalAlterConfigOpAppend:
			parts = append(parts, strings.Split(*op.Value, ",")...)
		case kmsg.IncrementalAlterConfigOpSubtract:
			for entry := range strings.SplitSeq(*op.Value, ",") {
				if i := slices.Index(parts, entry); i >= 0 {
					parts = slices.Delete(parts, i, i+1)
				}
			}
		}
	})
	return &parts
}

func TestThrottleEntriesThatKafkaCannotSubtractAreRemovedByRewritingTheList(t *testing.T) {
	run, wait := together(t)
	defer wait()
	for stored, want := range map[string][]string{
		"0:1, 0:2, 0:3":          {"0:1", "0:3"},
		" 0:2":                   nil,
		"0:2,0:1,0:2":            {"0:1"},
		"0:1, 0:2,2147483647:42": {"0:1"}, // the marker of a process that died
	} {
		run(stored, func(t *testing.T) {
			embedded := kafkatest.StartEmbedded(t, 1)
			c, _ := newClient(t, patience, embedded.Bootstrap()...)
			parts := storedList(embedded, stored)
			got, err := c.RemoveThrottledReplicas(t.Context(), map[string]observed.ThrottledReplicas{"t": leaders("0:2")})
			if err := errors.Join(err, got["t"]); err != nil || !slices.Equal(*parts, want) {
				t.Errorf("%q is left, want %q: %v", *parts, want, err)
			}
		})
	}
}

func TestThrottleRatesAreReadFromDynamicBrokerConfigs(t *testing.T) {
	embedded := kafkatest.StartEmbedded(t, 2)
	c, _ := newClient(t, patience, embedded.Bootstrap()...)
	value := "5000000"
	asked := answered(embedded, func(q *kmsg.DescribeConfigsRequest, a *kmsg.DescribeConfigsResponse) {
		r := kmsg.NewDescribeConfigsResponseResource()
		r.ResourceType, r.ResourceName = q.Resources[0].ResourceType, q.Resources[0].ResourceName
		for name, source := range map[string]kmsg.ConfigSource{
			"leader.replication.throttled.rate": kmsg.ConfigSourceDynamicBrokerConfig, "follower.replication.throttled.rate": kmsg.ConfigSourceDynamicDefaultBrokerConfig,
		} {
			synonym := kmsg.NewDescribeConfigsResponseResourceConfigConfigSynonym()
			synonym.Name, synonym.Value, synonym.Source = name, &value, source
			entry := kmsg.NewDescribeConfigsResponseResourceConfig()
			entry.Name, entry.Value, entry.ConfigSynonyms = name, &value, append(entry.ConfigSynonyms, synonym)
			r.Configs = append(r.Configs, entry)
		}
		a.Resources = append(a.Resources, r)
	})
	got, err := c.ThrottleRates(t.Context(), 1)
	if diff := cmp.Diff(observed.ThrottleRates{Leader: new(int64(5_000_000))}, got); diff != "" || err != nil {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
	if q := (*asked)[0].Resources[0]; q.ResourceName != "1" || len(q.ConfigNames) != 3 {
		t.Errorf("asked for %+v", q)
	}
	value = "fast"
	if _, err := c.ThrottleRates(t.Context(), 1); !errors.Is(err, kafka.ErrUnusableResponse) || !strings.Contains(err.Error(), `is "fast"`) {
		t.Errorf("of a rate that is no number: %v", err)
	}
}

func TestThrottleRatesAreSetThroughTheControllerOnlyIfTheBrokerIsDown(t *testing.T) {
	want := []string{"1 SET leader 5000000", "1 DELETE follower null", "1 SET replica 7"}
	rates := observed.ThrottleRates{Leader: new(int64(5_000_000)), WithinBroker: new(int64(7))}
	embedded, controller := kafkatest.StartEmbedded(t, 2), kafkatest.StartEmbedded(t, 1)
	brokers, controllers := altering(embedded), altering(controller)
	c, _ := newClient(t, patience, embedded.Bootstrap()...)
	if err := c.SetThrottleRates(t.Context(), 1, rates); err != nil {
		t.Error(err)
	}
	if diff := cmp.Diff(want, *brokers); diff != "" {
		t.Errorf("changes at the broker (-want +got):\n%s", diff)
	}
	*brokers = nil
	if err := c.SetThrottleRates(t.Context(), 9, rates); !errors.Is(err, kafka.ErrUnreachable) || !strings.Contains(err.Error(), "start the broker") {
		t.Errorf("of a stopped broker, without controllers: %v", err)
	}
	if err := c.SetServers(embedded.Bootstrap(), controller.Bootstrap()); err != nil {
		t.Fatal(err)
	}
	if err := c.SetThrottleRates(t.Context(), 9, rates); err != nil {
		t.Error(err)
	}
	if diff := cmp.Diff([]string{"9 SET leader 5000000", "9 DELETE follower null", "9 SET replica 7"}, *controllers); diff != "" || len(*brokers) > 0 {
		t.Errorf("changes at the controller (-want +got):\n%s", diff)
	}
}
