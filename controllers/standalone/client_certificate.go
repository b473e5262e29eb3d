package standalone

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// The topic operator Deployments of Strimzi 0.51 and earlier mount the client certificate and its private key as these files.
const (
	clientCertDir  = "/etc/eto-certs"
	clientCertFile = "entity-operator.crt"
	clientKeyFile  = "entity-operator.key"
)

// readClientCertificate reads the client certificate and its private key from a Secret, a keystore or mounted files, and stores
// them in data, the map that security.Parse takes. It stores nothing if the connection uses no client certificate.
func (l *credentialReader) readClientCertificate(ctx context.Context, data map[string][]byte) error {
	switch {
	case l.KeySecret.Name != "":
		return l.readClientCertificateSecret(ctx, data)
	case l.KeyStore.Path != "":
		return l.readKeyStore(data)
	case l.WithoutCertificate:
		return nil
	}
	// Otherwise, use the mounted files. They are optional unless the settings require a client certificate.
	certificate, err := os.ReadFile(l.pathUnderRoot(clientCertDir, clientCertFile))
	if errors.Is(err, fs.ErrNotExist) && !l.NeedsCertificate {
		return nil
	}
	key, keyErr := os.ReadFile(l.pathUnderRoot(clientCertDir, clientKeyFile))
	if err := errors.Join(err, keyErr); err != nil {
		return fmt.Errorf("reading the client's certificate and its key: %w", err)
	}
	data[security.KeyTLSCertificate], data[security.KeyTLSKey] = certificate, key
	return nil
}

func (l *credentialReader) readClientCertificateSecret(ctx context.Context, data map[string][]byte) error {
	secret, err := l.readSecret(ctx, l.KeySecret)
	if err != nil {
		return err
	}
	// CertificateKey and KeyKey name the entries of the Secret that hold the certificate and the private key, such as "user.crt"
	// and "user.key".
	for _, name := range []string{l.CertificateKey, l.KeyKey} {
		if len(secret[name]) == 0 {
			return fmt.Errorf("the Secret %s/%s has no key %q: add the client's certificate and its private key under the configured keys",
				l.KeySecret.Namespace, l.KeySecret.Name, name)
		}
	}
	data[security.KeyTLSCertificate], data[security.KeyTLSKey] = secret[l.CertificateKey], secret[l.KeyKey]
	return nil
}

// readKeyStore reads the client's certificate and key from a keystore.
func (l *credentialReader) readKeyStore(data map[string][]byte) error {
	raw, err := l.readStoreFile(l.KeyStore)
	if err != nil {
		return err
	}
	if data[security.KeyTLSCertificate], data[security.KeyTLSKey], err = security.KeyStore(raw, l.KeyStore.Password); err != nil {
		return fmt.Errorf("%s %w", l.KeyStore.Path, err)
	}
	return nil
}
