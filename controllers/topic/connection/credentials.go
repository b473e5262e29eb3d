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

// secretPollInterval is how often the Secrets of a connection are read again to notice changed credentials. An authentication
// failure or a change of the settings causes an earlier read.
const secretPollInterval = time.Minute

// withSecrets reads the Secrets that a cluster refers to, and returns the cluster with their credentials and CA in its security
// settings.
func withSecrets(ctx context.Context, apiReader client.Reader, cluster Cluster) (Cluster, error) {
	// Login is an optional function that loads the TLS and SASL settings. If it is set, it replaces the Secrets.
	if cluster.Login != nil {
		return cluster.withLoadedSecurity(ctx)
	}
	credentials := security.Config{}
	if cluster.Credentials != nil {
		var err error
		if cluster, credentials, err = readCredentials(ctx, apiReader, cluster); err != nil {
			return cluster, err
		}
	}
	configured := cluster.Security
	if cluster.CA != nil {
		data, err := readSecretData(ctx, apiReader, cluster, cluster.CA.NamespacedName)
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
		if configured.TLS != nil {
			tls = *configured.TLS
		}
		tls.CA = ca
		configured.TLS = &tls
	}
	if configured.TLS != nil {
		credentials = credentials.WithTLS(*configured.TLS)
	}
	if credentials.SASL == nil {
		credentials.SASL = configured.SASL
	}
	cluster.Security = credentials
	return cluster, nil
}

// readCredentials reads the credentials Secret. It returns the credentials, and the cluster with the address of a listener that
// accepts them.
func readCredentials(ctx context.Context, apiReader client.Reader, cluster Cluster) (Cluster, security.Config, error) {
	data, err := readSecretData(ctx, apiReader, cluster, *cluster.Credentials)
	if err != nil {
		return cluster, security.Config{}, err
	}
	credentials, err := security.Parse(data)
	if err != nil {
		return cluster, credentials, &BlockedError{Reason: ReasonTopicsCredentialsInvalid, Message: fmt.Sprintf(
			"the Secret %s does not hold credentials for the Kafka cluster %s: %v", cluster.Credentials, cluster.ID(), err)}
	}
	cluster, blocker := cluster.withListenerForCredentials(credentials)
	// Refused credentials are reported before a listener problem, because another listener would not help.
	if refusal := explainRefusedCredentials(cluster, credentials); refusal != "" {
		return cluster, credentials, &BlockedError{Reason: ReasonTopicsCredentialsInvalid, Message: fmt.Sprintf(
			"the credentials in the Secret %s are not used for the Kafka cluster %s: %s", cluster.Credentials, cluster.ID(), refusal)}
	}
	if blocker != nil {
		return cluster, credentials, blocker
	}
	return cluster, credentials, nil
}

// explainRefusedCredentials returns why the credentials of a Kafka resource must not be used and how to fix that, or "" if they
// are allowed. The Secret is written by a user, not by an administrator, so it must not make the operator:
//   - authenticate with the operator's own AWS identity
//   - send requests to an arbitrary OAuth endpoint
//   - send a password unencrypted, unless the Kafka names the listener explicitly
func explainRefusedCredentials(cluster Cluster, credentials security.Config) string {
	if cluster.Kafka == nil || credentials.SASL == nil {
		return "" // an administrator configured the cluster, or only a certificate is used
	}
	switch sasl := credentials.SASL; {
	case sasl.UsesProcessIdentity():
		return fmt.Sprintf("the Secret selects %s but has no AWS access keys, "+
			"and the operator's own IAM role or keys are used only for clusters in the chart's value externalClusters: "+
			"add the access key as %s and the secret key as %s", sasl.Mechanism, security.KeyUsername, security.KeyPassword)
	case sasl.Mechanism == security.MechanismOAuthBearer:
		return fmt.Sprintf("with %s the operator would send requests to the URL in the Secret, which it does only for clusters in the chart's value externalClusters: "+
			"use another mechanism, or have an administrator add the cluster there", sasl.Mechanism)
	case sasl.Mechanism == security.MechanismPlain && !cluster.ListenerNamed && credentials.TLS == nil && cluster.Security.TLS == nil:
		return fmt.Sprintf("%s would send the password unencrypted: use a listener with tls: true, or name this one in the annotation %s",
			sasl.Mechanism, apiv1.AnnotationTopicsListener)
	}
	return ""
}

// withLoadedSecurity calls Cluster.Login, a function that loads the TLS and SASL settings, and stores the result in Security.
// It then clears Login, because changed settings are detected with reflect.DeepEqual, for which two non-nil functions are never
// equal.
func (c Cluster) withLoadedSecurity(ctx context.Context) (Cluster, error) {
	credentials, err := c.Login(ctx)
	if err != nil {
		return c, &BlockedError{Reason: ReasonTopicsCredentialsInvalid, Message: fmt.Sprintf(
			"the settings for connecting to the Kafka cluster %s cannot be read: %v", c.ID(), err)}
	}
	c.Security, c.Login = credentials, nil
	return c, nil
}

// readSecretData reads a Secret directly from the API server, because Secrets are neither watched nor cached.
func readSecretData(
	ctx context.Context, apiReader client.Reader, cluster Cluster, name types.NamespacedName,
) (map[string][]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, RequestTimeout)
	defer cancel()
	secret := &corev1.Secret{}
	err := apiReader.Get(ctx, name, secret)
	switch {
	case err == nil:
		return secret.Data, nil
	case apierrors.IsNotFound(err):
		return nil, &BlockedError{Reason: ReasonTopicsCredentialsMissing, Message: fmt.Sprintf(
			"the Secret %s with the credentials for the Kafka cluster %s does not exist: create it", name, cluster.ID())}
	case apierrors.IsForbidden(err):
		return nil, &BlockedError{Reason: ReasonTopicsCredentialsForbidden, Message: explainForbiddenSecret(cluster, name)}
	}
	return nil, fmt.Errorf("reading the Secret %s of the Kafka cluster %s: %w", name, cluster.ID(), err)
}

// explainForbiddenSecret returns a message that explains how to grant the operator access to a Secret.
func explainForbiddenSecret(cluster Cluster, name types.NamespacedName) string {
	if cluster.Kafka == nil {
		return fmt.Sprintf("the operator has no permission to get the Secret %s of the Kafka cluster %s: "+
			"list the cluster in the chart's value externalClusters, so that the chart grants the permission, "+
			"or grant it to the operator's service account with a Role and a RoleBinding", name, cluster.ID())
	}
	return fmt.Sprintf("the operator has no permission to get the Secret %s: add {namespace: %s, name: %s} to the chart's value topics.credentials.secrets, "+
		"or set topics.credentials.anySecret to true", name, name.Namespace, name.Name)
}
