// Package standalone reads how to connect to Kafka from the same places as Strimzi's topic operator: Secrets, stores
// and mounted files.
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

// secretLimit bounds the reading of one Secret.
const secretLimit = 30 * time.Second

// login reads how to connect to Kafka, afresh with each call.
type login struct {
	options.TopicOnlyLogin
	secrets client.Reader
	// root is the directory of the files; "" for that of the machine.
	root string
}

// Login returns a function that reads how to connect, from the files and Secrets in the settings. It reads them again
// with each call. Login fails if a named file is invalid.
func Login(settings options.TopicOnlyLogin, secrets client.Reader) (func(context.Context) (security.Config, error), error) {
	l := &login{TopicOnlyLogin: settings, secrets: secrets}
	return l.security, l.files()
}

// security reads all files and Secrets.
func (l *login) security(ctx context.Context) (security.Config, error) {
	data := l.Data.Bytes()
	if l.TLS {
		if err := errors.Join(l.trust(ctx, data), l.identify(ctx, data)); err != nil {
			return security.Config{}, err
		}
	}
	return security.Parse(data)
}

// files checks the files that variables name. Other files, and Secrets, may be created later.
func (l *login) files() error {
	if !l.TLS {
		return nil
	}
	data := map[string][]byte{}
	var errs []error
	if l.TrustSecret.Name == "" && l.TrustStore.Path != "" {
		errs = append(errs, l.trustStore(data))
	}
	if l.KeySecret.Name == "" && l.KeyStore.Path != "" {
		errs = append(errs, l.keyStore(data))
	}
	return errors.Join(errs...)
}

func (l *login) secret(ctx context.Context, at options.Secret) (map[string][]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, secretLimit)
	defer cancel()
	secret := &corev1.Secret{}
	if err := l.secrets.Get(ctx, client.ObjectKey{Namespace: at.Namespace, Name: at.Name}, secret); err != nil {
		return nil, fmt.Errorf("reading the Secret %s/%s for the connection to Kafka (the service account needs the permission to get it): %w",
			at.Namespace, at.Name, err)
	}
	return secret.Data, nil
}

func (l *login) path(elements ...string) string {
	return filepath.Join(append([]string{l.root}, elements...)...)
}

func (l *login) readStore(store options.Store) ([]byte, error) {
	raw, err := os.ReadFile(l.path(store.Path))
	if err != nil {
		return nil, fmt.Errorf("reading a store of certificates: %w", err)
	}
	return raw, nil
}
