package clustercerts_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/test/settings"
)

func TestTrustBundleDependsOnTheIssuerAnnotations(t *testing.T) {
	t.Parallel()
	settings.Observe(t, settings.CertificatesAreMade, func(t *testing.T, c settings.Case) string {
		w := newWorld(t, 13)
		corporateIssuer(w)
		c.Configure(w.kafka)
		w.pass(10 * time.Minute)
		var issuers []string
		for _, ca := range parseAll([]byte(w.decision.ClientsTrust)) {
			issuers = append(issuers, ca.Subject.CommonName)
		}
		return fmt.Sprintf("clients trust %q; warnings %v", issuers, w.decision.Warnings)
	})
}
