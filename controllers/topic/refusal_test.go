package topic

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

type probingAdmin struct {
	*fake.Admin
	refusal *error
}

func (a probingAdmin) TryNewConnection(context.Context) error { return *a.refusal }

func TestRefusedCredentialsAreWrittenOnceToTheStatusAndRemovedAfterward(t *testing.T) {
	for name, connectionsStay := range map[string]bool{"open connections work": true, "no connection is left": false} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			var refusal error
			e.dial = func(connection.Cluster) (connection.Clients, error) {
				return connection.Clients{Admin: probingAdmin{e.kafka, &refusal}}, nil
			}
			fiveMinutesPass := func(isRefused bool) {
				for range 5 {
					if refusal = nil; isRefused {
						refusal = fmt.Errorf("%w: wrong password in request %d", kafka.ErrAuthentication, e.clock.Now().Unix())
					}
					if !connectionsStay {
						e.kafka.Unreachable = refusal
					}
					e.clock.Step(time.Minute)
					_ = e.loop.connection.Check(e.ctx) // the statuses show the result
					e.turn()
				}
			}
			hasWarning := func() bool {
				return slices.ContainsFunc(e.Get("orders").Status.Conditions, func(c apiv1.Condition) bool {
					return topicplan.IsRefusal(c) && strings.Contains(c.Message, "wrong password")
				})
			}
			e.Create(aTopic("orders"))
			fiveMinutesPass(false)
			fiveMinutesPass(true)
			e.WantReady("orders")
			if !hasWarning() {
				t.Fatalf("status %+v", e.Get("orders").Status)
			}
			e.TakeWrites()
			e.loop.resyncAll()
			fiveMinutesPass(true)
			if writes := e.TakeWrites(); len(writes) > 0 || e.CountEvents(apiv1.ReasonNewConnectionsFail) != 1 {
				t.Errorf("writes %v, Events %q", writes, e.Events)
			}
			e.Create(aTopic("new"))
			fiveMinutesPass(true)
			if connectionsStay {
				e.WantReady("new")
			} else if message := e.WantReason("new", apiv1.ReasonKafkaError); !strings.Contains(message, "wrong password") {
				t.Errorf("message %q", message)
			}
			fiveMinutesPass(false)
			e.WantReady("orders", "new")
			if hasWarning() {
				t.Error("the warning stays")
			}
		})
	}
}
