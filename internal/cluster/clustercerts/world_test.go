package clustercerts_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// step is how far the simulated clock advances at a time.
const step = 5 * time.Second

// world simulates a Kubernetes cluster in discrete time steps: the API server, cert-manager, the operator, and the Kafka
// nodes with their kubelets. The keys and certificates are real.
type world struct {
	t      testing.TB
	random *rand.Rand
	now    time.Time
	// log records what has happened, to be shown if the test fails.
	log []string

	kafka         *apiv1.Kafka
	nodes         []nodepool.Node
	mounted       map[string]bool
	externalHosts map[int32][]string
	certificates  map[string]*certmanagerv1.Certificate
	secrets       map[string]*corev1.Secret
	issuerCA      *corev1.Secret
	trust         *corev1.ConfigMap

	certManager certManager
	members     []*member

	// Unless it is stopped, the operator decides after every change and when its requeue time has come.
	changed       bool
	decideAt      time.Time
	operatorStops time.Time
	decision      clustercerts.Decision
	// reissued has the name of a Certificate for each time that the operator requested it again.
	reissued []string
}

// newWorld returns a simulation with a Kafka cluster that is being created.
func newWorld(t testing.TB, seed uint64) *world {
	w := &world{
		t: t, random: rand.New(rand.NewPCG(seed, 18)), now: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC),
		kafka: kafka("shop"), certificates: map[string]*certmanagerv1.Certificate{}, secrets: map[string]*corev1.Secret{}, changed: true,
	}
	w.certManager = certManager{world: w, issuing: map[string]time.Time{}, renewAt: map[*corev1.Secret]time.Time{}}
	for i := range int32(3) {
		n := nodepool.Node{ID: i, Pool: "mixed", Pod: nodepool.PodName("shop", "mixed", i), Broker: true, Controller: true}
		w.nodes = append(w.nodes, n)
		w.members = append(w.members, &member{world: w, name: n.Pod})
	}
	w.members = append(w.members, &member{world: w, name: operator})
	return w
}

func kafka(name string) *apiv1.Kafka {
	return &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: "sales", UID: "1"}}
}

func (w *world) logf(format string, values ...any) {
	w.log = append(w.log, w.now.Format(time.TimeOnly)+" "+fmt.Sprintf(format, values...))
}

func (w *world) input() clustercerts.Input {
	return clustercerts.Input{
		Kafka: w.kafka, Nodes: w.nodes, Certificates: w.certificates, Secrets: w.secrets, IssuerCA: w.issuerCA, TrustedCAsConfigMap: w.trust, Now: w.now,
		ExternalHosts: w.externalHosts, Mounted: w.mounted,
		NodesReady: !slices.ContainsFunc(w.members, func(m *member) bool { return (m.isDown() || m.isUnreachable()) && m.name != operator }),
	}
}

// pass lets time pass, and checks after each step that all nodes and the operator accept each other.
func (w *world) pass(d time.Duration) {
	w.t.Helper()
	for until := w.now.Add(d); w.now.Before(until); {
		w.now = w.now.Add(step)
		w.certManager.run()
		if (w.changed || !w.decideAt.IsZero() && !w.now.Before(w.decideAt)) && w.now.After(w.operatorStops) {
			w.operate()
		}
		for _, m := range w.members {
			if m.now.Sub(m.unreachable) < step && m.now.Before(w.operatorStops) {
				m.unreachable = w.operatorStops.Add(step) // the operator has to observe it
			}
			w.changed = w.changed || m.now.Sub(m.unreachable).Abs() <= step
			m.update()
		}
		w.checkConnections()
	}
}

func (w *world) checkConnections() {
	w.t.Helper()
	for _, a := range w.members {
		for _, b := range w.members {
			if err := a.accepts(b); err != nil {
				for _, line := range w.log[max(0, len(w.log)-60):] {
					w.t.Log(line)
				}
				w.t.Fatalf("%s: %s refuses %s: %v", w.now.Format(time.TimeOnly), a.name, b.name, err)
			}
		}
	}
}

