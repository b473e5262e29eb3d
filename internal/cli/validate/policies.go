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

// policies are the organization's policies, with the totals that their budgets need.
type policies struct {
	all policy.Set

	mu sync.Mutex
	// charges has what each topic takes from the budget of each policy.
	charges map[*manifest]map[*policy.Policy]policy.Charge
	totals  map[budgetScope]map[*policy.Policy]*policy.Ledger
	// refusedIfExternal are the topics that pass only because of the defaults that were read from Kafka.
	refusedIfExternal []*manifest
}

// budgetScope is the same for the topics that are applied together with the same others.
type budgetScope struct {
	namespace string
	place     *place
}

// forTopic leaves out the policies that depend on what a manifest does not say.
func (p *policies) forTopic(m *manifest) policy.Set {
	noNamespace, noCluster := m.namespace == "" || m.gaps.hasPlaceholderAt("metadata.namespace"), m.clusterName() == "" && m.file != ""
	if !noNamespace && !noCluster {
		return p.all
	}
	return slices.DeleteFunc(slices.Clone(p.all), func(one *policy.Policy) bool {
		namespace, cluster := one.DependsOn()
		return namespace && noNamespace || cluster && noCluster
	})
}

// warnSkipped keeps a check that was left out from looking like one that passed.
func (p *policies) warnSkipped(manifests []*manifest) []Message {
	var names []string
	for _, m := range manifests {
		if m.kind == apiv1.KindKafkaTopic && m.object != nil && !m.partial() && len(p.forTopic(m)) < len(p.all) {
			names = append(names, m.name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []Message{fileMessage(File{}, 0, Warning, rulePolicySkipped, fmt.Sprintf(
		"some policies were not checked for the %s, whose namespace or cluster is not set: name the namespace with -n, or pass the rendered manifests",
		words.Named("KafkaTopic", names, words.Few)))}
}

// checkAsExternal finds out whether a topic passes the policies only because the running Kafka stands in for a Kafka resource.
// If there is no such resource, the cluster is external, and admission does not know its defaults.
func (p *policies) checkAsExternal(m *manifest, object metav1.Object, related rule.Related, opts rule.Options, result rule.Result) {
	if len(related.Policies) == 0 || related.Live == nil || related.Kafka != nil || related.External {
		return
	}
	related.External = true
	if slices.ContainsFunc(m.certain(validation.Validate(object, m.old, related, opts).Refusals), func(f rule.Finding) bool {
		return f.Policy != "" && !slices.ContainsFunc(result.Refusals, func(known rule.Finding) bool { return known.Path.String() == f.Path.String() })
	}) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.refusedIfExternal = append(p.refusedIfExternal, m)
	}
}

// noteRefusedIfExternal reports what checkAsExternal has found.
func (p *policies) noteRefusedIfExternal() []Message {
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
			"and refuses the %s: in that case, add --external-cluster=%s", words.Named("KafkaTopic", slices.Compact(names), words.Few), words.Command(cmp.Or(cluster, "NAME"))))}
}

// budgetUsed is rule.Related.BudgetUsed. The other topics count as they are after the change.
func (l *lookup) budgetUsed(of *policy.Policy, _, topic string) policy.Usage {
	p := &l.set.policies
	p.mu.Lock()
	defer p.mu.Unlock()
	scope := budgetScope{l.from.namespace, l.set.places[l.from.file]}
	if file := scope.place; file.parent != nil && len(file.stages)+len(file.repeated) == 0 {
		scope.place = file.parent // its name does not set the file apart from the others in its folder
	}
	if p.totals == nil {
		p.totals, p.charges = map[budgetScope]map[*policy.Policy]*policy.Ledger{}, map[*manifest]map[*policy.Policy]policy.Charge{}
	}
	if p.totals[scope] == nil {
		neighbor, ledgers := &lookup{set: l.set, from: &manifest{file: l.from.file}}, map[*policy.Policy]*policy.Ledger{}
		for k := range l.set.byKey {
			if k.kind == apiv1.KindKafkaTopic && k.namespace == scope.namespace {
				for one, charge := range p.chargesOf(neighbor.find(k)) {
					if ledgers[one] == nil {
						ledgers[one] = &policy.Ledger{}
					}
					ledgers[one].Set(k.name, charge)
				}
			}
		}
		p.totals[scope] = ledgers
	}
	return p.totals[scope][of].Without(l.from.name, topic)
}

func (p *policies) chargesOf(m *manifest) map[*policy.Policy]policy.Charge {
	if m == nil || m.object == nil || p.charges[m] != nil {
		return p.charges[m]
	}
	t, charges := m.wholeTopic(), map[*policy.Policy]policy.Charge{}
	for _, one := range p.all {
		if charge := one.ChargeFor(t); charge.Partitions > 0 {
			if m.gaps.hasPlaceholderAt("spec.topicName") { // which may stand for any topic
				charge.Topic = ""
			}
			charges[one] = charge
		}
	}
	p.charges[m] = charges
	return charges
}
