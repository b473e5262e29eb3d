package port

import (
	"errors"
	"net"
	"syscall"
	"testing"
)

func TestReservedPortCanBeListenedOnButNotUsedAsASourcePort(t *testing.T) {
	p, err := Reserve()
	if err != nil {
		t.Fatal(err)
	}
	defer p.Release()
	// Listen twice, like a server that restarts.
	for range 2 {
		server, err := net.Listen("tcp", p.Address())
		if err != nil {
			t.Fatalf("the server cannot listen: %v", err)
		}
		if err := server.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := net.Dial("tcp", p.Address()); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("connecting while the server is down: %v", err)
	}
	from := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: p.Number}}
	if _, err := from.Dial("tcp", p.Address()); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("taking the port for an outgoing connection: %v", err)
	}
}
