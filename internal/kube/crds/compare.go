package crds

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// annotationRevision on a CRD has the revision that Sluice wrote and a digest of spec.versions, as in "3-0a1b2c3d4e5f6071".
// The revision is a number that increases whenever Sluice's CRDs change. If the digest does not match, somebody else has
// replaced spec.versions.
const annotationRevision = "sluice.dev/crd-revision"

// action is what to do about one CRD.
type action string

const (
	create  action = "create"
	replace action = "replace"
	// keep means that the CRD is up to date.
	keep action = "keep"
	// leave means that someone else wrote the CRD, so Sluice must not change it.
	leave action = "leave"
)

// decide returns what to do about a CRD, and why. revision is that of the desired CRD, and observed is nil if the CRD does not
// exist.
func decide(desired, observed *apiextensionsv1.CustomResourceDefinition, revision int) (action, string, error) {
	if observed == nil {
		return create, "it is missing", nil
	}
	want, err := digest(desired)
	if err != nil {
		return "", "", err
	}
	have, err := digest(observed)
	if err != nil {
		return "", "", err
	}
	var by int
	var writtenDigest string
	mark, ok := observed.Annotations[annotationRevision]
	if _, err := fmt.Sscanf(mark, "%d-%s", &by, &writtenDigest); err != nil {
		ok = false
	}
	switch {
	case fromChart(observed):
		return replace, "an earlier chart of Sluice created it", nil
	case !ok:
		return leave, "Sluice did not create it", nil
	case writtenDigest != have:
		return leave, "it was changed after Sluice wrote it", nil
	case have == want:
		return keep, "it is up to date", nil
	case by > revision:
		// This happens during a rolling update of the operator, and after a rollback.
		return leave, "a newer version of Sluice wrote it", nil
	default:
		return replace, "an earlier version of Sluice wrote it", nil
	}
}

// annotationGenerated is only on CRDs from older versions of Sluice's chart, which had them among its
// templates.
const annotationGenerated = "controller-gen.kubebuilder.io/version"

// fromChart reports whether the CRD was created by an older version of Sluice's chart, whose CRDs had both annotationGenerated
// and helm.sh/resource-policy. Strimzi's CRDs have neither annotation, but both remain if `kubectl apply` has replaced
// Sluice's CRD with Strimzi's. So a CRD with Strimzi's label never counts.
func fromChart(crd *apiextensionsv1.CustomResourceDefinition) bool {
	_, generated := crd.Annotations[annotationGenerated]
	_, strimzi := crd.Labels["strimzi.io/crd-install"]
	return generated && crd.Annotations["helm.sh/resource-policy"] == "keep" && !strimzi
}

// digest returns a hash of a CRD's spec.versions, which include the schemas and the printer columns.
func digest(crd *apiextensionsv1.CustomResourceDefinition) (string, error) {
	h := sha256.New()
	for i := range crd.Spec.Versions {
		// Convert to a map, which is encoded with sorted keys, so that the hash does not depend on the order of the fields
		// in the Go struct.
		content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&crd.Spec.Versions[i])
		if err != nil {
			return "", fmt.Errorf("reading its versions: %w", err)
		}
		if err := json.NewEncoder(h).Encode(content); err != nil {
			return "", fmt.Errorf("reading its versions: %w", err)
		}
	}
	return hex.EncodeToString(h.Sum(nil)[:8]), nil
}
