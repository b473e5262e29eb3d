package topic

import (
	"fmt"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
)

// eventLog logs Events instead of creating them. The standalone topic operator uses it, because its role allows it to write
// only KafkaTopics.
type eventLog struct{ log logr.Logger }

// Eventf implements events.Recorder.
func (l eventLog) Eventf(regarding, _ runtime.Object, _, reason, _, note string, args ...any) {
	var object types.NamespacedName
	if ref, ok := regarding.(*corev1.ObjectReference); ok {
		object = types.NamespacedName{Namespace: ref.Namespace, Name: ref.Name}
	} else if o, err := meta.Accessor(regarding); err == nil {
		object = types.NamespacedName{Namespace: o.GetNamespace(), Name: o.GetName()}
	}
	l.log.Info("Event occurred", "controller", "topic", "object", object.String(), "reason", reason, "message", fmt.Sprintf(note, args...))
}
