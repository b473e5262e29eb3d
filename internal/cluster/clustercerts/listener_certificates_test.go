package clustercerts_test

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
)

func TestListenerKeepsItsCertificateIfTheUserProvidedSecretBecomesInvalid(t *testing.T) {
	now, key := time.Now().Truncate(time.Second), newKey()
	leaf := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{"*.example.com"}, NotBefore: now, NotAfter: now.AddDate(0, 0, 90)}
	sec1, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	certificate := sign(leaf, leaf, key.Public(), key)
	good := &corev1.Secret{Data: map[string][]byte{"crt": certificate, "key": pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: sec1})}}
	listener := apiv1.KafkaListener{Name: "own", Port: 9094, TLS: true, Configuration: &apiextensionsv1.JSON{
		Raw: []byte(`{"brokerCertChainAndKey": {"secretName": "own", "certificate": "crt", "key": "key"}}`),
	}}
	in, name := clustercerts.Input{Kafka: kafka("c"), Secrets: map[string]*corev1.Secret{}, NodesReady: true}, brokerpod.CopiedCertSecretName("c", 9094)
	for i, step := range []struct {
		secret  *corev1.Secret
		host    string
		days    int
		reasons []string
	}{
		{good, "b0.example.com", 0, nil},
		{good, "192.0.2.1", 0, []string{"InvalidListenerCertificate"}},
		{nil, "b0.example.com", 0, []string{"InvalidListenerCertificate"}},
		{&corev1.Secret{Data: map[string][]byte{"crt": certificate, "key": encodeKey(newKey())}}, "b0.example.com", 0, []string{"InvalidListenerCertificate"}},
		{good, "b0.example.com", 70, []string{"CertificateNotRenewed"}},
		{good, "b0.example.com", 91, []string{"InvalidListenerCertificate", "CertificateExpired"}},
	} {
		in.Now, in.ListenerCertificates = now.AddDate(0, 0, step.days), []clustercerts.ListenerCertificate{{Listener: listener, Secret: step.secret, Hosts: []string{step.host}}}
		d := clustercerts.Decide(in)
		in.Secrets[name] = d.Objects[len(d.Objects)-1].(*corev1.Secret)
		var reasons []string
		for _, w := range d.Warnings {
			reasons = append(reasons, w.Reason)
		}
		if !bytes.Equal(in.Secrets[name].Data["tls-combined.pem"], append(encodeKey(key), certificate...)) || d.ListenerChains["own"] != string(certificate) {
			t.Errorf("step %d: the copy or the published chain is wrong", i)
		}
		if !slices.Equal(reasons, step.reasons) || !d.FirstExpiry.Equal(leaf.NotAfter) {
			t.Errorf("step %d: the warnings are %v, and the first expiry is %s", i, d.Warnings, d.FirstExpiry)
		}
	}
	in.ListenerCertificates = nil
	for mounted, want := range map[bool]int{true: 0, false: 1} {
		in.Mounted = map[string]bool{name: mounted}
		if unused := clustercerts.Decide(in).Unused; len(unused) != want {
			t.Errorf("mounted %t: %d Secrets are deleted", mounted, len(unused))
		}
	}
}
