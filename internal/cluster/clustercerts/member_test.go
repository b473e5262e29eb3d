package clustercerts_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// operator is the name of the member that represents the operator rather than a node.
const operator = "operator"

// member is a node of the Kafka cluster with its kubelet, or the operator.
type member struct {
	*world
	name string
	// unreachable is the time until which the kubelet is down, while the Kafka process keeps running.
	unreachable time.Time
	// updateAt is when the kubelet next updates the volume.
	updateAt time.Time
	// bundle and pair are the contents of the volume.
	bundle string
	pair   []byte
	// shown is the certificate that the process presents, and trusted has the CAs that it trusts. Both are nil while the
	// process is not running.
	shown   *x509.Certificate
	trusted *x509.CertPool
	// accepted caches the certificates that have already been verified against trusted.
	accepted map[*x509.Certificate]bool
}

func (m *member) isDown() bool { return m.shown == nil }

func (m *member) isUnreachable() bool { return m.now.Before(m.unreachable) }

// update simulates the kubelet, which updates the volume up to two minutes after a change, and updates either all files or
// none. The process keeps using the last files that it could read. The operator reads its own certificate anew each time.
func (m *member) update() {
	if m.isUnreachable() || m.now.Before(m.updateAt) && !m.isDown() {
		return
	}
	m.updateAt = m.now.Add(time.Duration(m.random.IntN(115)) * time.Second)
	secret, key := brokerpod.NodeCertSecretName(m.name), certmanagerv1.CertificateOutputFormatCombinedPEMKey
	if m.name == operator {
		secret, key, m.updateAt = brokerpod.OperatorCertificate(m.kafka.Name), corev1.TLSCertKey, m.now
	}
	s := m.secrets[secret]
	if m.name == operator && !m.isDown() && (s == nil || len(s.Data[key]) == 0) {
		s = &corev1.Secret{Data: map[string][]byte{key: m.pair}}
	}
	if s != nil && m.trust != nil && len(s.Data[key]) > 0 {
		bundle, exists := m.trust.Data[brokerconfig.ClusterCAFile]
		if exists && (m.isDown() || bundle != m.bundle || !bytes.Equal(m.pair, s.Data[key])) {
			m.bundle, m.pair = bundle, s.Data[key]
			m.load()
		}
	} else if m.isDown() {
		m.load() // a new container in an old pod
	}
}

func (m *member) load() {
	leaves, cas := parseAll(m.pair), parseAll([]byte(m.bundle))
	if len(leaves) == 0 || len(cas) == 0 {
		return
	}
	if _, err := tls.X509KeyPair(m.pair, m.pair); err != nil && m.name != operator {
		return
	}
	m.shown, m.trusted, m.accepted = leaves[0], pool(cas), map[*x509.Certificate]bool{}
	m.changed = true
	m.logf("%s: loaded a certificate of %x, trusts %d CAs", m.name, leaves[0].AuthorityKeyId[:3], len(cas))
}

// restart ends the process. A new pod gets a new volume, a new container keeps the old one.
func (m *member) restart(newPod bool) {
	m.logf("%s: restarts, new pod: %v", m.name, newPod)
	m.shown, m.changed = nil, true
	if newPod {
		m.bundle, m.pair = "", nil
	}
}

func (m *member) accepts(other *member) error {
	if m.isDown() || other.isDown() || m.accepted[other.shown] {
		return nil
	}
	_, err := other.shown.Verify(x509.VerifyOptions{
		Roots: m.trusted, CurrentTime: m.now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
	if err != nil {
		return fmt.Errorf("certificate of %x: %w", other.shown.AuthorityKeyId[:3], err)
	}
	m.accepted[other.shown] = true
	return nil
}

func pool(cas []*x509.Certificate) *x509.CertPool {
	p := x509.NewCertPool()
	for _, ca := range cas {
		p.AddCert(ca)
	}
	return p
}

func parseAll(data []byte) []*x509.Certificate {
	var all []*x509.Certificate
	for {
		var block *pem.Block
		if block, data = pem.Decode(data); block == nil {
			return all
		}
		if c, err := x509.ParseCertificate(block.Bytes); err == nil && block.Type == "CERTIFICATE" {
			all = append(all, c)
		}
	}
}
