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

// encryption says how the connections between Kafka nodes are encrypted. A running cluster gets from plaintext to TLS, or back,
// through a series of stages, from brokerconfig.Plain (the lowest) to brokerconfig.Encrypted (the highest). Each stage takes
// one rolling restart.
type encryption struct {
	// stage is the stage that nodes get with their next restart, and lowestStageInUse is the lowest stage of any node.
	stage, lowestStageInUse brokerconfig.EncryptionStage
	// targetStage is the stage that the cluster moves to.
	targetStage brokerconfig.EncryptionStage
	// refusal says why a cluster that is not running yet must not start; empty if it may start.
	refusal string
}

// decideEncryption returns the next stage of a cluster. All nodes reach a stage before the next stage begins, because only
// nodes in adjacent stages can connect to each other.
func (p *Plan) decideEncryption(s *State) encryption {
	annotation := s.Kafka.Annotations[apiv1.AnnotationEncryption]
	stages := p.encryptionStages(s)
	if len(stages) == 0 || s.hasNeverRun() {
		return s.initialEncryption()
	}
	slices.Sort(stages)
	lowest, highest := stages[0], stages[len(stages)-1]
	if highest-lowest > 1 {
		// Somebody created pods by hand. The stages are too far apart for all nodes to connect, so move all nodes to the median
		// stage.
		e := stages[len(stages)/2]
		return encryption{stage: e, lowestStageInUse: lowest, targetStage: e}
	}
	// Without the annotation, a plain cluster stays plain, and any other cluster moves on to full encryption.
	target := brokerconfig.Plain
	if annotation == "true" || annotation != "false" && highest > brokerconfig.Plain {
		target = brokerconfig.Encrypted
	}
	if s.NoCertManager {
		target = min(target, highest) // without cert-manager, there are no certificates for a higher stage
	}
	return encryption{stage: nextStage(lowest, highest, target), lowestStageInUse: lowest, targetStage: target}
}

// hasNeverRun reports whether a cluster is new and has no ready pod. Its nodes can then go straight to any stage.
func (s *State) hasNeverRun() bool {
	return s.isNewCluster() && !slices.ContainsFunc(slices.Collect(maps.Values(s.Pods)), podIsReady)
}

// initialEncryption returns the stage in which a cluster that is not running starts. By default it starts encrypted, or in
// plaintext if cert-manager is missing.
//
// If the Kafka asks for encryption or ACLs and cert-manager is missing, the result has a refusal, and the cluster does not
// start. Starting in plaintext would be unsafe: Kafka would run without an authorizer, and ignore any ACLs on existing disks.
// This case arises if the admission webhook was off, or if cert-manager is installed after the Kafka is created.
func (s *State) initialEncryption() encryption {
	needsCertificates, stage := kafkarules.NeedsCertificates(s.Kafka), brokerconfig.Encrypted
	if s.Kafka.Annotations[apiv1.AnnotationEncryption] == "false" || s.NoCertManager && !needsCertificates {
		stage = brokerconfig.Plain
	}
	e := encryption{stage: stage, lowestStageInUse: stage, targetStage: stage}
	if needsCertificates && s.NoCertManager {
		e.refusal = fmt.Sprintf("Kafka %s: it asks for encryption or authorization, which need certificates, and no node starts without them: %s",
			s.Kafka.Name, s.explainHowToEnableCertificates())
	}
	return e
}

