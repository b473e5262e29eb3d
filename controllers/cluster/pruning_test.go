package cluster

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func TestPVCsAreAnnotatedSoThatArgoCDDoesNotPruneThem(t *testing.T) {
	t.Parallel()
	e := running(t, 4)
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage.DeleteClaim = false })
	e.scale("brokers", 3)
	e.until("broker 3 is gone", func() bool { return get[corev1.ConfigMap](e, "c-brokers-3") == nil })
	claims := e.objectNames()["claims"]
	if len(claims) != 7 {
		t.Fatalf("claims %v, want that of the removed broker, too", claims)
	}
	wantProtected := func(when string) {
		for _, name := range claims {
			got := get[corev1.PersistentVolumeClaim](e, name).Annotations
			if got["argocd.argoproj.io/sync-options"] != "Prune=false,Delete=false" || got["argocd.argoproj.io/compare-options"] != "IgnoreExtraneous" {
				t.Errorf("%s, %s has the annotations %v", when, name, got)
			}
		}
	}
	wantProtected("as created")
	for _, name := range claims {
		edit(e, name, func(c *corev1.PersistentVolumeClaim) {
			delete(c.Annotations, apiv1.AnnotationArgoSyncOptions)
			delete(c.Annotations, apiv1.AnnotationArgoCompareOptions)
		})
	}
	e.turns(2)
	wantProtected("as left by an earlier release")
	e.settled()
}
