package kafka_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

func TestQuorumIsReadThroughAnotherBrokerWhenTheFirstBrokerHangs(t *testing.T) {
	embedded := kafkatest.StartEmbedded(t, 2)
	serving(embedded, kmsg.DescribeQuorum)
	var asked atomic.Int32
	embedded.Fake.ControlKey(kmsg.DescribeQuorum.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		embedded.Fake.KeepControl()
		resp := req.ResponseKind().(*kmsg.DescribeQuorumResponse)
		resp.Topics = []kmsg.DescribeQuorumResponseTopic{{Partitions: []kmsg.DescribeQuorumResponseTopicPartition{{LeaderID: 9}}}}
		if embedded.Fake.CurrentNode() == 0 {
			asked.Add(1)
			embedded.Fake.SleepControl(func() { <-t.Context().Done() })
		}
		return resp, nil, true
	})
	answered(embedded, func(_ *kmsg.DescribeLogDirsRequest, a *kmsg.DescribeLogDirsResponse) {
		a.Dirs = []kmsg.DescribeLogDirsResponseDir{{Dir: "/data"}}
	})
	c, _ := newClient(t, 30*time.Second, embedded.Bootstrap()[0])
	for range 2 { // the brokers take turns
		if q, err := c.Quorum(t.Context()); err != nil || q.Leader != 9 {
			t.Fatalf("%+v, %v", q, err)
		}
	}
	if asked.Load() == 0 {
		t.Error("no request went to the broker that holds it")
	}
	if _, err := c.LogDirs(t.Context(), 0); err != nil {
		t.Errorf("the held request blocks others: %v", err)
	}
}

func TestClientReadsFromTheBrokerThatTheCallerChose(t *testing.T) {
	embedded := kafkatest.StartEmbedded(t, 3)
	answered(embedded, func(_ *kmsg.DescribeClusterRequest, a *kmsg.DescribeClusterResponse) {
		a.Brokers = []kmsg.DescribeClusterResponseBroker{{NodeID: embedded.Fake.CurrentNode()}}
	})
	c, _ := newClient(t, patience, embedded.Bootstrap()[0])
	for _, source := range []int32{2, 2, 0, 1} {
		if r, err := c.DescribeCluster(observed.WithPinnedBroker(t.Context(), source)); err != nil || r.Brokers[0].ID != source {
			t.Errorf("from broker %d: %+v, %v", source, r, err)
		}
	}
}
