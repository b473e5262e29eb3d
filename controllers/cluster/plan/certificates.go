package plan

import (
	"slices"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	kafkarules "github.com/sluice-kafka/sluice/internal/validation/kafka"
)

// decideCertificates plans the cluster's certificates, if its Kafka nodes need any. It also delays the creation or restart of
// pods that would serve a certificate that clients cannot verify.
func (p *Plan) decideCertificates(s *State, now time.Time, domain string) {
	// Encryption between nodes is turned on and off in stages, and a higher stage uses more TLS. Certificates are needed if any
	// of three stages needs them: the stage that nodes get with their next restart (stage), the stage that all nodes have at
	// least reached (lowestStageInUse), or the final stage (targetStage). While encryption is being turned off, lowestStageInUse
	// can be the highest of the three.
	if !brokerconfig.UsesCertificates(p.kafka, max(p.encryption.stage, p.encryption.lowestStageInUse, p.encryption.targetStage)) {
		return
	}
	// s.Trust is the ConfigMap with the CAs that the nodes trust, or nil. s.UnreadSecrets names the Secrets that are named like a
	// CA of the cluster, but whose contents are ignored because they lack the cluster's labels or have another owner.
	p.Certificates = clustercerts.Decide(clustercerts.Input{
		Kafka: p.kafka, Nodes: p.nodesNeedingCertificates(s), Domain: domain, Certificates: s.Certificates, Secrets: s.Secrets,
		IssuerCA: s.IssuerCA, TrustedCAsConfigMap: s.Trust, Issuers: s.Issuers, UnlabeledOrForeignSecrets: s.UnreadSecrets,
		NoCertManager: s.NoCertManager,
		// A new broker that has no pod because Sluice refuses to create its Service (it might be public) is not waited for.
		NodesReady: !slices.ContainsFunc(p.Nodes, func(n Node) bool {
			return !podIsReady(s.Pods[n.Pod]) && (s.Pods[n.Pod] != nil || !n.isBlockedByWithheldService)
		}),
		Mounted: s.mountedSecrets(), Now: now, ClusterCanStartWithoutTLS: s.hasNeverRun() && !kafkarules.NeedsCertificates(s.Kafka),
		ExternalHosts: p.externalHosts(s, p.nodesNeedingCertificates(s)), ListenerCertificates: p.listenerCertificates(s),
	})
	for i := range p.Nodes {
		n := &p.Nodes[i]
		n.lacksCertificate = n.lacksCertificate || wouldNewlyMount(s.Pods[n.Pod], n.Next.Pod, p.Certificates.Unverified)
	}
	p.delayNewNodes(s)
}

// issuerWait is the reason why new nodes wait for the certificate issuer before they get pods. Higher values are more serious.
type issuerWait int

const (
	noWait issuerWait = iota
	certificateNotIssued
	certificateNotVerifiable
)

func (w issuerWait) String() string {
	return [...]string{
		certificateNotIssued:     "it is created when the certificates are issued",
		certificateNotVerifiable: "it is not created until clients can verify your issuer's certificates: see the InvalidIssuer warning",
	}[w]
}

// delayNewNodes delays the pods of new nodes until clients can verify the certificates from the user's own issuer, because a pod
// would serve these certificates as soon as they exist. All new nodes wait, so that the nodes of a new cluster still start
// together.
func (p *Plan) delayNewNodes(s *State) {
	mounted := s.mountedSecrets()
	alreadyServed := slices.ContainsFunc(p.Certificates.Unverified, func(name string) bool { return mounted[name] })
	var newNodes []*Node
	var wait issuerWait
	for i := range p.Nodes {
		n := &p.Nodes[i]
		if n.DesiredPod == nil || s.Pods[n.Pod] != nil || s.hadPod(n.Pod) {
			continue
		}
		newNodes = append(newNodes, n)
		wait = max(wait, n.issuerWait(p.Certificates.Unverified, alreadyServed))
	}
	if wait == noWait {
		return
	}
	for _, n := range newNodes {
		// Incomplete means that the node's pod cannot be created yet.
		n.DesiredPod, n.Incomplete, n.issuerWaitReason = nil, true, wait
	}
}

// issuerWait returns why a new node has to wait for its listener certificate. unverified names the Secrets whose certificates
// clients cannot verify. alreadyServed reports that a running broker serves such a certificate, in which case the new node may
// serve an unverified certificate too.
func (n *Node) issuerWait(unverified []string, alreadyServed bool) issuerWait {
	switch secret := brokerpod.ListenerCertSecretName(n.Pod); {
	case !slices.Contains(brokerpod.CertificateSecrets(n.DesiredPod), secret):
		return noWait
	case slices.Contains(unverified, secret) && !alreadyServed:
		return certificateNotVerifiable
	case n.lacksCertificate:
		return certificateNotIssued
	}
	return noWait
}

