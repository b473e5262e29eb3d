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

// unknownFields returns findings for the unknown fields, and for the values that Strimzi's CRDs do not allow, if the request adds
// them. The object must be valid JSON. Only requests for version v1 are checked, because only Strimzi's CRDs serve older
// versions, and with those the API server drops unknown fields itself.
func (h *handler) unknownFields(ctx context.Context, req admission.Request) []rule.Finding {
	version := apiv1.GroupVersion.Version
	if fields.Conforms(h.kind, version, req.Object.Raw) || req.RequestKind != nil && req.RequestKind.Version != version {
		return nil
	}
	object, old := h.content(req.Object.Raw), h.content(req.OldObject.Raw)
	if object == nil {
		return nil
	}
	violations := fields.Violations(object, old, fields.Schema{}, true)
	if len(violations) == 0 && len(fields.Check(object, old, fields.Schema{})) == 0 {
		return nil
	}
	// The installed CRDs may come from a newer version of Strimzi, which has fields that Sluice does not know. So the object is
	// checked again with the schema that the API server serves.
	served, err := h.served.fields(ctx, h.kind)
	found := fields.Check(object, old, served)
	if err != nil || served.OfSluice() { // with Strimzi's CRDs, the API server has checked the values
		found = append(found, violations...)
	}
	if err != nil {
		log.FromContext(ctx).Error(err, "Warning of unknown fields and invalid values instead of refusing them", "kind", h.kind)
		rule.OnlyWarn(found)
	}
	return found
}

// content returns all fields of an object, or nil if there is none.
func (h *handler) content(raw []byte) *unstructured.Unstructured {
	var o unstructured.Unstructured
	if len(raw) == 0 || utiljson.Unmarshal(raw, &o.Object) != nil || o.Object == nil {
		return nil
	}
	o.SetGroupVersionKind(apiv1.GroupVersion.WithKind(h.kind))
	return &o
}

// schemaWithin is the timeout for reading the CRDs' schemas from the API server's OpenAPI document.
const schemaWithin = 3 * time.Second

// servedSchemas has the schemas of the installed CRDs.
type servedSchemas struct {
	documents openapi.ClientWithContext
	// reading is a lock that is held while one request reads the OpenAPI document. It is a channel so that waiting requests can time out.
	reading  chan struct{}
	location string
	kinds    map[string]fields.Schema
}

func newServedSchemas(documents openapi.ClientWithContext) *servedSchemas {
	return &servedSchemas{documents: documents, reading: make(chan struct{}, 1)}
}

// fields returns the schema of a kind. The OpenAPI document is downloaded again only if its URL, which contains a hash of its
// content, differs from s.location.
func (s *servedSchemas) fields(ctx context.Context, kind string) (fields.Schema, error) {
	ctx, cancel := context.WithTimeout(ctx, schemaWithin)
	defer cancel()
	select {
	case s.reading <- struct{}{}:
		defer func() { <-s.reading }()
	case <-ctx.Done():
		return fields.Schema{}, ctx.Err()
	}
	document, err := served.Read(ctx, s.documents, s.location)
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
		s.location, s.kinds = document.Location, kinds
	}
	schema, ok := s.kinds[kind]
	if !ok { // the request proves that the CRD exists, so the OpenAPI document lags behind
		return fields.Schema{}, fmt.Errorf("the API server's OpenAPI document does not describe the kind %s yet", kind)
	}
	return schema, nil
}
