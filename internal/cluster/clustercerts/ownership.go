package clustercerts

import (
	"maps"
	"slices"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// This file decides which Secrets get the Kafka as their owner, and which Certificates, Issuers and Secrets are deleted.

// secretsToAdopt returns the Secrets that cert-manager wrote for this cluster and that have no owner yet, with the Kafka added
// as their owner. A Secret that the user created must not be included, because it would be deleted with the Kafka.
func (c *cluster) secretsToAdopt() []*corev1.Secret {
	var adopted []*corev1.Secret
	for _, cert := range c.certificates {
		s := c.Secrets[cert.desired.Spec.SecretName]
		if s == nil || !c.hasSluiceLabels(s) || s.Annotations[certmanagerv1.CertificateNameKey] != cert.desired.Name ||
			slices.ContainsFunc(s.OwnerReferences, func(o metav1.OwnerReference) bool {
				// cert-manager makes the Certificate the owner if it runs with --enable-certificate-owner-ref.
				return o.UID == c.Kafka.UID || o.Kind == certmanagerv1.CertificateKind
			}) {
			continue
		}
		s = s.DeepCopy()
		owner := brokerpod.ObjectMetaForKafka(c.Kafka, s.Name).OwnerReferences[0]
		// An object can have only one controller, and cert-manager may later add the Certificate as the controller.
		owner.Controller = nil
		s.OwnerReferences = append(s.OwnerReferences, owner)
		adopted = append(adopted, s)
	}
	return adopted
}

// unusedObjects returns the objects to delete:
//
//   - The Certificates and Secrets of a removed node, or of a removed Strimzi user operator.
//   - The listener Certificates and Secrets from the user's own cert-manager issuer, once the Kafka stops naming that
//     issuer.
//   - The Issuer of a clients CA that has no key, because that Issuer would sign with a CA that the brokers do not trust.
func (c *cluster) unusedObjects(clientsCA *authority) []Object {
	var unused []Object
	if issuer := c.Issuers[clientsCA.name]; issuer != nil && c.hasSluiceLabels(issuer) && clientsCA.cannotSign() {
		unused = append(unused, issuer)
	}
	needed, hasCertificate := c.neededSecrets(), map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(c.Certificates)) {
		certificate := c.Certificates[name]
		hasCertificate[certificate.Spec.SecretName] = true
		if c.isDeletableIfUnused(certificate) && !needed[certificate.Spec.SecretName] {
			unused = append(unused, certificate)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Secrets)) {
		// A Secret is deleted only after its Certificate is gone, because cert-manager would otherwise create it again.
		if c.isDeletableIfUnused(c.Secrets[name]) && !needed[name] && !hasCertificate[name] {
			unused = append(unused, c.Secrets[name])
		}
	}
	return unused
}

// neededSecrets returns the set of the Secrets that the nodes and Strimzi's user operator need. Listener certificates count
// as needed while any pod is not ready, because a missing pod may be recreated with its previous mounts.
func (c *cluster) neededSecrets() map[string]bool {
	needed := map[string]bool{}
	if c.Kafka.Spec.HasUserOperator() {
		for _, name := range userOperatorSecretNames(c.Kafka.Name) {
			needed[name] = true
		}
	}
	for _, n := range c.Nodes {
		listenerSecret := brokerpod.ListenerCertSecretName(n.Pod)
		needed[brokerpod.NodeCertSecretName(n.Pod)] = true
		needed[listenerSecret] = c.customIssuer != nil || c.customIssuerErr != nil || c.Mounted[listenerSecret] || !c.NodesReady
	}
	return needed
}

// isDeletableIfUnused reports whether Sluice created an object for a node or for Strimzi's user operator. Only such objects
// are deleted when they become unused. As a precaution, the objects of nodes are kept while the list of nodes is empty.
func (c *cluster) isDeletableIfUnused(o metav1.Object) bool {
	isForNode := len(c.Nodes) > 0 && o.GetLabels()[apiv1.LabelPodName] != ""
	isForUserOperator := o.GetName() == userOperatorCertificateName(c.Kafka.Name) ||
		slices.Contains(userOperatorSecretNames(c.Kafka.Name), o.GetName())
	return c.hasSluiceLabels(o) && (isForNode || isForUserOperator)
}

// hasSluiceLabels reports whether an object has the labels that Sluice puts on the objects of this cluster.
func (c *cluster) hasSluiceLabels(o metav1.Object) bool {
	labels := o.GetLabels()
	return labels[apiv1.LabelCluster] == c.Kafka.Name && labels[apiv1.LabelManagedBy] == apiv1.FieldManager
}
