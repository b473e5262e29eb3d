package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/test/kafka/traffic"
	"github.com/sluice-kafka/sluice/test/suite"
)

// keyReplacement is how long it takes to replace the key of a CA: each of two phases waits until the nodes
// have certainly updated their volumes.
const keyReplacement = 25 * time.Minute

// TestRenewalOfAllCertificatesCausesNoClientErrors renews all certificates again and again, under load of clients that connect
// all the time. No client may see an error.
func TestRenewalOfAllCertificatesCausesNoClientErrors(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.TLS, suite.Alone) // a connection that times out counts as an error
	renewalFor := time.Duration(suite.Rounds(t, 4, 30)) * time.Minute
	renewalEvery := max(time.Minute, renewalFor/6)
	c := startCluster(t, clusterOptions{brokers: 3, controllers: 3, encrypted: true, kafka: func(k *apiv1.Kafka) {
		fromYAML(`
listeners:
- {name: tls, port: 9093, type: internal, tls: true}
- {name: users, port: 9094, type: internal, tls: true, authentication: {type: tls}}
`, &k.Spec.Kafka)
	}})
	c.createTopic("orders", 6, 3)
	c.createTopic("short-lived", 6, 3)
	c.createTopic("console", 1, 3)
	// These clients use the second listener, which has the other CA.
	user := access{Reader: c.client, port: 9094, tls: true, certificate: c.issue(namespace, "user", name+"-clients-ca", subject{name: "user"})}
	before := c.running()

	connections := c.watchCertificates(user)
	// Clients reconnect by themselves, so no other error would reveal a failed connection.
	user.failed, c.access.failed = connections.refused, connections.refused
	load, reader := c.loadOf(user)
	for range 2 {
		connections.repeat(func(ctx context.Context) error { return roundTrip(ctx, user, "short-lived") })
		connections.repeat(func(ctx context.Context) error { return roundTrip(ctx, c.access, "short-lived") })
	}
	console := c.startConsole(connections)

	c.renewEvery(renewalEvery)
	start := time.Now()
	for _, ca := range []string{name + "-cluster-ca", name + "-clients-ca"} {
		c.await(renewalEvery, c.isRenewed(ca))
	}
	signer := c.secretData(name+"-cluster-ca", corev1.TLSCertKey)
	if renewalFor >= keyReplacement {
		c.replaceKey(name + "-cluster-ca")
	}
	waitUntil(t, start.Add(renewalFor))

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := reader.Await(ctx, load.Traffic); err != nil {
		t.Error(err)
	}
	if r := load.stopAndVerify(); r.Refused > 0 {
		t.Errorf("%d records were refused, the last: %v", r.Refused, r.Refusal)
	}
	connections.stopAndVerify(int(renewalFor/renewalEvery) - 1)
	console.stopAndVerify()
	c.notRestarted(before)
	if renewalFor >= keyReplacement {
		c.hasReplaced(signer)
	}
}

// loadOf writes and reads with clients that keep their connections.
func (c *cluster) loadOf(a access) (load, *traffic.Reader) {
	c.t.Helper()
	written, err := traffic.StartWith(a.options(), "orders")
	if err != nil {
		c.t.Fatal(err)
	}
	reader, err := traffic.StartReader(a.options(), "readers", "orders")
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(reader.Stop)
	return load{t: c.t, Traffic: written}, reader
}

// renewEvery has cert-manager renew the certificates of all nodes and of the operator at the given interval. The shortest
// lifetime that it allows is an hour.
func (c *cluster) renewEvery(interval time.Duration) {
	c.t.Helper()
	list := &certmanagerv1.CertificateList{}
	if err := c.client.List(c.t.Context(), list, client.InNamespace(namespace)); err != nil {
		c.t.Fatal(err)
	}
	for i := range list.Items {
		certificate := &list.Items[i]
		if !certificate.Spec.IsCA {
			c.merge(certificate, map[string]any{"spec": map[string]any{"duration": time.Hour.String(), "renewBefore": (time.Hour - interval).String()}})
		}
		// A new lifetime applies only from the next certificate on.
		c.renew(certificate.Name)
	}
}

