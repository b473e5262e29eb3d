package e2e

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/test/suite"
)

// companyIssuer signs the certificates that clients see.
const companyIssuer = "company"

// TestClusterKeepsRunningAndWarnsWhenCertificatesCannotBeRenewed deletes the Secrets, keys and issuers that certificates depend
// on. The cluster keeps running, and a condition says for how long.
func TestClusterKeepsRunningAndWarnsWhenCertificatesCannotBeRenewed(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.TLS)
	c := startCluster(t, clusterOptions{brokers: 3, encrypted: true, kafka: func(k *apiv1.Kafka) {
		k.Annotations[apiv1.AnnotationClusterIssuer] = companyIssuer
	}, installed: (*cluster).createCompanyIssuer})
	c.createTopic("orders", 6, 3)
	load, before := c.startLoad("orders"), c.running()
	c.scene("an emptied Secret is filled again", (*cluster).emptiedSecrets)
	c.scene("a deleted issuer is created again", (*cluster).deletedIssuer)
	c.scene("cert-manager is gone for longer than a certificate is valid", (*cluster).expiredCertificate)
	c.scene("the issuer of the company is gone", (*cluster).missingCompanyIssuer)
	c.scene("the key of the cluster's CA is lost", (*cluster).lostKey)
	c.scene("the new CA issues the certificates again", (*cluster).reissuedCertificates)
	c.notRestarted(before)
	if r := load.stopAndVerify(); r.Refused > 0 {
		t.Errorf("%d records were refused, the last: %v", r.Refused, r.Refusal)
	}
}

// createCompanyIssuer creates a CA for the listeners of users.
func (c *cluster) createCompanyIssuer() {
	c.t.Helper()
	selfSigned := &certmanagerv1.Issuer{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "root"}}
	selfSigned.Spec.SelfSigned = &certmanagerv1.SelfSignedIssuer{}
	create(c.t, c.client, selfSigned)
	c.issue(namespace, companyIssuer+"-ca", selfSigned.Name, subject{name: companyIssuer, isCA: true})
	c.createIssuer()
}

func (c *cluster) createIssuer() {
	c.t.Helper()
	issuer := &certmanagerv1.Issuer{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: companyIssuer}}
	issuer.Spec.CA = &certmanagerv1.CAIssuer{SecretName: companyIssuer + "-ca"}
	create(c.t, c.client, issuer)
}

// emptiedSecrets empties each Secret of the cluster, and the ConfigMap with the trusted CAs.
func (c *cluster) emptiedSecrets() {
	c.t.Helper()
	secrets := &corev1.SecretList{}
	if err := c.client.List(c.t.Context(), secrets, client.InNamespace(namespace), client.MatchingLabels{apiv1.LabelCluster: name}); err != nil {
		c.t.Fatal(err)
	}
	if len(secrets.Items) < 10 {
		c.t.Errorf("the cluster has only %d Secrets", len(secrets.Items))
	}
	for i := range secrets.Items {
		secret := &secrets.Items[i]
		if strings.HasSuffix(secret.Name, "-issued") {
			continue // it has the key of a CA, which nobody can restore
		}
		had := c.emptySecret(secret.Name)
		c.await(time.Minute, func(ctx context.Context) error {
			now := &corev1.Secret{}
			if err := c.client.Get(ctx, client.ObjectKeyFromObject(secret), now); err != nil {
				return err
			}
			for _, key := range had {
				if len(now.Data[key]) == 0 {
					return fmt.Errorf("Secret %s has %v, and had %v", secret.Name, slices.Sorted(maps.Keys(now.Data)), had)
				}
			}
			return nil
		})
	}
	trust := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: brokerpod.TrustConfigMapName(name)}}
	c.merge(trust, map[string]any{"data": nil})
	c.await(time.Minute, func(ctx context.Context) error {
		err := c.client.Get(ctx, client.ObjectKeyFromObject(trust), trust)
		if err == nil && len(trust.Data) < 3 {
			err = fmt.Errorf("the ConfigMap has %d entries", len(trust.Data))
		}
		return err
	})
	c.await(time.Minute, c.isReady)
}

