package topic

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

func TestResyncQueuesTopicsInEvenlySpacedBatches(t *testing.T) {
	e := newEnv(t, func(o *Options) { o.MaxBatchSize = 2; o.ResyncInterval = time.Minute })
	for i := range 5 {
		e.Create(aTopic(fmt.Sprintf("t%d", i)))
	}
	e.turn()
	ctx, cancel := context.WithCancel(e.ctx)
	ended := make(chan struct{})
	go func() { defer close(ended); e.loop.resync(ctx) }()
	var got []string
	for _, step := range []time.Duration{time.Minute, 20 * time.Second, 20 * time.Second, 20 * time.Second} {
		e.Await("the ticker waits", e.clock.HasWaiters)
		e.clock.Step(step)
		e.Await("a slice is queued", func() bool { return e.loop.queue.Len() > 0 })
		b, err := e.loop.queue.Next(ctx, batch.Window{MaxSize: 2, Linger: time.Hour}) // it does not linger
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, fmt.Sprintf("%d from %s", len(b.Keys), b.Keys[0].Name))
		e.loop.queue.Done(b)
	}
	cancel()
	<-ended
	if want := []string{"2 from t0", "2 from t2", "1 from t4", "2 from t0"}; !slices.Equal(got, want) {
		t.Errorf("slices: %v, want %v", got, want)
	}
}

func TestResyncsOfManyClustersAreSpreadOverTheInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const clusters, steps = 40, 4
		e := newEnv(t)
		var loops []*loop
		for i := range clusters {
			k := key{Namespace: "ns", Name: fmt.Sprint("kafka-", i)}
			l := e.c.manageCluster(connection.Cluster{Name: k.Name, Namespaces: []string{k.Namespace}, Kafka: &k}, nil)
			l.index.Put(aTopic("orders"), false)
			loops = append(loops, l)
			go l.resync(e.ctx)
		}
		for range steps {
			synctest.Wait()
			e.clock.Step(e.c.opts.ResyncInterval / steps)
			synctest.Wait()
			waiting := len(loops)
			loops = slices.DeleteFunc(loops, func(l *loop) bool { return l.queue.Len() > 0 })
			if began := waiting - len(loops); began > clusters/steps+2 {
				t.Errorf("%d of %d resyncs began in a quarter of the interval", began, clusters)
			}
		}
		if len(loops) > 0 {
			t.Errorf("%d clusters had no resync within the interval", len(loops))
		}
	})
}

func TestControllerRunsUntilItIsStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newEnv(t)
		handler := e.c.topicEventHandler()
		ready, behind := aTopic("ready"), aTopic("behind")
		for _, kt := range []*apiv1.KafkaTopic{ready, behind} {
			e.CreateObject(kt)
		}
		handler.OnAdd(e.Get("ready"), true)
		handler.OnAdd(e.Get("behind"), true)
		ctx, cancel := context.WithCancel(e.ctx)
		ended := make(chan struct{})
		go func() { defer close(ended); _ = e.c.run(ctx) }()
		// The clock advances only while all workers are idle, because a busy worker would appear to be stuck.
		synctest.Wait()
		e.clock.Step(e.c.opts.MaxBatchLinger)
		synctest.Wait()
		if topics := e.kafka.Topics(); len(topics) != 2 {
			t.Errorf("Kafka has %v, want both topics", topics)
		}
		if err := e.c.Healthy(); err != nil {
			t.Errorf("health: %v", err)
		}
		handler.OnDelete(toolscache.DeletedFinalStateUnknown{Obj: ready})
		if e.loop.index.Has(client.ObjectKeyFromObject(ready)) {
			t.Error("a resource that is gone is still known")
		}
		cancel()
		<-ended
	})
}

func TestHealthCheckFailsIfAReconcileLoopMakesNoProgress(t *testing.T) {
	e := newEnv(t)
	if err := e.c.Healthy(); err != nil {
		t.Errorf("a standby: %v", err)
	}
	e.Create(aTopic("orders"))
	e.kafka.BeforeCall = func(string, []string) { e.clock.Step(stuckAfter) }
	e.loop.heartbeats[0].Beat()
	if err := e.c.Healthy(); err != nil {
		t.Errorf("at the start of a batch: %v", err)
	}
	e.clock.Step(stuckAfter + time.Second)
	if err := e.c.Healthy(); err == nil || !strings.Contains(err.Error(), `"east"`) {
		t.Errorf("after two minutes without progress: %v", err)
	}
	// Calls that take long each still count as progress.
	e.turn()
	e.WantReady("orders")
	if err := e.c.Healthy(); err != nil {
		t.Errorf("after a slow batch: %v", err)
	}
}

func TestInvalidControllerOptionsAreRefused(t *testing.T) {
	good := connection.Cluster{Name: "east", Namespaces: []string{"ns"}, BootstrapServers: []string{"k:9092"}}
	with := func(edit func(*connection.Cluster)) []connection.Cluster {
		c := good
		edit(&c)
		return []connection.Cluster{c}
	}
	for name, test := range map[string]struct {
		opts    Options
		wantErr string
	}{
		"good ones":                    {opts: Options{UseFinalizers: true, Clusters: []connection.Cluster{good}}},
		"without finalizers":           {opts: Options{Clusters: []connection.Cluster{good}}},
		"a cluster without a name":     {opts: Options{UseFinalizers: true, Clusters: with(func(c *connection.Cluster) { c.Name = "" })}, wantErr: "no name"},
		"a cluster without namespaces": {opts: Options{UseFinalizers: true, Clusters: with(func(c *connection.Cluster) { c.Namespaces = nil })}, wantErr: "no namespaces"},
		"a cluster without servers":    {opts: Options{UseFinalizers: true, Clusters: with(func(c *connection.Cluster) { c.BootstrapServers = nil })}, wantErr: "no bootstrap servers"},
		"a cluster twice":              {opts: Options{UseFinalizers: true, Clusters: []connection.Cluster{good, good}}, wantErr: "configured twice"},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := test.opts.validateAndDefault()
			if test.wantErr != "" {
				if err == nil || !strings.Contains(err.Error(), test.wantErr) {
					t.Errorf("error: %v, want one on %q", err, test.wantErr)
				}
				return
			}
			if err != nil || got.MaxBatchSize != 1000 || got.MaxBatchLinger != 100*time.Millisecond || got.ResyncInterval != 2*time.Minute {
				t.Errorf("options: %+v, error %v", got, err)
			}
		})
	}
}
