package logging

import (
	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// terminatingIsNoError logs at the info level, instead of the error level, when a write is refused because its namespace is
// being deleted. No check can prevent such a write, because Events are sent in the background. client-go logs the whole
// refused Event, so the text of the Event is not lost.
type terminatingIsNoError struct{ logr.LogSink }

// Error implements logr.LogSink.
func (s terminatingIsNoError) Error(err error, message string, keysAndValues ...any) {
	switch {
	case !apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause):
		s.LogSink.Error(err, message, keysAndValues...)
	case s.Enabled(0):
		s.Info(0, "An object was not created, because its namespace is being deleted", keysAndValues...)
	}
}

// WithName implements logr.LogSink.
func (s terminatingIsNoError) WithName(name string) logr.LogSink {
	return terminatingIsNoError{s.LogSink.WithName(name)}
}

// WithValues implements logr.LogSink.
func (s terminatingIsNoError) WithValues(keysAndValues ...any) logr.LogSink {
	return terminatingIsNoError{s.LogSink.WithValues(keysAndValues...)}
}