func (c *cluster) deletedIssuer() {
	c.t.Helper()
	issuers := &certmanagerv1.IssuerList{}
	if err := c.client.List(c.t.Context(), issuers, client.InNamespace(namespace), client.MatchingLabels{apiv1.LabelCluster: name}); err != nil {
		c.t.Fatal(err)
	}
	for i := range issuers.Items {
		if err := c.client.Delete(c.t.Context(), &issuers.Items[i]); err != nil {
			c.t.Fatal(err)
		}
	}
	secret := brokerpod.NodeCertSecretName(podOf("brokers", 0))
	old := c.secretData(secret, corev1.TLSCertKey)
	c.renew(podOf("brokers", 0))
	c.await(2*time.Minute, c.hasNewCertificate(secret, old))
}

// hasNewCertificate waits until a Secret has a different certificate.
func (c *cluster) hasNewCertificate(secret, old string) func(context.Context) error {
	return func(ctx context.Context) error {
		now := &corev1.Secret{}
		err := c.client.Get(ctx, types.NamespacedName{Namespace: namespace, Name: secret}, now)
		if err == nil && (len(now.Data[corev1.TLSCertKey]) == 0 || string(now.Data[corev1.TLSCertKey]) == old) {
			err = fmt.Errorf("Secret %s has no new certificate", secret)
		}
		return err
	}
}

// expiredCertificate stops cert-manager. One broker loses its Secret, and the certificate of another expires.
func (c *cluster) expiredCertificate() {
	c.t.Helper()
	c.plane.KillCertManager()
	emptied, expiring := brokerpod.NodeCertSecretName(podOf("brokers", 0)), brokerpod.NodeCertSecretName(podOf("brokers", 1))
	c.emptySecret(emptied)
	until := time.Now().Add(75 * time.Second).Truncate(time.Second)
	old := c.shorten(expiring, until)
	c.await(time.Minute, c.warnsOf("CertificateNotRenewed", expiring))
	c.await(time.Minute, c.warnsOf("CertificateNotRenewed", until.UTC().Format(time.RFC3339)))
	c.await(2*time.Minute, c.warnsOf("CertificateMissing", emptied))
	c.await(2*time.Minute, c.warnsOf("CertificateExpired", expiring))

	if err := c.plane.StartCertManager(c.t.Context(), os.Stderr); err != nil {
		c.t.Fatal(err)
	}
	c.await(2*time.Minute, c.hasNewCertificate(expiring, old))
	c.await(2*time.Minute, c.hasNewCertificate(emptied, ""))
	for _, reason := range []string{"CertificateNotRenewed", "CertificateMissing", "CertificateExpired"} {
		c.await(time.Minute, c.doesNotWarn(reason))
	}
}

// missingCompanyIssuer deletes the issuer that only its owners can create again.
func (c *cluster) missingCompanyIssuer() {
	c.t.Helper()
	issuer := &certmanagerv1.Issuer{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: companyIssuer}}
	if err := c.client.Delete(c.t.Context(), issuer); err != nil {
		c.t.Fatal(err)
	}
	secret := brokerpod.ListenerCertSecretName(podOf("brokers", 2))
	c.emptySecret(secret)
	c.await(2*time.Minute, c.warnsOf("CertificateMissing", secret))
	k, err := c.get(c.t.Context())
	if text := warning(k, "CertificateMissing"); err != nil || !strings.Contains(text, companyIssuer) {
		c.t.Errorf("the condition does not name the issuer: %s (%v)", text, err)
	}
	c.createIssuer()
	c.await(2*time.Minute, c.hasNewCertificate(secret, ""))
	c.await(time.Minute, c.doesNotWarn("CertificateMissing"))
}

// lostKey has cert-manager make a new key. The nodes trust both CAs before the new one signs.
func (c *cluster) lostKey() {
	c.t.Helper()
	signer := c.secretData(name+"-cluster-ca", corev1.TLSCertKey)
	c.emptySecret(name + "-cluster-ca-issued")
	c.await(2*time.Minute, func(ctx context.Context) error {
		trust := &corev1.ConfigMap{}
		err := c.client.Get(ctx, types.NamespacedName{Namespace: namespace, Name: brokerpod.TrustConfigMapName(name)}, trust)
		if trusted := trust.Data[brokerconfig.ClusterCAFile]; err == nil && (strings.Count(trusted, "BEGIN") != 2 || !strings.Contains(trusted, strings.TrimSpace(signer))) {
			err = fmt.Errorf("the nodes trust %d CAs", strings.Count(trusted, "BEGIN"))
		}
		return err
	})
	if now := c.secretData(name+"-cluster-ca", corev1.TLSCertKey); now != signer {
		c.t.Error("the new CA signs before the nodes have read that they trust it")
	}
	c.await(time.Minute, c.isReady)
}