// operate applies a decision. Now and then the operator crashes before it has written everything.
func (w *world) operate() {
	w.changed = false
	w.decision = clustercerts.Decide(w.input())
	w.decideAt = time.Time{}
	if after := w.decision.RequeueAfter; after > 0 {
		w.decideAt = w.now.Add(after)
	}
	for _, o := range w.decision.Objects {
		changed := difference(w.t, o, w.live(o))
		if changed == "" {
			continue
		}
		if w.random.IntN(20) == 0 {
			w.logf("the operator fails to write %T %s", o, o.GetName())
			w.changed = true
			continue
		}
		w.logf("operator: %T %s: %s", o, o.GetName(), changed)
		w.apply(o)
	}
	for _, s := range slices.Concat(w.decision.Owned, w.decision.Released) {
		w.secrets[s.Name], w.changed = s, true
	}
	for _, c := range w.decision.Reissue {
		w.logf("operator: issue %s again", c.Name)
		w.certificates[c.Name] = clustercerts.WithReissueRequest(w.certificates[c.Name], w.now)
		w.changed = true
		w.reissued = append(w.reissued, c.Name)
	}
	for _, o := range w.decision.Unused {
		switch o.(type) {
		case *corev1.Secret:
			delete(w.secrets, o.GetName())
		case *certmanagerv1.Certificate:
			delete(w.certificates, o.GetName())
		}
		w.changed = true
	}
}

// renew has cert-manager issue a certificate before it expires.
func (w *world) renew(name string) {
	c := w.certificates[name].DeepCopy()
	c.Status.Conditions = []certmanagerv1.CertificateCondition{{Type: certmanagerv1.CertificateConditionIssuing, Status: cmmeta.ConditionTrue, LastTransitionTime: &metav1.Time{Time: w.now}}}
	w.certificates[name], w.changed = c, true
}

// apply writes an object by server-side apply.
func (w *world) apply(o clustercerts.Object) {
	w.changed = true
	switch o := o.(type) {
	case *certmanagerv1.Certificate:
		live := w.certificates[o.Name]
		if live == nil {
			live = &certmanagerv1.Certificate{}
			live.CreationTimestamp.Time = w.now
		}
		w.certificates[o.Name] = merged(o, live)
		if live.Name != "" && !slices.Equal(slices.Concat(o.Spec.DNSNames, o.Spec.IPAddresses), slices.Concat(live.Spec.DNSNames, live.Spec.IPAddresses)) {
			w.renew(o.Name)
		}
	case *corev1.Secret:
		w.secrets[o.Name] = o
	case *corev1.ConfigMap:
		w.trust = o
	}
}

// merged returns the desired object together with the fields that other field managers own.
func merged(desired, live *certmanagerv1.Certificate) *certmanagerv1.Certificate {
	c := *desired
	c.CreationTimestamp, c.Status = live.CreationTimestamp, live.Status
	if c.Spec.Duration == nil {
		c.Spec.Duration, c.Spec.RenewBefore = live.Spec.Duration, live.Spec.RenewBefore
	}
	return &c
}

// live is the observed object; nil if there is none.
func (w *world) live(o clustercerts.Object) clustercerts.Object {
	switch o.(type) {
	case *certmanagerv1.Issuer:
		return o // issuers are of no use to the decision
	case *certmanagerv1.Certificate:
		if live := w.certificates[o.GetName()]; live != nil {
			return live
		}
	case *corev1.Secret:
		if live := w.secrets[o.GetName()]; live != nil {
			return live
		}
	case *corev1.ConfigMap:
		if w.trust != nil {
			return w.trust
		}
	}
	return nil
}

// trustedCAs returns the number of CAs that the nodes trust on the listeners between nodes.
func (w *world) trustedCAs() int {
	return len(parseAll([]byte(w.trust.Data[brokerconfig.ClusterCAFile])))
}

// change edits a Secret as a user would, bypassing the operator.
func (w *world) change(name string, change func(data map[string][]byte)) {
	if w.secrets[name] == nil {
		return
	}
	s := w.secrets[name].DeepCopy()
	s.Data = maps.Clone(s.Data)
	change(s.Data)
	w.secrets[name], w.changed = s, true
}

// copiedInput returns a copy of the input that a test may modify.
func (w *world) copiedInput() clustercerts.Input {
	in := w.input()
	in.Certificates, in.Secrets = maps.Clone(in.Certificates), maps.Clone(in.Secrets)
	return in
}

// catchUp lets time pass in which nodes may refuse each other, because certificates have expired.
func (w *world) catchUp(d time.Duration) {
	for until := w.now.Add(d); w.now.Before(until); w.now = w.now.Add(step) {
		w.certManager.run()
		w.operate()
		for _, m := range w.members {
			m.update()
			clear(m.accepted)
		}
	}
}
