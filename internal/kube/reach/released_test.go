package reach

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/test/stored"
)

func TestCAThatAnEarlierReleaseStoredIsTrustedWhileTheStatusHasNoListeners(t *testing.T) {
	cm := stored.Objects[corev1.ConfigMap](t, stored.Sixth, "strimzi-ca.jsonl")[0]
	cm.ResourceVersion = ""
	e := newEnv(t)
	e.must(e.store.Create(t.Context(), cm))
	e.failStatus()
	if trusted := string(e.borrow().route.Security.TLS.CA); trusted == "" || trusted != cm.Data["scram.crt"] {
		t.Errorf("trusted:\n%s", trusted)
	}
}