// reissuedCertificates deletes the old key after lostKey, like an administrator who wants to switch to the new key immediately.
func (c *cluster) reissuedCertificates() {
	c.t.Helper()
	next := c.secretData(name+"-cluster-ca-issued", corev1.TLSCertKey)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(next))
	c.deleteSecret(name + "-cluster-ca")
	c.awaitTLSFile(brokerconfig.ClusterCAFile, func(trusted []byte) error {
		if !strings.Contains(string(trusted), strings.TrimSpace(next)) {
			return errors.New("the new CA is missing")
		}
		return nil
	})
	// The operator cannot see that all nodes have the new CA, and would wait for five minutes.
	const since = "sluice.dev/new-ca-trusted-since." + brokerconfig.ClusterCAFile
	c.await(time.Minute, func(ctx context.Context) error {
		trust := &corev1.ConfigMap{}
		if err := c.client.Get(ctx, types.NamespacedName{Namespace: namespace, Name: brokerpod.TrustConfigMapName(name)}, trust); err != nil {
			return err
		}
		if trust.Annotations[since] == "" {
			return fmt.Errorf("the operator does not wait for the nodes yet: %v", trust.Annotations)
		}
		trust.Annotations[since] = time.Now().Add(-time.Hour).UTC().Format(time.RFC3339)
		return c.client.Update(ctx, trust)
	})
	// The operator still waits until the newest certificate of a listener is five minutes old.
	c.awaitTLSFile(brokerconfig.NodeCertificateFile, func(combined []byte) error {
		pair, err := tls.X509KeyPair(combined, combined)
		if err == nil {
			_, err = pair.Leaf.Verify(x509.VerifyOptions{Roots: roots})
		}
		return err
	})
	c.await(time.Minute, c.isReady)
}

// awaitTLSFile waits until a file in the volume with the certificates passes a check in all pods.
func (c *cluster) awaitTLSFile(file string, check func([]byte) error) {
	c.t.Helper()
	for _, pod := range c.mustPods() {
		c.await(3*time.Minute, func(context.Context) error {
			content, err := kubectl(c.t, c.plane, "exec", "-n", namespace, pod.Name, "--", "cat", brokerconfig.TLSDir+"/"+file).Output()
			if err == nil {
				err = check(content)
			}
			if err != nil {
				return fmt.Errorf("%s in pod %s: %w", file, pod.Name, err)
			}
			return nil
		})
	}
}

// shorten replaces the certificate in a Secret with a certificate that is due for renewal and expires at the given time. It
// returns the new certificate.
func (c *cluster) shorten(secret string, until time.Time) string {
	c.t.Helper()
	ca, err := tls.X509KeyPair([]byte(c.secretData(name+"-cluster-ca", corev1.TLSCertKey)), []byte(c.secretData(name+"-cluster-ca", corev1.TLSPrivateKeyKey)))
	if err != nil {
		c.t.Fatal(err)
	}
	key := c.secretData(secret, corev1.TLSPrivateKeyKey)
	own, err := tls.X509KeyPair([]byte(c.secretData(secret, corev1.TLSCertKey)), []byte(key))
	if err != nil {
		c.t.Fatal(err)
	}
	template := *own.Leaf
	template.SerialNumber, template.NotBefore, template.NotAfter = big.NewInt(time.Now().UnixNano()), time.Now().Add(-time.Hour), until
	raw, err := x509.CreateCertificate(rand.Reader, &template, ca.Leaf, own.Leaf.PublicKey, ca.PrivateKey)
	if err != nil {
		c.t.Fatal(err)
	}
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: raw})
	c.merge(&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: secret}}, map[string]any{"data": map[string]any{
		corev1.TLSCertKey: certificate, certmanagerv1.CertificateOutputFormatCombinedPEMKey: append([]byte(key+"\n"), certificate...),
	}})
	return string(certificate)
}

// emptySecret empties the entries of a Secret, and returns the Secret.
func (c *cluster) emptySecret(name string) []string {
	c.t.Helper()
	secret := &corev1.Secret{}
	if err := c.client.Get(c.t.Context(), types.NamespacedName{Namespace: namespace, Name: name}, secret); err != nil {
		c.t.Fatal(err)
	}
	keys, empty := slices.Sorted(maps.Keys(secret.Data)), map[string]any{}
	for _, key := range keys {
		empty[key] = ""
	}
	c.merge(secret, map[string]any{"data": empty})
	return keys
}
