package webhooks

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/openapi"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/crds"
	"github.com/sluice-kafka/sluice/internal/validation/fields"
	"github.com/sluice-kafka/sluice/test/cases"
)

// schemas is a fake of the OpenAPI document in which an API server describes Strimzi's kinds.
type schemas struct {
	// spec is the schema of every kind's spec, and missing is a kind that the document lacks.
	spec, missing string
	// crds are the schemas of single kinds.
	crds  map[string]any
	err   error
	reads int
}

func (s *schemas) PathsWithContext(context.Context) (map[string]openapi.GroupVersionWithContext, error) {
	return map[string]openapi.GroupVersionWithContext{"apis/kafka.strimzi.io/v1": s}, s.err
}

func (s *schemas) ServerRelativeURL() string {
	return "/openapi/v3/apis/kafka.strimzi.io/v1?hash=" + s.spec
}

func (s *schemas) SchemaWithContext(context.Context, string) ([]byte, error) {
	s.reads++
	kinds := map[string]any{}
	for _, kind := range fields.Kinds() {
		properties, ok := s.crds[kind]
		if !ok {
			properties = map[string]any{"spec": json.RawMessage(s.spec)}
		}
		if kind != s.missing {
			kinds[kind] = map[string]any{
				"x-kubernetes-group-version-kind": []any{map[string]any{"group": "kafka.strimzi.io", "version": "v1", "kind": kind}},
				"properties":                      properties,
			}
		}
	}
	return json.Marshal(map[string]any{"components": map[string]any{"schemas": kinds}})
}

// ofSluice is the schema of CRDs that preserve unknown fields.
const ofSluice = `{"type":"object","x-kubernetes-preserve-unknown-fields":true}`

func handlerWith(t *testing.T, kind string, s *schemas) *handler {
	t.Helper()
	return &handler{responder: silent(kind), validator: validator{source: cached(t, interceptor.Funcs{})}, crdSchemas: newServedSchemas(s)}
}

func TestUnknownFieldIsReportedUnlessTheInstalledCRDDefinesIt(t *testing.T) {
	t.Parallel()
	const misspelt = `{"apiVersion":"kafka.strimzi.io/v1","kind":"KafkaTopic","metadata":{"name":"x","namespace":"kafka","labels":{"strimzi.io/cluster":"c"}},"spec":{"partition":12}}`
	for name, tc := range map[string]struct {
		old     string
		version string // of the request
		schemas schemas
		refused bool
		warned  bool
	}{
		"a misspelt field":                    {schemas: schemas{spec: ofSluice}, refused: true},
		"a misspelt field that was there":     {old: misspelt, schemas: schemas{spec: ofSluice}},
		"a misspelt field is added":           {old: goodTopic, schemas: schemas{spec: ofSluice}, refused: true},
		"a newer Strimzi has the field":       {schemas: schemas{spec: `{"properties":{"partition":{"type":"integer"}}}`}},
		"the schema cannot be read":           {schemas: schemas{err: errors.New("the API server is busy")}, warned: true},
		"the schema is older than the CRD":    {schemas: schemas{spec: ofSluice, missing: apiv1.KindKafkaTopic}, warned: true},
		"a request for an old version":        {version: "v1beta2", schemas: schemas{spec: ofSluice}},
		"a request for version v1":            {version: "v1", schemas: schemas{spec: ofSluice}, refused: true},
		"the schema is not that of the topic": {schemas: schemas{spec: `{"properties":{"replica":{"type":"integer"}}}`}, refused: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			req := admissionv1.AdmissionRequest{Operation: admissionv1.Create, Object: raw(t, misspelt)}
			if tc.old != "" {
				req.Operation, req.OldObject = admissionv1.Update, raw(t, tc.old)
			}
			if tc.version != "" {
				req.RequestKind = &metav1.GroupVersionKind{Group: apiv1.Group, Version: tc.version, Kind: apiv1.KindKafkaTopic}
			}
			resp := handlerWith(t, apiv1.KindKafkaTopic, &tc.schemas).Handle(t.Context(), admission.Request{AdmissionRequest: req})
			if resp.Allowed == tc.refused || (len(resp.Warnings) > 0) != tc.warned {
				t.Fatalf("got %+v with warnings %q", resp.Result, resp.Warnings)
			}
			const want = `unknown field "partition": did you mean "partitions"?`
			if said := fmt.Sprint(resp.Result, resp.Warnings); (tc.refused || tc.warned) && !strings.Contains(said, want) {
				t.Errorf("got %s, want %s", said, want)
			}
		})
	}
}

