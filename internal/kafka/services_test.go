package kafka_test

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// Azure Event Hubs, for instance, lacks the requests for configs and for reassignments.
func TestRequestThatTheBrokerDoesNotSupportFailsWithoutRetries(t *testing.T) {
	offered := kversion.Stable()
	for key := range int16(kmsg.MaxKey + 1) {
		if k := kmsg.Key(key); k != kmsg.Produce && k != kmsg.Metadata && k != kmsg.ApiVersions {
			offered.SetMaxKeyVersion(key, -1)
		}
	}
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.MaxVersions(offered), kfake.SeedTopics(1, "t"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Close)
	onlyOffered := map[string]bool{"DescribeTopics": true, "HiddenTopics": true, "Features": true}
	for call, do := range every() {
		t.Run(call, func(t *testing.T) {
			c, counted := newClient(t, patience, cluster.ListenAddrs()...)
			err := do(t.Context(), c)
			if unsupported := errors.Is(err, kafka.ErrUnsupportedVersion); unsupported == onlyOffered[call] || unsupported && kafka.IsRetriable(err) {
				t.Errorf("got %v", err)
			}
			for api, n := range counted.Take() {
				if api != kmsg.Metadata.Name() && n != 1 {
					t.Errorf("%s was tried %d times", api, n)
				}
			}
		})
	}
}

// MSK Serverless names no controller among its brokers.
func TestTopicsAreCreatedEvenIfMetadataListsNoBrokerAsController(t *testing.T) {
	for _, controller := range []int32{-1, 99} {
		t.Run(fmt.Sprint(controller), func(t *testing.T) {
			embedded := kafkatest.StartEmbedded(t, 1)
			host, port, _ := net.SplitHostPort(embedded.Bootstrap()[0])
			number, _ := strconv.Atoi(port)
			embedded.Fake.ControlKey(kmsg.Metadata.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
				embedded.Fake.KeepControl()
				resp := r.ResponseKind().(*kmsg.MetadataResponse)
				resp.ControllerID, resp.Brokers = controller, []kmsg.MetadataResponseBroker{{Host: host, Port: int32(number)}}
				return resp, nil, true
			})
			c, _ := newClient(t, patience, embedded.Bootstrap()...)
			created, err := c.CreateTopics(t.Context(), []kafka.NewTopic{{Name: "t", Partitions: 1, ReplicationFactor: 1}})
			if err != nil || created["t"].Err != nil || embedded.Fake.TopicInfo("t") == nil {
				t.Errorf("%v, %v", created, err)
			}
		})
	}
}
