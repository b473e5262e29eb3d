package clustercerts_test

import (
	"slices"
	"testing"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
)

func TestCertificateDNSNamesCoverBothACustomClusterDomainAndClusterLocal(t *testing.T) {
	t.Parallel()
	in := newWorld(t, 1).input()
	in.Domain, in.Kafka.Annotations = "corp.example", map[string]string{apiv1.AnnotationClusterIssuer: "corporate"}
	requested := map[string][]string{}
	for _, o := range clustercerts.Decide(in).Objects {
		if c, ok := o.(*certmanagerv1.Certificate); ok {
			requested[c.Name] = c.Spec.DNSNames
		}
	}
	for _, certificate := range []string{"shop-mixed-0", "shop-mixed-0-listeners"} {
		for _, host := range []string{"shop-kafka-bootstrap.sales.svc", "shop-mixed-0.shop-kafka-brokers.sales.svc"} {
			for _, name := range []string{host, host + ".corp.example", host + ".cluster.local"} {
				if !slices.Contains(requested[certificate], name) {
					t.Errorf("%s is not valid for %s", certificate, name)
				}
			}
		}
	}
}
