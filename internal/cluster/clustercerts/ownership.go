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

// ownedSecrets returns the Secrets that cert-manager wrote for this cluster and that have no owner yet, with the Kafka added
// as their owner. A Secret that the user created must not be included, because it would be deleted with the Kafka.
func (c *cluster) ownedSecrets() []*corev1.Secret {
	var owned []*corev1.Secret
	for _, cert := range c.certificates {
		s := c.Secrets[cert.desired.Spec.SecretName]
		if s == nil || !c.isOwn(s) || s.Annotations[certmanagerv1.CertificateNameKey] != cert.desired.Name || slices.ContainsFunc(s.OwnerReferences, func(o metav1.OwnerReference) bool {
			// cert-manager makes the Certificate the owner if it runs with --enable-certificate-owner-ref.
			return o.UID == c.Kafka.UID || o.Kind == certmanagerv1.CertificateKind
		}) {
			continue
		}
		s = s.DeepCopy()
		owner := brokerpod.ClusterObject(c.Kafka, s.Name).OwnerReferences[0]
		// An object can have only one owner that is its controller, and cert-manager may add the Certificate.
		owner.Controller = nil
		s.OwnerReferences = append(s.OwnerReferences, owner)
		owned = append(owned, s)
	}
	return owned
}

// unused returns the objects to delete: the Certificates and Secrets of a removed node or of a removed Strimzi user operator,
// and those for a custom issuer that the Kafka no longer names. It also returns the Issuer of a clients CA that has no key,
// because that Issuer would sign with a CA that the brokers no longer trust.
func (c *cluster) unused(clients *authority) []Object {
	var unused []Object
	if issuer := c.Issuers[clients.name]; issuer != nil && c.isOwn(issuer) && clients.cannotSign() {
		unused = append(unused, issuer)
	}
	needed, written := c.neededSecrets(), map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(c.Certificates)) {
		certificate := c.Certificates[name]
		written[certificate.Spec.SecretName] = true
		if c.canBeUnused(certificate) && !needed[certificate.Spec.SecretName] {
			unused = append(unused, certificate)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Secrets)) {
		// A Secret is deleted only after its Certificate is gone, because cert-manager would otherwise create it again.
		if c.canBeUnused(c.Secrets[name]) && !needed[name] && !written[name] {
			unused = append(unused, c.Secrets[name])
		}
	}
	return unused
}

// neededSecrets returns the set of the Secrets that the nodes and the user operator need. Listener certificates count as
// needed while any pod is not ready, because a missing pod may be recreated with its previous mounts.
func (c *cluster) neededSecrets() map[string]bool {
	needed := map[string]bool{}
	if c.Kafka.Spec.HasUserOperator() {
		for _, name := range userOperatorSecrets(c.Kafka.Name) {
			needed[name] = true
		}
	}
	for _, n := range c.Nodes {
		shown := brokerpod.ListenerCertificate(n.Pod)
		needed[brokerpod.NodeCertificate(n.Pod)] = true
		needed[shown] = c.issuer != nil || c.invalidIssuer != nil || c.Mounted[shown] || !c.NodesReady
	}
	return needed
}

// canBeUnused reports whether the operator created an object for a node or for the user operator, so that it may be deleted
// once it is not needed. While no node is known at all, the objects of nodes are never deleted.
func (c *cluster) canBeUnused(o metav1.Object) bool {
	ofNode := len(c.Nodes) > 0 && o.GetLabels()[apiv1.LabelPodName] != ""
	ofUserOperator := o.GetName() == userOperatorCertificate(c.Kafka.Name) || slices.Contains(userOperatorSecrets(c.Kafka.Name), o.GetName())
	return c.isOwn(o) && (ofNode || ofUserOperator)
}

// isOwn reports whether an object has the labels that the operator puts on the objects of this cluster.
func (c *cluster) isOwn(o metav1.Object) bool {
	labels := o.GetLabels()
	return labels[apiv1.LabelCluster] == c.Kafka.Name && labels[apiv1.LabelManagedBy] == apiv1.FieldManager
}
