package transport

import (
	"errors"
	"io"
	"net"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These errors classify failures, for use with errors.Is. The package internal/kafka exports them too.
var (
	// ErrAuthentication means that authentication failed, for one of three reasons. The broker returned
	// SASL_AUTHENTICATION_FAILED, UNSUPPORTED_SASL_MECHANISM or ILLEGAL_SASL_STATE; the SASL mechanism cannot use the
	// credentials; or the OAuth token endpoint did not issue a token.
	ErrAuthentication = errors.New("not authenticated")
	// ErrTLS means that the TLS handshake failed: one side did not accept the other's
	// certificate, or only one side uses TLS.
	ErrTLS = errors.New("no trusted connection")
	// ErrForeignAddress means that the client refused to connect to a host, because the host does not belong to the Kafka
	// cluster (see Hosts). It is wrapped in an *AddressError.
	ErrForeignAddress = errors.New("not an address of this cluster")
	// ErrUnreachable means that no broker could be reached.
	ErrUnreachable = errors.New("kafka is unreachable")
	// ErrUnusableResponse means that Kafka's response is unusable: either it lacks some of the requested data, or Sluice has
	// discarded it as implausibly large. Callers must treat the requested data as unknown.
	ErrUnusableResponse = errors.New("kafka's answer is incomplete")
	// ErrClosed means that the client was closed.
	ErrClosed = errors.New("the kafka client is closed")
)

// IsConnectionFailure reports whether err means that no connection could be made: ErrUnreachable, ErrAuthentication or ErrTLS.
func IsConnectionFailure(err error) bool {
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
