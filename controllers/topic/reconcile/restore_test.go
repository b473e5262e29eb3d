package reconcile_test

import (
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// A restored resource begins at generation 1 again, so its status may seem to be about a spec that
// was never sent to Kafka.
func TestKafkaTopicRestoredWithReadyStatusStillReportsAMisspelledConfig(t *testing.T) {
	e := newEnv(t)
	e.hostedBy(&service{fixed: []string{"retention.millis"}})
	e.Create(aTopic("balances", config("retention.ms", "-1"), annotation(apiv1.AnnotationDeletionPolicy, "retain")))
	e.elapse(time.Minute)
	status := e.Get("balances").Status
	e.Delete("balances")
	e.turn()

	e.unwatched = true
	kt := aTopic("balances", config("retention.millis", "-1"), createdAfter(time.Minute))
	e.Create(kt)
	kt.Status = status
	if err := e.Client.Status().Update(t.Context(), kt); err != nil {
		t.Fatal(err)
	}
	e.unwatched = false
	e.restart()
	e.elapse(time.Minute)
	e.WantReason("balances", apiv1.ReasonKafkaError)
	if got := e.kafka.Topics()["balances"].Config["retention.ms"]; got != "-1" {
		t.Errorf("retention.ms is %q, want it to stay -1", got)
	}
}
