package e2e

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"sync"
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
)

// otherNamespace has a cluster of another tenant, with the same name.
const otherNamespace = "other"

// refusesStrangers connects to the ports between nodes with every kind of credentials that they must reject.
func (c *cluster) refusesStrangers() {
	c.t.Helper()
	c.createOtherCluster()
	own := types.NamespacedName{Namespace: namespace, Name: brokerpod.OperatorCertificate(name)}
	foreign := types.NamespacedName{Namespace: otherNamespace, Name: own.Name}
	c.await(time.Minute, func(ctx context.Context) error { return c.client.Get(ctx, foreign, &corev1.Secret{}) })
	const clusterCA, clientsCA = name + "-cluster-ca", name + "-clients-ca"
	operator := subject{name: "operator", unit: name, organization: namespace}
	strangers := map[string]access{
		"a plain connection": {},
		"no certificate":     {tls: true},
		"the operator's certificate for another cluster":             {tls: true, certificate: foreign},
		"the operator's subject, signed by the CA of another":        {tls: true, certificate: c.issue(otherNamespace, "disguised", clusterCA, operator)},
		"the operator's subject, signed by the CA for clients":       {tls: true, certificate: c.issue(namespace, "client", clientsCA, operator)},
		"the subject of another cluster, signed by the cluster's CA": {tls: true, certificate: c.issue(namespace, "misled", clusterCA, subject{name: "operator", unit: "another", organization: namespace})},
	}
	var all sync.WaitGroup
	for _, address := range c.internalAddresses() {
		all.Go(func() {
			if err := c.answers(access{tls: true, certificate: own}, address); err != nil {
				c.t.Errorf("%s refuses the operator: %v", address, err)
			}
			for what, stranger := range strangers {
				if err := c.answers(stranger, address); err == nil {
					c.t.Errorf("%s accepts %s", address, what)
				}
			}
		})
	}
	all.Wait()
	if err := c.client.Delete(c.t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: otherNamespace}}); err != nil {
		c.t.Error(err)
	}
}

func (c *cluster) answers(a access, address string) error {
	a.Reader = c.client
	_, err := a.call(c.t.Context(), address)
	return err
}

// internalAddresses are those of the ports between nodes of all pods.
func (c *cluster) internalAddresses() []string {
	c.t.Helper()
	var addresses []string
	for _, pod := range c.mustPods() {
		for label, port := range map[string]int{apiv1.LabelControllerRole: brokerconfig.ControlPlanePort, apiv1.LabelBrokerRole: brokerconfig.ReplicationPort} {
			if pod.Labels[label] == "true" {
				addresses = append(addresses, net.JoinHostPort(brokerconfig.PodHost(name, namespace, pod.Name), strconv.Itoa(port)))
			}
		}
	}
	return addresses
}

// createOtherCluster creates a cluster with certificates, whose pods never start.
func (c *cluster) createOtherCluster() {
	c.t.Helper()
	k, controllers, brokers := newKafka(clusterOptions{version: c.version}), newPool("controllers", 1, apiv1.RoleController), newPool("brokers", 1, apiv1.RoleBroker)
	k.Spec.Kafka.Image = "example.org/missing:1"
	create(c.t, c.client, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: otherNamespace}})
	for _, o := range []client.Object{k, controllers, brokers} {
		o.SetNamespace(otherNamespace)
		create(c.t, c.client, o)
	}
}

// subject of a certificate.
type subject struct {
	name, unit, organization string
	isCA                     bool
}

// issue has cert-manager issue a certificate, and returns the name of its Secret.
func (c *cluster) issue(namespace, certificate, issuer string, s subject) types.NamespacedName {
	c.t.Helper()
	requested := &certmanagerv1.Certificate{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: certificate},
		Spec: certmanagerv1.CertificateSpec{
			SecretName: certificate, CommonName: s.name, IsCA: s.isCA,
			IssuerRef:  cmmeta.IssuerReference{Name: issuer, Kind: certmanagerv1.IssuerKind},
			PrivateKey: &certmanagerv1.CertificatePrivateKey{Algorithm: certmanagerv1.ECDSAKeyAlgorithm, Encoding: certmanagerv1.PKCS8},
			Usages:     []certmanagerv1.KeyUsage{certmanagerv1.UsageDigitalSignature, certmanagerv1.UsageClientAuth, certmanagerv1.UsageServerAuth},
		},
	}
	if s.unit != "" {
		requested.Spec.Subject = &certmanagerv1.X509Subject{OrganizationalUnits: []string{s.unit}, Organizations: []string{s.organization}}
	}
	create(c.t, c.client, requested)
	key := client.ObjectKeyFromObject(requested)
	c.await(time.Minute, func(ctx context.Context) error {
		issued := &corev1.Secret{}
		if err := c.client.Get(ctx, key, issued); err != nil {
			return err
		}
		if len(issued.Data[corev1.TLSCertKey]) == 0 {
			return fmt.Errorf("Secret %s has no certificate", key)
		}
		return nil
	})
	return key
}
