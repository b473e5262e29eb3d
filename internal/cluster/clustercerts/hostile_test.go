package clustercerts_test

import (
	"bytes"
	cryptorand "crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"math/big"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// Whatever users write into the Secrets, a decision takes little time, and the objects stay small.
func TestMaliciousSecretContentsCauseNeitherSlowReconciliationNorHugeSecrets(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 15)
	w.pass(10 * time.Minute)
	ca := w.secrets["shop-cluster-ca"].Data[corev1.TLSCertKey]
	tests := map[string][]byte{
		"a megabyte of one certificate": bytes.Repeat(ca, 1<<20/len(ca)),
		"two hundred certificates":      bytes.Repeat(ca, 200),
		"beginnings":                    bytes.Repeat([]byte("-----BEGIN CERTIFICATE-----\n"), 1<<20/28),
		"zeros":                         make([]byte, 1<<20),
		"an empty certificate":          []byte("-----BEGIN CERTIFICATE-----\n-----END CERTIFICATE-----\n"),
		"an endless key":                append(endlessKey(t), ca...),
	}
	for name, data := range tests {
		t.Run(name, func(t *testing.T) {
			in := w.copiedInput()
			for secret, s := range in.Secrets {
				s = s.DeepCopy()
				for key := range s.Data {
					s.Data[key] = data
				}
				in.Secrets[secret] = s
			}
			in.TrustedCAsConfigMap = in.TrustedCAsConfigMap.DeepCopy()
			in.TrustedCAsConfigMap.Data[brokerconfig.ClusterCAFile] = string(data)
			began, size := time.Now(), 0
			for _, o := range clustercerts.Decide(in).Objects {
				if s, ok := o.(*corev1.Secret); ok {
					for _, value := range s.Data {
						size += len(value)
					}
				}
			}
			// A decision takes milliseconds, but would take hours if Go parsed endlessKey.
			if took := time.Since(began); took > time.Minute || size > 100<<10 {
				t.Errorf("took %v and made %d bytes", took, size)
			}
		})
	}
}

// endlessKey is an RSA key for which Go would compute for hours.
func endlessKey(t *testing.T) []byte {
	odd := func(bits uint) *big.Int {
		n := new(big.Int).Lsh(big.NewInt(1), bits)
		return n.Sub(n, big.NewInt(1))
	}
	der, err := asn1.Marshal(struct {
		Version int
		N       *big.Int
		E       int
		D, P, Q *big.Int
	}{N: odd(60000), E: 65537, D: odd(59999), P: odd(59990), Q: odd(59980)})
	if err != nil {
		t.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: der})
}

func BenchmarkDecide(b *testing.B) {
	w := newWorld(b, 16)
	for i := range int32(97) {
		w.nodes = append(w.nodes, nodepool.Node{ID: i + 3, Pool: "more", Pod: nodepool.PodName("shop", "more", i+3), Broker: true})
	}
	w.pass(10 * time.Minute)
	in := w.input()
	b.ReportAllocs()
	for b.Loop() {
		clustercerts.Decide(in)
	}
}

// The largest key that fits is read once.
func BenchmarkLargestKey(b *testing.B) {
	key, err := rsa.GenerateKey(cryptorand.Reader, 4096)
	if err != nil {
		b.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().AddDate(1, 0, 0)}
	data := append(sign(template, template, key.Public(), key), encodeKey(key)...)
	w := newWorld(b, 17)
	w.pass(10 * time.Minute)
	for i := 0; b.Loop(); i++ {
		w.change("shop-mixed-0-tls", func(all map[string][]byte) { all["tls-combined.pem"] = append(data, byte(i), byte(i>>8)) })
		clustercerts.Decide(w.input())
	}
}
