package replicationfactor_test

import (
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/ccexecutor"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
	"github.com/sluice-kafka/sluice/test/cruisecontrol/stub"
	"github.com/sluice-kafka/sluice/test/stored"
)

// releasedEngine has the topic whose factor the releases were raising to 3.
func releasedEngine(t *testing.T) *engine {
	e := newEngine(t, 3)
	e.topic("t", 10*gb, []int32{0}, []int32{1})
	return e
}

func TestProgressOfAFactorChangeStartedByAnEarlierSluiceVersionCanBePolled(t *testing.T) {
	for _, session := range [][]byte{
		stored.First.File(t, "session-builtin"), stored.Second.File(t, "session-builtin"), stored.Second.File(t, "session-cruise-control"),
	} {
		e := newEngine(t, 3)
		e.topic("t", gb, []int32{0, 1, 2}, []int32{1, 2, 0})
		e.wantProgress("t", string(session), replicationfactor.Done, "2 of 2 partitions have 3 replicas")
	}
}

func TestFactorChangeStartedByAnEarlierSluiceVersionFinishesAndRestoresThrottles(t *testing.T) {
	e := releasedEngine(t)
	// Only the record says that broker 1 had other rates before the run.
	if err := e.kafka.SetThrottleRates(t.Context(), 1, observed.ThrottleRates{Leader: new(int64(1e7)), Follower: new(int64(1e7))}); err != nil {
		t.Fatal(err)
	}
	e.store.data = stored.Second.File(t, "copying-builtin")
	e.followed["t"] = string(stored.Second.File(t, "session-builtin"))
	e.turns(0)
	e.wantFactor("t", 3)
	e.wantProgress("t", e.followed["t"], replicationfactor.Done)
	rates, err := e.kafka.ThrottleRates(t.Context(), 1)
	if err != nil || rates.Leader == nil || rates.Follower == nil || *rates.Leader != 7e7 || *rates.Follower != 8e7 {
		t.Errorf("the rates of broker 1 are not restored: %v, %v", e.kafka.Throttled(), err)
	}
	if e.store.data != nil {
		t.Error("something is stored after the end")
	}
}

func TestOperatorResumesPollingCruiseControlAfterASluiceUpgrade(t *testing.T) {
	e := releasedEngine(t)
	balancer := &stub.Server{Kafka: e.kafka.Cluster, Clock: e.clock}
	server := httptest.NewServer(balancer)
	defer server.Close()
	var asked []cruisecontrol.Location
	e.store.data = stored.Second.File(t, "copying-cruise-control.json")
	e.Engine = replicationfactor.New(e.kafka, replicationfactor.Options{
		Clock: e.clock, Store: e.store,
		CruiseControl: func(at cruisecontrol.Location) ccexecutor.CruiseControl {
			asked = append(asked, at)
			return &cruisecontrol.Client{URL: server.URL}
		},
	})
	e.turns(0)
	if !slices.Equal(asked, []cruisecontrol.Location{{URL: "https://balancer:9090", Secret: "balancer-admin"}}) || len(balancer.Requests("")) == 0 {
		t.Errorf("it asked %+v: %q", asked, balancer.Requests(""))
	}
}
