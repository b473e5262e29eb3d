package connection

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-kafka/sluice/controllers/cluster/fake"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// unresponsiveCluster is a cluster with many brokers that do not answer.
type unresponsiveCluster struct{ *fake.Kafka }

func (unresponsiveCluster) DescribeCluster(context.Context) (observed.Registration, error) {
	r := observed.Registration{ClusterID: "crowd"}
	for id := range int32(10_000) {
		r.Brokers = append(r.Brokers, observed.Broker{ID: id})
	}
	return r, nil
}

func (unresponsiveCluster) LogDirs(ctx context.Context, _ int32) ([]observed.LogDir, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second) // like the real client
	defer cancel()
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestReadingClusterStateTimesOutIfBrokersDoNotAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begun := time.Now()
		observation := Observe(t.Context(), unresponsiveCluster{fake.New()}, "", begun, 16)
		if took := time.Since(begun); took > time.Minute {
			t.Errorf("the observation took %s", took)
		}
		if n := len(observation.LogDirs); n != 10_000 || observation.LogDirs[0].Known() {
			t.Errorf("%d brokers are said not to have answered, want all", n)
		}
	})
}