// nextStage returns the stage that nodes get with their next restart. When all nodes are in the same stage, the next stage is
// one step closer to the target. During a rolling restart, nodes are in two stages, and all nodes get the stage that is closer
// to the target. For example, nodes in stages 1 and 2 all get stage 2 on the way up, and stage 1 on the way down.
func nextStage(lowest, highest, target brokerconfig.EncryptionStage) brokerconfig.EncryptionStage {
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
func (p *Plan) encryptionStages(s *State) []brokerconfig.EncryptionStage {
	var stages []brokerconfig.EncryptionStage
	for _, pod := range s.Pods {
		stages = append(stages, brokerconfig.EncryptionOf(pod))
	}
	for _, n := range p.Nodes {
		if s.Pods[n.Pod] != nil {
			continue
		}
		// A missing pod is recreated from the copy that was stored when the node last ran.
		if stored := s.lastPartsOf(n.Pod); stored.Pod != nil {
			stages = append(stages, brokerconfig.EncryptionOf(stored.Pod))
		}
	}
	return stages
}

// usesTemporaryPorts reports whether nodes open the extra ports that are needed between the plain and the encrypted stage.
func (e encryption) usesTemporaryPorts() bool {
	isIntermediate := func(stage brokerconfig.EncryptionStage) bool {
		return stage > brokerconfig.Plain && stage < brokerconfig.Encrypted
	}
	return isIntermediate(e.stage) || isIntermediate(e.lowestStageInUse)
}

// restartsToEncrypt is how many rolling restarts it takes to encrypt a plain cluster.
const restartsToEncrypt = int(brokerconfig.Encrypted)

// describeEncryptionProgress returns a warning while the connections between nodes are in plaintext or only partly encrypted.
// Both results are empty once all connections are encrypted.
func (p *Plan) describeEncryptionProgress(s *State) (reason, message string) {
	switch e := p.encryption; {
	case e.lowestStageInUse == brokerconfig.Encrypted && e.targetStage == brokerconfig.Encrypted:
		return "", ""
	case s.NoCertManager && max(e.lowestStageInUse, e.stage) != brokerconfig.Plain && s.Kafka.Annotations[apiv1.AnnotationEncryption] != "false":
		return reasonEncryptingNodes, "the connections between nodes are not completely encrypted yet, and the next rolling restart waits: " +
			s.explainHowToEnableCertificates()
	case e.stage != brokerconfig.Plain && e.targetStage == brokerconfig.Encrypted:
		return reasonEncryptingNodes, fmt.Sprintf("the connections between nodes are being encrypted: rolling restart %d of %d",
			e.stage, restartsToEncrypt)
	case e.lowestStageInUse != brokerconfig.Plain || e.stage != brokerconfig.Plain:
		return reasonEncryptingNodes, fmt.Sprintf("the encryption between nodes is being removed, because the annotation %s is \"false\": %d more rolling restarts",
			apiv1.AnnotationEncryption, max(e.stage, 1))
	}
	message = fmt.Sprintf("the connections between nodes, to the ports %d and %d, are neither encrypted nor authenticated: the NetworkPolicy %s blocks other clients "+
		"if the network plugin enforces it. ", brokerconfig.ControlPlanePort, brokerconfig.ReplicationPort, brokerpod.NetworkPolicyName(s.Kafka.Name))
	advice := fmt.Sprintf("To encrypt them, annotate this Kafka with %s=true: all nodes restart %d times, one after another",
		apiv1.AnnotationEncryption, restartsToEncrypt)
	if s.NoCertManager {
		advice = fmt.Sprintf("To encrypt them, %s, then annotate this Kafka with %s=true",
			s.explainHowToEnableCertificates(), apiv1.AnnotationEncryption)
	}
	return reasonPlainListeners, message + advice
}

// explainHowToEnableCertificates says what the user must do so that certificates can be issued. s.Secrets is nil if the
// operator is not permitted to read Secrets.
func (s *State) explainHowToEnableCertificates() string {
	if s.Secrets == nil {
		return "set the chart value clusters.certificates to true"
	}
	return "install cert-manager"
}

// describeUnenforcedAuthorization returns a warning if the Kafka asks for authorization that is not in effect yet.
func (p *Plan) describeUnenforcedAuthorization(s *State) string {
	if !brokerconfig.Authorizes(s.Kafka, brokerconfig.Encrypted) || brokerconfig.Authorizes(s.Kafka, p.encryption.lowestStageInUse) {
		return ""
	}
	return "clients are not restricted yet: spec.kafka.authorization takes effect when the connections between nodes are encrypted"
}
