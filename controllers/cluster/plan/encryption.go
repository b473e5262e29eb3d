package plan

import (
	"fmt"
	"maps"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	kafkarules "github.com/sluice-kafka/sluice/internal/validation/kafka"
)

// encryption says how the connections between nodes are encrypted. A running cluster gets from plaintext to TLS, or back,
// through a series of stages (see brokerconfig.Encryption). Each stage takes one rolling restart.
type encryption struct {
	// stage is the stage that nodes get with their next restart, and lowest is the stage that all nodes have reached.
	stage, lowest brokerconfig.Encryption
	// target is the stage that the cluster moves to.
	target brokerconfig.Encryption
	// refusal says why a cluster that is not running yet must not start; empty if it may start.
	refusal string
}

// decideEncryption returns the next stage of a cluster. All nodes reach a stage before the next stage begins, because only
// nodes in adjacent stages can connect to each other.
func (p *Plan) decideEncryption(s *State) encryption {
	desired := s.Kafka.Annotations[apiv1.AnnotationEncryption]
	stages := p.encryptionStages(s)
	if len(stages) == 0 || s.hasNeverRun() {
		return s.firstEncryption()
	}
	slices.Sort(stages)
	lowest, highest := stages[0], stages[len(stages)-1]
	if highest-lowest > 1 {
		// Somebody created pods by hand. The stages are too far apart for all nodes to connect, so move all nodes to the median
		// stage.
		e := stages[len(stages)/2]
		return encryption{stage: e, lowest: lowest, target: e}
	}
	target := brokerconfig.Plain
	if desired == "true" || desired != "false" && highest > brokerconfig.Plain {
		target = brokerconfig.Encrypted
	}
	if s.NoCertManager {
		target = min(target, highest) // without cert-manager, there are no certificates for a higher stage
	}
	return encryption{stage: nextStage(lowest, highest, target), lowest: lowest, target: target}
}

// hasNeverRun reports whether a cluster is new and has no ready pod. Its nodes can then go straight to any stage.
func (s *State) hasNeverRun() bool {
	return s.isNew() && !slices.ContainsFunc(slices.Collect(maps.Values(s.Pods)), podIsReady)
}

// firstEncryption returns the stage of a cluster that is not running. If its Kafka asks for encryption or ACLs, it never starts
// without them: Kafka without an authorizer ignores the ACLs on kept disks. Such a Kafka can exist without cert-manager if the
// admission webhook was off, or if cert-manager is installed later. The result then has a refusal.
func (s *State) firstEncryption() encryption {
	needed, stage := kafkarules.NeedsCertificates(s.Kafka), brokerconfig.Encrypted
	if s.Kafka.Annotations[apiv1.AnnotationEncryption] == "false" || s.NoCertManager && !needed {
		stage = brokerconfig.Plain
	}
	e := encryption{stage: stage, lowest: stage, target: stage}
	if needed && s.NoCertManager {
		e.refusal = fmt.Sprintf("Kafka %s: it asks for encryption or authorization, which need certificates, and no node starts without them: %s",
			s.Kafka.Name, s.neededForCertificates())
	}
	return e
}

// nextStage returns the stage that nodes get with their next restart. While nodes are in two stages, it is the one of these
// that is closer to the target. When all nodes are in the same stage, it is one stage further toward the target.
func nextStage(lowest, highest, target brokerconfig.Encryption) brokerconfig.Encryption {
	switch {
	case lowest != highest && target >= highest:
		return highest
	case lowest != highest:
		return lowest
	case target > highest:
		return highest + 1
	case target < lowest:
		return lowest - 1
	}
	return highest
}

// encryptionStages returns the stages of all existing pods, and of the missing pods that will be recreated as they were.
func (p *Plan) encryptionStages(s *State) []brokerconfig.Encryption {
	var stages []brokerconfig.Encryption
	for _, pod := range s.Pods {
		stages = append(stages, brokerconfig.EncryptionOf(pod))
	}
	for _, m := range p.Nodes {
		if s.Pods[m.Pod] != nil {
			continue
		}
		if parts := s.lastParts(m.Pod); parts.Pod != nil {
			stages = append(stages, brokerconfig.EncryptionOf(parts.Pod))
		}
	}
	return stages
}

// usesTemporaryPorts reports whether nodes open the extra ports that are needed between the plain and the encrypted stage.
func (e encryption) usesTemporaryPorts() bool {
	between := func(stage brokerconfig.Encryption) bool {
		return stage > brokerconfig.Plain && stage < brokerconfig.Encrypted
	}
	return between(e.stage) || between(e.lowest)
}

// encryptionSteps is how many rolling restarts it takes to encrypt a plain cluster.
const encryptionSteps = int(brokerconfig.Encrypted)

// encryptionProgress is the warning about connections that are not, or not completely, encrypted. It is empty once all
// connections are encrypted.
func (p *Plan) encryptionProgress(s *State) (reason, message string) {
	switch e := p.encryption; {
	case e.lowest == brokerconfig.Encrypted && e.target == brokerconfig.Encrypted:
		return "", ""
	case s.NoCertManager && max(e.lowest, e.stage) != brokerconfig.Plain && s.Kafka.Annotations[apiv1.AnnotationEncryption] != "false":
		return reasonEncryptingNodes, "the connections between nodes are not completely encrypted yet, and the next rolling restart waits: " + s.neededForCertificates()
	case e.stage != brokerconfig.Plain && e.target == brokerconfig.Encrypted:
		return reasonEncryptingNodes, fmt.Sprintf("the connections between nodes are being encrypted: rolling restart %d of %d", e.stage, encryptionSteps)
	case e.lowest != brokerconfig.Plain || e.stage != brokerconfig.Plain:
		return reasonEncryptingNodes, fmt.Sprintf("the encryption between nodes is being removed, because the annotation %s is \"false\": %d more rolling restarts",
			apiv1.AnnotationEncryption, max(e.stage, 1))
	}
	message = fmt.Sprintf("the connections between nodes, to the ports %d and %d, are neither encrypted nor authenticated: the NetworkPolicy %s blocks other clients "+
		"if the network plugin enforces it. ", brokerconfig.ControlPlanePort, brokerconfig.ReplicationPort, brokerpod.NetworkPolicyName(s.Kafka.Name))
	advice := fmt.Sprintf("To encrypt them, annotate this Kafka with %s=true: all nodes restart %d times, one after another", apiv1.AnnotationEncryption, encryptionSteps)
	if s.NoCertManager {
		advice = fmt.Sprintf("To encrypt them, %s, then annotate this Kafka with %s=true", s.neededForCertificates(), apiv1.AnnotationEncryption)
	}
	return reasonPlainListeners, message + advice
}

// neededForCertificates says what to do if there are no certificates.
func (s *State) neededForCertificates() string {
	if s.Secrets == nil {
		return "set the chart value clusters.certificates to true"
	}
	return "install cert-manager"
}

// openAuthorization returns a warning if the Kafka asks for authorization that is not in effect yet.
func (p *Plan) openAuthorization(s *State) string {
	if !brokerconfig.Authorizes(s.Kafka, brokerconfig.Encrypted) || brokerconfig.Authorizes(s.Kafka, p.encryption.lowest) {
		return ""
	}
	return "clients are not restricted yet: spec.kafka.authorization takes effect when the connections between nodes are encrypted"
}
