package loss

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

func TestLossEstimateNeverUnderstatesAConsumerGroupsUnreadRecords(t *testing.T) {
	t.Parallel()
	limited := func(bytes string) []Change {
		return []Change{{Cause: SmallerRetention, Topic: "a", RetentionBytes: effective.Value{Text: bytes, Known: true}}}
	}
	at := func(topic string, offset int64) []observed.Commit {
		return []observed.Commit{{TopicPartition: observed.TopicPartition{Topic: topic}, Offset: offset}}
	}
	removed := []Change{{Cause: TopicDeleted, Topic: "a"}, {Cause: TopicDeleted, Topic: "b"}}
	for name, tc := range map[string]struct {
		changes []Change
		group   observed.Group
		want    string
	}{
		"an offset past the estimate may be reached": {limited("900"), observed.Group{Commits: at("a", 70)}, "may lose up to 30 unread records"},
		"an offset before the estimate may lose all": {limited("900"), observed.Group{Commits: at("a", 5)}, "may lose up to 95 unread records"},
		"a group without lag is safe":                {limited("900"), observed.Group{Commits: at("a", 100)}, ""},
		"a log within the limit loses nothing":       {limited("1000"), observed.Group{Commits: at("a", 5)}, ""},
		"a topic without commits counts in full": {
			removed, observed.Group{Commits: at("a", 70), Assigned: []observed.TopicPartition{{Topic: "b"}}}, "has not read 130 of them",
		},
		"an idle share group without a start offset is named": {
			removed, observed.Group{Commits: at("a", observed.UnknownShareOffset)}, "may not have read them, because its position is unknown",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := &observation{logs: map[string][]*partitionLog{}, groups: map[string][]*groupPosition{}}
			for _, topic := range []string{"a", "b"} { // each has 100 records in 1,000 bytes
				o.logs[topic] = []*partitionLog{{bytes: observed.Known[int64](1000), offsets: map[int64]observed.Value[observed.Offset]{
					observed.StartOfLog: observed.Known(observed.Offset{}), observed.EndOfLog: observed.Known(observed.Offset{Offset: 100}),
					observed.NewestRecord: observed.Known(observed.Offset{Timestamp: -1}),
				}}}
			}
			tc.group.Name = "billing"
			o.addGroup(tc.group)
			text := o.count(tc.changes).Describe(time.Time{})
			if _, got, _ := strings.Cut(text, `group "billing" `); got != tc.want {
				t.Errorf("got %q, want the group with %q", text, tc.want)
			}
		})
	}
}
