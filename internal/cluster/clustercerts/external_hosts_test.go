package clustercerts_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
)

func TestExternalHostsAreInTheCertificateThatClientsSee(t *testing.T) {
	t.Parallel()
	for secret, annotations := range map[string]map[string]string{
		"shop-mixed-0-tls":           nil,
		"shop-mixed-0-listeners-tls": {apiv1.AnnotationClusterIssuer: "corporate"},
	} {
		t.Run(secret, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 50)
			corporateIssuer(w)
			w.kafka.Annotations = annotations
			w.pass(10 * time.Minute)
			before := maps.Clone(w.secrets)

			w.externalHosts = map[int32][]string{0: {"Kafka.example.com.", "*.shop.example.com", "192.0.2.1", "2001:DB8:0::1", "192.0.2.1"}}
			if covers := clustercerts.Decide(w.input()).CoversExternalHosts; covers[0] || !covers[1] {
				t.Errorf("before the certificate is issued, the hosts are covered for %v", covers)
			}
			w.changed = true
			w.pass(2 * time.Minute)
			if !w.decision.CoversExternalHosts[0] {
				t.Error("the hosts are not covered")
			}
			for _, host := range []string{"kafka.example.com", "a.shop.example.com", "192.0.2.1", "2001:db8::1", "shop-kafka-bootstrap.sales.svc"} {
				if err := parseAll(w.secrets[secret].Data[corev1.TLSCertKey])[0].VerifyHostname(host); err != nil {
					t.Error(err)
				}
			}

			before[secret] = w.secrets[secret]
			slices.Reverse(w.externalHosts[0])
			w.changed = true
			w.pass(2 * time.Minute)
			if !maps.Equal(before, w.secrets) {
				t.Error("another Secret was written, or the order of the hosts matters")
			}
		})
	}
}
