package connection

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/kube/brokerhosts"
)

func TestSecretThatGoesMissingASecondTimeIsReportedAgain(t *testing.T) {
	e := newEnv(t, func(c *Cluster) {
		c.CA = &SecretKey{NamespacedName: types.NamespacedName{Namespace: "sluice", Name: "ca"}, Key: "ca.crt"}
	})
	for range 2 {
		secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "sluice", Name: "ca"}, Data: map[string][]byte{"ca.crt": []byte("one")}}
		if err := e.Client.Create(e.ctx, secret); err != nil {
			t.Fatal(err)
		}
		if err := e.east.Check(e.ctx); err != nil {
			t.Fatal(err)
		}
		if err := e.Client.Delete(e.ctx, secret); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if err := e.east.Check(e.ctx); err == nil {
				t.Error("nothing failed")
			}
		}
	}
	if got := e.CountEvents(ReasonTopicsCredentialsMissing); got != 2 {
		t.Errorf("events: %q, want the missing Secret once each time", e.Events)
	}
}

func TestChangedCredentialsCauseAReconnect(t *testing.T) {
	user, failure := "one", error(nil)
	e := newEnv(t, func(c *Cluster) {
		c.Login = func(context.Context) (security.Config, error) {
			return security.Config{SASL: &security.SASL{Username: user}}, failure
		}
	})
	for _, step := range []struct {
		user    string
		failure error
		want    []string
	}{
		{"one", nil, []string{"one"}},
		{"one", nil, []string{"one"}},
		{"two", errors.New("the file is gone"), []string{"one"}},
		{"two", nil, []string{"one", "two"}},
	} {
		user, failure = step.user, step.failure
		err := e.east.Check(e.ctx)
		if (err != nil) != (step.failure != nil) || err != nil && !strings.Contains(err.Error(), "the file is gone") {
			t.Errorf("it failed with %v, want %v", err, step.failure)
		}
		var dials []string
		for _, c := range e.dialled {
			dials = append(dials, c.Security.SASL.Username)
		}
		if !slices.Equal(dials, step.want) || !e.east.Connected() {
			t.Errorf("dialled as %v, want %v; connected: %v", dials, step.want, e.east.Connected())
		}
	}
}

func TestConnectionIsRetriedAtShortIntervalsWhileAKafkaHasNoPods(t *testing.T) {
	e := newEnv(t)
	e.kafka.Unreachable = fmt.Errorf("%w: %w", kafka.ErrUnreachable, brokerhosts.ErrNoPod)
	ctx, cancel := context.WithCancel(e.ctx)
	ended := make(chan struct{})
	go func() { defer close(ended); e.east.Maintain(ctx, nil, func() {}) }()
	for tries := 1; tries < 10; tries++ {
		e.Await("it waits for the next try", func() bool { return e.clock.HasWaiters() && len(e.kafka.Calls()) == tries })
		e.clock.Step(PodInterval)
	}
	cancel()
	<-ended
}
