package connection

import (
	"strings"

	"github.com/sluice-kafka/sluice/internal/cluster/adminlistener"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// atListener returns the cluster with the address and CA of a listener that accepts the credentials. login describes these
// credentials. It is nil if there is no Secret, or if the Secret has not been read yet.
func (c Cluster) atListener(listeners adminlistener.Listeners, login *adminlistener.Login) (Cluster, *BlockedError) {
	listener, problem := listeners.Choose(login)
	if problem != nil {
		blocker := &BlockedError{Message: problem.Message}
		switch problem.Cause {
		case adminlistener.NoListener:
			blocker.Reason = ReasonTopicsListenerMissing
		case adminlistener.NoCredentials:
			blocker.Reason = ReasonTopicsCredentialsMissing
		case adminlistener.NoAddress:
			blocker.Reason, blocker.Temporary = ReasonTopicsAwaitKafka, true
		}
		return c, blocker
	}
	c.BootstrapServers, c.Security.TLS = strings.Split(listener.BootstrapServers, ","), nil
	if listener.TLS {
		c.Security.TLS = &security.TLS{CA: []byte(strings.Join(listener.Certificates, "\n"))}
	}
	return c, nil
}

// atListenerFor chooses the listener again after the credentials have been read. The returned Cluster no longer has the list of
// all listeners. Any change of a Cluster causes a reconnect, and a change to an unused listener should not.
func (c Cluster) atListenerFor(own security.Config) (Cluster, *BlockedError) {
	if c.listeners == nil {
		return c, nil
	}
	login := adminlistener.Login{TLS: own.TLS != nil, Certificate: own.TLS != nil && len(own.TLS.Certificate) > 0}
	if own.SASL != nil {
		login.Mechanism = own.SASL.Mechanism
	}
	listeners := *c.listeners
	c.listeners = nil
	return c.atListener(listeners, &login)
}