// wouldNewlyMount reports whether next, the pod that replaces pod in a restart, mounts one of the given Secrets that pod does
// not mount.
//
// The caller passes the Secrets whose certificates clients cannot verify, and delays the restart if the result is true. A
// broker that already serves such a certificate is not delayed, because its clients evidently get the CA from another source.
func wouldNewlyMount(pod, next *corev1.Pod, secrets []string) bool {
	return pod != nil && next != nil && slices.ContainsFunc(brokerpod.CertificateSecrets(next), func(name string) bool {
		return slices.Contains(secrets, name) && !slices.Contains(brokerpod.CertificateSecrets(pod), name)
	})
}

// mountedSecrets returns the names of the certificate Secrets that existing pods mount.
func (s *State) mountedSecrets() map[string]bool {
	mounted := map[string]bool{}
	for _, pod := range s.Pods {
		for _, name := range brokerpod.CertificateSecrets(pod) {
			mounted[name] = true
		}
	}
	return mounted
}

// nodesNeedingCertificates returns the nodes that need certificates: the desired nodes, and removed nodes whose pods still exist.
func (p *Plan) nodesNeedingCertificates(s *State) []nodepool.Node {
	nodes, desired := make([]nodepool.Node, 0, len(p.Nodes)), map[string]bool{}
	for _, n := range p.Nodes {
		nodes = append(nodes, n.Node)
		desired[n.Pod] = true
	}
	for _, pod := range s.Pods {
		pool := pod.Labels[apiv1.LabelPoolName]
		if id, ok := nodeIDOf(pod, s.Kafka.Name, pool); ok && !desired[pod.Name] {
			nodes = append(nodes, nodepool.Node{
				ID: id, Pool: pool, Pod: pod.Name,
				Broker: pod.Labels[apiv1.LabelBrokerRole] == "true", Controller: pod.Labels[apiv1.LabelControllerRole] == "true",
			})
		}
	}
	slices.SortFunc(nodes, func(a, b nodepool.Node) int { return int(a.ID - b.ID) })
	return nodes
}

// lacksCertificate reports whether a certificate or the trusted CAs that a node needs after its next restart are missing.
// Without them, the node could not start, or the operator could not connect to it.
func (s *State) lacksCertificate(n *Node, now time.Time) bool {
	if n.Next.Pod == nil {
		return false
	}
	secrets := brokerpod.CertificateSecrets(n.Next.Pod)
	if len(secrets) == 0 {
		return false
	}
	if n.input.Encryption != brokerconfig.Plain {
		secrets = append(secrets, brokerpod.OperatorCertificate(s.Kafka.Name))
	}
	return s.Trust == nil || slices.ContainsFunc(secrets, func(name string) bool { return !clustercerts.IsUsable(s.Secrets[name], now) })
}

// certificateChanges returns the changes to Issuers, Certificates, Secrets and the ConfigMap of trusted CAs.
func (p *Plan) certificateChanges(s *State) ([]Change, error) {
	var changes []Change
	for _, desired := range p.Certificates.Objects {
		if err := appendApply(&changes, desired, s.liveCertificateObject(desired)); err != nil {
			return nil, err
		}
	}
	// Owned has updated copies of the Secrets that cert-manager wrote, with the Kafka added as their owner.
	for _, secret := range p.Certificates.Owned {
		changes = append(changes, Change{Verb: Patch, Object: secret, Live: s.Secrets[secret.Name], Reason: "it needs this Kafka as its owner, or it would outlive this Kafka"})
	}
	// Released has updated copies of the Secrets of user-provided CAs, with the Kafka removed as their owner.
	for _, secret := range p.Certificates.Released {
		changes = append(changes, Change{Verb: Patch, Object: secret, Live: s.Secrets[secret.Name], Reason: "it has the user's own CA, which outlives this Kafka"})
	}
	if len(p.Problems) > 0 {
		return changes, nil // the nodes may still need the unused objects
	}
	for _, unused := range p.Certificates.Unused {
		changes = append(changes, Change{Verb: Remove, Object: unused, Reason: "nothing uses it any more"})
	}
	return changes, nil
}

func (s *State) liveCertificateObject(o client.Object) client.Object {
	switch o.(type) {
	case *certmanagerv1.Issuer:
		return liveObject(s.Issuers, o.GetName())
	case *certmanagerv1.Certificate:
		return liveObject(s.Certificates, o.GetName())
	case *corev1.Secret:
		return liveObject(s.Secrets, o.GetName())
	}
	if s.Trust == nil { // the only other object is the ConfigMap of trusted CAs
		return nil
	}
	return s.Trust
}
