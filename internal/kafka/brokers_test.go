package kafka_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// answered overrides how an embedded Kafka answers one API, and returns the requests that it receives.
func answered[Q kmsg.Request, A kmsg.Response](embedded *testkafka.Embedded, answer func(Q, A)) *[]Q {
	var asked []Q
	var mu sync.Mutex
	var q Q
	embedded.Fake.ControlKey(q.Key(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		embedded.Fake.KeepControl()
		mu.Lock()
		defer mu.Unlock()
		asked = append(asked, req.(Q))
		resp := req.ResponseKind()
		answer(req.(Q), resp.(A))
		return resp, nil, true
	})
	return &asked
}

func TestDescribeClusterShowsFencedBrokers(t *testing.T) {
	embedded := kafkatest.StartEmbedded(t, 1)
	c, calls := newClient(t, patience, embedded.Bootstrap()...)
	answered(embedded, func(q *kmsg.DescribeClusterRequest, a *kmsg.DescribeClusterResponse) {
		if !q.IncludeFencedBrokers {
			t.Error("fenced brokers were not asked for")
		}
		a.ClusterID = "id"
		for _, b := range []struct {
			id     int32
			rack   *string
			fenced bool
		}{{id: 7, fenced: true}, {id: 0, rack: kmsg.StringPtr("a")}} {
			broker := kmsg.NewDescribeClusterResponseBroker()
			broker.NodeID, broker.Rack, broker.IsFenced = b.id, b.rack, b.fenced
			a.Brokers = append(a.Brokers, broker)
		}
	})
	got, err := c.DescribeCluster(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	want := observed.Registration{ClusterID: "id", Brokers: []observed.Broker{{ID: 0, Rack: "a"}, {ID: 7, Fenced: true}}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("registration (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(map[string]int{"DescribeCluster": 1}, calls.Take()); diff != "" {
		t.Errorf("requests (-want +got):\n%s", diff)
	}
}

func TestDescribeClusterFailsIfKafkaCannotListFencedBrokers(t *testing.T) {
	embedded := kafkatest.StartEmbedded(t, 1)
	c, _ := newClient(t, patience, embedded.Bootstrap()...)
	answered(embedded, func(_ *kmsg.ApiVersionsRequest, a *kmsg.ApiVersionsResponse) {
		for _, api := range []struct{ key, newest int16 }{{kmsg.ApiVersions.Int16(), 4}, {kmsg.Metadata.Int16(), 12}, {kmsg.DescribeCluster.Int16(), 1}} {
			key := kmsg.NewApiVersionsResponseApiKey()
			key.ApiKey, key.MaxVersion = api.key, api.newest
			a.ApiKeys = append(a.ApiKeys, key)
		}
	})
	_, err := c.DescribeCluster(t.Context())
	if !errors.Is(err, kafka.ErrUnsupportedVersion) || kafka.IsRetriable(err) || !strings.Contains(fmt.Sprint(err), "Kafka 4.0") {
		t.Errorf("got %v", err)
	}
}

func TestFeaturesReturnsTheFinalizedFeatureLevels(t *testing.T) {
	level := func(name string, level int16) kmsg.ApiVersionsResponseFinalizedFeature {
		f := kmsg.NewApiVersionsResponseFinalizedFeature()
		f.Name, f.MinVersionLevel, f.MaxVersionLevel = name, level, level
		return f
	}
	for name, test := range map[string]struct {
		finalized []kmsg.ApiVersionsResponseFinalizedFeature
		want      observed.Features
		wantErr   error
	}{
		"a level with a name": {
			finalized: []kmsg.ApiVersionsResponseFinalizedFeature{level("group.version", 1), level("metadata.version", 30)},
			want:      observed.Features{MetadataVersion: "4.3-IV0", MetadataLevel: 30},
		},
		"a level of a newer Kafka": {
			finalized: []kmsg.ApiVersionsResponseFinalizedFeature{level("metadata.version", 999)},
			want:      observed.Features{MetadataVersion: "level 999", MetadataLevel: 999},
		},
		"eligible leader replicas": {
			finalized: []kmsg.ApiVersionsResponseFinalizedFeature{level("eligible.leader.replicas.version", 1), level("metadata.version", 29)},
			want:      observed.Features{MetadataVersion: "4.2-IV1", MetadataLevel: 29, EligibleLeaderReplicas: true},
		},
		"a broker that knows of none yet": {wantErr: kafka.ErrUnusableResponse},
	} {
		t.Run(name, func(t *testing.T) {
			embedded := kafkatest.StartEmbedded(t, 1)
			c, calls := newClient(t, patience, embedded.Bootstrap()...)
			// The first call opens the connection and negotiates the API versions.
			if _, err := c.Features(t.Context()); err != nil {
				t.Fatal(err)
			}
			calls.Take()
			answered(embedded, func(_ *kmsg.ApiVersionsRequest, a *kmsg.ApiVersionsResponse) { a.FinalizedFeatures = test.finalized })
			for range 2 {
				got, err := c.Features(t.Context())
				if !errors.Is(err, test.wantErr) {
					t.Fatalf("got error %v, want %v", err, test.wantErr)
				}
				if diff := cmp.Diff(test.want, got); diff != "" {
					t.Errorf("features (-want +got):\n%s", diff)
				}
			}
			if diff := cmp.Diff(map[string]int{"ApiVersions": 2}, calls.Take()); diff != "" {
				t.Errorf("requests (-want +got):\n%s", diff)
			}
		})
	}
}

func TestUpdateMetadataVersionSendsTheFeatureLevelAndReportsRefusals(t *testing.T) {
	for name, test := range map[string]struct {
		version   string
		code      int16
		wantLevel int16 // zero where nothing may be sent
		wantErr   error
	}{
		"raised":              {version: "4.3-IV0", wantLevel: 30},
		"without its IV part": {version: "4.2", wantLevel: 29},
		"refused":             {version: "4.2-IV1", wantLevel: 29, code: kerr.InvalidUpdateVersion.Code, wantErr: kafka.ErrInvalidUpdateVersion},
		"failed":              {version: "4.2-IV1", wantLevel: 29, code: kerr.FeatureUpdateFailed.Code, wantErr: kafka.ErrFeatureUpdateFailed},
		"unknown":             {version: "9.9-IV9", wantErr: kafka.ErrInvalidUpdateVersion},
	} {
		t.Run(name, func(t *testing.T) {
			embedded := kafkatest.StartEmbedded(t, 1)
			c, _ := newClient(t, patience, embedded.Bootstrap()...)
			asked := answered(embedded, func(_ *kmsg.UpdateFeaturesRequest, a *kmsg.UpdateFeaturesResponse) { a.ErrorCode = test.code })
			if err := c.UpdateMetadataVersion(t.Context(), test.version); !errors.Is(err, test.wantErr) || err != nil && kafka.IsRetriable(err) {
				t.Errorf("got %v, want %v", err, test.wantErr)
			}
			var got []string
			for _, q := range *asked {
				for _, u := range q.FeatureUpdates {
					got = append(got, fmt.Sprint(u.Feature, u.MaxVersionLevel, u.UpgradeType))
				}
			}
			var want []string
			if test.wantLevel > 0 {
				want = append(want, fmt.Sprint("metadata.version", test.wantLevel, 1))
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("updates (-want +got):\n%s", diff)
			}
		})
	}
}

func TestUnregisterBrokerSucceedsEvenIfTheBrokerIsNotRegistered(t *testing.T) {
	for name, test := range map[string]struct {
		code    int16
		wantErr error
	}{
		"registered":     {},
		"not registered": {code: kerr.BrokerIDNotRegistered.Code},
		"not allowed":    {code: kerr.ClusterAuthorizationFailed.Code, wantErr: kafka.ErrAuthorization},
	} {
		t.Run(name, func(t *testing.T) {
			embedded := kafkatest.StartEmbedded(t, 1)
			c, _ := newClient(t, patience, embedded.Bootstrap()...)
			serving(embedded, kmsg.UnregisterBroker)
			asked := answered(embedded, func(_ *kmsg.UnregisterBrokerRequest, a *kmsg.UnregisterBrokerResponse) { a.ErrorCode = test.code })
			if err := c.UnregisterBroker(t.Context(), 4); !errors.Is(err, test.wantErr) {
				t.Errorf("got %v, want %v", err, test.wantErr)
			}
			if len(*asked) != 1 || (*asked)[0].BrokerID != 4 {
				t.Errorf("asked %+v", *asked)
			}
		})
	}
}

// serving makes an embedded Kafka advertise an API that it lacks, in addition to the APIs that these tests need.
func serving(embedded *testkafka.Embedded, api kmsg.Key) {
	answered(embedded, func(_ *kmsg.ApiVersionsRequest, a *kmsg.ApiVersionsResponse) {
		for _, k := range []kmsg.Key{kmsg.ApiVersions, kmsg.Metadata, kmsg.DescribeConfigs, api} {
			key := kmsg.NewApiVersionsResponseApiKey()
			key.ApiKey, key.MaxVersion = k.Int16(), kmsg.RequestForKey(k.Int16()).MaxVersion()
			a.ApiKeys = append(a.ApiKeys, key)
		}
	})
}

func TestQuorumReturnsTheLeaderVotersAndObserversThatKafkaReports(t *testing.T) {
	embedded := kafkatest.StartEmbedded(t, 1)
	c, _ := newClient(t, patience, embedded.Bootstrap()...)
	serving(embedded, kmsg.DescribeQuorum)
	code := int16(0)
	answered(embedded, func(_ *kmsg.DescribeQuorumRequest, a *kmsg.DescribeQuorumResponse) {
		p := kmsg.NewDescribeQuorumResponseTopicPartition()
		p.LeaderID, p.ErrorCode = 9, code
		for _, v := range []struct {
			id    int32
			since int64
		}{{9, 1_700_000_000_000}, {8, -1}} {
			voter := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
			voter.ReplicaID, voter.LogEndOffset, voter.LastCaughtUpTimestamp, voter.LastFetchTimestamp = v.id, 5, v.since, v.since
			p.CurrentVoters = append(p.CurrentVoters, voter)
		}
		p.Observers = []kmsg.DescribeQuorumResponseTopicPartitionReplicaState{{ReplicaID: 1, LogEndOffset: 4, LastCaughtUpTimestamp: -1, LastFetchTimestamp: -1}}
		topic := kmsg.NewDescribeQuorumResponseTopic()
		topic.Topic, topic.Partitions = "__cluster_metadata", append(topic.Partitions, p)
		a.Topics = append(a.Topics, topic)
	})
	got, err := c.Quorum(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	since := time.UnixMilli(1_700_000_000_000)
	want := observed.Quorum{Leader: 9, Voters: []observed.Voter{{ID: 8, LogEndOffset: 5}, {ID: 9, LogEndOffset: 5, LastCaughtUp: since, LastFetch: since}}}
	want.Observers = []observed.Voter{{ID: 1, LogEndOffset: 4}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("quorum (-want +got):\n%s", diff)
	}
	code = kerr.NotController.Code
	if _, err := c.Quorum(t.Context()); !errors.Is(err, kafka.ErrNotController) || !kafka.IsRetriable(err) || errors.Is(err, observed.ErrQuorumHidden) {
		t.Errorf("an error of the partition: %v", err)
	}
	code = kerr.ClusterAuthorizationFailed.Code
	if _, err := c.Quorum(t.Context()); !errors.Is(err, observed.ErrQuorumHidden) {
		t.Errorf("a refusal: %v", err)
	}
}

// hangingAddress returns the address of a server that accepts connections and never answers.
func hangingAddress(t *testing.T) string {
	return serve(t, func(c net.Conn) { _, _ = io.Copy(io.Discard, c) })
}

// The cluster lists a healthy broker, a dead broker and a hanging broker. A fourth broker is not listed.
func TestUnreachableBrokerFailsQuicklyWithoutAffectingOtherBrokers(t *testing.T) {
	t.Parallel()
	embedded := kafkatest.StartEmbedded(t, 1)
	listed := map[int32]string{0: embedded.Bootstrap()[0], 1: deadAddress(t), 2: hangingAddress(t)}
	answered(embedded, func(_ *kmsg.MetadataRequest, a *kmsg.MetadataResponse) {
		for id, address := range listed {
			b := kmsg.NewMetadataResponseBroker()
			b.NodeID = id
			b.Host, b.Port = hostPort(t, address)
			a.Brokers = append(a.Brokers, b)
		}
	})
	c, _ := newClient(t, 30*time.Second, embedded.Bootstrap()...)
	ask := map[string]func(context.Context, int32) error{
		"LogDirs":      func(ctx context.Context, id int32) error { _, err := c.LogDirs(ctx, id); return err },
		"BrokerConfig": func(ctx context.Context, id int32) error { _, err := c.BrokerConfig(ctx, id); return err },
		"AlterBrokerConfig": func(ctx context.Context, id int32) error {
			return c.AlterBrokerConfig(ctx, id, []kafka.ConfigOp{{Name: "a", Delete: true}})
		},
	}
	answered(embedded, func(_ *kmsg.DescribeLogDirsRequest, a *kmsg.DescribeLogDirsResponse) {
		a.Dirs = append(a.Dirs, kmsg.NewDescribeLogDirsResponseDir())
	})
	run, wait := together(t)
	defer wait()
	for call, do := range ask {
		for id, state := range []string{"alive", "dead", "hanging", "not listed"} {
			run(call+"/"+state, func(t *testing.T) {
				err := do(t.Context(), int32(id))
				if id == 0 {
					if err != nil {
						t.Error(err)
					}
					return
				}
				if !errors.Is(err, kafka.ErrUnreachable) || !kafka.IsRetriable(err) || !strings.Contains(err.Error(), fmt.Sprintf("broker %d", id)) {
					t.Fatalf("got %v", err)
				}
				// The error names the timeout that ended the call.
				if errors.Is(err, kafka.ErrTimeout) || state == "hanging" && !strings.Contains(err.Error(), "no answer within 5s") {
					t.Errorf("got %v, want it to give up after a sixth of the timeout at most", err)
				}
			})
		}
	}
}

// A new client asks for the list of brokers once. For an unlisted broker it asks again, and that request may hang.
func TestSearchForAMissingBrokerDoesNotDelayCallsToAKnownBroker(t *testing.T) {
	t.Parallel()
	const alive, missing, callers = 0, 1000, 20
	embedded, silent := kafkatest.StartEmbedded(t, 1), hangingAddress(t)
	living := embedded.Bootstrap()[0]
	var begun, found, searching sync.WaitGroup
	begun.Add(2 * callers)
	answered(embedded, func(_ *kmsg.MetadataRequest, a *kmsg.MetadataResponse) {
		begun.Wait()
		for id := range int32(50) {
			b := kmsg.NewMetadataResponseBroker()
			b.NodeID = id
			if b.Host, b.Port = hostPort(t, silent); id == alive {
				b.Host, b.Port = hostPort(t, living)
			}
			a.Brokers = append(a.Brokers, b)
		}
	})
	c, _ := newClient(t, patience, embedded.Bootstrap()...)
	search, giveUp := context.WithCancel(t.Context())
	for range callers {
		searching.Go(func() {
			begun.Done()
			_, _ = c.BrokerConfig(search, missing)
		})
		found.Go(func() {
			begun.Done()
			if _, err := c.BrokerConfig(t.Context(), alive); err != nil {
				t.Error(err)
			}
		})
	}
	found.Wait()
	giveUp()
	searching.Wait()
}

func hostPort(t *testing.T, address string) (string, int32) {
	t.Helper()
	a, err := net.ResolveTCPAddr("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	return a.IP.String(), int32(a.Port)
}

func TestClientFindsTheOnlyRunningBrokerAmongManyStoppedBrokers(t *testing.T) {
	t.Parallel()
	embedded := kafkatest.StartEmbedded(t, 1)
	var servers []string
	for range 6 {
		servers = append(servers, deadAddress(t))
	}
	c, _ := newClient(t, patience, append(servers, embedded.Bootstrap()...)...)
	for range 3 {
		if _, err := c.Features(t.Context()); err != nil {
			t.Error(err)
		}
		if _, err := c.DescribeCluster(t.Context()); err != nil {
			t.Error(err)
		}
	}
}

// A broker that has just died is listed until its session ends.
func TestClientCanChangeTopicsWhenTheAdvertisedControllerIsDead(t *testing.T) {
	t.Parallel()
	embedded := kafkatest.StartEmbedded(t, 1)
	host, port := hostPort(t, deadAddress(t))
	answered(embedded, func(_ *kmsg.MetadataRequest, a *kmsg.MetadataResponse) {
		dead := kmsg.NewMetadataResponseBroker()
		dead.NodeID, dead.Host, dead.Port = 9, host, port
		a.Brokers, a.ControllerID = append(a.Brokers, dead), dead.NodeID
	})
	c, _ := newClient(t, patience, embedded.Bootstrap()...)
	created, err := c.CreateTopics(t.Context(), []kafka.NewTopic{{Name: "t", Partitions: 1, ReplicationFactor: 1}})
	if err = errors.Join(err, created["t"].Err); err != nil {
		t.Errorf("create: %v", err)
	}
	grown, err := c.CreatePartitions(t.Context(), []kafka.PartitionGrowth{{Name: "t", Total: 2}})
	if err = errors.Join(err, grown["t"]); err != nil {
		t.Errorf("add partitions: %v", err)
	}
	deleted, err := c.DeleteTopics(t.Context(), []kafka.TopicDeletion{{Name: "t"}})
	if err = errors.Join(err, deleted["t"]); err != nil {
		t.Errorf("delete: %v", err)
	}
}

func TestClientUsesNewBootstrapServersAfterSetServers(t *testing.T) {
	t.Parallel()
	embedded := kafkatest.StartEmbedded(t, 1)
	old := deadAddress(t)
	c, _ := newClient(t, patience, old)
	if _, err := c.DescribeCluster(t.Context()); !errors.Is(err, kafka.ErrUnreachable) || !strings.Contains(err.Error(), old) {
		t.Errorf("before: %v", err)
	}
	for name, servers := range map[string][]string{"no brokers": nil, "no port": {"localhost"}, "no number": {"localhost:kafka"}} {
		if err := c.SetServers(servers, nil); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
	if err := c.SetServers(embedded.Bootstrap(), []string{"no-port"}); err == nil {
		t.Error("a controller without a port: no error")
	}
	for range 2 {
		if err := c.SetServers(embedded.Bootstrap(), []string{old}); err != nil {
			t.Fatal(err)
		}
		if _, err := c.DescribeCluster(t.Context()); err != nil {
			t.Errorf("after: %v", err)
		}
	}
	if err := c.ClearBrokerConfig(t.Context(), 1, []string{"a"}); !errors.Is(err, kafka.ErrUnreachable) || !strings.Contains(err.Error(), "controllers at "+old) {
		t.Errorf("the new controllers: %v", err)
	}
}
