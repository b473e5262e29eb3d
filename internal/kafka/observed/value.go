package observed

import "errors"

// ErrNotAsked marks a value that was not observed because nobody asked for it.
var ErrNotAsked = errors.New("it was not asked for")

// ErrTunnelBroken means that a request failed in a port-forward, which says nothing about the state of Kafka.
var ErrTunnelBroken = errors.New("the tunnel is broken")

// Value is an observed value, or the reason why it could not be observed. The zero value
// is not observed.
type Value[T any] struct {
	value T
	known bool
	err   error
}

// Known returns an observed value.
func Known[T any](value T) Value[T] { return Value[T]{value: value, known: true} }

// Unknown returns a value that could not be observed because of err.
func Unknown[T any](err error) Value[T] { return Value[T]{err: err} }

// From is Known or, with an error, Unknown.
func From[T any](value T, err error) Value[T] {
	if err != nil {
		return Unknown[T](err)
	}
	return Known(value)
}

// Get returns the value, and whether it was observed.
func (v Value[T]) Get() (T, bool) { return v.value, v.known }

// Known reports whether the value was observed.
func (v Value[T]) Known() bool { return v.known }

// Err is why the value was not observed; nil where it was.
func (v Value[T]) Err() error {
	if v.known {
		return nil
	}
	if v.err == nil {
		return ErrNotAsked
	}
	return v.err
}
