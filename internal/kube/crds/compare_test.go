package crds

import (
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
)

// crd returns a CRD with one version, whose schema has the given description.
func crd(schema string, annotations map[string]string) *apiextensionsv1.CustomResourceDefinition {
	c := &apiextensionsv1.CustomResourceDefinition{}
	c.Name, c.Annotations = "kafkatopics.kafka.strimzi.io", annotations
	c.Spec.Group, c.Spec.Names.Kind = "kafka.strimzi.io", "KafkaTopic"
	c.Spec.Versions = []apiextensionsv1.CustomResourceDefinitionVersion{{
		Name: "v1", Served: true, Storage: true,
		Schema: &apiextensionsv1.CustomResourceValidation{
			OpenAPIV3Schema: &apiextensionsv1.JSONSchemaProps{Type: "object", Description: schema},
		},
	}}
	return c
}

// writtenBy returns the CRD as a version of Sluice with the given CRD revision would write it.
func writtenBy(t *testing.T, revision int, schema string, over *apiextensionsv1.CustomResourceDefinition) *apiextensionsv1.CustomResourceDefinition {
	t.Helper()
	c, err := buildCRDToWrite(crd(schema, nil), over, revision)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestOnlyCRDsFromEarlierVersionsOfSluiceAreReplaced(t *testing.T) {
	chart := func(schema string) *apiextensionsv1.CustomResourceDefinition {
		return crd(schema, map[string]string{"controller-gen.kubebuilder.io/version": "v0.23.0", "helm.sh/resource-policy": "keep"})
	}
	// As kubectl apply does: the versions are replaced, annotations stay.
	appliedOver := func(c *apiextensionsv1.CustomResourceDefinition) *apiextensionsv1.CustomResourceDefinition {
		c.Spec.Versions = crd("Strimzi's", nil).Spec.Versions
		c.Labels = map[string]string{"app": "strimzi", "strimzi.io/crd-install": "true"}
		return c
	}
	tests := map[string]struct {
		observed *apiextensionsv1.CustomResourceDefinition
		want     action
		reason   string
	}{
		"there is none":                            {nil, actionCreate, "it is missing"},
		"Strimzi's":                                {appliedOver(crd("", nil)), actionSkipOwnedByOthers, "Sluice did not create it"},
		"printed by sluice crds and applied":       {crd("old", map[string]string{"helm.sh/resource-policy": "keep"}), actionSkipOwnedByOthers, "Sluice did not create it"},
		"written by this revision":                 {writtenBy(t, 3, "new", nil), actionUpToDate, "it is up to date"},
		"the same since an earlier revision":       {writtenBy(t, 1, "new", nil), actionUpToDate, "it is up to date"},
		"written by an earlier revision":           {writtenBy(t, 2, "old", nil), actionReplace, "an earlier version of Sluice wrote it"},
		"written by a newer revision":              {writtenBy(t, 4, "newer", nil), actionSkipOwnedByOthers, "a newer version of Sluice wrote it"},
		"ours, and Strimzi's applied over it":      {appliedOver(writtenBy(t, 2, "old", nil)), actionSkipOwnedByOthers, "it was changed after Sluice wrote it"},
		"an annotation that makes no sense":        {crd("old", map[string]string{annotationRevision: "x"}), actionSkipOwnedByOthers, "Sluice did not create it"},
		"from the chart":                           {chart("old"), actionReplace, "an earlier chart of Sluice created it"},
		"from the chart, as it would be now":       {chart("new"), actionReplace, "an earlier chart of Sluice created it"},
		"from the chart, and taken over":           {writtenBy(t, 3, "new", chart("old")), actionUpToDate, "it is up to date"},
		"from the chart, with Strimzi's over it":   {appliedOver(chart("old")), actionSkipOwnedByOthers, "Sluice did not create it"},
		"taken over from the chart, now Strimzi's": {appliedOver(writtenBy(t, 3, "new", chart("old"))), actionSkipOwnedByOthers, "it was changed after Sluice wrote it"},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			got, reason, err := decideAction(crd("new", nil), tc.observed, 3)
			if err != nil || got != tc.want || reason != tc.reason {
				t.Errorf("%s since %s (%v), want %s since %s", got, reason, err, tc.want, tc.reason)
			}
		})
	}
}

// Without the annotation Helm deletes the CRDs, and every Kafka with them, in the very
// upgrade to a chart that no longer has them.
func TestReplacingACRDKeepsItsLabelsAndAnnotations(t *testing.T) {
	observed := crd("old", map[string]string{
		"controller-gen.kubebuilder.io/version": "v0.23.0", "helm.sh/resource-policy": "keep", "meta.helm.sh/release-name": "sluice",
	})
	observed.Labels = map[string]string{"app.kubernetes.io/managed-by": "Helm"}
	observed.ResourceVersion = "7"
	got := writtenBy(t, 3, "new", observed)
	if got.Annotations["helm.sh/resource-policy"] != "keep" || got.Annotations["meta.helm.sh/release-name"] != "sluice" ||
		got.Labels["app.kubernetes.io/managed-by"] != "Helm" || got.ResourceVersion != "7" {
		t.Errorf("written: %+v", got.ObjectMeta)
	}
	if got.Spec.Versions[0].Schema.OpenAPIV3Schema.Description != "new" {
		t.Errorf("written with versions %+v", got.Spec.Versions)
	}
}
