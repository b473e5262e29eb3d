package clustercerts

import (
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

// This file has the messages about the replacement of a CA. A new CA begins to sign only after all nodes trust it, and the
// old CA stays trusted for a while after that.

// noticePeriod is how far in advance a warning announces that clients of an old CA will stop working.
const noticePeriod = 60 * day

// describeReplacement returns a message that says what a new CA is waiting for, or what clients must do before the old CA is
// dropped. The message is empty if there is nothing to report.
func (c *cluster) describeReplacement(a *authority) string {
	switch {
	case a.awaitsTrust && a.isUserProvided:
		return fmt.Sprintf("your own CA in Secret %s has changed: the new CA signs certificates %s", a.name, a.describeSigningStart())
	case a.awaitsTrust && a.currentSigner == nil:
		return fmt.Sprintf("the key of the CA in Secret %s was lost: a new CA signs certificates %s", a.name, a.describeSigningStart())
	case a.awaitsTrust:
		return fmt.Sprintf("the CA in Secret %s expires at %s: a new CA signs certificates %s",
			a.name, formatTime(a.currentSigner.ca.NotAfter), a.describeSigningStart())
	case a.clientSwitchDeadline.IsZero() || !c.doClientsDependOn(a):
		return ""
	}
	c.recheckAt(a.clientSwitchDeadline.Add(-noticePeriod))
	if c.Now.Before(a.clientSwitchDeadline.Add(-noticePeriod)) {
		return ""
	}
	if a.isClientsCA() {
		return fmt.Sprintf("starting at %s, brokers refuse certificates that an old CA issued to users: by then, restart all clients whose certificate is not from the CA in Secret %s",
			formatTime(a.clientSwitchDeadline), caCertSecretName(a.name))
	}
	return fmt.Sprintf("starting at %s, brokers present certificates of a new CA: by then, restart all clients that do not have the current Secret %s",
		formatTime(a.clientSwitchDeadline), caCertSecretName(a.name))
}

// describeOldCATrust returns a message that says until when the nodes trust a replaced cluster CA, which matters if its key
// was leaked. The message is empty if they trust no such CA. An old clients CA is not reported, because it deliberately
// stays trusted until it expires.
func (a *authority) describeOldCATrust() string {
	if !a.trustsOldCA || a.awaitsTrust || a.desiredSigner == nil || !a.isClusterCA() {
		return ""
	}
	until := "five minutes after all certificates are issued again and all pods are ready"
	if unusedSince, err := time.Parse(time.RFC3339, a.oldCAUnusedSince); err == nil {
		until = formatTime(unusedSince.Add(propagationDelay))
	}
	return fmt.Sprintf("the CA in Secret %s has replaced an old CA, which the nodes still trust until %s. "+
		"The nodes then need up to two minutes to stop trusting the old CA", a.name, until)
}

// describeSigningStart says, as part of a message, when a new CA that the nodes do not all trust yet will begin to sign.
func (a *authority) describeSigningStart() string {
	if trustedSince, err := time.Parse(time.RFC3339, a.newCATrustedSince); err == nil {
		return "starting at " + formatTime(trustedSince.Add(propagationDelay))
	}
	const afterPodsReady = "starting five minutes after all pods are ready"
	if a.trustDeadline.IsZero() {
		return afterPodsReady
	}
	return afterPodsReady + ", or at the latest at " + formatTime(a.trustDeadline.Add(propagationDelay))
}

// doClientsDependOn reports whether clients depend on a CA, either to verify the brokers or as the issuer of their own
// certificates.
func (c *cluster) doClientsDependOn(a *authority) bool {
	return slices.ContainsFunc(brokerconfig.Listeners(c.Kafka), func(l apiv1.KafkaListener) bool {
		if a.isClientsCA() {
			return brokerconfig.AuthenticationType(l) == brokerconfig.AuthenticationTLS
		}
		return l.TLS && c.customIssuer == nil
	})
}
