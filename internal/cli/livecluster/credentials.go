package livecluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/adminlistener"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/kube/reach"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Choice is the listener and the credentials that the user has asked for. Each field is optional.
type Choice struct {
	Listener, Secret string
	File             *security.Config
}

const credentialsAdvice = "pass the Secret of a suitable KafkaUser with --secret, or a properties file with --command-config (see docs/guides/credentials.md)"

// keepInternalListeners removes the listeners that cannot be reached through a port-forward, and the ports on which the nodes
// talk to each other.
func keepInternalListeners(k *apiv1.Kafka, wanted string) error {
	var names []string
	k.Spec.Kafka.Listeners = slices.DeleteFunc(k.Spec.Kafka.Listeners, func(l apiv1.KafkaListener) bool {
		return l.Type != apiv1.ListenerInternal || l.Port <= brokerconfig.ReplicationPort
	})
	for _, l := range k.Spec.Kafka.Listeners {
		names = append(names, l.Name)
	}
	switch {
	case len(names) == 0:
		return errors.New("the Kafka has no listener of type internal: add one, or connect to another listener with --bootstrap-server")
	case wanted != "" && !slices.Contains(names, wanted):
		return fmt.Errorf("--listener=%s: the Kafka has no such listener of type internal: use %s, or connect with --bootstrap-server", words.Command(wanted), words.OneOf(names))
	}
	return nil
}

// settings returns the settings that the operator would have if the Kafka's annotations made this choice.
func (c Choice) settings(k *apiv1.Kafka) reach.Settings {
	k, source := k.DeepCopy(), c.Secret
	if c.File != nil && (c.File.SASL != nil || c.File.TLS != nil) {
		source = "--command-config"
	}
	metav1.SetMetaDataAnnotation(&k.ObjectMeta, apiv1.AnnotationTopicsListener, c.Listener)
	metav1.SetMetaDataAnnotation(&k.ObjectMeta, apiv1.AnnotationTopicsCredentials, source)
	s := reach.SettingsOf(k)
	s.HasOwnCredentials = c.File != nil
	return s
}

// withDefaults chooses credentials if the user has passed none. It takes the first of these:
//  1. None, if a listener accepts anonymous clients, and no authorizer can restrict them or the user has named that listener.
//  2. The Secret that the Kafka names for Sluice.
//  3. None, if the authorizer may allow that.
func (c Choice) withDefaults(k *apiv1.Kafka) (Choice, error) {
	_, problem := c.settings(k).Listeners.Choose(nil)
	acceptsAnonymous := problem == nil || problem.Cause == adminlistener.NoAddress
	acls, secret := brokerconfig.AuthorizationOf(k), k.Annotations[apiv1.AnnotationTopicsCredentials]
	switch {
	case c.Secret != "" || c.File != nil:
	case acceptsAnonymous && (acls.Type == "" || slices.Contains(acls.SuperUsers, brokerconfig.Anonymous) || c.Listener != ""):
	case secret != "" && secret != brokerpod.OperatorCertificate(k.Name):
		c.Secret, c.Listener = secret, cmp.Or(c.Listener, k.Annotations[apiv1.AnnotationTopicsListener])
	case !acceptsAnonymous:
		return c, fmt.Errorf("the Kafka needs credentials (listener %s): %s", adminlistener.Of(k).DescribeRequirements(), credentialsAdvice)
	case brokerconfig.DeniesAnonymous(k):
		return c, fmt.Errorf("the Kafka's ACLs restrict anonymous clients (listener %s): %s. If the ACLs allow ANONYMOUS enough, name the listener with --listener",
			adminlistener.Of(k).DescribeRequirements(), credentialsAdvice)
	}
	return c, nil
}

func (c *Cluster) readCredentials(ctx context.Context, namespace string, choice Choice) (*security.Config, error) {
	if choice.Secret == "" {
		return choice.File, nil
	}
	secret := &corev1.Secret{}
	switch err := c.reader.Get(ctx, types.NamespacedName{Namespace: namespace, Name: choice.Secret}, secret); {
	case apierrors.IsNotFound(err):
		return nil, fmt.Errorf("the namespace %s has no Secret %s: %s", namespace, choice.Secret, credentialsAdvice)
	case err != nil:
		return nil, fmt.Errorf("%w\nYou can also %s", c.explainAccess(access{"get", "", "secrets", namespace, choice.Secret}, err), credentialsAdvice)
	}
	credentials, err := security.Parse(secret.Data)
	if err != nil {
		return nil, fmt.Errorf("the Secret %s does not hold credentials for Kafka: %w", choice.Secret, err)
	}
	return &credentials, nil
}

// describeUser names the identity that the credentials present, and their source.
func (c Choice) describeUser(s security.Config, listener adminlistener.Listener) string {
	source := " from --command-config"
	if c.Secret != "" {
		source = " from the Secret " + c.Secret
	}
	if s.SASL != nil {
		return "with " + s.SASL.String() + source
	}
	if s.TLS != nil && listener.Authenticates() {
		if certificates, err := security.Certificates(s.TLS.Certificate); err == nil {
			return fmt.Sprintf("as %q%s", certificates[0].Subject, source)
		}
	}
	return "as the anonymous user"
}
