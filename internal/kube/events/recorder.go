// Package events records the Events of all controllers, so that none is lost and none is repeated.
package events

import (
	"fmt"
	"hash/crc64"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/tools/reference"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/sluice-kafka/sluice/internal/words"
)

// maxNoteBytes is the maximum length of an Event's message, which the API events.k8s.io calls its note (ValidateEventCreate
// in Kubernetes' pkg/apis/core/validation/events.go).
const maxNoteBytes = 1024

// Recorder records Events.
type Recorder = events.EventRecorder

// For returns the recorder of a controller.
func For(mgr manager.Manager, controller string) Recorder {
	return Wrap(mgr.GetEventRecorder(controller), mgr.GetScheme())
}

// Wrap returns a recorder that keeps the messages of Events from being lost. Without it, the API server would reject a
// message that is too long, and client-go would merge Events that differ only in their messages.
func Wrap(next Recorder, scheme *runtime.Scheme) Recorder { return recorder{next, scheme} }

type recorder struct {
	next   Recorder
	scheme *runtime.Scheme
}

// Eventf records an Event, and truncates its note if necessary.
//
// client-go treats Events that differ only in their notes as one series, and keeps only the first note (getKey in
// k8s.io/client-go/tools/events). To keep such Events apart, Eventf puts a checksum of the note into related.fieldPath. That
// field is part of the series key, and kubectl does not show it.
func (r recorder) Eventf(regarding, related runtime.Object, eventType, reason, action, format string, args ...any) {
	note := words.CutBytes(fmt.Sprintf(format, args...), maxNoteBytes)
	var relatedWithChecksum corev1.ObjectReference
	if ref, err := reference.GetReference(r.scheme, related); err == nil { // there may be no related object
		relatedWithChecksum = *ref
	}
	relatedWithChecksum.FieldPath = fmt.Sprintf("note{%x}", crc64.Checksum([]byte(note), crc64.MakeTable(crc64.ISO)))
	r.next.Eventf(regarding, &relatedWithChecksum, eventType, reason, action, "%s", note)
}
