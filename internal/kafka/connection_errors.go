package kafka

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/sluice-kafka/sluice/internal/kafka/transport"
)

// This file turns the errors of franz-go, the network and an ended context into the errors of this package, such as
// ErrUnreachable and ErrTimeout.

// withCallTimeout limits the context to Config.Timeout, the time for one call of the client.
func (c *Client) withCallTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, c.timeout, timeoutCauseError{sentinel: ErrTimeout, after: c.timeout})
}

// timeoutCauseError is the cause (see context.Cause) of a context that has ended because of one of this package's timeouts.
type timeoutCauseError struct {
	// sentinel is the error that errors.Is matches: ErrTimeout or ErrUnreachable.
	sentinel error
	after    time.Duration
}

func (e timeoutCauseError) Error() string {
	return fmt.Sprintf("%v: no answer within %s", e.sentinel, e.after.Round(time.Millisecond))
}

func (e timeoutCauseError) Unwrap() error { return e.sentinel }

// classifyError wraps the error of a request in the matching error of this package. previousErr is the error of the previous
// attempt.
func (c *Client) classifyError(ctx context.Context, err, previousErr error) error {
	if err == nil {
		return nil
	}
	if hasContextEnded(ctx) {
		return contextEndError(ctx, previousErr)
	}
	if kafkaErr, ok := errors.AsType[*kerr.Error](err); ok {
		if authErr := c.authenticationError(kafkaErr, err); authErr != nil {
			return authErr
		}
		return kafkaError(status{code: kafkaErr.Code})
	}
	if errors.Is(err, kgo.ErrClientClosed) {
		return ErrClosed
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op != "dial" && op.Timeout() {
		return fmt.Errorf("%w: the broker did not answer: %w", ErrTimeout, err)
	}
	return c.classifyConnectionError(err)
}

// classifyConnectionError wraps a network error in ErrUnreachable. Errors that already wrap ErrUnreachable, ErrAuthentication
// or ErrTLS are returned as they are, and so are errors that have nothing to do with the connection.
func (c *Client) classifyConnectionError(err error) error {
	firstReadErr, closedAtFirstRead := errors.AsType[*kgo.ErrFirstReadEOF](err)
	if closedAtFirstRead && IsConnectionFailure(firstReadErr.Unwrap()) {
		// The error from Sluice's dialer is more precise than the error that franz-go wraps around it.
		return firstReadErr.Unwrap()
	}
	if IsConnectionFailure(err) {
		return err
	}
	if closedAtFirstRead {
		settings := c.security
		settings.TLS = c.dialer.TLS()
		return fmt.Errorf("%w: a broker closes new connections (%w); check that the listener matches the settings of this client: %s",
			ErrUnreachable, firstReadErr.Unwrap(), settings)
	}
	if transport.IsNetworkError(err) {
		return fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	return err
}

// hasContextEnded reports whether a call's context has ended. If the deadline has passed, it waits for the context to notice.
// A connection with the same deadline may time out a moment before the context does, and its error would then blame the
// broker for the caller's timeout.
func hasContextEnded(ctx context.Context) bool {
	if deadline, hasDeadline := ctx.Deadline(); hasDeadline && !time.Now().Before(deadline) {
		<-ctx.Done()
	}
	return ctx.Err() != nil
}

// contextEndError says why a call's context ended: because of a timeout of this package, or because the caller canceled it.
// After a timeout of this package, the result includes previousErr, the error of the last attempt.
func contextEndError(ctx context.Context, previousErr error) error {
	cause := context.Cause(ctx)
	if _, isOwnTimeout := errors.AsType[timeoutCauseError](cause); isOwnTimeout && previousErr != nil {
		if errors.Is(previousErr, cause) {
			return previousErr
		}
		return fmt.Errorf("%w; the last attempt failed with: %w", cause, previousErr)
	}
	return cause
}

// authenticationError returns an error that names the user and what to check if Kafka refused authentication, and nil otherwise.
func (c *Client) authenticationError(kafkaErr *kerr.Error, err error) error {
	advice := ""
	switch s := c.security.SASL; kafkaErr {
	case kerr.SaslAuthenticationFailed:
		advice = transport.Advice(s)
	case kerr.UnsupportedSaslMechanism:
		advice = "the listener does not support this mechanism: choose another mechanism or listener"
	case kerr.IllegalSaslState:
		advice = "the listener does not support SASL: connect without it, or to another listener"
	default:
		return nil
	}
	mechanism := "without SASL"
	if c.security.SASL != nil {
		mechanism = "with " + c.security.SASL.String()
	}
	authStatus := status{code: kafkaErr.Code}
	// franz-go appends the broker's message to its own description of the code.
	if message, ok := strings.CutPrefix(err.Error(), kafkaErr.Error()+": "); ok {
		authStatus.message = &message
	}
	return fmt.Errorf("%w %s: %w; %s", ErrAuthentication, mechanism, kafkaError(authStatus), advice)
}
