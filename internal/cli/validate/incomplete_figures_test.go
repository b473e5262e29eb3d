package validate_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/test/cases"
)

// partialView wraps a Kafka client, and hides some topics or configs from the user.
type partialView struct {
	loss.Admin
	pattern    string
	patternErr error
	// unlisted are topics that the metadata lacks, and unreadable is a topic whose configs are refused.
	unlisted   []string
	unreadable string
	// fenced adds a broker that is down.
	fenced bool
}

func (v partialView) HiddenPattern(context.Context) (string, error) { return v.pattern, v.patternErr }

func (v partialView) ListedPartitions(ctx context.Context) ([]observed.Partition, error) {
	partitions, err := v.Admin.ListedPartitions(ctx)
	return slices.DeleteFunc(partitions, func(p observed.Partition) bool { return slices.Contains(v.unlisted, p.Topic) }), err
}

func (v partialView) TopicConfigs(ctx context.Context, names []string, configs ...string) (map[string]observed.Value[observed.TopicConfigs], error) {
	described, err := v.Admin.TopicConfigs(ctx, names, configs...)
	if _, asked := described[v.unreadable]; asked {
		described[v.unreadable] = observed.Unknown[observed.TopicConfigs](observed.ErrAuthorization)
	}
	return described, err
}

func (v partialView) DescribeCluster(ctx context.Context) (observed.Registration, error) {
	r, err := v.Admin.DescribeCluster(ctx)
	if err == nil && v.fenced {
		down := r.Brokers[0]
		down.ID, down.Fenced = 7, true
		r.Brokers = append(r.Brokers, down)
	}
	return r, err
}

// writeOldRecords writes one record that is an hour old to each topic.
func writeOldRecords(t *testing.T, bootstrap []string, topics ...string) {
	t.Helper()
	producer, err := kgo.NewClient(kgo.SeedBrokers(bootstrap...))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	for _, topic := range topics {
		if err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Timestamp: time.Now().Add(-time.Hour)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}

// countedChange returns the only message with figures.
func countedChange(t *testing.T, live *validate.Kafka, old, now string) validate.Message {
	t.Helper()
	report, err := validate.Run(t.Context(), validate.Request{Files: filesOf(now), Old: filesOf(old), Kafka: live})
	if err != nil {
		t.Fatal(err)
	}
	counted := slices.DeleteFunc(slices.Clone(report.Messages), func(m validate.Message) bool { return m.Loss == nil })
	if len(counted) != 1 {
		t.Fatalf("got %v", report.Messages)
	}
	return counted[0]
}

func TestDataLossEstimateIsMarkedIncompleteIfACLsMayHideTopics(t *testing.T) {
	t.Parallel()
	cluster, live := fakeKafka(t, 10*time.Minute, "a", "b", "empty")
	writeOldRecords(t, cluster.ListenAddrs(), "a", "b")
	for name, tc := range map[string]struct {
		view    partialView
		unknown loss.ImpactPart
		want    string
	}{
		"nothing is hidden":              {partialView{}, "", "up to 2 records"},
		"a topic is hidden":              {partialView{pattern: "b*", unlisted: []string{"b"}}, loss.PartTopics, "may be larger (the user lacks DESCRIBE on some topics, such as b*)"},
		"the ACLs may not be read":       {partialView{patternErr: observed.ErrAuthorization}, loss.PartTopics, "lacks DESCRIBE on the cluster"},
		"the request for ACLs fails":     {partialView{patternErr: errors.New("timed out")}, loss.PartTopics, "topics may be hidden: timed out"},
		"configs are refused":            {partialView{unreadable: "b"}, loss.PartTopics, "could not be read, such as b"},
		"only an empty topic is visible": {partialView{pattern: "*", unlisted: []string{"a", "b"}}, loss.PartAll, "the loss is unknown"},
		"no topic is visible":            {partialView{pattern: "*", unlisted: []string{"a", "b", "empty"}}, loss.PartAll, "the loss is unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			tc.view.Admin = live.Admin
			seen := &validate.Kafka{Admin: tc.view, Clock: live.Clock}
			m := countedChange(t, seen, cases.Short("log.retention.hours: 168").Kafka(), cases.Short("log.retention.ms: 1000").Kafka())
			var unknown loss.ImpactPart
			if len(m.Loss.Unknown) > 0 {
				unknown = m.Loss.Unknown[0].Figure
			}
			complete := tc.unknown == ""
			if unknown != tc.unknown || !strings.Contains(m.Text, tc.want) || strings.Contains(m.Text, "up to") != complete ||
				strings.Contains(m.Text, "no records") || (m.Loss.Records != nil && !m.Loss.Records.Estimate) != complete {
				t.Errorf("got %q with %+v", m.Text, m.Loss)
			}
			if !slices.Contains(tc.view.unlisted, "a") {
				named := countedChange(t, seen, cases.Short("").Topic("a"), cases.Short("retention.ms: 1000").Topic("a")).Loss
				if *named.Records != (loss.Amount{Value: 1}) || len(named.Unknown) > 0 {
					t.Errorf("the figures of one visible topic are %+v", named)
				}
			}
		})
	}
}

func TestDataLossWarningReportsUnknownGroupsIfTheyCannotAllBeListed(t *testing.T) {
	t.Parallel()
	_, live := fakeKafka(t, 10*time.Minute, "a")
	live.Admin = partialView{Admin: live.Admin, unlisted: []string{"__consumer_offsets"}, fenced: true}
	f := countedChange(t, live, cases.Short("").Topic("a"), cases.Short("retention.ms: 1000").Topic("a")).Loss
	if len(f.Unknown) != 1 || f.Unknown[0].Figure != loss.PartGroups {
		t.Errorf("got %+v", f)
	}
}

func TestDataLossWarningMentionsGroupsIfShareGroupOffsetsAreUnreadable(t *testing.T) {
	t.Parallel()
	type answer = kmsg.DescribeShareGroupOffsetsResponseGroup
	for want, group := range map[string]answer{
		"consumer groups may be missing": {ErrorCode: kerr.UnsupportedVersion.Code},
		`group "workers" may not have read them`: {Topics: []kmsg.DescribeShareGroupOffsetsResponseGroupTopic{
			{Topic: "a", Partitions: []kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition{{StartOffset: 1, ErrorCode: kerr.NotLeaderForPartition.Code}}},
		}},
	} {
		cluster, live := fakeKafka(t, 10*time.Minute, "a")
		writeOldRecords(t, cluster.ListenAddrs(), "a")
		cluster.ControlKey(int16(kmsg.ListGroups), func(req kmsg.Request) (kmsg.Response, error, bool) {
			resp := req.ResponseKind().(*kmsg.ListGroupsResponse)
			resp.Groups = []kmsg.ListGroupsResponseGroup{{Group: "workers", GroupType: "share", GroupState: "Empty"}}
			return resp, nil, true
		})
		cluster.ControlKey(int16(kmsg.DescribeShareGroupOffsets), func(req kmsg.Request) (kmsg.Response, error, bool) {
			resp := req.ResponseKind().(*kmsg.DescribeShareGroupOffsetsResponse)
			group.GroupID = "workers"
			resp.Groups = []answer{group}
			return resp, nil, true
		})
		if m := countedChange(t, live, cases.Short("").Topic("a"), cases.Short("retention.ms: 1000").Topic("a")); !strings.Contains(m.Text, want) {
			t.Errorf("got %q, want %q", m.Text, want)
		}
	}
}
