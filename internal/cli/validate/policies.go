package validate

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/policy"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

const rulePolicySkipped = "policy-not-checked"

// policyChecker holds the policies from --policies, which are the organization's own rules for topics. A policy can have a
// partition budget, which limits the total partitions of all its topics. policyChecker also keeps the totals for these budgets.
type policyChecker struct {
	all policy.Set

	mu sync.Mutex
	// charges caches how much each topic counts against the budgets.
	charges map[*manifest]policy.BudgetShare
	// totals caches, for each group of topics that are applied together, how much of each policy's budget they use.
	totals map[budgetScope]*policy.Ledger
	// refusedIfExternal are the topics that pass the policies here, but would be refused if their cluster is external.
	refusedIfExternal []*manifest
}

// budgetScope is the key under which the budget totals are cached: a namespace, and a file or folder. All topics in one scope
// count against the same totals, so these are computed only once.
type budgetScope struct {
	namespace    string
	fileOrFolder *pathNode
}

// forTopic returns the policies that can be checked for a topic. It omits those that depend on a namespace or a cluster that the
// manifest does not specify.
func (p *policyChecker) forTopic(m *manifest) policy.Set {
	noNamespace, noCluster := m.namespace == "" || m.incompleteness.hasPlaceholderAt("metadata.namespace"),
		m.clusterName() == "" && m.file != ""
	if !noNamespace && !noCluster {
		return p.all
	}
	return slices.DeleteFunc(slices.Clone(p.all), func(topicPolicy *policy.Policy) bool {
		needsNamespace, needsCluster := topicPolicy.DependsOn()
		return needsNamespace && noNamespace || needsCluster && noCluster
	})
}

// warnAboutSkippedPolicies warns about the topics for which policies were skipped, so that a skipped check is not mistaken for a
// passed one.
func (p *policyChecker) warnAboutSkippedPolicies(manifests []*manifest) []Message {
	var names []string
	for _, m := range manifests {
		if m.kind == apiv1.KindKafkaTopic && m.object != nil && !m.mayLackFields() && len(p.forTopic(m)) < len(p.all) {
			names = append(names, m.name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []Message{fileMessage(File{}, 0, Warning, rulePolicySkipped, fmt.Sprintf(
		"some policies were not checked for the %s, whose namespace or cluster is not set: name the namespace with -n, or pass the rendered manifests",
		words.NounWithNames("KafkaTopic", names, words.DefaultListLimit)))}
}

// recordIfRefusedAsExternal records a topic that passes the policies here, but that the admission webhook might refuse.
//
// With --bootstrap-server, the policies are checked with the broker defaults of the running cluster. If the files have no Kafka
// resource for that cluster, it may be an external cluster (one that runs without a Kafka resource), whose defaults the webhook
// does not know. So the topic is validated again as external, and recorded if a policy then refuses it.
func (p *policyChecker) recordIfRefusedAsExternal(m *manifest, object metav1.Object, related rule.Related, opts rule.Options,
	result rule.Result) {
	if len(related.Policies) == 0 || related.LiveTopics == nil || related.Kafka != nil || related.External {
		return
	}
	related.External = true
	if slices.ContainsFunc(m.dropUnreliableFindings(validation.Validate(object, m.old, related, opts).Refusals), func(f rule.Finding) bool {
		return f.Policy != "" && !slices.ContainsFunc(result.Refusals, func(known rule.Finding) bool { return known.Path.String() == f.Path.String() })
	}) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.refusedIfExternal = append(p.refusedIfExternal, m)
	}
}

// suggestExternalClusterFlag returns a note about the topics that recordIfRefusedAsExternal has recorded. It suggests
// --external-cluster, which makes this command report the same errors as the admission webhook.
func (p *policyChecker) suggestExternalClusterFlag() []Message {
	if len(p.refusedIfExternal) == 0 {
		return nil
	}
	var names []string
	cluster := ""
	for _, m := range p.refusedIfExternal {
		names, cluster = append(names, m.name), cmp.Or(m.clusterName(), cluster)
	}
	slices.Sort(names)
	return []Message{fileMessage(File{}, 0, Note, "", fmt.Sprintf(
		"the policies were checked with the defaults of the running Kafka; if the cluster is external, admission does not know these defaults "+
			"and refuses the %s: in that case, add --external-cluster=%s", words.NounWithNames("KafkaTopic", slices.Compact(names), words.DefaultListLimit), words.Command(cmp.Or(cluster, "NAME"))))}
}

// budgetUsed implements rule.Related.BudgetUsed. It returns how much of a policy's partition budget the KafkaTopics will use once
// the manifests are applied, not counting the KafkaTopic that is being checked. topic identifies that resource's topic in Kafka.
// The unnamed parameter is the resource's name, which l.subject already has.
func (l *relatedLookup) budgetUsed(budgetPolicy *policy.Policy, _, topic string) policy.Usage {
	p := &l.set.policies
	p.mu.Lock()
	defer p.mu.Unlock()
	scope := budgetScope{l.subject.namespace, l.set.pathTree[l.subject.file]}
	if file := scope.fileOrFolder; file.parent != nil && len(file.stages)+len(file.repeatedObjects) == 0 {
		// The file's name mentions no stage, such as dev or prod, and no other file defines the same objects. The file is
		// therefore applied together with the rest of its folder, and shares the folder's totals.
		scope.fileOrFolder = file.parent
	}
	if p.totals == nil {
		p.totals, p.charges = map[budgetScope]*policy.Ledger{}, map[*manifest]policy.BudgetShare{}
	}
	if p.totals[scope] == nil {
		fileLookup, ledger := &relatedLookup{set: l.set, subject: &manifest{file: l.subject.file}}, &policy.Ledger{}
		for k := range l.set.byKey {
			if k.kind == apiv1.KindKafkaTopic && k.namespace == scope.namespace {
				ledger.Set(k.name, p.chargeOf(fileLookup.find(k)))
			}
		}
		p.totals[scope] = ledger
	}
	// Without leaves out only the named KafkaTopic. It uses topic to report separately the partitions that other KafkaTopics
	// declare for the same topic, so that the topic is not counted twice.
	return p.totals[scope].Without(budgetPolicy, l.subject.name, topic)
}

// chargeOf returns how much a KafkaTopic counts against the partition budgets. The caller holds p.mu.
func (p *policyChecker) chargeOf(m *manifest) policy.BudgetShare {
	charge, cached := p.charges[m]
	if cached || m == nil || m.object == nil {
		return charge
	}
	charge = p.all.BudgetShareOf(m.decodeFullTopic())
	if m.incompleteness.hasPlaceholderAt("spec.topicName") { // the placeholder may stand for any topic
		charge.Topic = ""
	}
	p.charges[m] = charge
	return charge
}
