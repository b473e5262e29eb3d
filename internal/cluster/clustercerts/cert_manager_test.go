package clustercerts_test

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	cryptorand "crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"maps"
	"math/big"
	"net"
	"slices"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// certManager is a fake cert-manager that issues the certificates of a world.
type certManager struct {
	*world
	stops time.Time
	// backdates is how long before their issuance certificates are valid.
	backdates time.Duration
	// issuing has the certificates that are being issued, with the time at which each will be ready.
	issuing map[string]time.Time
	// renewAt has the renewal time of the certificate in each Secret that has been examined.
	renewAt map[*corev1.Secret]time.Time
}

func (m *certManager) run() {
	if !m.now.After(m.stops) {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(m.certificates)) {
		c := m.certificates[name]
		done, started := m.issuing[name]
		switch {
		case !started && m.isDue(c):
			m.issuing[name] = m.now.Add(time.Duration(m.random.IntN(20)) * time.Second)
		case started && !m.now.Before(done) && m.issue(c):
			delete(m.issuing, name)
		}
	}
}

func (m *certManager) isDue(c *certmanagerv1.Certificate) bool {
	s := m.secrets[c.Spec.SecretName]
	if s == nil || slices.ContainsFunc(c.Status.Conditions, isIssuing) {
		return true
	}
	if at, examined := m.renewAt[s]; examined {
		return m.now.After(at)
	}
	pair, err := tls.X509KeyPair(s.Data[corev1.TLSCertKey], s.Data[corev1.TLSPrivateKeyKey])
	if err != nil {
		return true
	}
	combined := certmanagerv1.CertificateOutputFormatCombinedPEMKey
	if string(s.Data[combined]) != combine(s.Data) {
		m.change(s.Name, func(data map[string][]byte) { data[combined] = []byte(combine(data)) })
	}
	before := pair.Leaf.NotAfter.Sub(pair.Leaf.NotBefore) / 3
	if c.Spec.RenewBefore != nil {
		before = c.Spec.RenewBefore.Duration
	}
	m.renewAt[m.secrets[s.Name]] = pair.Leaf.NotAfter.Add(-before)
	return m.now.After(pair.Leaf.NotAfter.Add(-before))
}

func isIssuing(c certmanagerv1.CertificateCondition) bool {
	return c.Type == certmanagerv1.CertificateConditionIssuing
}

func combine(data map[string][]byte) string {
	return string(data[corev1.TLSPrivateKeyKey]) + "\n" + string(data[corev1.TLSCertKey])
}

// secretOf returns the Secret with which an issuer signs. A user's issuer signs with the Secret of the same name.
func (m *certManager) secretOf(issuer string) string {
	for _, o := range m.decision.Objects {
		if i, ok := o.(*certmanagerv1.Issuer); ok && i.Name == issuer {
			return i.Spec.CA.SecretName
		}
	}
	return issuer
}

// issue reports whether the issuer was able to sign.
func (m *certManager) issue(c *certmanagerv1.Certificate) bool {
	key := newKey()
	if s := m.secrets[c.Spec.SecretName]; s != nil && c.Spec.PrivateKey.RotationPolicy == certmanagerv1.RotationPolicyNever {
		if block, _ := pem.Decode(s.Data[corev1.TLSPrivateKeyKey]); block != nil {
			if old, err := x509.ParsePKCS8PrivateKey(block.Bytes); err == nil {
				key = old.(*ecdsa.PrivateKey)
			}
		}
	}
	template := templateOf(c, m.now.Add(-m.backdates))
	ca, signer := template, crypto.Signer(key)
	var chain []*x509.Certificate
	if !c.Spec.IsCA {
		s := m.secrets[m.secretOf(c.Spec.IssuerRef.Name)]
		if s == nil {
			return false
		}
		pair, err := tls.X509KeyPair(s.Data[corev1.TLSCertKey], s.Data[corev1.TLSPrivateKeyKey])
		if err != nil {
			return false
		}
		ca, signer, chain = pair.Leaf, pair.PrivateKey.(crypto.Signer), parseAll(s.Data[corev1.TLSCertKey])
	}
	data := map[string][]byte{corev1.TLSCertKey: sign(template, ca, key.Public(), signer), corev1.TLSPrivateKeyKey: encodeKey(key)}
	data["ca.crt"] = data[corev1.TLSCertKey]
	// The top of the chain is the CA, and all but a root follow the certificate (toBundleAndCA in cert-manager).
	for _, above := range chain {
		data["ca.crt"] = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: above.Raw})
		if !bytes.Equal(above.RawIssuer, above.RawSubject) {
			data[corev1.TLSCertKey] = slices.Concat(data[corev1.TLSCertKey], data["ca.crt"])
		}
	}
	data[certmanagerv1.CertificateOutputFormatCombinedPEMKey] = []byte(combine(data))
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: c.Spec.SecretName, Namespace: c.Namespace, Labels: c.Spec.SecretTemplate.Labels,
		Annotations: map[string]string{certmanagerv1.CertificateNameKey: c.Name}}, Data: data}
	if live := m.secrets[s.Name]; live != nil {
		s.OwnerReferences = live.OwnerReferences
	}
	issued := c.DeepCopy()
	issued.Status = certmanagerv1.CertificateStatus{Conditions: slices.DeleteFunc(issued.Status.Conditions, isIssuing)}
	m.secrets[s.Name], m.certificates[c.Name], m.changed = s, issued, true
	m.logf("cert-manager: issued %s", s.Name)
	return true
}

func templateOf(c *certmanagerv1.Certificate, now time.Time) *x509.Certificate {
	duration := 90 * 24 * time.Hour
	if c.Spec.Duration != nil {
		duration = c.Spec.Duration.Duration
	}
	serial, _ := cryptorand.Int(cryptorand.Reader, big.NewInt(1<<62))
	t := &x509.Certificate{
		SerialNumber: serial, NotBefore: now, NotAfter: now.Add(duration), IsCA: c.Spec.IsCA, BasicConstraintsValid: true,
		Subject: pkix.Name{CommonName: c.Spec.CommonName}, DNSNames: c.Spec.DNSNames, KeyUsage: x509.KeyUsageDigitalSignature,
	}
	for _, ip := range c.Spec.IPAddresses {
		t.IPAddresses = append(t.IPAddresses, net.ParseIP(ip))
	}
	if s := c.Spec.Subject; s != nil {
		t.Subject.Organization, t.Subject.OrganizationalUnit = s.Organizations, s.OrganizationalUnits
	}
	for _, usage := range c.Spec.Usages {
		switch usage {
		case certmanagerv1.UsageCertSign:
			t.KeyUsage |= x509.KeyUsageCertSign
		case certmanagerv1.UsageClientAuth:
			t.ExtKeyUsage = append(t.ExtKeyUsage, x509.ExtKeyUsageClientAuth)
		case certmanagerv1.UsageServerAuth:
			t.ExtKeyUsage = append(t.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
		}
	}
	return t
}

func newKey() *ecdsa.PrivateKey {
	key, err := ecdsa.GenerateKey(elliptic.P256(), cryptorand.Reader)
	if err != nil {
		panic(err)
	}
	return key
}

func sign(template, ca *x509.Certificate, key crypto.PublicKey, signer crypto.Signer) []byte {
	der, err := x509.CreateCertificate(cryptorand.Reader, template, ca, key, signer)
	if err != nil {
		panic(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

func encodeKey(key crypto.PrivateKey) []byte {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		panic(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
}
