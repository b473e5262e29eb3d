package kafka

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
)

func TestExplainReducesAConnectionErrorToItsCauseAndAdvice(t *testing.T) {
	dial := func(port int, cause error) error {
		return &net.OpError{Op: "dial", Net: "tcp", Addr: &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1), Port: port}, Err: cause}
	}
	const advertised = "; the cluster advertises this address, so check that the broker runs, and that its advertised.listeners can be reached from here"
	refused := os.NewSyscallError("connect", syscall.ECONNREFUSED)
	for want, cause := range map[string]error{
		"192.0.2.1:9092: connection refused; check the address, and that the broker runs":  dial(9092, refused),
		"192.0.2.1:9092: it does not answer; check the address, and that the broker runs":  dial(9092, os.ErrDeadlineExceeded),
		"192.0.2.1:9094: connection refused" + advertised:                                  dial(9094, refused),
		"the cluster at kafka:9092: the host kafka cannot be resolved; check its spelling": &net.DNSError{Name: "kafka"},
		"the cluster at kafka:9092: the host kafka-0.svc cannot be resolved" + advertised:  &net.DNSError{Name: "kafka-0.svc"},
		"the cluster at kafka:9092: the broker closed the connection":                      io.EOF,
	} {
		request := &requestError{api: "Metadata", target: "the cluster at kafka:9092", cause: fmt.Errorf("%w: %w", ErrUnreachable, cause)}
		got := Explain(fmt.Errorf("read all partitions: %w; try again", request))
		if got.Error() != "cannot connect to "+want+"; try again" || !errors.Is(got, ErrUnreachable) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if other := fmt.Errorf("describe: %w", &requestError{cause: ErrAuthorization}); Explain(other).Error() != other.Error() || Explain(nil) != nil {
		t.Errorf("other errors change: %v", Explain(other))
	}
}
