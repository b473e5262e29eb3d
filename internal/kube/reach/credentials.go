package reach

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/adminlistener"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// readCredentials returns the credentials in the cluster's Secret, or nil if it names no Secret.
func (s Settings) readCredentials(ctx context.Context, live client.Reader) (*security.Config, error) {
	if s.Credentials == nil {
		return nil, nil
	}
	data, err := s.ReadSecret(ctx, live, *s.Credentials)
	if err != nil {
		return nil, err
	}
	credentials, err := security.Parse(data)
	if err != nil {
		return nil, &BlockedError{Reason: ReasonCredentialsInvalid, Message: fmt.Sprintf(
			"the Secret %s does not hold credentials for the Kafka cluster %s: %v", s.Credentials, s.Name, err)}
	}
	return &credentials, nil
}

func loginOf(credentials *security.Config) *adminlistener.Login {
	if credentials == nil {
		return nil
	}
	login := &adminlistener.Login{TLS: credentials.TLS != nil, Certificate: credentials.TLS != nil && len(credentials.TLS.Certificate) > 0}
	if credentials.SASL != nil {
		login.Mechanism = credentials.SASL.Mechanism
	}
	return login
}

// checkCredentials returns an error if the credentials of a Kafka resource must not be used on a route. The Secret is written
// by a user, not by an administrator, so it must not make the operator:
//   - authenticate with the operator's own AWS identity
//   - send requests to an arbitrary OAuth endpoint
//   - send a password unencrypted, unless the Kafka names the listener explicitly
func (s Settings) checkCredentials(credentials security.Config, route Route) error {
	if s.Kafka == nil || s.HasOwnCredentials || credentials.SASL == nil {
		return nil // whoever runs Sluice has chosen the credentials, or only a certificate is used
	}
	var why string
	switch sasl := credentials.SASL; {
	case sasl.UsesProcessIdentity():
		why = fmt.Sprintf("the Secret selects %s but has no AWS access keys, "+
			"and the operator's own IAM role or keys are used only for clusters in the chart's value externalClusters: "+
			"add the access key as %s and the secret key as %s", sasl.Mechanism, security.KeyUsername, security.KeyPassword)
	case sasl.Mechanism == security.MechanismOAuthBearer:
		why = fmt.Sprintf("with %s the operator would send requests to the URL in the Secret, which it does only for clusters in the chart's value externalClusters: "+
			"use another mechanism, or have an administrator add the cluster there", sasl.Mechanism)
	case sasl.Mechanism == security.MechanismPlain && !s.ListenerNamed && credentials.TLS == nil && route.Security.TLS == nil:
		why = fmt.Sprintf("%s would send the password unencrypted: use a listener with tls: true, or name this one in the annotation %s",
			sasl.Mechanism, apiv1.AnnotationTopicsListener)
	default:
		return nil
	}
	return &BlockedError{Reason: ReasonCredentialsInvalid, Message: fmt.Sprintf(
		"the credentials in the Secret %s are not used for the Kafka cluster %s: %s", s.Credentials, s.Name, why)}
}

// ReadSecret reads a Secret of the cluster directly from the API server, because Secrets are neither watched nor cached.
func (s Settings) ReadSecret(ctx context.Context, live client.Reader, name types.NamespacedName) (map[string][]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	secret := &corev1.Secret{}
	switch err := live.Get(ctx, name, secret); {
	case err == nil:
		return secret.Data, nil
	case apierrors.IsNotFound(err):
		return nil, &BlockedError{Reason: ReasonCredentialsMissing, Message: fmt.Sprintf(
			"the Secret %s with the credentials for the Kafka cluster %s does not exist: create it", name, s.Name)}
	case apierrors.IsForbidden(err):
		return nil, &BlockedError{Reason: ReasonCredentialsForbidden, Message: s.explainForbiddenSecret(name)}
	default:
		return nil, fmt.Errorf("reading the Secret %s of the Kafka cluster %s: %w", name, s.Name, err)
	}
}

// explainForbiddenSecret returns a message that explains how to grant the operator access to a Secret.
func (s Settings) explainForbiddenSecret(name types.NamespacedName) string {
	if s.Kafka == nil {
		return fmt.Sprintf("the operator has no permission to get the Secret %s of the Kafka cluster %s: "+
			"list the cluster in the chart's value externalClusters, so that the chart grants the permission, "+
			"or grant it to the operator's service account with a Role and a RoleBinding", name, s.Name)
	}
	return fmt.Sprintf("the operator has no permission to get the Secret %s: add {namespace: %s, name: %s} to the chart's value topics.credentials.secrets, "+
		"or set topics.credentials.anySecret to true", name, name.Namespace, name.Name)
}
