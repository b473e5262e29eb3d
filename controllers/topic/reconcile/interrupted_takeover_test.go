package reconcile_test

import (
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/controllers/topic/fake"
)

func TestExistingTopicIsNotDeletedIfTheStatusNeverRecordedIt(t *testing.T) {
	for name, test := range map[string]struct {
		finalizers bool
		// hadAnother reports that the resource managed an earlier topic of the name.
		hadAnother bool
	}{
		"with finalizers":                            {finalizers: true},
		"without finalizers":                         {},
		"of a topic that was replaced":               {finalizers: true, hadAnother: true},
		"of a topic that was replaced, no finalizer": {hadAnother: true},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, func(e *env) { e.config.UseFinalizers = test.finalizers })
			kt := aTopic("balances", config("retention.ms", "1000"))
			if test.hadAnother {
				e.Create(kt)
				e.elapse(time.Minute)
			}
			e.kafka.SetTopic("balances", fake.Topic{Partitions: 1, Replicas: 1})
			before := e.kafka.Topics()
			e.FailWrite = func(write string) error {
				if write == "status balances" {
					return errors.New("the API server is down")
				}
				return nil
			}
			if !test.hadAnother {
				e.Create(kt)
			}
			e.resync()
			e.FailWrite = nil
			e.Delete("balances")
			e.elapse(time.Minute)
			if diff := cmp.Diff(before, e.kafka.Topics()); diff != "" || e.Exists("balances") {
				t.Errorf("the resource exists: %t; topics (-before +after):\n%s", e.Exists("balances"), diff)
			}
		})
	}
}
