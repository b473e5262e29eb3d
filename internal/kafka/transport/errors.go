package transport

import (
	"errors"
	"io"
	"net"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Classes of errors, which internal/kafka documents and exports too.
var (
	// ErrAuthentication means that authentication failed: SASL_AUTHENTICATION_FAILED, UNSUPPORTED_SASL_MECHANISM or
	// ILLEGAL_SASL_STATE, credentials that a mechanism cannot use, or a token endpoint that gives no token.
	ErrAuthentication = errors.New("not authenticated")
	// ErrTLS means that the TLS handshake failed: one side did not accept the other's
	// certificate, or only one side uses TLS.
	ErrTLS = errors.New("no trusted connection")
	// ErrForeignAddress means that a host does not belong to the cluster (see Hosts):
	// nothing is sent there. The error is an *AddressError.
	ErrForeignAddress = errors.New("not an address of this cluster")
	// ErrUnreachable means that no broker could be reached.
	ErrUnreachable = errors.New("kafka is unreachable")
	// ErrNotAnswered means that Kafka's answer is incomplete: the missing part is not
	// known.
	ErrNotAnswered = errors.New("kafka's answer is incomplete")
	// ErrClosed means that the client was closed.
	ErrClosed = errors.New("the kafka client is closed")
)

// NotConnected reports whether no connection could be made: ErrUnreachable, ErrAuthentication
// or ErrTLS.
func NotConnected(err error) bool {
	return errors.Is(err, ErrUnreachable) || errors.Is(err, ErrAuthentication) || errors.Is(err, ErrTLS)
}

// IsNetworkError reports whether an error comes from dialing, name resolution or a broken connection, rather than from a
// broker's response. A failed TLS handshake is not included.
func IsNetworkError(err error) bool {
	if _, ok := errors.AsType[*net.OpError](err); ok {
		return true
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return true
	}
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || kgo.IsRetryableBrokerErr(err)
}
