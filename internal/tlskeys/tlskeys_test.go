package tlskeys_test

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/tlskeys"
)

// pkcs1 is an RSA key with any values.
type pkcs1 struct {
	Version      int
	N            *big.Int
	E            int
	D, P, Q      *big.Int
	DP, DQ, QInv *big.Int `asn1:"optional"`
	MoreOfPrimes []prime  `asn1:"optional,omitempty"`
}

type prime struct{ Prime, Exponent, Coefficient *big.Int }

func pemOf(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

func must[T any](t testing.TB, value T, err error) T {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	return value
}

func certificate(t testing.TB, key crypto.Signer) []byte {
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "x"}, NotAfter: time.Now().AddDate(1, 0, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	return pemOf("CERTIFICATE", must(t, der, err))
}

// cert-manager writes its keys with Go, so keys that Go generates are representative.
func TestKeysGeneratedByGoAreAccepted(t *testing.T) {
	t.Parallel()
	large, err := rsa.GenerateKey(rand.Reader, 4096)
	must(t, large, err)
	small, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, small, err)
	curve, err := ecdsa.GenerateKey(elliptic.P521(), rand.Reader)
	must(t, curve, err)
	_, edwards, err := ed25519.GenerateKey(rand.Reader)
	must(t, edwards, err)
	for name, key := range map[string]crypto.Signer{"RSA 4096": large, "RSA 2048": small, "ECDSA": curve, "Ed25519": edwards} {
		t.Run(name, func(t *testing.T) {
			der, err := x509.MarshalPKCS8PrivateKey(key)
			files := [][]byte{pemOf("PRIVATE KEY", must(t, der, err))}
			switch key := key.(type) {
			case *rsa.PrivateKey:
				files = append(files, pemOf("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(key)))
			case *ecdsa.PrivateKey:
				der, err := x509.MarshalECPrivateKey(key)
				files = append(files, append(pemOf("EC PARAMETERS", []byte{6, 0}), pemOf("EC PRIVATE KEY", must(t, der, err))...))
			}
			own := certificate(t, key)
			for _, file := range files {
				combined := append(bytes.Clone(file), own...)
				if _, err := tlskeys.Read(combined, combined); err != nil {
					t.Errorf("%v\n%s", err, file)
				}
			}
		})
	}
}

// OpenSSL writes Strimzi's keys, and those of Java when it converts them.
func TestKeysGeneratedByOpenSSLAndJavaAreAccepted(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	key, own, store := filepath.Join(dir, "key"), filepath.Join(dir, "certificate"), filepath.Join(dir, "store")
	tests := map[string][][]string{
		"openssl": {{"openssl", "req", "-x509", "-newkey", "rsa:4096", "-nodes", "-subj", "/CN=x", "-keyout", key, "-out", own}},
		"keytool": {
			{"keytool", "-genkeypair", "-keyalg", "RSA", "-keysize", "4096", "-dname", "CN=x", "-alias", "x", "-keystore", store, "-storetype", "PKCS12", "-storepass", "changeit"},
			{"openssl", "pkcs12", "-in", store, "-passin", "pass:changeit", "-nodes", "-out", key},
			{"cp", key, own},
		},
	}
	for name, commands := range tests {
		t.Run(name, func(t *testing.T) {
			for _, c := range commands {
				if _, err := exec.LookPath(c[0]); err != nil && os.Getenv("CI") != "true" {
					t.Skip(err)
				}
				if out, err := exec.Command(c[0], c[1:]...).CombinedOutput(); err != nil {
					t.Fatalf("%v: %s", err, out)
				}
			}
			keyFile, err := os.ReadFile(key)
			must(t, keyFile, err)
			ownFile, err := os.ReadFile(own)
			if _, err := tlskeys.Read(must(t, ownFile, err), keyFile); err != nil {
				t.Errorf("%v\n%s", err, keyFile)
			}
		})
	}
}

// odd returns an odd number with the given number of bits.
func odd(bits int) *big.Int {
	n := new(big.Int).Lsh(big.NewInt(1), uint(bits))
	return n.Sub(n, big.NewInt(1))
}

// hostile returns malicious keys that fit into a Secret, and says for each whether it is rejected before Go parses it.
func hostile() map[string]struct {
	key     pkcs1
	refused bool
} {
	half, whole := odd(2048), odd(4096)
	type tests = map[string]struct {
		key     pkcs1
		refused bool
	}
	return tests{
		"no CRT values":      {pkcs1{N: odd(8000), E: 65537, D: odd(7999), P: odd(4000), Q: odd(3999)}, true},
		"one prime is large": {pkcs1{N: whole, E: 65537, D: whole, P: odd(4096), Q: odd(8), DP: half, DQ: half, QInv: half}, true},
		"one CRT value":      {pkcs1{N: whole, E: 65537, D: whole, P: half, Q: half, DP: half}, true},
		"CRT values of zero": {pkcs1{N: whole, E: 65537, D: whole, P: half, Q: half, DP: new(big.Int), DQ: new(big.Int), QInv: new(big.Int)}, true},
		"three primes": {pkcs1{Version: 1, N: odd(2048), E: 65537, D: odd(2048), P: odd(700), Q: odd(700), DP: odd(700), DQ: odd(700), QInv: odd(700),
			MoreOfPrimes: []prime{{odd(700), odd(700), odd(700)}}}, true},
		"a large modulus":      {pkcs1{N: odd(4098), E: 65537, D: odd(4096), P: half, Q: half, DP: half, DQ: half, QInv: half}, true},
		"wrong CRT values":     {pkcs1{N: new(big.Int).Mul(half, half), E: 65537, D: odd(4095), P: half, Q: half, DP: odd(2047), DQ: odd(2047), QInv: odd(2047)}, false},
		"the modulus is wrong": {pkcs1{N: whole, E: 65537, D: odd(4095), P: half, Q: half, DP: half, DQ: half, QInv: half}, false},
	}
}

func TestMaliciousRSAKeysAreRejectedQuickly(t *testing.T) {
	t.Parallel()
	curve, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	own := certificate(t, must(t, curve, err))
	for name, tc := range hostile() {
		t.Run(name, func(t *testing.T) {
			der, err := asn1.Marshal(tc.key)
			must(t, der, err)
			wrapped, err := asn1.Marshal(struct {
				Version   int
				Algorithm pkix.AlgorithmIdentifier
				Key       []byte
			}{0, pkix.AlgorithmIdentifier{Algorithm: asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 1, 1}, Parameters: asn1.NullRawValue}, der})
			must(t, wrapped, err)
			// Go ignores the key type in the PEM header.
			for _, file := range [][]byte{pemOf("RSA PRIVATE KEY", der), pemOf("EC PRIVATE KEY", der), pemOf("PRIVATE KEY", wrapped)} {
				_, err := tlskeys.Read(own, append(bytes.Clone(own), file...))
				if err == nil || errors.As(err, new(tlskeys.RefusedError)) != tc.refused {
					t.Errorf("%v; refused at once: want %v", err, tc.refused)
				}
			}
		})
	}
}

func TestOversizedKeysAndFilesAreRejected(t *testing.T) {
	t.Parallel()
	for name, file := range map[string][]byte{
		"a large key":  pemOf("PRIVATE KEY", make([]byte, 4<<10)),
		"a large file": make([]byte, 33<<10),
	} {
		if _, err := tlskeys.Read(nil, file); !errors.As(err, new(tlskeys.RefusedError)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The measures the slowest keys that Read accepts or passes to Go's parser.
func BenchmarkRead(b *testing.B) {
	valid, err := rsa.GenerateKey(rand.Reader, 4096)
	own := certificate(b, must(b, valid, err))
	keys := map[string][]byte{"valid": x509.MarshalPKCS1PrivateKey(valid)}
	for name, tc := range hostile() {
		der, err := asn1.Marshal(tc.key)
		keys[name] = must(b, der, err)
	}
	for name, der := range keys {
		file := pemOf("RSA PRIVATE KEY", der)
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				_, _ = tlskeys.Read(own, file)
			}
		})
	}
}
