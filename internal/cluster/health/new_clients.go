package health

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/tlskeys"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Prober is a Kafka client that can open connections beside the ones that it keeps.
type Prober interface {
	TryNewConnections(ctx context.Context) (map[int32]error, error)
	Certificates(ctx context.Context, otherPorts []int32) (observed.Certificates, error)
}

// NewClients is what a client meets that connects at the time At.
type NewClients struct {
	At time.Time
	// Connections has the result of a new connection to each broker that was tried.
	Connections  map[int32]error
	Certificates observed.Certificates
	// RenewBefore is how long before their expiry the certificates are renewed, or zero if that is not known.
	RenewBefore time.Duration
}

// HaveFailed reports whether a connection has failed or a certificate has expired.
func (n NewClients) HaveFailed() bool {
	expired, _ := n.certificateFindings()
	return len(expired) > 0 || cmp.Or(slices.Collect(maps.Values(n.Connections))...) != nil
}

func (n NewClients) certificateFindings() (expired, expiring findings) {
	var past, overdue []observed.Listener
	for l, certificate := range n.Certificates {
		switch left := certificate.NotAfter.Sub(n.At); {
		case left < 0:
			past = append(past, l)
		case n.At.After(tlskeys.OverdueAt(certificate)) && (n.RenewBefore <= 0 || left < n.RenewBefore/2):
			overdue = append(overdue, l)
		}
	}
	return n.describe(CertificatesExpired, "New TLS clients cannot connect to %s: the certificate %s on port %d expired at %s", past),
		n.describe(CertificatesExpiring, "Overdue for renewal on %s: the certificate %s on port %d expires at %s", overdue)
}

// describe returns a finding with the brokers of the listeners, and with the certificate that expires first.
func (n NewClients) describe(kind Kind, format string, listeners []observed.Listener) findings {
	if len(listeners) == 0 {
		return nil
	}
	var brokers []int32
	for _, l := range listeners {
		brokers = brokerids.Union(brokers, []int32{l.Broker})
	}
	first := slices.MinFunc(listeners, func(a, b observed.Listener) int {
		return cmp.Or(n.Certificates[a].NotAfter.Compare(n.Certificates[b].NotAfter), cmp.Compare(a.Broker, b.Broker), cmp.Compare(a.Port, b.Port))
	})
	certificate := n.Certificates[first]
	return findings{{Kind: kind, Brokers: brokers, Message: fmt.Sprintf(format, words.Brokers(brokers, maxListedItems),
		words.Quote(certificate.Subject.String()), first.Port, certificate.NotAfter.UTC().Format(time.RFC3339))}}
}

// newConnectionFindings reports the brokers that answer only on connections that are already open.
func (c *Cluster) newConnectionFindings() (found findings) {
	failed := c.Registration.IDsWhere(func(b observed.Broker) bool { return c.NewClients.Connections[b.ID] != nil && c.answers(b.ID) })
	if len(failed) > 0 {
		found.addBrokers(NewConnectionsFail, "Sluice's open connections to %s still work, but new ones fail", failed, c.NewClients.Connections[failed[0]])
	}
	return found
}
