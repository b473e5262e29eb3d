package connection

import (
	"strings"

	"github.com/sluice-kafka/sluice/internal/cluster/adminlistener"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// withListener chooses a listener of the Kafka resource that accepts Sluice's credentials, and returns the cluster with the
// address and CA of that listener. authentication describes the credentials. It is nil if the Kafka names no credentials
// Secret, or if the Secret has not been read yet.
func (c Cluster) withListener(listeners adminlistener.Listeners, authentication *adminlistener.Login) (Cluster, *BlockedError) {
	listener, problem := listeners.Choose(authentication)
	if problem != nil {
		blocker := &BlockedError{Message: problem.Message}
		// The prefix "Topics" in these Event reasons refers to the connection with which Sluice manages topics.
		switch problem.Cause {
		case adminlistener.NoListener: // no listener is suitable for that connection
			blocker.Reason = ReasonTopicsListenerMissing
		case adminlistener.NoCredentials:
			blocker.Reason = ReasonTopicsCredentialsMissing
		case adminlistener.NoAddress: // the Kafka's status does not have the listener's address yet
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

// withListenerForCredentials chooses the listener again after the credentials Secret has been read. It drops the list of all
// listeners from the returned Cluster: any change of a Cluster causes a reconnect, and a change to an unused listener should
// not cause one.
func (c Cluster) withListenerForCredentials(credentials security.Config) (Cluster, *BlockedError) {
	if c.listeners == nil {
		return c, nil
	}
	authentication := adminlistener.Login{
		TLS: credentials.TLS != nil, Certificate: credentials.TLS != nil && len(credentials.TLS.Certificate) > 0,
	}
	if credentials.SASL != nil {
		authentication.Mechanism = credentials.SASL.Mechanism
	}
	listeners := *c.listeners
	c.listeners = nil
	return c.withListener(listeners, &authentication)
}