// renew does what `cmctl renew` does.
func (c *cluster) renew(name string) {
	c.t.Helper()
	c.await(time.Minute, func(ctx context.Context) error {
		certificate := &certmanagerv1.Certificate{}
		if err := c.client.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, certificate); err != nil {
			return err
		}
		now := metav1.Now()
		certificate.Status.Conditions = append(slices.DeleteFunc(certificate.Status.Conditions, func(c certmanagerv1.CertificateCondition) bool {
			return c.Type == certmanagerv1.CertificateConditionIssuing
		}), certmanagerv1.CertificateCondition{
			Type: certmanagerv1.CertificateConditionIssuing, Status: cmmeta.ConditionTrue, LastTransitionTime: &now, ObservedGeneration: certificate.Generation,
			Reason: "ManuallyTriggered", Message: "a test renews it",
		})
		return c.client.Status().Update(ctx, certificate)
	})
}

// isRenewed waits until a certificate is not the first one.
func (c *cluster) isRenewed(name string) func(context.Context) error {
	return func(ctx context.Context) error {
		certificate := &certmanagerv1.Certificate{}
		if err := c.client.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, certificate); err != nil {
			return err
		}
		if r := certificate.Status.Revision; r == nil || *r < 2 {
			status, _ := json.Marshal(certificate.Status)
			return fmt.Errorf("Certificate %s has not been renewed: %s", name, status)
		}
		return nil
	}
}

// secretData is empty if there is no such Secret.
func (c *cluster) secretData(name, key string) string {
	c.t.Helper()
	secret := &corev1.Secret{}
	if err := c.client.Get(c.t.Context(), types.NamespacedName{Namespace: namespace, Name: name}, secret); client.IgnoreNotFound(err) != nil {
		c.t.Fatal(err)
	}
	return string(secret.Data[key])
}

func (c *cluster) deleteSecret(name string) {
	c.t.Helper()
	if err := c.client.Delete(c.t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}); client.IgnoreNotFound(err) != nil {
		c.t.Fatal(err)
	}
}

// replaceKey has a CA get a new key: first clients learn the certificate of the new one, then it signs.
func (c *cluster) replaceKey(ca string) {
	c.t.Helper()
	c.await(2*time.Minute, func(context.Context) error {
		// Right after a renewal, cert-manager may still have a copy of the key, and use it again.
		if issued := c.secretData(ca+"-issued", corev1.TLSPrivateKeyKey); issued != "" && issued == c.secretData(ca, corev1.TLSPrivateKeyKey) {
			c.deleteSecret(ca + "-issued")
		}
		if published := strings.Count(c.secretData(ca+"-cert", "ca.crt"), "BEGIN"); published < 2 {
			return fmt.Errorf("clients get %d certificates of %s", published, ca)
		}
		return nil
	})
	c.deleteSecret(ca)
}

// hasReplaced waits until a different CA signs, and is the only CA that the nodes trust.
func (c *cluster) hasReplaced(old string) {
	c.t.Helper()
	c.await(5*time.Minute, func(ctx context.Context) error {
		trust := &corev1.ConfigMap{}
		if err := c.client.Get(ctx, types.NamespacedName{Namespace: namespace, Name: brokerpod.TrustConfigMapName(name)}, trust); err != nil {
			return err
		}
		signer, trusted := c.secretData(name+"-cluster-ca", corev1.TLSCertKey), trust.Data[brokerconfig.ClusterCAFile]
		if signer == old || strings.TrimSpace(trusted) != strings.TrimSpace(signer) {
			return fmt.Errorf("the CA is not replaced: the signing one is new: %t, and the nodes trust %d", signer != old, strings.Count(trusted, "BEGIN"))
		}
		return nil
	})
}

// waitUntil sleeps until the given time or the end of the test.
func waitUntil(t *testing.T, at time.Time) {
	t.Helper()
	select {
	case <-time.After(time.Until(at)):
	case <-t.Context().Done():
	}
}
