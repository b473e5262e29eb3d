package brokerpod_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/test/stored"
)

const releasedTemplate = `{spec: {template: {persistentVolumeClaim: {metadata: {labels: {team: shop}, annotations: {backup: daily}}}}}}`

func TestTemplateLabelsAreRemovedFromAPVCThatAnOlderSluiceCreated(t *testing.T) {
	t.Parallel()
	live := stored.Objects[corev1.PersistentVolumeClaim](t, stored.Third, "templated-pvc.jsonl")[0]
	if _, what := brokerpod.UpdatedPVC(live, claim(t, "", releasedTemplate)); len(what) > 0 {
		t.Errorf("it changes with the same template: %q", what)
	}
	_, what := brokerpod.UpdatedPVC(live, claim(t, "", ""))
	if diff := cmp.Diff([]string{"the removal of team, backup, sluice.dev/template-keys"}, what); diff != "" {
		t.Errorf("without the template (-want +got):\n%s", diff)
	}
}
