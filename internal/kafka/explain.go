package kafka

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/transport"
)

// requestError is the error of a request that failed as a whole. api is the name of the request in Kafka's protocol, and
// target names the receiver, such as "the cluster at kafka:9092".
type requestError struct {
	api, target string
	cause       error
}

func (e *requestError) Error() string {
	return fmt.Sprintf("kafka request %s to %s: %v", e.api, e.target, e.cause)
}

func (e *requestError) Unwrap() error { return e.cause }

// explainedError wraps a cause and replaces its message.
type explainedError struct {
	message string
	cause   error
}

func (e explainedError) Error() string { return e.message }

func (e explainedError) Unwrap() error { return e.cause }

// Explain shortens a connection error, or the error of a request that is not offered, for display to a user. It drops the
// names of the calls that wrap the cause. Other errors, and nil, are returned unchanged.
func Explain(err error) error {
	request, ok := errors.AsType[*requestError](err)
	if !ok || !IsConnectionFailure(request) && !errors.Is(request, ErrTimeout) && !errors.Is(request, errNotOffered) {
		return err
	}
	// Keep any text that a caller appended after the cause, such as a suggested next step.
	_, rest, _ := strings.Cut(err.Error(), request.Error())
	return explainedError{message: request.explain() + rest, cause: err}
}

// Explanation returns Explain(e). It lets packages that do not import this package shorten the error through an interface.
func (e *requestError) Explanation() error { return Explain(e) }

const connectionClosedMessage = "the broker closed the connection"

// explain returns the short message for Explain, such as which address could not be reached, and why.
func (e *requestError) explain() string {
	if errors.Is(e.cause, errNotOffered) {
		return "the cluster does not offer the request " + e.api
	}
	if tunnel, ok := errors.AsType[*transport.TunnelError](e.cause); ok {
		return tunnel.Message
	}
	if dns, ok := errors.AsType[*net.DNSError](e.cause); ok {
		return fmt.Sprintf("cannot connect to %s: the host %s cannot be resolved%s", e.target, dns.Name, e.advice(dns.Name, "check its spelling"))
	}
	if op, ok := errors.AsType[*net.OpError](e.cause); ok && op.Op == "dial" && op.Addr != nil {
		cause := "it does not answer"
		if syscallErr, ok := errors.AsType[*os.SyscallError](op); ok {
			cause = syscallErr.Err.Error()
		}
		_, port, _ := net.SplitHostPort(op.Addr.String())
		return fmt.Sprintf("cannot connect to %s: %s%s", op.Addr, cause, e.advice(":"+port, "check the address, and that the broker runs"))
	}
	cause := strings.TrimPrefix(e.cause.Error(), ErrUnreachable.Error()+": ")
	cause = strings.NewReplacer(
		"unable to dial: ", "", " (EOF)", "", "unexpected EOF", connectionClosedMessage, "EOF", connectionClosedMessage,
	).Replace(cause)
	return fmt.Sprintf("cannot connect to %s: %s", e.target, cause)
}

// advice says what to check after a failed connection. addressPart is the host or the port that failed. If it is part of a
// bootstrap server's address, the advice is bootstrapAdvice. Otherwise the address came from the cluster, so the advice
// points to advertised.listeners.
func (e *requestError) advice(addressPart, bootstrapAdvice string) string {
	if strings.Contains(e.target, addressPart) {
		return "; " + bootstrapAdvice
	}
	return "; the cluster advertises this address, so check that the broker runs, and that its advertised.listeners can be reached from here"
}
