package webhooks

import (
	"cmp"
	"context"
	"errors"
	"sync"

	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/policy"
)

// budgets keeps running totals of the partitions in each namespace, for the topic policies that limit this total with a
// partition budget. It is updated by the informer for KafkaTopics, so that no request has to list the topics of a namespace.
// Like the informer's cache, it lags behind the API server by a moment.
type budgets struct {
	policies policy.Set
	// synced reports whether all stored topics were counted.
	synced toolscache.InformerSynced

	mu     sync.RWMutex
	totals map[budgetKey]*policy.Ledger
}

type budgetKey struct {
	policy    *policy.Policy
	namespace string
}

var _ toolscache.ResourceEventHandler = (*budgets)(nil)

// watchBudgets starts to count the partitions of the stored topics. It returns nil if no policy has a budget.
func watchBudgets(ctx context.Context, informers cache.Informers, policies policy.Set) (*budgets, error) {
	if !policies.HasBudget() {
		return nil, nil
	}
	informer, err := informers.GetInformer(ctx, &apiv1.KafkaTopic{})
	if err != nil {
		return nil, err
	}
	b := &budgets{policies: policies, totals: map[budgetKey]*policy.Ledger{}}
	registration, err := informer.AddEventHandler(b)
	if err != nil {
		return nil, err
	}
	b.synced = registration.HasSynced
	return b, nil
}

// usedIn returns the function for rule.Related.BudgetUsed, which says how much of a policy's budget the topics in a namespace
// use, apart from the validated topic. It waits until all stored topics have been counted.
func (b *budgets) usedIn(ctx context.Context, namespace string) (policy.Used, error) {
	if !b.synced() && !toolscache.WaitForCacheSync(ctx.Done(), b.synced) {
		return nil, errors.New("the partitions of the stored topics have not been counted yet")
	}
	return func(p *policy.Policy, resource, topic string) policy.Usage {
		b.mu.RLock()
		defer b.mu.RUnlock()
		return b.totals[budgetKey{p, namespace}].Without(resource, topic)
	}, nil
}

// OnAdd implements toolscache.ResourceEventHandler.
func (b *budgets) OnAdd(added any, _ bool) { b.OnUpdate(nil, added) }

// OnDelete implements toolscache.ResourceEventHandler.
func (b *budgets) OnDelete(deleted any) {
	if missed, ok := deleted.(toolscache.DeletedFinalStateUnknown); ok {
		deleted = missed.Obj
	}
	b.OnUpdate(deleted, nil)
}

// OnUpdate implements toolscache.ResourceEventHandler.
func (b *budgets) OnUpdate(before, after any) {
	old, _ := before.(*apiv1.KafkaTopic)
	topic, _ := after.(*apiv1.KafkaTopic)
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, p := range b.policies {
		if charge := p.ChargeFor(topic); charge != p.ChargeFor(old) {
			resource := cmp.Or(topic, old)
			key := budgetKey{p, resource.Namespace}
			if b.totals[key] == nil {
				b.totals[key] = &policy.Ledger{}
			}
			if b.totals[key].Set(resource.Name, charge); b.totals[key].Empty() {
				delete(b.totals, key)
			}
		}
	}
}
