package reconcile_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"k8s.io/client-go/openapi"
	testingclock "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/controllers/topic/reconcile"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

func TestStatusFieldMissingFromTheCRDSchemaIsNotWritten(t *testing.T) {
	e := newEnv(t)
	e.Schema.Fields = []string{"replicas"}
	e.restart()
	e.Create(aTopic("orders", partitions(3), replicas(2)))
	e.turn()
	e.WantReady("orders")
	if s := e.Get("orders").Status; s.Partitions != 0 || s.Replicas != 2 {
		t.Errorf("status: %+v, want the replicas and not the partitions", s)
	}
	e.TakeWrites()
	e.wantCalls(e.resync(), fake.DescribeTopics, fake.DescribeConfigs)
	if w := e.TakeWrites(); len(w) > 0 {
		t.Errorf("writes: %v, want none", w)
	}
}

func TestPartitionCountIsNotWrittenToTheStatusIfTheCRDIsUnreadable(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders", partitions(3)))
	e.turn()
	e.Schema.Err = errors.New("the API server is busy")
	e.restart()
	e.Change("orders", partitions(4))
	e.TakeWrites()
	e.turn()
	e.WantReady("orders")
	if got := e.Get("orders").Status.Partitions; got != 3 {
		t.Errorf("partitions in the status: %d, want the 3 that was there", got)
	}
	// It is read again, and the status completed at the next resync.
	e.Schema.Err = nil
	ctx, cancel := context.WithCancel(e.ctx)
	ended := make(chan struct{})
	go func() { defer close(ended); e.config.Schema.Follow(ctx, time.Second) }()
	e.Await("the next reading is waited for", e.clock.HasWaiters)
	e.clock.Step(time.Second)
	e.Await("the schema is known", func() bool { return e.config.Schema.Kept().Partitions })
	cancel()
	<-ended
	e.clock.Step(time.Hour)
	e.resync()
	if got := e.Get("orders").Status.Partitions; got != 4 {
		t.Errorf("partitions in the status: %d, want 4", got)
	}
}

func TestPrunedStatusFieldCausesTheSchemaToBeReadAgain(t *testing.T) {
	e := newEnv(t)
	e.Schema.Fields = nil // the CRD is replaced after the schema was read
	e.Create(aTopic("orders", partitions(3)))
	e.turn()
	ctx, cancel := context.WithCancel(e.ctx)
	ended := make(chan struct{})
	go func() { defer close(ended); e.config.Schema.Follow(ctx, time.Hour) }()
	e.Await("the schema is read again", func() bool { return e.config.Schema.Kept() == topicplan.KeptFields{} })
	cancel()
	<-ended
	e.TakeWrites()
	e.resync()
	if w := e.TakeWrites(); len(w) > 0 {
		t.Errorf("writes: %v, want none", w)
	}
}

func TestCRDSchemaIsNotDownloadedAgainIfItIsUnchanged(t *testing.T) {
	e := newEnv(t)
	before := e.Schema.Reads
	if pause := e.config.Schema.Read(e.ctx); pause != reconcile.SchemaInterval {
		t.Errorf("next reading after %s, want %s", pause, reconcile.SchemaInterval)
	}
	if e.Schema.Reads != before {
		t.Error("the document was downloaded though its hash is the same")
	}
}

func TestReadingTheCRDSchemaIsRetriedWithBackoff(t *testing.T) {
	e := newEnv(t)
	e.Schema.Err, e.Schema.Fields = errors.New("the API server is busy"), nil
	var pauses []time.Duration
	for range 3 {
		pauses = append(pauses, e.config.Schema.Read(e.ctx))
	}
	if want := []time.Duration{time.Second, 2 * time.Second, 4 * time.Second}; !slices.Equal(pauses, want) {
		t.Errorf("pauses: %v, want %v", pauses, want)
	}
	if want := (topicplan.KeptFields{Partitions: true, Replicas: true}); e.config.Schema.Kept() != want {
		t.Error("what was known is forgotten")
	}
}

func TestCRDSchemaDeterminesWhichOptionalStatusFieldsAreWritten(t *testing.T) {
	const kind = `"x-kubernetes-group-version-kind":[{"group":"kafka.strimzi.io","version":"v1","kind":"KafkaTopic"}]`
	both := topicplan.KeptFields{Partitions: true, Replicas: true}
	tests := map[string]struct {
		topic   string
		want    topicplan.KeptFields
		wantErr bool
	}{
		"named":                            {topic: `{` + kind + `,"properties":{"status":{"properties":{"partitions":{"type":"integer"},"replicas":{"type":"integer"}}}}}`, want: both},
		"one is not named":                 {topic: `{` + kind + `,"properties":{"status":{"properties":{"partitions":{"type":"integer"}}}}}`, want: topicplan.KeptFields{Partitions: true}},
		"unknown fields are preserved":     {topic: `{` + kind + `,"properties":{"status":{"x-kubernetes-preserve-unknown-fields":true}}}`, want: both},
		"the whole object is preserved":    {topic: `{` + kind + `,"x-kubernetes-preserve-unknown-fields":true}`, want: both},
		"preserved around but not within":  {topic: `{` + kind + `,"x-kubernetes-preserve-unknown-fields":true,"properties":{"status":{"type":"object"}}}`},
		"named with another type":          {topic: `{` + kind + `,"properties":{"status":{"x-kubernetes-preserve-unknown-fields":true,"properties":{"partitions":{"type":"string"}}}}}`, want: topicplan.KeptFields{Replicas: true}},
		"no status at all":                 {topic: `{` + kind + `}`},
		"another version of the kind only": {topic: `{"x-kubernetes-group-version-kind":[{"group":"kafka.strimzi.io","version":"v1beta2","kind":"KafkaTopic"}]}`, wantErr: true},
		"not a schema":                     {topic: `3`, wantErr: true},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			clock := testingclock.NewFakeClock(fake.Start)
			kept := reconcile.NewStatusSchema(document{&fake.Schema{}, `{"components":{"schemas":{"a":{},"t":` + tc.topic + `}}}`}, clock)
			failed := kept.Read(t.Context()) != reconcile.SchemaInterval
			if got := kept.Kept(); got != tc.want || failed != tc.wantErr {
				t.Errorf("got %+v, an error: %v; want %+v, an error: %v", got, failed, tc.want, tc.wantErr)
			}
		})
	}
}

// document is an OpenAPI document as an API server publishes it.
type document struct {
	*fake.Schema
	content string
}

func (d document) PathsWithContext(context.Context) (map[string]openapi.GroupVersionWithContext, error) {
	return map[string]openapi.GroupVersionWithContext{"apis/kafka.strimzi.io/v1": d}, nil
}

func (d document) SchemaWithContext(context.Context, string) ([]byte, error) {
	return []byte(d.content), nil
}
