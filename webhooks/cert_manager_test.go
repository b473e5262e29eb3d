package webhooks

import (
	"errors"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// servedKinds is a fake RESTMapper that counts its calls.
type servedKinds struct {
	meta.RESTMapper
	err   error
	asked int
}

func (d *servedKinds) RESTMapping(schema.GroupKind, ...string) (*meta.RESTMapping, error) {
	d.asked++
	return &meta.RESTMapping{}, d.err
}

func TestTLSListenerIsRefusedOnlyIfCertificatesAreKnownToBeUnavailable(t *testing.T) {
	t.Parallel()
	kafka := func(tls bool) *apiv1.Kafka {
		k := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: "c", Annotations: map[string]string{apiv1.AnnotationSluiceManaged: "true"}}}
		k.Spec.Kafka.Listeners = []apiv1.KafkaListener{{Name: "clients", Port: 9093, Type: apiv1.ListenerInternal, TLS: tls}}
		return k
	}
	for name, tc := range map[string]struct {
		kafka    *apiv1.Kafka
		disabled bool
		err      error
		refused  bool
		asked    int
	}{
		"installed":               {kafka: kafka(true), asked: 1},
		"missing":                 {kafka: kafka(true), err: &meta.NoKindMatchError{}, asked: 1, refused: true},
		"unknown":                 {kafka: kafka(true), err: errors.New("no answer"), asked: 1},
		"not needed":              {kafka: kafka(false), err: &meta.NoKindMatchError{}},
		"installed, but disabled": {kafka: kafka(true), disabled: true, refused: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			served := &servedKinds{err: tc.err}
			v := validator{source: cached(t, interceptor.Funcs{}), mapper: served}
			if tc.disabled {
				v.opts.NoCertificatesReasonAndFix = rule.CertificatesDisabled
			}
			result, err := v.validateChange(t.Context(), tc.kafka, nil)
			if err != nil {
				t.Fatal(err)
			}
			if refused := len(result.Refusals) > 0; refused != tc.refused {
				t.Errorf("refused: %v, with %v", refused, result.Errors())
			}
			if served.asked != tc.asked {
				t.Errorf("the API server was asked %d times, want %d", served.asked, tc.asked)
			}
		})
	}
}
