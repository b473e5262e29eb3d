package livecluster

import (
	"context"
	"errors"
	"fmt"
	"io"

	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/adminlistener"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/kafka/transport"
	"github.com/sluice-kafka/sluice/internal/kube/brokerhosts"
	"github.com/sluice-kafka/sluice/internal/kube/reach"
	"github.com/sluice-kafka/sluice/internal/kube/tunnel"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Kafka is a cluster that has been reached through the API server.
type Kafka struct {
	Resource *apiv1.Kafka
	Client   *kafka.Client
	Route    reach.Route
	// Pod is the pod of a broker that has answered.
	Pod     string
	cluster *Cluster
}

// Connect connects to the brokers of a Kafka through port-forwards, and tells out which listener and user it takes. It adds the
// addresses and the security settings to config.
func (c *Cluster) Connect(ctx context.Context, name types.NamespacedName, choice Choice, config kafka.Config, out io.Writer) (*Kafka, error) {
	k, err := c.getKafka(ctx, name)
	if err != nil {
		return nil, err
	}
	if err := keepInternalListeners(k, choice.Listener); err != nil {
		return nil, err
	}
	if choice, err = choice.withDefaults(k); err != nil {
		return nil, err
	}
	credentials, err := c.readCredentials(ctx, name.Namespace, choice)
	if err != nil {
		return nil, err
	}
	hosts := brokerhosts.Of(c.reader, name).Forwarded(c.config)
	if _, err := hosts.Pods(ctx); err != nil {
		return nil, c.explainAccess(access{"list", "", "pods", name.Namespace, ""}, err)
	}
	config.Hosts, config.Timeout = hosts, brokerhosts.ForwardedTimeout
	finder := reach.NewFinder(c.reader, c.reader, false /* mayStore */)
	// While Strimzi replaces the CA, the status can lag behind the brokers. A second attempt also trusts Strimzi's Secret.
	for isRetry := false; ; isRetry = true {
		route, listener, err := finder.FindWith(ctx, choice.settings(k), credentials)
		if err != nil {
			return nil, c.explainRoute(k, listener, err)
		}
		if !isRetry {
			fmt.Fprintln(out, words.Line(fmt.Sprintf("Using Kafka %s in context %s, listener %s, %s.", name, c.context, listener.Name, choice.describeUser(route.Security, listener))))
		}
		config.BootstrapServers, config.Security = route.BootstrapServers, route.Security
		client, err := kafka.New(config)
		if err != nil {
			return nil, err
		}
		if err = c.checkIdentity(ctx, client, k); err == nil {
			return &Kafka{Resource: k, Client: client, Route: route, Pod: hosts.LastPod(), cluster: c}, nil
		}
		client.Close()
		if finder.NoteFailure(name, err); isRetry || !errors.Is(err, kafka.ErrTLS) {
			return nil, err
		}
	}
}

// explainRoute replaces an error of reach.Finder, whose remedies are for the operator.
func (c *Cluster) explainRoute(k *apiv1.Kafka, listener adminlistener.Listener, err error) error {
	switch blocked, isBlocked := errors.AsType[*reach.BlockedError](err); {
	case !isBlocked, blocked.Reason == reach.ReasonAwaitKafka && listener.IsDerived:
		secret := k.Name + "-cluster-ca-cert"
		return fmt.Errorf("the CA is missing from the Kafka's status, and could not be read from the Secret %s. If that Secret exists, %w",
			secret, c.missingPermission(access{"get", "", "secrets", k.Namespace, secret}, err))
	case blocked.Reason == reach.ReasonAwaitKafka:
		return errors.New("the Kafka's status has no address of the listener yet: wait until the cluster has started, or read the conditions of the Kafka")
	case blocked.Reason == reach.ReasonCredentialsInvalid:
		return errors.New("a Secret must not make this computer use its AWS identity, call an OAuth endpoint, or send a password unencrypted: " +
			"pass such credentials with --command-config")
	}
	return fmt.Errorf("the credentials do not suit the listener (%s): choose another with --listener, or %s", adminlistener.Of(k).DescribeRequirements(), credentialsAdvice)
}

// checkIdentity makes the first request, and checks that the brokers belong to the Kafka.
func (c *Cluster) checkIdentity(ctx context.Context, client *kafka.Client, k *apiv1.Kafka) error {
	registration, err := client.DescribeCluster(ctx)
	switch address, _ := errors.AsType[*transport.AddressError](err); {
	case errors.Is(err, tunnel.ErrForbidden):
		return fmt.Errorf("%w\nUnless a policy forbids port-forwards, %w", kafka.Explain(err),
			c.missingPermission(access{"get, create", "", "pods/portforward", k.Namespace, ""}, err))
	case address != nil && errors.Is(err, kafka.ErrForeignAddress):
		return fmt.Errorf("the listener advertises %s, which is not the name of one of the Kafka's pods: choose another with --listener, or connect with --bootstrap-server", address.Address)
	case errors.Is(err, observed.ErrTunnelBroken):
		return fmt.Errorf("%w\nThat says nothing about the brokers: check the way from the API server to their Kubernetes nodes", kafka.Explain(err))
	case err == nil && k.Status.ClusterID != "" && registration.ClusterID != k.Status.ClusterID:
		return fmt.Errorf("the brokers have the cluster ID %s, but status.clusterId of the Kafka is %s: check whether the pods have the volumes of another cluster",
			registration.ClusterID, k.Status.ClusterID)
	}
	return kafka.Explain(err)
}
