package events_test

import (
	"context"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
	clientevents "k8s.io/client-go/tools/events"

	"github.com/sluice-kafka/sluice/internal/kube/events"
)

// sink receives what client-go's broadcaster would write to the API server.
type sink chan *eventsv1.Event

func (s sink) Create(_ context.Context, e *eventsv1.Event) (*eventsv1.Event, error) {
	s <- e
	return e, nil
}

func (s sink) Update(ctx context.Context, e *eventsv1.Event) (*eventsv1.Event, error) {
	return s.Create(ctx, e)
}

func (s sink) Patch(ctx context.Context, e *eventsv1.Event, _ []byte) (*eventsv1.Event, error) {
	return s.Create(ctx, e)
}

func pod(name string) *corev1.Pod {
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: name}}
}

// broadcast returns a function that records a note through client-go, and returns what is written.
func broadcast(t *testing.T) func(note string) *eventsv1.Event {
	written := make(sink, 1)
	broadcaster := clientevents.NewBroadcaster(written)
	t.Cleanup(broadcaster.Shutdown)
	if err := broadcaster.StartRecordingToSinkWithContext(t.Context()); err != nil {
		t.Fatal(err)
	}
	recorder := events.Wrap(broadcaster.NewRecorder(scheme.Scheme, "test"), scheme.Scheme)
	return func(note string) *eventsv1.Event {
		recorder.Eventf(pod("a"), pod("b"), corev1.EventTypeNormal, "Changed", "Reconcile", "%s", note)
		select {
		case e := <-written:
			return e
		case <-time.After(2 * time.Minute):
			t.Fatalf("nothing was written for %q", note)
			return nil
		}
	}
}

func TestOnlyEventsWithEqualMessagesAreMergedIntoASeries(t *testing.T) {
	record := broadcast(t)
	for _, note := range []string{"100% of one", "another"} {
		if e := record(note); e.Note != note || e.Series != nil || e.Related.Kind != "Pod" || e.Related.Name != "b" {
			t.Errorf("%q is written as %v", note, e)
		}
	}
	if e := record("another"); e.Note != "another" || e.Series == nil {
		t.Errorf("a repetition is written as %v", e)
	}
}

func TestLongEventMessagesAreTruncatedWithoutSplittingACharacter(t *testing.T) {
	record := broadcast(t)
	for note, want := range map[string]string{
		strings.Repeat("ü", 512):  strings.Repeat("ü", 512),
		strings.Repeat("ü", 513):  strings.Repeat("ü", 510) + "…",
		strings.Repeat("a", 1025): strings.Repeat("a", 1021) + "…",
	} {
		if got := record(note).Note; got != want {
			t.Errorf("%d bytes became %d: %s", len(note), len(got), got)
		}
	}
}

func TestEventForAnOngoingProblemIsRepeatedOnlyAfterTheProblemChangesOrEnds(t *testing.T) {
	var once events.Once[string]
	for i, step := range []struct {
		subject, state string
		want           bool
	}{
		{"a", "", false}, {"a", "down", true}, {"a", "down", false}, {"b", "down", true},
		{"a", "full", true}, {"a", "down", true}, {"a", "", false}, {"a", "down", true}, {"b", "down", false},
	} {
		if got := once.IsNew(step.subject, step.state); got != step.want {
			t.Errorf("step %d, %+v: got %t", i, step, got)
		}
	}
	once.ForgetFunc(func(subject string) bool { return subject == "a" })
	if once.IsOngoing("a") || !once.IsOngoing("b") {
		t.Errorf("after the end of a: a lasts %t, b lasts %t", once.IsOngoing("a"), once.IsOngoing("b"))
	}
}

func TestAllKubernetesEventsAreRecordedThroughTheEventsPackage(t *testing.T) {
	bypass := regexp.MustCompile(`GetEventRecorder|"k8s.io/client-go/tools/(events|record)"|"k8s.io/api/events/|corev1\.Event\{|\.Events\(`)
	repository := os.DirFS("../../..")
	for _, dir := range []string{"api", "certs", "cmd", "controllers", "internal", "webhooks"} {
		err := fs.WalkDir(repository, dir, func(file string, _ fs.DirEntry, err error) error {
			if err != nil || path.Ext(file) != ".go" || strings.HasSuffix(file, "_test.go") || path.Dir(file) == "internal/kube/events" {
				return err
			}
			source, err := fs.ReadFile(repository, file)
			if found := bypass.Find(source); found != nil {
				t.Errorf("%s has %s: use events.For", file, found)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
