package topic

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// askResync sends a request to the debug handler.
func (e *env) askResync(method string) (int, []clusterProgress) {
	e.T.Helper()
	answer := httptest.NewRecorder()
	e.c.resyncHandler().ServeHTTP(answer, httptest.NewRequestWithContext(e.ctx, method, pathResync, nil))
	var progress []clusterProgress
	if answer.Code == http.StatusOK {
		if err := json.Unmarshal(answer.Body.Bytes(), &progress); err != nil {
			e.T.Fatal(err)
		}
	}
	return answer.Code, progress
}

// settled creates n topics that already match their resources.
func (e *env) settled(n int) {
	e.T.Helper()
	for i := range n {
		e.Create(aTopic(fmt.Sprintf("t%d", i)))
	}
	e.settle()
	e.TakeWrites()
	e.kafka.Reset()
}

func TestManualResyncReconcilesAllTopicsInBatchesOfTheMaximumSize(t *testing.T) {
	e := newEnv(t, func(o *Options) { o.MaxBatchSize = 2 })
	e.settled(5)
	code, got := e.askResync(http.MethodPost)
	want := []clusterProgress{{Cluster: "east", Topics: 5, Waiting: 5}, {Cluster: "west"}}
	if code != http.StatusOK || !slices.Equal(got, want) {
		t.Errorf("answer %d: %+v, want %+v", code, got, want)
	}
	if turns := e.turn(); turns != 3 {
		t.Errorf("%d batches, want three of at most two", turns)
	}
	describe := []string{"DescribeTopics", "DescribeTopicConfigs"}
	if got, want := e.kafka.Calls(), slices.Concat(describe, describe, describe); !slices.Equal(got, want) {
		t.Errorf("calls to Kafka: %v, want %v", got, want)
	}
	if w := e.TakeWrites(); len(w) > 0 {
		t.Errorf("writes: %v", w)
	}
	if _, got := e.askResync(http.MethodGet); got[0] != (clusterProgress{Cluster: "east", Topics: 5}) {
		t.Errorf("at the end: %+v", got[0])
	}
}

func TestResyncEndpointReportsTheProgressOfEachCluster(t *testing.T) {
	e := newEnv(t, func(o *Options) { o.MaxBatchSize = 2 })
	e.settled(3)
	e.loop.queue.AddAfter(key{Namespace: "ns", Name: "t2"}, batch.PriorityResync, topicplan.VerifyWriteDelay)
	e.loop.queue.Add(batch.PriorityResync, key{Namespace: "ns", Name: "t0"})
	b, err := e.loop.queue.Next(e.ctx, batch.Window{MaxSize: 2})
	if err != nil {
		t.Fatal(err)
	}
	if _, got := e.askResync(http.MethodGet); got[0] != (clusterProgress{Cluster: "east", Topics: 3, Delayed: 1, InFlight: 1}) {
		t.Errorf("%+v", got[0])
	}
	e.loop.queue.Done(b)
	if code, _ := e.askResync(http.MethodDelete); code != http.StatusMethodNotAllowed {
		t.Errorf("a DELETE is answered with %d", code)
	}
}

func TestManualResyncStartsWithDeletedAndEditedKafkaTopics(t *testing.T) {
	e := newEnv(t)
	e.settled(2)
	deleting := aTopic("z-deleting", func(kt *apiv1.KafkaTopic) { kt.DeletionTimestamp = &metav1.Time{Time: fake.Start} })
	behind := aTopic("y-behind", func(kt *apiv1.KafkaTopic) { kt.Generation = 2 })
	e.loop.index.Put(behind, false)
	e.loop.index.Put(deleting, false)
	e.askResync(http.MethodPost)
	b, err := e.loop.queue.Next(e.ctx, batch.Window{MaxSize: 4})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, k := range b.Keys {
		got = append(got, k.Name)
	}
	if want := []string{"z-deleting", "y-behind", "t0", "t1"}; !slices.Equal(got, want) {
		t.Errorf("order %v, want %v", got, want)
	}
}

func TestKafkaTopicEditedDuringAResyncIsReconciledInTheNextBatch(t *testing.T) {
	e := newEnv(t, func(o *Options) { o.MaxBatchSize = 2 })
	e.settled(9)
	e.askResync(http.MethodPost)
	changed := false
	e.kafka.BeforeCall = func(string, []string) {
		if !changed { // while the first batch of the resync is described
			changed = true
			e.Change("t8", config("retention.ms", "1000"))
		}
	}
	e.turn()
	calls := e.kafka.Calls()
	// Two calls of the batch in flight, two to describe, then the change.
	if at := slices.IndexFunc(calls, func(c string) bool { return strings.HasPrefix(c, "AlterTopicConfigs") }); at != 4 {
		t.Errorf("the change is the call number %d of %v, want it to be the fifth", at+1, calls)
	}
	// Five batches cover the nine topics and the change, so the change needed no extra describe call.
	if n := len(calls); n != 2*5+1 {
		t.Errorf("%d calls to Kafka: %v", n, calls)
	}
}

func TestResyncWithoutDifferencesLogsNothing(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("plain"), aTopic("grown", partitions(3), config("retention.ms", "1000")),
		aTopic("unmanaged", annotation(apiv1.AnnotationManaged, "false")),
		aTopic("paused", annotation(apiv1.AnnotationPauseReconciliation, "true")),
		aTopic("twin", topicName("plain"), createdAfter(1)), aTopic("bad", config("retention.ms", "null")))
	e.settle()
	e.TakeWrites()
	var said []string
	e.ctx = logr.NewContext(t.Context(), funcr.New(func(_, args string) { said = append(said, args) }, funcr.Options{}))
	e.askResync(http.MethodPost)
	if turns := e.turn(); turns != 2 {
		t.Fatalf("%d batches, want one and another for the second claim to a name", turns)
	}
	if len(said) > 0 {
		t.Errorf("logged: %q", said)
	}
	if w := e.TakeWrites(); len(w) > 0 {
		t.Errorf("wrote: %v", w)
	}
}

func TestMetricsCountKafkaTopicsByState(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("plain"), aTopic("unmanaged", annotation(apiv1.AnnotationManaged, "false")),
		aTopic("paused", annotation(apiv1.AnnotationPauseReconciliation, "true")),
		aTopic("twin", topicName("plain"), createdAfter(1)))
	check := func(when string, want map[topicplan.State]int) {
		t.Helper()
		got := e.loop.index.CountByState()
		for _, s := range topicplan.States {
			if got[string(s)] != want[s] {
				t.Errorf("%s: %d are %s, want %d", when, got[string(s)], s, want[s])
			}
		}
	}
	check("before the first batch", map[topicplan.State]int{topicplan.StatePending: 2, topicplan.StatePaused: 1, topicplan.StateUnmanaged: 1})
	e.settle()
	check("after it", map[topicplan.State]int{
		topicplan.StateReady: 1, topicplan.StateNotReady: 1, topicplan.StatePaused: 1, topicplan.StateUnmanaged: 1,
	})
	e.Delete("plain")
	check("while it is deleted", map[topicplan.State]int{
		topicplan.StateDeleting: 1, topicplan.StateNotReady: 1, topicplan.StatePaused: 1, topicplan.StateUnmanaged: 1,
	})
	e.settle()
	check("when the next has taken over", map[topicplan.State]int{topicplan.StateReady: 1, topicplan.StatePaused: 1, topicplan.StateUnmanaged: 1})
}
