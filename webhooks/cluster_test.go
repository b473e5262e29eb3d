package webhooks

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

func published(t *testing.T) *corev1.ConfigMap {
	t.Helper()
	ten := int64(10)
	cm, err := facts.Encode("kafka", "my-cluster", facts.Cluster{ObservedAt: time.Unix(1, 0), Brokers: []facts.Broker{{ID: 0, Replicas: &ten}}})
	if err != nil {
		t.Fatal(err)
	}
	return cm
}

func TestValidationReadsBrokerStateFromAConfigMapInTheKafkasNamespace(t *testing.T) {
	t.Parallel()
	broken := published(t)
	broken.Data[facts.Key] = "{}"
	elsewhere := published(t)
	elsewhere.Namespace = "elsewhere"
	for name, tc := range map[string]struct {
		cm   *corev1.ConfigMap
		want bool
	}{
		"what was published":        {published(t), true},
		"what cannot be read":       {broken, false},
		"of a Kafka somewhere else": {elsewhere, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := cached(t, interceptor.Funcs{}, tc.cm, runningKafka(), nodePool(1, apiv1.RoleBroker))
			pool, err := validation.FindRelated(t.Context(), s, nodePool(1, apiv1.RoleBroker), nil)
			if err != nil || (pool.SluiceClusterFacts != nil) != tc.want || pool.Kafka == nil || len(pool.Pools) != 1 || pool.HasAllPools {
				t.Errorf("of a pool: %+v, %v", pool, err)
			}
			kafka, err := validation.FindRelated(t.Context(), s, runningKafka(), nil)
			if err != nil || (kafka.SluiceClusterFacts != nil) != tc.want || len(kafka.Pools) != 1 {
				t.Errorf("of a Kafka: %+v, %v", kafka, err)
			}
			rebalance, err := validation.FindRelated(t.Context(), s, &apiv1.KafkaRebalance{ObjectMeta: nodePool(1).ObjectMeta}, nil)
			if err != nil || (rebalance.SluiceClusterFacts != nil) != tc.want || len(rebalance.Pools) != 1 {
				t.Errorf("of a rebalance: %+v, %v", rebalance, err)
			}
		})
	}
	failing := cached(t, interceptor.Funcs{Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, obj client.Object, opts ...client.GetOption) error {
		if _, ok := obj.(*corev1.ConfigMap); ok {
			return errors.New("not synced")
		}
		return c.Get(ctx, key, obj, opts...)
	}})
	if _, err := validation.FindRelated(t.Context(), failing, runningKafka(), nil); err == nil {
		t.Error("facts that could not be asked for count as not published")
	}
}

func TestValidationIgnoresStoredBrokerStateAfterSluiceStopsRunningTheCluster(t *testing.T) {
	t.Parallel()
	left := runningKafka()
	left.Annotations = nil
	s := cached(t, interceptor.Funcs{}, published(t), left)
	for _, object := range []client.Object{left, nodePool(1, apiv1.RoleBroker), &apiv1.KafkaRebalance{ObjectMeta: nodePool(1).ObjectMeta}} {
		if related, err := validation.FindRelated(t.Context(), s, object, nil); err != nil || related.SluiceClusterFacts != nil {
			t.Errorf("of a %T: %+v, %v", object, related.SluiceClusterFacts, err)
		}
	}
}

