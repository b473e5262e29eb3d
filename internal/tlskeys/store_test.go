package tlskeys

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"software.sslmate.com/src/go-pkcs12"
)

func fixture(tb testing.TB, names ...string) (all []byte) {
	tb.Helper()
	for _, name := range names {
		raw, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			tb.Fatal(err)
		}
		all = append(all, raw...)
	}
	return all
}

// entries opens a store and its keys, and names the trusted certificates and each chain.
func entries(t *testing.T, raw []byte, ofStore, ofKeys string) (string, error) {
	t.Helper()
	names := func(certificates [][]byte) (all []string) {
		for _, der := range certificates {
			certificate, err := x509.ParseCertificate(der)
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, certificate.Subject.CommonName)
		}
		return all
	}
	store, err := OpenStore(raw, ofStore)
	if err != nil {
		return "", err
	}
	text := "trusts " + strings.Join(slices.Sorted(slices.Values(names(store.Trusted))), " ")
	for _, entry := range store.Keys {
		certificates, key, err := entry.PEM(ofKeys)
		if err != nil {
			return "", err
		}
		pair, err := Read(certificates, key)
		if err != nil {
			t.Fatal(err)
		}
		text += "; key of " + strings.Join(names(pair.Certificate), " ")
	}
	return text, nil
}

func TestKeyStoresWrittenByOpenSSLAndKeytoolCanBeOpened(t *testing.T) {
	t.Parallel()
	// As in Java, the CA in the chain of a key is not trusted.
	const exported, both = "trusts client; key of client ca", "trusts ca client; key of client ca"
	for _, c := range []struct{ file, ofStore, ofKeys, want string }{
		{"openssl.p12", "letmein", "letmein", exported},
		{"openssl-legacy.p12", "letmein", "letmein", exported},
		{"openssl-sha384.p12", "letmein", "letmein", exported},
		{"openssl-umlaut.p12", "für€", "für€", exported},
		{"openssl-empty.p12", "", "", exported},
		{"openssl-open.p12", "", "", exported},
		{"openssl-open.p12", "any", "any", exported},
		{"both.p12", "letmein", "letmein", both},
		{"both.jks", "letmein", "of-the-key", both},
		{"two-keys.p12", "letmein", "letmein", "trusts ca client other; key of client ca; key of other"},
		{"trust.jks", "letmein", "", "trusts ca"},
		{"trust.jks", "", "", "trusts ca"},
	} {
		if got, err := entries(t, fixture(t, c.file), c.ofStore, c.ofKeys); got != c.want || err != nil {
			t.Errorf("%s with %q: got %q, %v; want %q", c.file, c.ofStore, got, err, c.want)
		}
	}
}

func TestKeyStoresWrittenByGoLibrariesCanBeOpened(t *testing.T) {
	t.Parallel()
	pair, err := Read(fixture(t, "client.pem"), fixture(t, "client.key"))
	if err != nil {
		t.Fatal(err)
	}
	for name, encoder := range map[string]*pkcs12.Encoder{"RC2": pkcs12.LegacyRC2, "DES": pkcs12.LegacyDES, "AES": pkcs12.Modern2023, "PBMAC1": pkcs12.Modern2026} {
		raw, err := encoder.Encode(pair.PrivateKey, pair.Leaf, nil, "letmein")
		if err != nil {
			t.Fatal(err)
		}
		if got, err := entries(t, raw, "letmein", "letmein"); got != "trusts client; key of client" || err != nil {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
		// Only the MAC protects the key's ID, which comes just before the MAC in the file.
		file, _ := parsePKCS12(raw)
		raw[bytes.Index(raw, file.Contents.Value.Bytes)+len(file.Contents.Value.Bytes)-1]++
		if _, err := OpenStore(raw, "letmein"); !errors.Is(err, ErrPassword) {
			t.Errorf("%s, changed: got %v", name, err)
		}
	}
}

func TestEncryptedPEMKeysAreDecrypted(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("testdata/encrypted-*.key")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		raw := fixture(t, filepath.Base(file), "client.pem")
		if got, err := entries(t, raw, "", "of-the-key"); got != "trusts client; key of client" || err != nil {
			t.Errorf("%s: got %q, %v", file, got, err)
		}
		if _, err := entries(t, raw, "", "guess"); !errors.Is(err, ErrPassword) {
			t.Errorf("%s with a wrong password: got %v", file, err)
		}
	}
}

