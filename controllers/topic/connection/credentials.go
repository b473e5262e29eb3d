package connection

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// credentialsInterval is how often the Secrets of a connection are read again to notice changed credentials. An authentication
// failure or a change of the settings causes an earlier read.
const credentialsInterval = time.Minute

// withSecrets reads the Secrets that a cluster refers to, and returns the cluster with their credentials and CA in its security
// settings.
func withSecrets(ctx context.Context, live client.Reader, cluster Cluster) (Cluster, error) {
	if cluster.Login != nil {
		return cluster.withLogin(ctx)
	}
	own := security.Config{}
	if cluster.Credentials != nil {
		var err error
		if cluster, own, err = readCredentials(ctx, live, cluster); err != nil {
			return cluster, err
		}
	}
	known := cluster.Security
	if cluster.CA != nil {
		data, err := secret(ctx, live, cluster, cluster.CA.NamespacedName)
		if err != nil {
			return cluster, err
		}
		ca := data[cluster.CA.Key]
		if len(ca) == 0 {
			return cluster, &BlockedError{Reason: ReasonTopicsCredentialsInvalid, Message: fmt.Sprintf(
				"the key %[2]s of the Secret %[1]s is missing or empty: set it to the CA certificates of the brokers of %[3]s, in PEM format",
				cluster.CA.NamespacedName, cluster.CA.Key, cluster.ID())}
		}
		tls := security.TLS{}
		if known.TLS != nil {
			tls = *known.TLS
		}
		tls.CA = ca
		known.TLS = &tls
	}
	if known.TLS != nil {
		own = own.WithTLS(*known.TLS)
	}
	if own.SASL == nil {
		own.SASL = known.SASL
	}
	cluster.Security = own
	return cluster, nil
}

// readCredentials reads the credentials Secret. It returns the credentials, and the cluster with the address of a listener that
// accepts them.
func readCredentials(ctx context.Context, live client.Reader, cluster Cluster) (Cluster, security.Config, error) {
	data, err := secret(ctx, live, cluster, *cluster.Credentials)
	if err != nil {
		return cluster, security.Config{}, err
	}
	own, err := security.Parse(data)
	if err != nil {
		return cluster, own, &BlockedError{Reason: ReasonTopicsCredentialsInvalid, Message: fmt.Sprintf(
			"the Secret %s does not hold credentials for the Kafka cluster %s: %v", cluster.Credentials, cluster.ID(), err)}
	}
	cluster, blocker := cluster.atListenerFor(own)
	// Refused credentials are reported before a listener problem, because another listener would not help.
	if why := whyCredentialsAreRefused(cluster, own); why != "" {
		return cluster, own, &BlockedError{Reason: ReasonTopicsCredentialsInvalid, Message: fmt.Sprintf(
			"the credentials in the Secret %s are not used for the Kafka cluster %s: %s", cluster.Credentials, cluster.ID(), why)}
	}
	if blocker != nil {
		return cluster, own, blocker
	}
	return cluster, own, nil
}

// whyCredentialsAreRefused returns why the credentials of a Kafka resource must not be used and how to fix that, or "" if they
// are allowed. A user who can write the Secret must not be able to borrow the operator's identity or make the operator send
// requests to an arbitrary address. Passwords must not be sent unencrypted.
func whyCredentialsAreRefused(cluster Cluster, own security.Config) string {
	if cluster.Kafka == nil || own.SASL == nil {
		return "" // an administrator configured the cluster, or only a certificate is used
	}
	switch login := own.SASL; {
	case login.UsesProcessIdentity():
		return fmt.Sprintf("%s has no keys, and the operator's own IAM role or keys are used only for clusters in the chart's value externalClusters: "+
			"add the access key as %s and the secret key as %s", login.Mechanism, security.KeyUsername, security.KeyPassword)
	case login.Mechanism == security.MechanismOAuthBearer:
		return fmt.Sprintf("with %s the operator would send requests to the URL in the Secret, which it does only for clusters in the chart's value externalClusters: "+
			"use another mechanism, or have an administrator add the cluster there", login.Mechanism)
	case login.Mechanism == security.MechanismPlain && !cluster.ListenerNamed && own.TLS == nil && cluster.Security.TLS == nil:
		return fmt.Sprintf("%s would send the password unencrypted: use a listener with tls: true, or name this one in the annotation %s",
			login.Mechanism, apiv1.AnnotationTopicsListener)
	}
	return ""
}

// withLogin calls Login and stores the result in Security. It clears Login, because changed settings are detected with
// reflect.DeepEqual, for which two non-nil functions are never equal.
func (c Cluster) withLogin(ctx context.Context) (Cluster, error) {
	own, err := c.Login(ctx)
	if err != nil {
		return c, &BlockedError{Reason: ReasonTopicsCredentialsInvalid, Message: fmt.Sprintf(
			"the settings for connecting to the Kafka cluster %s cannot be read: %v", c.ID(), err)}
	}
	c.Security, c.Login = own, nil
	return c, nil
}

// secret reads a Secret directly from the API server, because Secrets are neither watched nor cached.
func secret(ctx context.Context, live client.Reader, cluster Cluster, name types.NamespacedName) (map[string][]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, RequestTimeout)
	defer cancel()
	secret := &corev1.Secret{}
	err := live.Get(ctx, name, secret)
	switch {
	case err == nil:
		return secret.Data, nil
	case apierrors.IsNotFound(err):
		return nil, &BlockedError{Reason: ReasonTopicsCredentialsMissing, Message: fmt.Sprintf(
			"the Secret %s with the credentials for the Kafka cluster %s does not exist: create it", name, cluster.ID())}
	case apierrors.IsForbidden(err):
		return nil, &BlockedError{Reason: ReasonTopicsCredentialsForbidden, Message: forbiddenMessage(cluster, name)}
	}
	return nil, fmt.Errorf("reading the Secret %s of the Kafka cluster %s: %w", name, cluster.ID(), err)
}

// forbiddenMessage returns a message that explains how to grant the operator access to a Secret.
func forbiddenMessage(cluster Cluster, name types.NamespacedName) string {
	if cluster.Kafka == nil {
		return fmt.Sprintf("the operator has no permission to get the Secret %s of the Kafka cluster %s: give the cluster in the chart's value externalClusters, "+
			"which brings that right along, or bind it to the operator's service account", name, cluster.ID())
	}
	return fmt.Sprintf("the operator has no permission to get the Secret %s: add {namespace: %s, name: %s} to the chart's value topics.credentials.secrets, "+
		"or set topics.credentials.anySecret to true", name, name.Namespace, name.Name)
}
