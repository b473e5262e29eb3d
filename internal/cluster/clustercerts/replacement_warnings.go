package clustercerts

import (
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

// noticePeriod is how far in advance a warning announces that clients of an old CA will stop working.
const noticePeriod = 60 * day

// replacement returns a message that says what a new CA is waiting for, or what clients must do before the old CA is
// dropped. The message is empty if there is nothing to report.
func (c *cluster) replacement(a *authority) string {
	switch {
	case a.waits && a.brought:
		return fmt.Sprintf("your own CA in Secret %s has changed: the new one signs %s", a.name, a.begins())
	case a.waits && a.signing == nil:
		return fmt.Sprintf("the key of the CA in Secret %s was lost: a new one signs %s", a.name, a.begins())
	case a.waits:
		return fmt.Sprintf("the CA in Secret %s expires at %s: a new one signs %s", a.name, format(a.signing.ca.NotAfter), a.begins())
	case a.clientsUntil.IsZero() || !c.clientsNeed(a):
		return ""
	}
	c.recheckAt(a.clientsUntil.Add(-noticePeriod))
	if c.Now.Before(a.clientsUntil.Add(-noticePeriod)) {
		return ""
	}
	if a.file == brokerconfig.FileClientsCA {
		return fmt.Sprintf("from %s brokers refuse certificates that an old CA issued to users: by then, restart all clients whose certificate is not from the CA in Secret %s",
			format(a.clientsUntil), publishedCA(a.name))
	}
	return fmt.Sprintf("from %s brokers show certificates of a new CA: by then, restart all clients that do not have the current Secret %s",
		format(a.clientsUntil), publishedCA(a.name))
}

// retirement returns a message that says until when the nodes trust a replaced cluster CA, which matters if its key was
// leaked. The message is empty if they trust no such CA. An old clients CA is not reported, because it deliberately stays
// trusted until it expires.
func (a *authority) retirement() string {
	if !a.keepsOld || a.waits || a.next == nil || a.file != brokerconfig.FileClusterCA {
		return ""
	}
	until := "five minutes after all certificates are issued again and all pods are ready"
	if unused, err := time.Parse(time.RFC3339, a.oldUnused); err == nil {
		until = format(unused.Add(updateTime))
	}
	return fmt.Sprintf("the nodes also trust an earlier CA than that in Secret %s until %s, and need up to two minutes to drop it", a.name, until)
}

// begins describes, for a message, when a CA that is waiting for the nodes' trust will begin to sign.
func (a *authority) begins() string {
	if trusted, err := time.Parse(time.RFC3339, a.newTrusted); err == nil {
		return "from " + format(trusted.Add(updateTime))
	}
	const begins = "five minutes after all pods are ready"
	if a.latest.IsZero() {
		return begins
	}
	return begins + ", or at the latest from " + format(a.latest.Add(updateTime))
}

// clientsNeed reports whether clients depend on a CA, either to verify the brokers or as the issuer of their own
// certificates.
func (c *cluster) clientsNeed(a *authority) bool {
	return slices.ContainsFunc(brokerconfig.Listeners(c.Kafka), func(l apiv1.KafkaListener) bool {
		if a.file == brokerconfig.FileClientsCA {
			return brokerconfig.AuthenticationType(l) == brokerconfig.AuthenticationTLS
		}
		return l.TLS && c.issuer == nil
	})
}
