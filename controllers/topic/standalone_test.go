package topic

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/labels"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/operator/logging"
	"github.com/sluice-kafka/sluice/internal/operator/options"
)

// unlabelled has one cluster take all resources that a selector selects.
func unlabelled(selector string) func(*Options) {
	return func(o *Options) {
		o.Clusters[0].Unlabelled = true
		o.Selector, _ = labels.Parse(selector)
	}
}

func TestStandaloneOperatorSelectsKafkaTopicsByLabelSelectorInsteadOfTheClusterLabel(t *testing.T) {
	e := newEnv(t, unlabelled("team=a"))
	mine, theirs, elsewhere := aTopic("mine"), aTopic("theirs"), aTopic("elsewhere")
	mine.Labels = map[string]string{"team": "a"}
	theirs.Labels = map[string]string{apiv1.LabelCluster: "east"}
	elsewhere.Labels, elsewhere.Namespace = mine.Labels, "other"
	e.Create(mine, theirs, elsewhere)
	e.settle()
	e.WantReady("mine")
	if got := e.kafka.Topics(); len(got) != 1 {
		t.Errorf("Kafka has %v", got)
	}
	// A resource that no longer matches the selector loses Sluice's finalizer, and its topic stays.
	e.Change("mine", func(kt *apiv1.KafkaTopic) { kt.Labels = nil })
	e.settle()
	if kt := e.Get("mine"); len(kt.Finalizers) > 0 {
		t.Errorf("it left the selector and has the finalizers %v", kt.Finalizers)
	}
	if got := e.kafka.Topics(); len(got) != 1 {
		t.Errorf("Kafka has %v", got)
	}
}

func TestReadinessCheckFailsBeforeTheControllerStartsAndAfterItStops(t *testing.T) {
	e := newEnv(t)
	if err := e.c.Running(); err == nil {
		t.Error("it is ready before it runs")
	}
	ctx, cancel := context.WithCancel(e.ctx)
	ended := make(chan struct{})
	go func() { defer close(ended); _ = e.c.run(ctx) }()
	e.Await("it is ready", func() bool { return e.c.Running() == nil })
	cancel()
	<-ended
	if err := e.c.Running(); err == nil {
		t.Error("it is ready after its end")
	}
}

func TestStandaloneOperatorLogsTheObjectReasonAndMessageOfEvents(t *testing.T) {
	var out bytes.Buffer
	log, err := logging.New(options.Log{Level: "info", Format: options.LogFormatJSON}, &out)
	if err != nil {
		t.Fatal(err)
	}
	e := newEnv(t)
	kt := aTopic("orders")
	eventLog{log}.Eventf(kt, nil, "Normal", "TopicGone", "Reconcile", "The topic %s was gone", "orders")
	eventLog{log}.Eventf(e.loop.cluster.Reference(), nil, "Warning", "KafkaUnreachable", "Reconcile", "away")
	for _, want := range []string{`"object":"ns/orders","reason":"TopicGone","message":"The topic orders was gone"`, `"object":"ns/east","reason":"KafkaUnreachable"`} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("logged %s, want %s in it", out.String(), want)
		}
	}
}

// watching is a fake informer that is running if true, and stopped if false.
type watching bool

func (w watching) IsStopped() bool { return !bool(w) }

func TestHealthCheckFailsIfTheKafkaTopicInformerHasStopped(t *testing.T) {
	e := newEnv(t)
	e.c.topicInformer = watching(true)
	if err := e.c.Healthy(); err != nil {
		t.Errorf("it watches: %v", err)
	}
	e.c.topicInformer = watching(false)
	if err := e.c.Healthy(); err == nil || !strings.Contains(err.Error(), "no longer watched") {
		t.Errorf("it does not watch any more: %v", err)
	}
}
