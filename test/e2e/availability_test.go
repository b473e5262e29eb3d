package e2e

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestAdmissionKeepsWorkingWhenOperatorReplicasStopInTurn ends the replicas of the operator in turn, while resources are
// admitted.
func TestAdmissionKeepsWorkingWhenOperatorReplicasStopInTurn(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Install)
	// The API server then keeps its connections to a pod that has left the Service, as it does
	// behind kube-proxy.
	c := startKubernetes(t, harness.ControlPlaneOptions{WithoutFeature: "WebhookRoundTripLoadBalancing"}, nil)
	c.install()

	load := c.startAdmissions()
	for _, pod := range c.replicas() {
		if err := c.client.Delete(t.Context(), &pod); err != nil {
			t.Fatal(err)
		}
		c.replicas(pod)
	}
	load.stopAndVerify("terminated in turn")

	for _, pod := range c.replicas() {
		c.killUnderLoad(pod)
		c.replicas()
	}
}

// killUnderLoad kills a replica, and allows only the requests that went to its pod to fail. The API server sends requests to the
// pod until it has left the Service, and does not retry them.
func (c *cluster) killUnderLoad(pod corev1.Pod) {
	c.t.Helper()
	key, load := client.ObjectKeyFromObject(&pod), c.startAdmissions()
	killed := time.Now()
	if err := c.nodes.Hold(c.t.Context(), key); err != nil {
		c.t.Fatal(err)
	}
	c.await(time.Minute, c.leftService(pod))
	c.t.Logf("%s left the Service within %s", pod.Name, time.Since(killed).Round(time.Millisecond))
	for _, err := range load.stop("killed") {
		// The API server passes on only the text of the error.
		text := err.Error()
		if !strings.Contains(text, pod.Status.PodIP+":") && !strings.HasSuffix(text, "EOF") && !strings.HasSuffix(text, "server closed idle connection") {
			c.t.Errorf("a request failed that did not go to the killed replica: %v", err)
		}
	}
	load = c.startAdmissions()
	if err := c.nodes.Release(c.t.Context(), key); err != nil {
		c.t.Fatal(err)
	}
	c.replicas()
	load.stopAndVerify("with one replica, and while the other starts")
}

func (c *cluster) leftService(pod corev1.Pod) func(context.Context) error {
	return func(ctx context.Context) error {
		list := &discoveryv1.EndpointSliceList{}
		err := c.client.List(ctx, list, client.InNamespace(pod.Namespace))
		for _, slice := range list.Items {
			for _, e := range slice.Endpoints {
				if e.TargetRef.UID == pod.UID && *e.Conditions.Ready {
					return fmt.Errorf("%s is still an endpoint", pod.Name)
				}
			}
		}
		return err
	}
}

// replicas waits until these pods are gone, and the operator has two that are ready.
func (c *cluster) replicas(gone ...corev1.Pod) []corev1.Pod {
	c.t.Helper()
	list := &corev1.PodList{}
	c.await(slow, func(ctx context.Context) error {
		if err := c.client.List(ctx, list, client.InNamespace(harness.Namespace)); err != nil {
			return err
		}
		for _, pod := range list.Items {
			if !isReady(&pod) {
				return fmt.Errorf("%s is not ready: %+v", pod.Name, pod.Status)
			}
			for _, old := range gone {
				if pod.UID == old.UID {
					return fmt.Errorf("%s still exists", pod.Name)
				}
			}
		}
		if len(list.Items) != 2 {
			return fmt.Errorf("the operator has %d pods", len(list.Items))
		}
		return nil
	})
	return list.Items
}

const (
	admissionsPerSecond = 50
	// admissionsLimit ends the load of a test that hangs.
	admissionsLimit = 15 * time.Minute
	// unansweredLimit ends the load before it brings down the API server of a busy machine.
	unansweredLimit = 10 * admissionsPerSecond
)

// admissions are requests that need the webhook, at a constant rate and without retries.
type admissions struct {
	c       *cluster
	start   time.Time
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu       sync.Mutex
	answered int
	failures []error
}

func (c *cluster) startAdmissions() *admissions {
	c.t.Helper()
	c.awaitAdmission()
	ctx, cancel := context.WithTimeout(c.t.Context(), admissionsLimit)
	a := &admissions{c: c, start: time.Now(), cancel: cancel}
	a.running.Go(func() {
		for i := 0; ; i++ {
			select {
			case <-ctx.Done():
				return
			case <-time.After(time.Until(a.start.Add(time.Duration(i) * time.Second / admissionsPerSecond))):
			}
			if a.fellBehind(i) {
				return
			}
			a.running.Go(func() {
				sent := time.Now()
				err := c.admit(c.t.Context(), i%2 == 0)
				a.mu.Lock()
				defer a.mu.Unlock()
				if a.answered++; err != nil {
					a.failures = append(a.failures, fmt.Errorf("sent at %s, failed after %s: %w", sent.Format(time.StampMilli), time.Since(sent).Round(time.Millisecond), err))
				}
			})
		}
	})
	c.t.Cleanup(a.running.Wait)
	a.awaitMore()
	return a
}

func (a *admissions) fellBehind(sent int) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	behind := sent-a.answered > unansweredLimit
	if behind {
		a.c.t.Errorf("%d requests are unanswered: this machine may be too busy for the test", sent-a.answered)
	}
	return behind
}

func (c *cluster) awaitAdmission() {
	c.t.Helper()
	c.await(time.Minute, func(ctx context.Context) error { return c.admit(ctx, false) })
}

// admit fails unless a valid topic is admitted, or an invalid one is refused by its rule.
func (c *cluster) admit(ctx context.Context, valid bool) error {
	topic := smallTopic("admitted")
	topic.Namespace = corev1.NamespaceDefault
	if !valid {
		topic.Spec.TopicName = new("my topic")
	}
	err := c.client.Create(ctx, topic, client.DryRunAll)
	switch {
	case valid:
		return err
	case err == nil:
		return errors.New("an invalid topic was admitted")
	case strings.Contains(err.Error(), "[topic-name-illegal]"):
		return nil
	case strings.Contains(err.Error(), `denied the request: KafkaTopic.kafka.strimzi.io "admitted" is invalid: spec.topicName`):
		return nil // the first release does not name its rules
	}
	return err
}

// awaitMore waits for the requests of two seconds.
func (a *admissions) awaitMore() {
	a.c.t.Helper()
	want := 0
	a.c.await(time.Minute, func(context.Context) error {
		a.mu.Lock()
		defer a.mu.Unlock()
		if want == 0 {
			want = a.answered + 2*admissionsPerSecond
		}
		if a.answered < want {
			return fmt.Errorf("%d of %d requests were answered", a.answered, want)
		}
		return nil
	})
}

func (a *admissions) stop(what string) []error {
	a.c.t.Helper()
	a.awaitMore()
	a.cancel()
	took := time.Since(a.start)
	a.running.Wait()
	a.c.t.Logf("%s: %d requests in %s, %d failed", what, a.answered, took.Round(100*time.Millisecond), len(a.failures))
	return a.failures
}

func (a *admissions) stopAndVerify(what string) {
	a.c.t.Helper()
	if failures := a.stop(what); len(failures) > 0 {
		a.c.t.Errorf("%s: requests failed, of which up to 100 follow:\n%v", what, errors.Join(failures[:min(len(failures), 100)]...))
	}
}
