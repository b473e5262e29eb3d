package logging

import (
	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// namespaceDeletionErrorFilter is a log sink that lowers one kind of error to the info level: the API server refused to create an
// object because its namespace is being deleted. The operator cannot avoid this error, because client-go sends Events in the
// background. The text of a refused Event is not lost, because client-go includes the whole Event in the log entry.
type namespaceDeletionErrorFilter struct{ logr.LogSink }

// Error implements logr.LogSink.
func (s namespaceDeletionErrorFilter) Error(err error, message string, keysAndValues ...any) {
	switch {
	case !apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause):
		s.LogSink.Error(err, message, keysAndValues...)
	case s.Enabled(0):
		s.Info(0, "An object was not created, because its namespace is being deleted", keysAndValues...)
	}
}

// WithName implements logr.LogSink.
func (s namespaceDeletionErrorFilter) WithName(name string) logr.LogSink {
	return namespaceDeletionErrorFilter{s.LogSink.WithName(name)}
}

// WithValues implements logr.LogSink.
func (s namespaceDeletionErrorFilter) WithValues(keysAndValues ...any) logr.LogSink {
	return namespaceDeletionErrorFilter{s.LogSink.WithValues(keysAndValues...)}
}
