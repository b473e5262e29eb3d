package certs

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/test/stored"
)

func TestServingCertificateFromAnEarlierReleaseIsKept(t *testing.T) {
	for _, release := range []stored.Release{stored.First, stored.Second, stored.Third, stored.Fourth} {
		secret := stored.Objects[corev1.Secret](t, release, "webhook-secret.jsonl")[0]
		due, p := checkRenewal(secret, []string{"sluice.sluice.svc"}, secret.CreationTimestamp.Add(time.Hour))
		if due.isDue() || p == nil || len(p.cas) != 1 {
			t.Errorf("%s: it is read as %+v, and renewed because %q", release, p, due.reason)
		}
	}
}
