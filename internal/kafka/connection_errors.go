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

// bound adds the call's timeout to the context.
func (c *Client) bound(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, c.timeout, expired{is: ErrTimeout, after: c.timeout})
}

// expired is the cause (see context.Cause) of a context that has ended because of one of this package's timeouts. is holds the
// error that it matches, ErrTimeout or ErrUnreachable.
type expired struct {
	is    error
	after time.Duration
}

func (e expired) Error() string {
	return fmt.Sprintf("%v: no answer within %s", e.is, e.after.Round(time.Millisecond))
}

func (e expired) Unwrap() error { return e.is }

// classify wraps the error of a request in the matching error of this package. earlier is the error of the previous attempt.
func (c *Client) classify(ctx context.Context, err, earlier error) error {
	if err == nil {
		return nil
	}
	if hasEnded(ctx) {
		return endCause(ctx, earlier)
	}
	if known, ok := errors.AsType[*kerr.Error](err); ok {
		if login := c.loginError(known, err); login != nil {
			return login
		}
		return kafkaError(answer{code: known.Code})
	}
	if errors.Is(err, kgo.ErrClientClosed) {
		return ErrClosed
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op != "dial" && op.Timeout() {
		return fmt.Errorf("%w: the broker did not answer: %w", ErrTimeout, err)
	}
	return c.connectionError(err)
}

// connectionError classifies errors of connections, and returns others unchanged.
func (c *Client) connectionError(err error) error {
	first, ok := errors.AsType[*kgo.ErrFirstReadEOF](err)
	if ok && NotConnected(first.Unwrap()) {
		// The error from Sluice's dialer is more precise than the error that franz-go wraps around it.
		return first.Unwrap()
	}
	if NotConnected(err) {
		return err
	}
	if ok {
		used := c.security
		used.TLS = c.dialer.TLS()
		return fmt.Errorf("%w: a broker closes new connections (%w); check that the listener matches the settings of this client: %s",
			ErrUnreachable, first.Unwrap(), used)
	}
	if transport.IsNetworkError(err) {
		return fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	return err
}

// hasEnded reports whether a call's context has ended. A connection that is given the
// context's deadline may time out a moment before the context itself, with an error that
// would blame the broker for the caller's timeout.
func hasEnded(ctx context.Context) bool {
	if deadline, bounded := ctx.Deadline(); bounded && !time.Now().Before(deadline) {
		<-ctx.Done()
	}
	return ctx.Err() != nil
}

// endCause says why a call's context ended: because of a timeout of this package, or because the caller canceled it. After a
// timeout of this package, the result includes earlier, the error of the last attempt.
func endCause(ctx context.Context, earlier error) error {
	cause := context.Cause(ctx)
	if _, ours := errors.AsType[expired](cause); ours && earlier != nil {
		if errors.Is(earlier, cause) {
			return earlier
		}
		return fmt.Errorf("%w, the last attempt with: %w", cause, earlier)
	}
	return cause
}

// loginError returns an error that names the user and what to check if Kafka refused authentication, and nil otherwise.
func (c *Client) loginError(known *kerr.Error, err error) error {
	advice := ""
	switch s := c.security.SASL; known {
	case kerr.SaslAuthenticationFailed:
		advice = transport.Advice(s)
	case kerr.UnsupportedSaslMechanism:
		advice = "the listener does not support this mechanism: choose another mechanism or listener"
	case kerr.IllegalSaslState:
		advice = "the listener does not support SASL: connect without it, or to another listener"
	default:
		return nil
	}
	as := "without SASL"
	if c.security.SASL != nil {
		as = "with " + c.security.SASL.String()
	}
	a := answer{code: known.Code}
	// franz-go appends the broker's message to its own description of the code.
	if message, ok := strings.CutPrefix(err.Error(), known.Error()+": "); ok {
		a.message = &message
	}
	return fmt.Errorf("%w %s: %w; %s", ErrAuthentication, as, kafkaError(a), advice)
}
