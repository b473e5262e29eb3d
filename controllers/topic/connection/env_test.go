package connection

import (
	"context"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/testr"
	testingclock "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
)

var _ Admin = (*fake.Admin)(nil)

// env is a pool with connections to two external clusters, east and west.
type env struct {
	*fake.Kubernetes
	ctx   context.Context
	clock *testingclock.FakeClock
	pool  *Pool
	// kafka is the cluster east, and westKafka is the cluster west.
	kafka, westKafka *fake.Admin
	east, west       *Connection
	// dialled records the settings of each dial.
	dialled []Cluster
}

// idle is the owner of a connection that nobody uses.
type idle struct{}

func (idle) Connected() {}

func (idle) OutageReported(context.Context, string) {}

func newEnv(t *testing.T, change ...func(*Cluster)) *env {
	t.Helper()
	e := &env{
		Kubernetes: fake.NewKubernetes(t), ctx: logr.NewContext(t.Context(), testr.NewWithInterface(t, testr.Options{})),
		clock: testingclock.NewFakeClock(fake.Start), kafka: fake.NewAdmin(), westKafka: fake.NewAdmin(),
	}
	e.pool = &Pool{
		Dial: func(c Cluster) (Clients, error) {
			e.dialled = append(e.dialled, c)
			if c.Name == "west" {
				return Clients{Admin: e.westKafka}, nil
			}
			return Clients{Admin: e.kafka}, nil
		},
		Live: e.Client, Recorder: e, Metrics: metrics.NewTopic(nil), Clock: e.clock, UnreachableAfter: 2 * time.Minute,
	}
	connect := func(name string) *Connection {
		cluster := Cluster{Name: name, Namespaces: []string{"ns"}, BootstrapServers: []string{name + ":9092"}}
		for _, f := range change {
			f(&cluster)
		}
		return e.pool.New(cluster, nil, idle{})
	}
	e.east, e.west = connect("east"), connect("west")
	return e
}
