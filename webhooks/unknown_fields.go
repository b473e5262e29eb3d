package webhooks

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/client-go/openapi"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/served"
	"github.com/sluice-kafka/sluice/internal/validation/fields"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// The installed CRDs are either Strimzi's or Sluice's. With Strimzi's CRDs, the API server enforces Strimzi's schema. Sluice's
// CRDs are more permissive, so the webhook itself looks for unknown fields, such as typos, and for values that Strimzi's schema
// does not allow.

// checkAgainstSchema returns findings for the unknown fields and the invalid values that a request adds. The object must be
// valid JSON. Requests for API versions before v1 are not checked: only Strimzi's CRDs serve those versions, and the API server
// then drops unknown fields itself.
func (h *handler) checkAgainstSchema(ctx context.Context, req admission.Request) []rule.Finding {
	version := apiv1.GroupVersion.Version
	// Conforms is a fast test that passes most objects. The slower checks below run only if it fails.
	if fields.Conforms(h.kind, version, req.Object.Raw) || req.RequestKind != nil && req.RequestKind.Version != version {
		return nil
	}
	object, old := h.decodeUnstructured(req.Object.Raw), h.decodeUnstructured(req.OldObject.Raw)
	if object == nil {
		return nil
	}
	// The first check does not read the installed schema, and assumes that Sluice's permissive CRDs are installed.
	const usesSluiceCRDs = true
	invalidValues := fields.FindInvalidValues(object, old, fields.Schema{}, usesSluiceCRDs)
	if len(invalidValues) == 0 && len(fields.FindUnknown(object, old, fields.Schema{})) == 0 {
		return nil
	}
	// The installed CRDs may come from a newer version of Strimzi, which has fields that Sluice does not know. So the object is
	// checked again with the schema that the API server serves.
	installedSchema, err := h.crdSchemas.schemaOf(ctx, h.kind)
	findings := fields.FindUnknown(object, old, installedSchema)
	if err != nil || installedSchema.IsFromSluiceCRD() { // with Strimzi's CRDs, the API server has checked the values
		findings = append(findings, invalidValues...)
	}
	if err != nil {
		log.FromContext(ctx).Error(err, "Cannot read the CRD's schema, so unknown fields and invalid values cause only warnings", "kind", h.kind)
		rule.OnlyWarn(findings)
	}
	return findings
}

// validatorFor returns a validator that can look up a request's values in the installed CRD.
func (h *handler) validatorFor(ctx context.Context, req admission.Request) validator {
	v := h.validator
	v.opts.FindNewer = func() map[string]bool {
		if fields.Conforms(h.kind, apiv1.GroupVersion.Version, req.Object.Raw) {
			return nil
		}
		schema, _ := h.crdSchemas.schemaOf(ctx, h.kind) // an unreadable schema allows nothing
		return fields.FindNewer(h.decodeUnstructured(req.Object.Raw), schema)
	}
	return v
}

// decodeUnstructured decodes an object including its unknown fields. It returns nil if raw is not a JSON object.
func (h *handler) decodeUnstructured(raw []byte) *unstructured.Unstructured {
	var o unstructured.Unstructured
	if len(raw) == 0 || utiljson.Unmarshal(raw, &o.Object) != nil || o.Object == nil {
		return nil
	}
	o.SetGroupVersionKind(apiv1.GroupVersion.WithKind(h.kind))
	return &o
}

// schemaReadTimeout is the timeout for reading the CRDs' schemas from the API server's OpenAPI document.
const schemaReadTimeout = 3 * time.Second

// servedSchemas caches the schemas of the installed CRDs, which the API server serves in its OpenAPI document.
type servedSchemas struct {
	openAPI openapi.ClientWithContext
	// lock is held while one request reads the OpenAPI document. It is a channel so that waiting requests can time out.
	lock              chan struct{}
	cachedDocumentURL string
	schemaByKind      map[string]fields.Schema
}

func newServedSchemas(openAPI openapi.ClientWithContext) *servedSchemas {
	return &servedSchemas{openAPI: openAPI, lock: make(chan struct{}, 1)}
}

// schemaOf returns the schema of a kind. The URL of the OpenAPI document contains a hash of its content, so the document is
// downloaded again only if that URL differs from s.cachedDocumentURL.
func (s *servedSchemas) schemaOf(ctx context.Context, kind string) (fields.Schema, error) {
	ctx, cancel := context.WithTimeout(ctx, schemaReadTimeout)
	defer cancel()
	select {
	case s.lock <- struct{}{}:
		defer func() { <-s.lock }()
	case <-ctx.Done():
		return fields.Schema{}, ctx.Err()
	}
	// Read fetches the current OpenAPI document from the API server. It returns nil if that is still the cached document.
	document, err := served.Read(ctx, s.openAPI, s.cachedDocumentURL)
	if err != nil {
		return fields.Schema{}, err
	}
	if document != nil {
		kinds := map[string]fields.Schema{}
		for _, kind := range fields.Kinds() {
			var schema fields.Schema
			if err := document.Decode(kind, &schema); err == nil { // an error means that the kind is not installed
				kinds[kind] = schema
			}
		}
		s.cachedDocumentURL, s.schemaByKind = document.Location, kinds
	}
	schema, ok := s.schemaByKind[kind]
	if !ok { // the request proves that the CRD exists, so the OpenAPI document lags behind
		return fields.Schema{}, fmt.Errorf("the API server's OpenAPI document does not describe the kind %s yet", kind)
	}
	return schema, nil
}
