// Package standalone serves topic-only mode, in which Sluice replaces Strimzi's standalone topic operator. It reads the
// certificates and credentials for Kafka and Cruise Control from the same places as that operator: Secrets, keystores,
// truststores and mounted files.
package standalone

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/operator/options"
)

// secretTimeout is the timeout for reading one Secret.
const secretTimeout = 30 * time.Second

// credentialReader reads the certificates and credentials for the connection to Kafka. It caches nothing.
type credentialReader struct {
	options.TopicOnlyLogin
	secrets client.Reader
	// root is prepended to all file paths. It is empty except in tests.
	root string
}

// Login returns a function that reads the credentials for the connection to Kafka: the TLS and SASL settings, including the
// certificates in the configured files and Secrets. settings says where to find them, and the function reads them again on every
// call. Login returns an error if a configured keystore or truststore is invalid.
func Login(settings options.TopicOnlyLogin, secrets client.Reader) (func(context.Context) (security.Config, error), error) {
	l := &credentialReader{TopicOnlyLogin: settings, secrets: secrets}
	return l.readSecurityConfig, l.checkStores()
}

// readSecurityConfig reads the configured files and Secrets, and returns the TLS and SASL settings for the connection to Kafka.
func (l *credentialReader) readSecurityConfig(ctx context.Context) (security.Config, error) {
	// l.Data holds the security protocol and the SASL settings. Bytes returns them as a map[string][]byte, like the data of a
	// Secret. The certificates are then added to that map.
	data := l.Data.Bytes()
	if l.TLS {
		if err := errors.Join(l.readTrustedCAs(ctx, data), l.readClientCertificate(ctx, data)); err != nil {
			return security.Config{}, err
		}
	}
	return security.Parse(data)
}

// checkStores checks the keystore and the truststore that environment variables name. Other files and Secrets are not checked,
// because they may be created later.
func (l *credentialReader) checkStores() error {
	if !l.TLS {
		return nil
	}
	data := map[string][]byte{}
	var errs []error
	if l.TrustSecret.Name == "" && l.TrustStore.Path != "" {
		errs = append(errs, l.readTrustStore(data))
	}
	if l.KeySecret.Name == "" && l.KeyStore.Path != "" {
		errs = append(errs, l.readKeyStore(data))
	}
	return errors.Join(errs...)
}

func (l *credentialReader) readSecret(ctx context.Context, ref options.Secret) (map[string][]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, secretTimeout)
	defer cancel()
	secret := &corev1.Secret{}
	if err := l.secrets.Get(ctx, client.ObjectKey{Namespace: ref.Namespace, Name: ref.Name}, secret); err != nil {
		return nil, fmt.Errorf("reading the Secret %s/%s for the connection to Kafka (the service account needs the permission to get it): %w",
			ref.Namespace, ref.Name, err)
	}
	return secret.Data, nil
}

func (l *credentialReader) pathUnderRoot(elements ...string) string {
	return filepath.Join(append([]string{l.root}, elements...)...)
}

// readStoreFile returns the contents of a keystore or truststore file, without parsing them.
func (l *credentialReader) readStoreFile(store options.Store) ([]byte, error) {
	raw, err := os.ReadFile(l.pathUnderRoot(store.Path))
	if err != nil {
		return nil, fmt.Errorf("reading the keystore or truststore file: %w", err)
	}
	return raw, nil
}