func TestPEMStoreIsParsedEvenWithMissingOrUnusualLineBreaks(t *testing.T) {
	t.Parallel()
	clean := string(fixture(t, "client.pem", "ca.pem", "client.key"))
	for name, text := range map[string]string{
		"one line":            strings.ReplaceAll(clean, "\n", " "),
		"no separators":       strings.ReplaceAll(clean, "\n", ""),
		"indented, with CRLF": strings.ReplaceAll(clean, "\n", " \r\n\t"),
		"comments":            "\ufeffBag Attributes\n  friendlyName: a-b\n" + clean + "the end",
		"UTF-16":              "\xff\xfe" + strings.Join(strings.Split(clean, ""), "\x00") + "\x00",
		"twice":               clean + clean,
	} {
		if got, err := entries(t, []byte(text), "", ""); got != "trusts ca client; key of client ca" || err != nil {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

func TestDamagedAndUnsupportedKeyStoresAreRejected(t *testing.T) {
	t.Parallel()
	encode := func(value any) []byte {
		der, err := asn1.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		return der
	}
	endlessMAC, _ := parsePKCS12(fixture(t, "openssl.p12"))
	endlessMAC.MAC.Iterations = 1 << 30
	endlessKey := pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: encode(encryptedData{
		Algorithm: pkix.AlgorithmIdentifier{
			Algorithm:  asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 1, 3},
			Parameters: asn1.RawValue{FullBytes: encode(legacyKDFParams{Salt: []byte("salt"), Iterations: 1 << 30})},
		},
		Data: make([]byte, 8),
	})})
	const oneEntry = "\xfe\xed\xfe\xed\x00\x00\x00\x02\x00\x00\x00\x01" + "\x00\x00\x00\x01\x00\x01a\x00\x00\x00\x00\x00\x00\x00\x00"
	withKey := func(size int, rest string) []byte {
		key := encode(encryptedData{Algorithm: pkix.AlgorithmIdentifier{Algorithm: asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 42, 2, 17, 1, 1}}, Data: make([]byte, size)})
		return slices.Concat([]byte(oneEntry), []byte{0, 0, 0, byte(len(key))}, key, []byte(rest), make([]byte, 20))
	}
	for name, c := range map[string]struct {
		raw                   []byte
		ofStore, ofKeys, want string
	}{
		"a wrong password of PKCS #12": {fixture(t, "both.p12"), "guess", "letmein", "given password"},
		"no password of PKCS #12":      {fixture(t, "both.p12"), "", "letmein", "given password"},
		"a wrong password of JKS":      {fixture(t, "trust.jks"), "guess", "", "given password"},
		"a wrong password of a key":    {fixture(t, "both.jks"), "letmein", "letmein", "given password"},
		"JCEKS":                        {fixture(t, "trust.jceks"), "letmein", "", "keytool -importkeystore"},
		"scrypt":                       {fixture(t, "client.pem", "scrypt.key"), "", "of-the-key", "not supported (1.3.6.1.4.1.11591.4.11)"},
		"a traditional key":            {fixture(t, "client.pem", "traditional.key"), "", "of-the-key", "openssl pkcs8 -topk8"},
		"an endless MAC":               {encode(endlessMAC), "letmein", "", "too many iterations"},
		"an endless key":               {append(fixture(t, "client.pem"), endlessKey...), "", "any", "too many iterations"},
		"a key of 4 GB":                {[]byte(oneEntry + "\xff\xff\xff\xff"), "", "", "damaged"},
		"an endless chain":             {withKey(40, "\xff\xff\xff\xff"), "", "", "damaged"},
		"a key without a salt":         {withKey(1, "\x00\x00\x00\x00"), "", "", "damaged"},
	} {
		if _, err := entries(t, c.raw, c.ofStore, c.ofKeys); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q in it", name, err, c.want)
		}
	}
}

func TestKeyStoreIsRejectedIfItNeedsTooManyHashIterationsInTotal(t *testing.T) {
	t.Parallel()
	var d keyDeriver
	if err := errors.Join(d.addIterationsWithinLimit(maxIterations), d.addIterationsWithinLimit(maxIterations), d.addIterationsWithinLimit(maxIterations)); err != nil {
		t.Fatal(err)
	}
	if err := d.addIterationsWithinLimit(1); !errors.Is(err, errTooManyIterations) {
		t.Errorf("got %v", err)
	}
}

// FuzzOpenStore uses no password, so that mutated files are not stopped by the integrity check.
func FuzzOpenStore(f *testing.F) {
	for _, name := range []string{"both.jks", "openssl-open.p12", "openssl-empty.p12"} {
		f.Add(fixture(f, name))
	}
	f.Add(fixture(f, "client.pem", "encrypted-aes.key"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		store, err := OpenStore(raw, "")
		if err != nil && len(store.Trusted)+len(store.Keys) > 0 {
			t.Errorf("there are entries in spite of %v", err)
		}
		for _, key := range store.Keys {
			if certificates, _, err := key.PEM("of-the-key"); err == nil && len(certificates) == 0 {
				t.Error("a key has no certificate")
			}
		}
	})
}
