package webhooks

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	admissionv1 "k8s.io/api/admission/v1"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/sluice-kafka/sluice/internal/kube/decode"
)

// maxReviewBytes is the size limit of an AdmissionReview. It allows for two objects of three megabytes each, which is more than etcd
// stores, and for the rest of the request.
const maxReviewBytes = 7 << 20

// reviewHandler is the HTTP handler for the AdmissionReviews of the API server. It replaces the HTTP handler of
// controller-runtime, which decodes each review twice: first to find its kind, and then in full. That takes longer than the
// validation itself.
type reviewHandler struct {
	// webhook wraps the admission.Handler. If that handler panics, webhook recovers and refuses the request with status 500.
	webhook admission.Webhook
}

func newReviewHandler(h admission.Handler) *reviewHandler {
	return &reviewHandler{webhook: admission.Webhook{Handler: h}}
}

// ServeHTTP answers one review.
func (r *reviewHandler) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	review, err := readReview(http.MaxBytesReader(w, req.Body, maxReviewBytes), req.ContentLength)
	if err != nil {
		code := http.StatusBadRequest
		if tooLarge := (&http.MaxBytesError{}); errors.As(err, &tooLarge) {
			code = http.StatusRequestEntityTooLarge
		}
		http.Error(w, fmt.Sprintf("reading the AdmissionReview: %v", err), code)
		return
	}
	answer := r.webhook.Handle(req.Context(), admission.Request{AdmissionRequest: *review.Request})
	w.Header().Set("Content-Type", "application/json")
	err = json.NewEncoder(w).Encode(admissionv1.AdmissionReview{TypeMeta: review.TypeMeta, Response: &answer.AdmissionResponse})
	if err != nil { // the API server has stopped waiting and closed the connection
		log.FromContext(req.Context()).V(1).Info("Could not answer a review", "reason", err.Error())
	}
}

// readReview reads and decodes a review. size is the expected length, and is used to preallocate up to 64 KiB.
func readReview(body io.Reader, size int64) (*admissionv1.AdmissionReview, error) {
	var data bytes.Buffer
	data.Grow(int(min(max(size, 0), 1<<16)) + bytes.MinRead)
	if _, err := data.ReadFrom(body); err != nil {
		return nil, err
	}
	review := &admissionv1.AdmissionReview{}
	if err := decode.Object(data.Bytes(), review); err != nil {
		return nil, err
	}
	if review.APIVersion != admissionv1.SchemeGroupVersion.String() || review.Request == nil {
		return nil, fmt.Errorf("it has apiVersion %q, not %q, or no request", review.APIVersion, admissionv1.SchemeGroupVersion)
	}
	return review, nil
}
