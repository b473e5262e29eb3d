package crds

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// This file decides whether Sluice may overwrite a CRD in the Kubernetes cluster. Strimzi's CRDs have the same names as
// Sluice's, so Sluice annotates the CRDs that it writes, and replaces only its own.

// annotationRevision is the annotation that Sluice puts on each CRD that it writes. The value is REVISION-DIGEST, as in
// "3-0a1b2c3d4e5f6071". The revision increases whenever Sluice's CRDs change. The digest is a hash of spec.versions, so a
// mismatch shows that somebody else has replaced spec.versions.
const annotationRevision = "sluice.dev/crd-revision"

// action is what to do about one CRD.
type action string

const (
	actionCreate  action = "create"
	actionReplace action = "replace"
	// actionUpToDate means that the CRD is Sluice's own and needs no change.
	actionUpToDate action = "keep"
	// actionSkipOwnedByOthers means that somebody else, or a newer version of Sluice, wrote the CRD, so it must not be changed.
	actionSkipOwnedByOthers action = "leave"
)

// decideAction returns what to do about a CRD, and why. revision is the revision of the desired CRD. observed is nil if the
// CRD does not exist.
func decideAction(desired, observed *apiextensionsv1.CustomResourceDefinition, revision int) (action, string, error) {
	if observed == nil {
		return actionCreate, "it is missing", nil
	}
	desiredDigest, err := versionsDigest(desired)
	if err != nil {
		return "", "", err
	}
	observedDigest, err := versionsDigest(observed)
	if err != nil {
		return "", "", err
	}
	var writtenRevision int
	var writtenDigest string
	annotation, hasValidAnnotation := observed.Annotations[annotationRevision]
	if _, err := fmt.Sscanf(annotation, "%d-%s", &writtenRevision, &writtenDigest); err != nil {
		hasValidAnnotation = false
	}
	switch {
	case isFromOldChart(observed):
		return actionReplace, "an earlier chart of Sluice created it", nil
	case !hasValidAnnotation:
		return actionSkipOwnedByOthers, "Sluice did not create it", nil
	case writtenDigest != observedDigest:
		return actionSkipOwnedByOthers, "it was changed after Sluice wrote it", nil
	case observedDigest == desiredDigest:
		return actionUpToDate, "it is up to date", nil
	case writtenRevision > revision:
		// This happens during a rolling update of the operator, and after a rollback.
		return actionSkipOwnedByOthers, "a newer version of Sluice wrote it", nil
	default:
		return actionReplace, "an earlier version of Sluice wrote it", nil
	}
}

// annotationControllerGen is on the CRDs that older versions of Sluice's Helm chart installed from their templates. The CRDs
// that the operator writes do not have it.
const annotationControllerGen = "controller-gen.kubebuilder.io/version"

// isFromOldChart reports whether an older version of Sluice's Helm chart created the CRD. Such a CRD has the annotations
// annotationControllerGen and helm.sh/resource-policy, which Strimzi's CRDs lack. However, both annotations remain if
// `kubectl apply` replaces Sluice's CRD with Strimzi's, so the result is always false for a CRD with Strimzi's label.
func isFromOldChart(crd *apiextensionsv1.CustomResourceDefinition) bool {
	_, hasGeneratorAnnotation := crd.Annotations[annotationControllerGen]
	_, hasStrimziLabel := crd.Labels["strimzi.io/crd-install"]
	return hasGeneratorAnnotation && crd.Annotations["helm.sh/resource-policy"] == "keep" && !hasStrimziLabel
}

// versionsDigest returns a hash of a CRD's spec.versions, which include the schemas and the printer columns.
func versionsDigest(crd *apiextensionsv1.CustomResourceDefinition) (string, error) {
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