func TestNodePoolDeletionIsValidatedAgainstTheUncachedKafkaResource(t *testing.T) {
	t.Parallel()
	brokers := nodePool(1, apiv1.RoleBroker)
	brokers.TypeMeta = metav1.TypeMeta{APIVersion: apiv1.GroupVersion.String(), Kind: apiv1.KindKafkaNodePool}
	brokers.Status.NodeIDs = []int64{0}
	with := func(funcs interceptor.Funcs) cacheSource { return cached(t, funcs, runningKafka()) }
	without := cached(t, interceptor.Funcs{})
	var reads atomic.Int32
	goesLater := interceptor.Funcs{Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, obj client.Object, opts ...client.GetOption) error {
		err := c.Get(ctx, key, obj, opts...)
		if reads.Add(1) > 1 {
			obj.SetDeletionTimestamp(new(metav1.Now()))
		}
		return err
	}}
	fails := interceptor.Funcs{Get: func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
		return errors.New("no answer")
	}}
	for name, tc := range map[string]struct {
		cache, live cacheSource
		// refusal is the code of the answer; 0 if the deletion is allowed.
		refusal int32
	}{
		"it stays":                           {with(interceptor.Funcs{}), with(interceptor.Funcs{}), http.StatusUnprocessableEntity},
		"it is gone, but still in the cache": {with(interceptor.Funcs{}), without, 0},
		"it is not in the cache yet":         {without, with(interceptor.Funcs{}), http.StatusUnprocessableEntity},
		"it is deleted at the same time":     {with(interceptor.Funcs{}), with(goesLater), 0},
		"it cannot be read":                  {without, with(fails), http.StatusServiceUnavailable},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := &handler{responder: silent(apiv1.KindKafkaNodePool), validator: validator{source: tc.cache, apiServer: tc.live.reader}}
			resp := h.Handle(t.Context(), admission.Request{AdmissionRequest: admissionv1.AdmissionRequest{
				Namespace: "kafka", Name: "brokers", Operation: admissionv1.Delete, OldObject: raw(t, brokers),
			}})
			if resp.Allowed != (tc.refusal == 0) || !resp.Allowed && resp.Result.Code != tc.refusal {
				t.Errorf("allowed: %v, %+v; want the code %d", resp.Allowed, resp.Result, tc.refusal)
			}
		})
	}
}

type answering func() admission.Response

func (f answering) Handle(context.Context, admission.Request) admission.Response { return f() }

func TestMetricsCountAdmissionRequestsByOperationAndVerdict(t *testing.T) {
	t.Parallel()
	refusedWith := func(code int32) answering {
		return func() admission.Response { return refuseWithStatus(metav1.Status{Code: code}) }
	}
	for name, tc := range map[string]struct {
		operation           admissionv1.Operation
		subresource         string
		next                answering
		wantOp, wantVerdict string
	}{
		"silence":          {admissionv1.Create, "", func() admission.Response { return admission.Allowed("") }, "create", "allowed"},
		"a warning":        {admissionv1.Update, "", func() admission.Response { return admission.Allowed("").WithWarnings("w") }, "update", "warned"},
		"a refusal":        {admissionv1.Delete, "", refusedWith(422), "delete", "refused"},
		"a refused Scale":  {admissionv1.Update, "scale", refusedWith(403), "scale", "refused"},
		"no object":        {admissionv1.Create, "", refusedWith(400), "create", "unreadable"},
		"no fact":          {admissionv1.Create, "", refusedWith(503), "create", "unavailable"},
		"a panic":          {admissionv1.Create, "", func() admission.Response { panic("boom") }, "create", "failed"},
		"what is not ours": {admissionv1.Connect, "", func() admission.Response { return admission.Response{} }, "other", "failed"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			reg := prometheus.NewRegistry()
			h := &metricsHandler{kind: "Kafka", clock: clock.RealClock{}, metrics: metrics.NewAdmission(reg), next: tc.next}
			func() {
				defer func() { _ = recover() }()
				h.Handle(t.Context(), admission.Request{AdmissionRequest: admissionv1.AdmissionRequest{Operation: tc.operation, SubResource: tc.subresource}})
			}()
			want := map[string]string{"kind": "Kafka", "operation": tc.wantOp, "verdict": tc.wantVerdict}
			families, err := reg.Gather()
			if err != nil || len(families) != 2 {
				t.Fatalf("got %v, %v", families, err)
			}
			for _, f := range families {
				for _, l := range f.Metric[0].Label {
					if want[l.GetName()] != l.GetValue() {
						t.Errorf("%s: got %s", f.GetName(), labelsOf(f.Metric[0]))
					}
				}
			}
		})
	}
}

func labelsOf(m *dto.Metric) string {
	text := ""
	for _, l := range m.Label {
		text += l.GetName() + "=" + l.GetValue() + " "
	}
	return text
}