func TestWebhookReportsAMissingRequiredFieldUnlessTheAPIServerEnforcesTheSchema(t *testing.T) {
	t.Parallel()
	const (
		pool     = `{"apiVersion":"kafka.strimzi.io/v1","kind":"KafkaNodePool","metadata":{"name":"x","namespace":"kafka","labels":{"strimzi.io/cluster":"c"}},"spec":{"roles":["broker"],%s}}`
		replicas = `"replicas":3`
		storage  = `"storage":{"type":"persistent-claim","size":"1Gi"}`
	)
	for name, tc := range map[string]struct {
		fields, old     string
		schemas         schemas
		refused, warned bool
	}{
		"a pool that Sluice cannot run":   {fields: replicas, schemas: schemas{spec: ofSluice}, refused: true},
		"a pool that Sluice can run":      {fields: storage, schemas: schemas{spec: ofSluice}, warned: true},
		"the field was missing before":    {fields: replicas, old: replicas, schemas: schemas{spec: ofSluice}},
		"Strimzi's CRD has accepted it":   {fields: replicas, schemas: schemas{spec: `{"properties":{}}`}},
		"it is unknown whose CRD that is": {fields: replicas, schemas: schemas{err: errors.New("the API server is busy")}, warned: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			req := admissionv1.AdmissionRequest{Operation: admissionv1.Create, Object: raw(t, fmt.Sprintf(pool, tc.fields))}
			if tc.old != "" {
				req.Operation, req.OldObject = admissionv1.Update, raw(t, fmt.Sprintf(pool, tc.old))
			}
			resp := handlerWith(t, apiv1.KindKafkaNodePool, &tc.schemas).Handle(t.Context(), admission.Request{AdmissionRequest: req})
			if resp.Allowed == tc.refused || strings.Contains(fmt.Sprint(resp.Warnings), "[field-required]") != tc.warned {
				t.Errorf("got %+v with warnings %q", resp.Result, resp.Warnings)
			}
		})
	}
}

// Sluice's CRDs have these fields only because several kinds use the same Go types.
func TestMixingUpKafkaConnectAndMirrorMakerFieldsCausesAWarning(t *testing.T) {
	t.Parallel()
	all, err := crds.All()
	if err != nil {
		t.Fatal(err)
	}
	published := map[string]any{}
	for _, crd := range all {
		published[crd.Spec.Names.Kind] = crd.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties
	}
	for name, tc := range map[string]struct {
		kind, spec, want string
	}{
		"authentication of KafkaConnect": {apiv1.KindKafkaMirrorMaker2, `{"authentication":{"type":"tls"},"target":{}}`, `spec.authentication: unknown field "authentication": did you mean spec.target.authentication?`},
		"tls of KafkaConnect":            {apiv1.KindKafkaMirrorMaker2, `{"tls":{}}`, `spec.tls: unknown field "tls": did you mean spec.target.tls?`},
		"target of KafkaMirrorMaker2":    {apiv1.KindKafkaConnect, `{"target":{}}`, `spec.target: unknown field "target": `},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			resp := handlerWith(t, tc.kind, &schemas{crds: published}).Handle(t.Context(), admission.Request{AdmissionRequest: admissionv1.AdmissionRequest{
				Operation: admissionv1.Create,
				Object:    raw(t, `{"apiVersion":"kafka.strimzi.io/v1","kind":"`+tc.kind+`","metadata":{"name":"x"},"spec":`+tc.spec+`}`),
			}})
			if !slices.ContainsFunc(resp.Warnings, func(w string) bool { return strings.HasPrefix(w, tc.want) }) {
				t.Errorf("got %+v with warnings %q, want %s", resp.Result, resp.Warnings, tc.want)
			}
		})
	}
}

