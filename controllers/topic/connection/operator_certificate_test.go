package connection

import (
	"errors"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/kube/brokerhosts"
)

func broker(name string, e brokerconfig.EncryptionStage) *corev1.Pod {
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: "ns", Name: name,
		Labels: map[string]string{apiv1.LabelCluster: "k", apiv1.LabelComponentType: apiv1.ComponentKafka, apiv1.LabelBrokerRole: "true"},
	}, Spec: corev1.PodSpec{Containers: []corev1.Container{{Env: []corev1.EnvVar{{Name: brokerconfig.EnvEncryption, Value: e.String()}}}}}}
}

const (
	ownAddress      = "k-kafka-bootstrap.ns.svc:9091"
	listenerAddress = "k-kafka-bootstrap.ns.svc:9092"
)

func TestOperatorBypassesTheConfiguredListenersOnlyIfItsOwnBrokersUseTLS(t *testing.T) {
	managed := fake.Annotated(apiv1.AnnotationSluiceManaged, "true")
	noListener := func(k *apiv1.Kafka) { k.Spec.Kafka.Listeners, k.Status.Listeners = nil, nil }
	encrypted := []*corev1.Pod{broker("k-brokers-0", brokerconfig.UsualPortsEncrypted), broker("k-brokers-1", brokerconfig.Encrypted)}
	plain := []*corev1.Pod{broker("k-brokers-0", brokerconfig.ConnectsToTemporaryPorts), broker("k-brokers-1", brokerconfig.TemporaryPortsOpen)}
	for name, test := range map[string]struct {
		edits   []func(*apiv1.Kafka)
		brokers []*corev1.Pod
		// another reports that another process runs the clusters.
		another bool
		want    string
		// blocked is the expected reason if there is no address.
		blocked string
		err     error
	}{
		"encrypted":                         {edits: []func(*apiv1.Kafka){managed}, brokers: encrypted, want: ownAddress},
		"encrypted, without a listener":     {edits: []func(*apiv1.Kafka){managed, noListener}, brokers: encrypted, want: ownAddress},
		"plain":                             {edits: []func(*apiv1.Kafka){managed}, brokers: plain, want: listenerAddress},
		"plain, without a listener":         {edits: []func(*apiv1.Kafka){managed, noListener}, brokers: plain, blocked: ReasonTopicsListenerMissing},
		"no brokers yet":                    {edits: []func(*apiv1.Kafka){managed}, err: brokerhosts.ErrNoPod},
		"no brokers yet and no listener":    {edits: []func(*apiv1.Kafka){managed, noListener}, err: brokerhosts.ErrNoPod},
		"no brokers yet and no status":      {edits: []func(*apiv1.Kafka){managed, func(k *apiv1.Kafka) { k.Status.Listeners = nil }}, blocked: ReasonTopicsAwaitKafka},
		"encrypted, with a listener named":  {edits: []func(*apiv1.Kafka){managed, fake.Annotated(apiv1.AnnotationTopicsListener, "plain")}, brokers: encrypted, want: listenerAddress},
		"encrypted, with credentials named": {edits: []func(*apiv1.Kafka){managed, fake.Annotated(apiv1.AnnotationTopicsCredentials, "x")}, brokers: encrypted, blocked: ReasonTopicsListenerMissing},
		"encrypted by another process":      {edits: []func(*apiv1.Kafka){managed}, brokers: encrypted, another: true, want: listenerAddress},
		"run by somebody else":              {brokers: encrypted, want: listenerAddress},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.pool.RunsClusters = !test.another
			for _, b := range test.brokers {
				e.CreateObject(b.DeepCopy())
			}
			cluster, blocker := ClusterOf(fake.Kafka("k", test.edits...))
			err := e.pool.New(cluster, blocker, idle{}).Check(e.ctx)
			if test.want != "" {
				if err != nil || len(e.dialled) != 1 || !slices.Equal(e.dialled[0].BootstrapServers, []string{test.want}) {
					t.Errorf("dialled %+v, want %s: %v", e.dialled, test.want, err)
				}
				return
			}
			reason := ""
			if blocked, ok := errors.AsType[*BlockedError](err); ok {
				reason = blocked.Reason
			}
			if err == nil || reason != test.blocked || !errors.Is(err, test.err) && test.err != nil {
				t.Errorf("got %v (%s), want %v (%s)", err, reason, test.err, test.blocked)
			}
		})
	}
}

func TestEnablingTLSOnTheBrokersCausesExactlyOneReconnect(t *testing.T) {
	e := newEnv(t)
	e.pool.RunsClusters = true
	cluster, blocker := ClusterOf(fake.Kafka("k", fake.Annotated(apiv1.AnnotationSluiceManaged, "true")))
	c := e.pool.New(cluster, blocker, idle{})
	pod := broker("k-brokers-0", brokerconfig.Plain)
	for _, step := range []struct {
		name   string
		change func()
		want   []string
	}{
		{"plain", func() { e.CreateObject(pod) }, []string{listenerAddress}},
		{"restarting", func() { e.DeleteObject(pod) }, []string{listenerAddress}},
		{"encrypted", func() { e.CreateObject(broker("k-brokers-0", brokerconfig.Encrypted)) }, []string{listenerAddress, ownAddress}},
		{"restarting again", func() { e.DeleteObject(pod) }, []string{listenerAddress, ownAddress}},
	} {
		step.change()
		for range 2 {
			if err := c.Check(e.ctx); err != nil || !c.Connected() {
				t.Errorf("%s: %v", step.name, err)
			}
		}
		var got []string
		for _, d := range e.dialled {
			got = append(got, d.BootstrapServers...)
		}
		if !slices.Equal(got, step.want) {
			t.Errorf("%s: dialled %q, want %q", step.name, got, step.want)
		}
		if last := step.want[len(step.want)-1]; !strings.Contains(c.UnreachableMessage(), last) {
			t.Errorf("%s: %q does not name %s", step.name, c.UnreachableMessage(), last)
		}
	}
}