func TestMetricsCountEachValidationRuleThatRefusesARequest(t *testing.T) {
	t.Parallel()
	var got []string
	a := responder{kind: apiv1.KindKafkaNodePool, countRefusal: func(kind, rule string) { got = append(got, kind+"/"+rule) }}
	a.respond(admission.Request{AdmissionRequest: admissionv1.AdmissionRequest{Operation: admissionv1.Create}}, "brokers", validation.Validate(nodePool(-1), nil, rule.Related{}, rule.Options{}))
	if len(got) != 2 || got[0] != "KafkaNodePool/pool-replicas-negative" || got[1] != "KafkaNodePool/pool-role-missing" {
		t.Errorf("got %q", got)
	}
}

func TestPoolWhosePodNamesCollideWithAnotherClusterIsRefused(t *testing.T) {
	t.Parallel()
	pool := func(cluster, name string) *apiv1.KafkaNodePool {
		p := nodePool(1, apiv1.RoleBroker)
		p.Name, p.Labels = name, map[string]string{apiv1.LabelCluster: cluster}
		return p
	}
	for name, tc := range map[string]struct {
		pool *apiv1.KafkaNodePool
		want int
	}{
		"the names join to the same":  {pool("shop-eu", "brokers"), 1},
		"another name":                {pool("shop-eu", "data"), 0},
		"the pool itself, as it is":   {pool("shop", "eu-brokers"), 0},
		"another cluster of the name": {pool("shop-e", "u-brokers"), 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := cached(t, interceptor.Funcs{}, pool("shop", "eu-brokers"))
			result, err := (validator{source: s}).validateChange(t.Context(), tc.pool, nil)
			if err != nil || len(result.Refusals) != tc.want {
				t.Errorf("got %v, %v, want %d refusals", result.Errors(), err, tc.want)
			}
		})
	}
}

func TestValidationUsesTheFactsOfAStrimziClusterOnlyWhileSluiceMovesItsReplicas(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		annotation string
		validFor   time.Duration
		want       bool
	}{
		"they are current":             {apiv1.AnnotationSluiceRebalance, time.Hour, true},
		"they have expired":            {apiv1.AnnotationSluiceRebalance, -time.Second, true},
		"the annotation was removed":   {"example.com/other", time.Hour, false},
		"Sluice is asked to run Kafka": {apiv1.AnnotationSluiceManaged, time.Hour, false},
	} {
		cm, err := facts.Encode("kafka", "my-cluster", facts.Cluster{ObservedAt: time.Now(), ExpiresAt: new(time.Now().Add(tc.validFor)), Brokers: []facts.Broker{}})
		if err != nil {
			t.Fatal(err)
		}
		k := runningKafka()
		k.Annotations = map[string]string{tc.annotation: "true"}
		related, err := validation.FindRelated(t.Context(), cached(t, interceptor.Funcs{}, cm, k), nodePool(1, apiv1.RoleBroker), nil)
		if err != nil || related.SluiceClusterFacts != nil || (related.StrimziClusterFacts != nil) != tc.want {
			t.Errorf("%s: %+v, %+v, %v", name, related.SluiceClusterFacts, related.StrimziClusterFacts, err)
		}
	}
}

func TestCachedBrokerStateIsRefreshedWhenItsConfigMapChanges(t *testing.T) {
	t.Parallel()
	cm := published(t)
	s := cached(t, interceptor.Funcs{}, cm, runningKafka())
	for brokers := 1; brokers <= 2; brokers++ {
		if got, err := s.readObservedState(t.Context(), "kafka", "my-cluster"); err != nil || len(got.Brokers) != brokers {
			t.Fatalf("want %d brokers: %+v, %v", brokers, got, err)
		}
		cm.Data[facts.Key] = `{"observedAt": "2026-01-01T00:00:00Z", "brokers": [{"id": 0}, {"id": 1}]}`
		if err := s.reader.(client.Client).Update(t.Context(), cm); err != nil {
			t.Fatal(err)
		}
	}
}
