// Package reach is how Sluice reaches a Kafka cluster. A Finder finds the address, the CA and the credentials, also
// while Strimzi's reconciliation fails and the Kafka's status lacks them. A Pool keeps the clients, and replaces them after a
// failed call. Package brokerhosts makes sure that these clients connect only to the Kafka's own pods.
package reach

import (
	"cmp"
	"context"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/adminlistener"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/kube/brokerhosts"
)

// requestTimeout bounds the requests to the API server with which a route is found.
const requestTimeout = 30 * time.Second

// Route is where a client connects, and how it secures the connection.
type Route struct {
	// BootstrapServers are host:port pairs.
	BootstrapServers []string
	Security         security.Config
}

// Config returns the config of a client that takes the route, and connects only to the pods of a Kafka. live must read from
// the API server.
func (r Route) Config(live client.Reader, name types.NamespacedName) kafka.Config {
	return kafka.Config{BootstrapServers: r.BootstrapServers, Security: r.Security, Hosts: brokerhosts.Of(live, name)}
}

// Settings say how to reach a cluster, as far as that is known without reading other objects.
type Settings struct {
	// Name names the cluster in messages.
	Name string
	// Kafka and UID identify the cluster's resource. Kafka is nil for a cluster that an administrator has configured.
	Kafka *types.NamespacedName
	UID   types.UID
	// Listeners are the listeners to choose from. If the field is nil, Fixed is used instead.
	Listeners *adminlistener.Listeners
	Fixed     Route
	// ListenerNamed is set if the user has chosen the listener. Only then may it receive an unencrypted password.
	ListenerNamed bool
	// Credentials, if set, names a Secret whose data security.Parse reads.
	Credentials *types.NamespacedName
	// HasOwnCredentials is set if the credentials come from a file of the person who runs the command.
	HasOwnCredentials bool
}

// SettingsOf returns the settings for reaching a Kafka through one of its listeners.
func SettingsOf(k *apiv1.Kafka) Settings {
	name := client.ObjectKeyFromObject(k)
	s := Settings{
		Name: name.String(), Kafka: &name, UID: k.UID, Listeners: new(adminlistener.Of(k)),
		ListenerNamed: k.Annotations[apiv1.AnnotationTopicsListener] != "",
	}
	if secret := k.Annotations[apiv1.AnnotationTopicsCredentials]; secret != "" {
		s.Credentials = &types.NamespacedName{Namespace: k.Namespace, Name: secret}
	}
	return s
}

// Preliminary returns the route that the settings alone suggest, or the problem that they already show. Only Finder.Find
// returns a route to connect with, because the credentials may need another listener, and the CA may be missing.
func (s Settings) Preliminary() (Route, *BlockedError) {
	route, _, blocker := s.choose(nil)
	return route, blocker
}

// choose returns the route through the first listener that accepts a login, which is nil if it is not known.
func (s Settings) choose(login *adminlistener.Login) (Route, adminlistener.Listener, *BlockedError) {
	if s.Listeners == nil {
		return s.Fixed, adminlistener.Listener{}, nil
	}
	listener, problem := s.Listeners.Choose(login)
	if problem != nil {
		reasons := map[adminlistener.Cause]string{
			adminlistener.NoListener: ReasonListenerMissing, adminlistener.NoCredentials: ReasonCredentialsMissing, adminlistener.NoAddress: ReasonAwaitKafka,
		}
		return s.Fixed, listener, &BlockedError{Reason: reasons[problem.Cause], Message: problem.Message, Temporary: problem.Cause == adminlistener.NoAddress}
	}
	route := Route{BootstrapServers: strings.Split(listener.BootstrapServers, ",")}
	if listener.TLS {
		route.Security.TLS = &security.TLS{CA: []byte(strings.Join(listener.Certificates, "\n"))}
	}
	return route, listener, nil
}

// Find returns the current route to a cluster. An error that users can correct is a BlockedError. Even with an error, the
// route has the addresses as far as they are known, for use in messages.
func (f *Finder) Find(ctx context.Context, s Settings) (Route, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	credentials, err := s.readCredentials(ctx, f.live)
	if err != nil {
		return s.Fixed, err
	}
	route, _, err := f.FindWith(ctx, s, credentials)
	return route, err
}

// FindWith is Find with credentials that the caller has read, or nil. It also returns the listener.
func (f *Finder) FindWith(ctx context.Context, s Settings, given *security.Config) (_ Route, _ adminlistener.Listener, err error) {
	credentials := *cmp.Or(given, &security.Config{})
	route, listener, blocker := s.choose(loginOf(given))
	// Refused credentials are reported before a listener problem, because another listener would not help.
	if err := s.checkCredentials(credentials, route); err != nil {
		return route, listener, err
	}
	if blocker != nil {
		return route, listener, blocker
	}
	if hasOwnCA := credentials.TLS != nil && len(credentials.TLS.CA) > 0; listener.TLS && listener.MayLoseStatus && !hasOwnCA {
		if route.Security.TLS.CA, err = f.trustedCAs(ctx, s, listener); err != nil {
			return route, listener, err
		}
	}
	if route.Security.TLS != nil {
		credentials = credentials.WithTLS(*route.Security.TLS)
	}
	if credentials.SASL == nil {
		credentials.SASL = route.Security.SASL
	}
	route.Security = credentials
	return route, listener, nil
}
