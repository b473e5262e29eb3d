package inprocess

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"

	admissionv1 "k8s.io/api/admission/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// webhookServer collects the handlers of the webhooks, and calls them as the API server does.
type webhookServer struct {
	webhook.Server
	byPath map[string]http.Handler
}

// Register implements webhook.Server.
func (s *webhookServer) Register(path string, handler http.Handler) { s.byPath[path] = handler }

// matchesWebhook has the match conditions of the chart's webhooks. old is nil for a creation, and object for a deletion.
func matchesWebhook(old, object client.Object) bool {
	kind := kindOf(cmp.Or(object, old))
	switch {
	case !slices.Contains([]string{apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaTopic}, kind):
		return false
	case old == nil:
		return true
	case old.GetDeletionTimestamp() != nil:
		return false
	case object == nil:
		return true
	}
	return object.GetGeneration() != old.GetGeneration() ||
		!maps.Equal(object.GetLabels(), old.GetLabels()) || !maps.Equal(object.GetAnnotations(), old.GetAnnotations())
}

// review returns the refusal of a write, if any. A nil server accepts everything.
func (s *webhookServer) review(ctx context.Context, old, object client.Object) error {
	if s == nil || !matchesWebhook(old, object) {
		return nil
	}
	body, err := json.Marshal(admissionv1.AdmissionReview{
		TypeMeta: metav1.TypeMeta{APIVersion: admissionv1.SchemeGroupVersion.String(), Kind: "AdmissionReview"},
		Request:  requestFor(old, object),
	})
	if err != nil {
		return err
	}
	path, response := "/validate-"+idOf(cmp.Or(object, old)).resource().Resource, httptest.NewRecorder()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	s.byPath[path].ServeHTTP(response, request)
	var answer admissionv1.AdmissionReview
	if err := json.Unmarshal(response.Body.Bytes(), &answer); err != nil {
		return fmt.Errorf("reading the answer %q of %s: %w", response.Body, path, err)
	}
	if answer.Response.Allowed {
		return nil
	}
	return &apierrors.StatusError{ErrStatus: *answer.Response.Result}
}

func requestFor(old, object client.Object) *admissionv1.AdmissionRequest {
	id := idOf(cmp.Or(object, old))
	kind := apiv1.GroupVersion.WithKind(id.kind)
	withKind := func(o client.Object) runtime.RawExtension {
		if o == nil {
			return runtime.RawExtension{}
		}
		o = clone(o)
		o.GetObjectKind().SetGroupVersionKind(kind)
		return runtime.RawExtension{Object: o}
	}
	request := &admissionv1.AdmissionRequest{
		UID: "request", Kind: metav1.GroupVersionKind(kind), Namespace: id.Namespace, Name: id.Name,
		Operation: admissionv1.Update, Object: withKind(object), OldObject: withKind(old), DryRun: new(false),
	}
	if old == nil {
		request.Operation = admissionv1.Create
	} else if object == nil {
		request.Operation = admissionv1.Delete
	}
	return request
}
