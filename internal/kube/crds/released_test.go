package crds

import (
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	"github.com/sluice-kafka/sluice/test/stored"
)

// A CRD whose annotation or digest is not recognized counts as somebody else's, and is never updated again.
func TestCRDsFromEarlierReleasesAreUpdated(t *testing.T) {
	for release, want := range map[stored.Release]string{
		stored.First: "an earlier chart of Sluice created it", stored.Second: "an earlier version of Sluice wrote it",
		stored.Third: "an earlier version of Sluice wrote it", stored.Fourth: "an earlier version of Sluice wrote it",
	} {
		observed := stored.Objects[apiextensionsv1.CustomResourceDefinition](t, release, "crd.jsonl")[0]
		if act, reason, err := decideAction(crd("new", nil), observed, revision); act != actionReplace || reason != want || err != nil {
			t.Errorf("%s: %s, because %s (%v)", release, act, reason, err)
		}
	}
}
