package e2e

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/test/cruisecontrol/stub"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
)

// cruiseControl is the stub behind a Service, with TLS and basic authentication.
type cruiseControl struct {
	stub.Server
	// attempts counts all requests, also those that get no answer.
	attempts atomic.Int64
	// checked is the number of executions that executedOnce has accounted for.
	checked int
}

func (cc *cruiseControl) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	cc.attempts.Add(1)
	cc.Server.ServeHTTP(w, r)
}

// selectCruiseControl starts the stub, and annotates the Kafka with it.
func (c *cluster) selectCruiseControl() *cruiseControl {
	c.t.Helper()
	const service, targetPort = "cruise-control", 8443
	const host = service + "." + namespace + ".svc"
	cc := &cruiseControl{Server: stub.Server{
		Kafka: c.admin, Username: "sluice", Password: "open sesame", Clock: clock.RealClock{},
		Host: fmt.Sprintf("%s.%s-kafka-brokers.%s.svc", podOf(examplePool, 0), name, namespace),
	}}
	authority, err := kafka.NewAuthority(service)
	if err != nil {
		c.t.Fatal(err)
	}
	pod, meta := shell(namespace, service, "exec sleep infinity"), metav1.ObjectMeta{Namespace: namespace, Name: service}
	create(c.t, c.client, pod,
		&corev1.Service{ObjectMeta: meta, Spec: corev1.ServiceSpec{
			Selector: pod.Labels, Ports: []corev1.ServicePort{{Port: 9090, TargetPort: intstr.FromInt32(targetPort)}},
		}},
		&corev1.Secret{ObjectMeta: meta, StringData: map[string]string{"ca.crt": string(authority.CA()), "username": cc.Username, "password": cc.Password}},
	)
	server := &httptest.Server{Config: &http.Server{Handler: cc, ReadHeaderTimeout: time.Minute}}
	if server.TLS, err = authority.Server(kafka.Subject{Name: service, Hosts: []string{host}}); err != nil {
		c.t.Fatal(err)
	}
	pod = awaitReady(c.t, c.client, client.ObjectKeyFromObject(pod))
	if server.Listener, err = harness.ListenInPod(process(c.t, pod), targetPort); err != nil {
		c.t.Fatal(err)
	}
	server.StartTLS()
	c.t.Cleanup(server.Close)
	c.annotate(map[string]any{apiv1.AnnotationCruiseControlURL: "https://" + host + ":9090", apiv1.AnnotationCruiseControlCredentials: service})
	return cc
}

func (cc *cruiseControl) goals(c *cluster) {
	c.unbalance()
	r := c.runExample("kafka-rebalance-with-goals", apiv1.EngineCruiseControl)
	if hasReason(r.Status.Conditions, "IgnoredFields") {
		c.t.Errorf("the goals are said to be ignored: %+v", r.Status.Conditions)
	}
	c.await(time.Minute, c.haveTheirShare(0, 1, 2))
	cc.executedOnce(c, "rebalance", "goals="+strings.Join(r.Spec.Goals, ","))
}

func (cc *cruiseControl) scaleUp(c *cluster) {
	factors := c.factors()
	throttle := c.scaleWithTemplate(4, apiv1.ModeAddBrokers)
	c.await(3*time.Minute, c.haveTheirShare(3))
	c.isSettled(factors)
	cc.executedOnce(c, "add_broker", "brokerid=3", fmt.Sprint("replication_throttle=", throttle))
}

func (cc *cruiseControl) scaleDown(c *cluster) {
	held, factors := c.mustHold(""), c.factors()
	cc.Fail(stub.Fault{Down: true})
	throttle := c.scaleWithTemplate(3, apiv1.ModeRemoveBrokers)
	c.await(time.Minute, func(ctx context.Context) error {
		r := c.rebalanceOf(apiv1.ModeRemoveBrokers)
		err := c.rebalanceIs(r, apiv1.RebalancePendingProposal)(ctx)
		if err == nil && !hasReason(r.Status.Conditions, kafkarebalance.ReasonCruiseControlUnavailable) {
			err = fmt.Errorf("the KafkaRebalance says %+v", r.Status.Conditions)
		}
		return err
	})
	c.await(time.Minute, func(ctx context.Context) error {
		k, err := c.get(ctx)
		if err != nil {
			return err
		}
		return c.saysUnavailable(k.Status.Conditions)
	})
	cc.recoverLater(c, held)
	c.areRemoved(3)
	c.holdsNothingOf("", 3)
	c.isSettled(factors)
	cc.executedOnce(c, "remove_broker", "brokerid=3", fmt.Sprint("replication_throttle=", throttle))
}

func (cc *cruiseControl) replicationFactor(c *cluster) {
	held, topic := c.mustHold(""), kafkaTopicOf(exampleTopic, examplePartitions)
	cc.Fail(stub.Fault{Down: true})
	c.merge(topic, map[string]any{"spec": map[string]any{"replicas": 3}})
	c.await(time.Minute, func(ctx context.Context) error {
		if err := c.client.Get(ctx, client.ObjectKeyFromObject(topic), topic); err != nil {
			return err
		}
		return c.saysUnavailable(topic.Status.ReplicasChange)
	})
	cc.recoverLater(c, held)
	c.await(2*time.Minute, func(ctx context.Context) error {
		err := c.client.Get(ctx, client.ObjectKeyFromObject(topic), topic)
		if err == nil && topic.Status.ReplicasChange != nil {
			err = fmt.Errorf("the topic says %+v", topic.Status.ReplicasChange)
		}
		return err
	})
	c.holdsExactly(map[int32]int{0: examplePartitions, 1: examplePartitions, 2: examplePartitions})
	cc.executedOnce(c, "topic_configuration")
}

func (c *cluster) saysUnavailable(status any) error {
	text := fmt.Sprintf("%+v", status)
	if !strings.Contains(text, cruisecontrol.ErrUnavailable.Error()) {
		return fmt.Errorf("want %q in %s", cruisecontrol.ErrUnavailable.Error(), text)
	}
	c.t.Log(text)
	return nil
}

// recoverLater ends the fault after the operator has tried twice more. Nothing may have moved until then.
func (cc *cruiseControl) recoverLater(c *cluster, held map[int32]int) {
	c.t.Helper()
	before := cc.attempts.Load()
	c.await(time.Minute, func(context.Context) error {
		if n := cc.attempts.Load() - before; n < 2 {
			return fmt.Errorf("the operator has tried %d more times", n)
		}
		return nil
	})
	c.holdsExactly(held)
	cc.Fail(stub.Fault{})
}

// executedOnce fails unless an endpoint got one request to move replicas, with these parameters.
func (cc *cruiseControl) executedOnce(c *cluster, endpoint string, parameters ...string) {
	c.t.Helper()
	requests := slices.DeleteFunc(cc.Requests("/"+endpoint+"?"), func(r string) bool { return !strings.Contains(r, "dryrun=false") })
	// A request that was refused as one too many is repeated.
	if requests = slices.Compact(requests); len(requests) != 1 || cc.Executions() != cc.checked+1 {
		c.t.Fatalf("want one execution of %s, got %d from %q", endpoint, cc.Executions()-cc.checked, requests)
	}
	cc.checked++
	c.t.Log(requests[0])
	_, query, _ := strings.Cut(requests[0], "?")
	for _, p := range parameters {
		if !slices.Contains(strings.Split(query, "&"), p) {
			c.t.Errorf("the request lacks %s", p)
		}
	}
}
