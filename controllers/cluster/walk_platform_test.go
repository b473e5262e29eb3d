package cluster

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"hash/crc32"
	"net"
	"slices"
	"testing"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

// platform is an env with what external listeners and TLS need: node ports, a Kubernetes node with an address,
// a cloud that provides load balancers, and optionally cert-manager.
type platform struct {
	*env
	hasCertManager bool
	// isLate, if set, reports whether a load balancer or a certificate is not provided in this turn.
	isLate func(name string) bool
	// hostFor returns the host of a new load balancer, which by default no other one has had.
	hostFor func(service string) string
	// issuedFor has the hosts in each Secret that cert-manager has written.
	issuedFor map[string][]string
}

func newPlatform(t *testing.T, hasCertManager bool, existing ...client.Object) *platform {
	t.Helper()
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "node-1"}}
	node.Status.Addresses = []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: "192.0.2.1"}}
	p := &platform{env: newEnv(t, append(existing, node)...), hasCertManager: hasCertManager, issuedFor: map[string][]string{}}
	loadBalancers := 0
	p.hostFor = func(string) string {
		loadBalancers++
		return fmt.Sprintf("lb-%d.example.com", loadBalancers)
	}
	p.store = withNodePorts(p.store)
	if hasCertManager {
		mapper := meta.NewDefaultRESTMapper([]schema.GroupVersion{certmanagerv1.SchemeGroupVersion})
		mapper.Add(certmanagerv1.SchemeGroupVersion.WithKind(certmanagerv1.CertificateKind), meta.RESTScopeNamespace)
		p.served = mapper
	}
	p.restartOperator()
	return p
}

func (p *platform) restartOperator() {
	p.env.restartOperator()
	p.cached.Certificates, p.live.Certificates = p.hasCertManager, p.hasCertManager
}

// withNodePorts adds node ports to the Services that are read. They are not stored, because then a field manager would
// own them, and none owns those that an API server allocates. The same port of a Service always gets the same node port.
func withNodePorts(store client.WithWatch) client.WithWatch {
	allocate := func(s *corev1.Service) {
		for i, port := range s.Spec.Ports {
			if port.NodePort == 0 && (s.Spec.Type == corev1.ServiceTypeNodePort || s.Spec.Type == corev1.ServiceTypeLoadBalancer) {
				s.Spec.Ports[i].NodePort = 30000 + int32(crc32.ChecksumIEEE(fmt.Append(nil, s.Name, port.Port))%2768)
			}
		}
	}
	return interceptor.NewClient(store, interceptor.Funcs{
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
			err := c.List(ctx, list, opts...)
			if services, ok := list.(*corev1.ServiceList); ok {
				for i := range services.Items {
					allocate(&services.Items[i])
				}
			}
			return err
		},
	})
}

// turn takes a turn of the env, and then lets the cloud and cert-manager act.
func (p *platform) turn() error {
	p.t.Helper()
	err := p.env.turn()
	p.provideLoadBalancers()
	p.issueCertificates()
	return err
}

// bringUp takes turns until the cluster is ready and the operator writes nothing.
func (p *platform) bringUp() {
	p.t.Helper()
	for range 60 {
		p.must(p.turn())
		if len(p.takeWrites())+len(p.kafka.TakeWrites()) == 0 && p.isReady() {
			return
		}
	}
	p.t.Fatalf("the cluster did not come up:\n%s", p.describe())
}

func (p *platform) node() *corev1.Node {
	node := &corev1.Node{}
	p.must(p.store.Get(p.t.Context(), clusterKey{Name: "node-1"}, node))
	return node
}

func (p *platform) setNodeAddress(address string) {
	node := p.node()
	node.Status.Addresses[0].Address = address
	p.must(p.store.Status().Update(p.byKubelet(), node))
}

func (p *platform) services() []corev1.Service {
	var list corev1.ServiceList
	p.must(p.store.List(p.t.Context(), &list))
	return list.Items
}

func (p *platform) provideLoadBalancers() {
	for _, s := range p.services() {
		needs, has := s.Spec.Type == corev1.ServiceTypeLoadBalancer, len(s.Status.LoadBalancer.Ingress) > 0
		if needs == has || needs && p.isLate != nil && p.isLate(s.Name) {
			continue
		}
		stored := get[corev1.Service](p.env, s.Name)
		stored.Status.LoadBalancer.Ingress = nil
		if needs {
			stored.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{Hostname: p.hostFor(s.Name)}}
		}
		p.must(p.store.Status().Update(p.byKubelet(), stored))
	}
}

// issueCertificates issues the certificates that are new or have other hosts. Package clustercerts tests renewals.
func (p *platform) issueCertificates() {
	var list certmanagerv1.CertificateList
	p.must(p.store.List(p.t.Context(), &list))
	for _, c := range list.Items {
		hosts := slices.Concat(c.Spec.DNSNames, c.Spec.IPAddresses)
		secret := get[corev1.Secret](p.env, c.Spec.SecretName)
		if secret != nil && slices.Equal(p.issuedFor[secret.Name], hosts) || p.isLate != nil && p.isLate(c.Name) {
			continue
		}
		data := p.issue(c.Spec)
		switch {
		case data == nil:
			continue
		case secret == nil:
			p.must(p.store.Create(p.byKubelet(), &corev1.Secret{Data: data, ObjectMeta: metav1.ObjectMeta{
				Namespace: c.Namespace, Name: c.Spec.SecretName, Labels: c.Spec.SecretTemplate.Labels,
				Annotations: map[string]string{certmanagerv1.CertificateNameKey: c.Name},
			}}))
		default:
			secret.Data = data
			p.must(p.store.Update(p.byKubelet(), secret))
		}
		p.issuedFor[c.Spec.SecretName] = hosts
	}
}

// issue returns the contents of a certificate's Secret; nil while its issuer cannot sign.
func (p *platform) issue(spec certmanagerv1.CertificateSpec) map[string][]byte {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	p.must(err)
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: spec.CommonName, Organization: spec.Subject.Organizations, OrganizationalUnit: spec.Subject.OrganizationalUnits},
		NotBefore: p.clock.Now(), NotAfter: p.clock.Now().Add(365 * 24 * time.Hour), DNSNames: spec.DNSNames, IsCA: spec.IsCA, BasicConstraintsValid: true,
	}
	for _, ip := range spec.IPAddresses {
		template.IPAddresses = append(template.IPAddresses, net.ParseIP(ip))
	}
	ca := tls.Certificate{Leaf: template, PrivateKey: key}
	if spec.IsCA {
		template.KeyUsage = x509.KeyUsageCertSign
	} else {
		issuer := get[certmanagerv1.Issuer](p.env, spec.IssuerRef.Name)
		if issuer == nil {
			return nil
		}
		secret := get[corev1.Secret](p.env, issuer.Spec.CA.SecretName)
		if secret == nil {
			return nil
		}
		ca, err = tls.X509KeyPair(secret.Data[corev1.TLSCertKey], secret.Data[corev1.TLSPrivateKeyKey])
		p.must(err)
	}
	signed, err := x509.CreateCertificate(rand.Reader, template, ca.Leaf, key.Public(), ca.PrivateKey)
	p.must(err)
	encoded, err := x509.MarshalPKCS8PrivateKey(key)
	p.must(err)
	certificatePEM, keyPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encoded})
	return map[string][]byte{
		corev1.TLSCertKey: certificatePEM, corev1.TLSPrivateKeyKey: keyPEM,
		certmanagerv1.CertificateOutputFormatCombinedPEMKey: slices.Concat(keyPEM, certificatePEM),
	}
}