func TestOpenAPIDocumentIsReadAgainOnlyAfterACRDChanges(t *testing.T) {
	t.Parallel()
	published := &schemas{spec: ofSluice}
	served := newServedSchemas(published)
	for range 3 {
		if _, err := served.schemaOf(t.Context(), apiv1.KindKafka); err != nil {
			t.Fatal(err)
		}
	}
	if published.reads != 1 {
		t.Errorf("the document was read %d times", published.reads)
	}
	published.spec = `{"properties":{"new":{}}}`
	if schema, err := served.schemaOf(t.Context(), apiv1.KindKafka); err != nil || len(schema.Properties["spec"].Properties) != 1 {
		t.Errorf("the new CRD is not used: %+v, %v", schema, err)
	}
}

func TestResourceWithAMisspelledFieldNameIsRefused(t *testing.T) {
	t.Parallel()
	all, err := cases.MisspeltFields("../internal/validation/fields/strimzi.txt")
	if err != nil {
		t.Fatal(err)
	}
	handlers := map[string]*handler{}
	for _, kind := range fields.Kinds() {
		handlers[kind] = handlerWith(t, kind, &schemas{spec: ofSluice})
	}
	for _, m := range all {
		resp := handlers[m.Kind].Handle(t.Context(), admission.Request{AdmissionRequest: admissionv1.AdmissionRequest{
			Operation: admissionv1.Create, Object: raw(t, m.Object),
		}})
		if resp.Allowed {
			t.Fatalf("%v is allowed", m.Object)
		}
		if missing := m.Missing([]string{resp.Result.Message}); len(missing) > 0 {
			t.Errorf("%s: %.300q in %.600s", m.Kind, missing, resp.Result.Message)
		}
	}
}

func TestUnknownValueIsRefusedUnlessStrimzisCRDListsIt(t *testing.T) {
	t.Parallel()
	const (
		pool = `{"apiVersion":"kafka.strimzi.io/v1","kind":"KafkaNodePool","metadata":{"name":"x","namespace":"kafka","labels":{"strimzi.io/cluster":"c"}},
			"spec":{"replicas":3,"roles":["broker"],"storage":{"type":"new"}}}`
		spec = `{"x-kubernetes-preserve-unknown-fields":%t,"properties":{"storage":{"properties":{"type":{"type":"string","enum":%s}}}}}`
	)
	for name, tc := range map[string]struct {
		schemas schemas
		allowed bool
	}{
		"the CRD lists it":           {schemas{spec: fmt.Sprintf(spec, false, `["jbod","new"]`)}, true},
		"the CRD lists other values": {schemas: schemas{spec: fmt.Sprintf(spec, false, `["jbod"]`)}},
		"the CRD accepts any string": {schemas: schemas{spec: fmt.Sprintf(spec, false, `null`)}},
		"the CRD is Sluice's":        {schemas: schemas{spec: fmt.Sprintf(spec, true, `["jbod","new"]`)}},
		"the schema cannot be read":  {schemas: schemas{err: errors.New("the API server is busy")}},
	} {
		for _, warnOnly := range []bool{false, true} {
			h := handlerWith(t, apiv1.KindKafkaNodePool, &tc.schemas)
			if warnOnly {
				h.countWaivedRefusal = func(_, rule string) { t.Errorf("%s: a refusal of %s was waived", name, rule) }
			}
			resp := h.Handle(t.Context(), admission.Request{AdmissionRequest: admissionv1.AdmissionRequest{Operation: admissionv1.Create, Object: raw(t, pool)}})
			if said := fmt.Sprint(resp.Result, resp.Warnings); resp.Allowed != tc.allowed || !strings.Contains(said, "[pool-storage-type-unknown]") {
				t.Errorf("%s, warn-only %t: got %s", name, warnOnly, said)
			}
		}
	}
}
