package standalone

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// ownCertificates is where the topic operator Deployments of Strimzi 0.51 and earlier mount the client certificate and its key.
const (
	ownCertificates = "/etc/eto-certs"
	ownCertificate  = "entity-operator.crt"
	ownKey          = "entity-operator.key"
)

// readClientCertificate reads the client certificate and its key into data, if the connection needs them.
func (l *login) readClientCertificate(ctx context.Context, data map[string][]byte) error {
	switch {
	case l.KeySecret.Name != "":
		return l.readClientCertificateSecret(ctx, data)
	case l.KeyStore.Path != "":
		return l.keyStore(data)
	case l.WithoutCertificate:
		return nil
	}
	certificate, err := os.ReadFile(l.path(ownCertificates, ownCertificate))
	if errors.Is(err, fs.ErrNotExist) && !l.NeedsCertificate {
		return nil
	}
	key, keyErr := os.ReadFile(l.path(ownCertificates, ownKey))
	if err := errors.Join(err, keyErr); err != nil {
		return fmt.Errorf("reading the client's certificate and its key: %w", err)
	}
	data[security.KeyTLSCertificate], data[security.KeyTLSKey] = certificate, key
	return nil
}

func (l *login) readClientCertificateSecret(ctx context.Context, data map[string][]byte) error {
	secret, err := l.secret(ctx, l.KeySecret)
	if err != nil {
		return err
	}
	for _, name := range []string{l.CertificateKey, l.KeyKey} {
		if len(secret[name]) == 0 {
			return fmt.Errorf("the Secret %s/%s has no key %q: add the client's certificate and its private key under the configured keys",
				l.KeySecret.Namespace, l.KeySecret.Name, name)
		}
	}
	data[security.KeyTLSCertificate], data[security.KeyTLSKey] = secret[l.CertificateKey], secret[l.KeyKey]
	return nil
}

// keyStore reads the client's certificate and key from a keystore.
func (l *login) keyStore(data map[string][]byte) error {
	raw, err := l.readStore(l.KeyStore)
	if err != nil {
		return err
	}
	if data[security.KeyTLSCertificate], data[security.KeyTLSKey], err = security.KeyStore(raw, l.KeyStore.Password); err != nil {
		return fmt.Errorf("%s %w", l.KeyStore.Path, err)
	}
	return nil
}
