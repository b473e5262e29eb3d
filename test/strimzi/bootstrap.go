package strimzi

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
)

// bootstrapPort forwards the port that a listener has in the spec to a running broker. Strimzi's brokers all listen on that port,
// so Sluice can derive their address from the spec. The brokers here share one IP address, and each has other ports.
type bootstrapPort struct {
	listener net.Listener
	brokers  atomic.Pointer[[]string]
}

// forwardPorts opens the ports of the listeners, and tells them the current brokers.
func (r *reconciliation) forwardPorts(context.Context) error {
	for _, l := range r.kafka.Spec.Kafka.Listeners {
		brokers := r.brokers.At(strings.ToUpper(l.Name))
		if p := r.ports[l.Name]; p != nil {
			p.brokers.Store(&brokers)
			continue
		}
		listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", l.Port))
		if err != nil {
			return fmt.Errorf("opening the port of the listener %s: %w", l.Name, err)
		}
		p := &bootstrapPort{listener: listener}
		p.brokers.Store(&brokers)
		r.ports[l.Name] = p
		go p.accept()
	}
	return nil
}

func (p *bootstrapPort) accept() {
	for {
		client, err := p.listener.Accept()
		if err != nil {
			return
		}
		go p.forward(client)
	}
}

// forward returns when the client or the broker has closed its connection.
func (p *bootstrapPort) forward(client net.Conn) {
	defer func() { _ = client.Close() }()
	for _, address := range *p.brokers.Load() {
		broker, err := net.Dial("tcp", address)
		if err != nil {
			continue
		}
		go func() {
			_, _ = io.Copy(broker, client)
			_ = broker.Close()
		}()
		_, _ = io.Copy(client, broker)
		return
	}
}
