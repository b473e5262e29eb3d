package standalone

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// The topic operator Deployments of Strimzi 0.51 and earlier mount the brokers' CA certificates in brokerCADir, as files whose
// names end in caSuffix (topic-operator/scripts/tls_prepare_certificates.sh).
const (
	brokerCADir = "/etc/cluster-ca-certs"
	caSuffix    = ".crt"
)

// readTrustedCAs reads the brokers' CA certificates from a Secret, a truststore or mounted files, and stores them in data, the
// map that security.Parse takes. If it stores none, the system's CAs are used.
func (l *credentialReader) readTrustedCAs(ctx context.Context, data map[string][]byte) error {
	switch {
	case l.TrustSecret.Name != "":
		secret, err := l.readSecret(ctx, l.TrustSecret)
		if err != nil {
			return err
		}
		data[security.KeyBrokerCA] = concatCAs(secret)
		if len(data[security.KeyBrokerCA]) == 0 {
			return fmt.Errorf("the Secret %s/%s has no CA: put each under a key that ends in %s", l.TrustSecret.Namespace, l.TrustSecret.Name, caSuffix)
		}
		return nil
	case l.TrustStore.Path != "":
		return l.readTrustStore(data)
	case l.SystemCA:
		return nil
	}
	return l.readMountedCAs(data)
}

func (l *credentialReader) readMountedCAs(data map[string][]byte) error {
	mounted := map[string][]byte{}
	// The files of a mounted Secret are symbolic links into a directory that the kubelet replaces as a whole.
	entries, err := os.ReadDir(l.pathUnderRoot(brokerCADir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("looking for the CAs of the brokers: %w", err)
	}
	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), caSuffix) {
			continue
		}
		if mounted[e.Name()], err = os.ReadFile(l.pathUnderRoot(brokerCADir, e.Name())); err != nil {
			return fmt.Errorf("reading a CA of the brokers: %w", err)
		}
	}
	if len(mounted) == 0 {
		return nil
	}
	if data[security.KeyBrokerCA] = concatCAs(mounted); len(data[security.KeyBrokerCA]) == 0 {
		return fmt.Errorf("the files %s/*%s are empty: they must have the CAs of the brokers", brokerCADir, caSuffix)
	}
	return nil
}

// concatCAs concatenates the entries of data whose names end in caSuffix, sorted by name. It skips empty entries, which may be
// filled in later. If all entries are empty, callers must fail rather than fall back to the system's CAs.
func concatCAs(data map[string][]byte) []byte {
	var names []string
	for name, ca := range data {
		if strings.HasSuffix(name, caSuffix) && len(bytes.TrimSpace(ca)) > 0 {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	var all []byte
	for _, name := range names {
		all = append(append(all, bytes.TrimSpace(data[name])...), '\n')
	}
	return all
}

// readTrustStore reads the CAs of the brokers from a truststore.
func (l *credentialReader) readTrustStore(data map[string][]byte) error {
	raw, err := l.readStoreFile(l.TrustStore)
	if err != nil {
		return err
	}
	if data[security.KeyBrokerCA], err = security.TrustStore(raw, l.TrustStore.Password); err != nil {
		return fmt.Errorf("%s %w", l.TrustStore.Path, err)
	}
	return nil
}
