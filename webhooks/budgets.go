package webhooks

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"sync"

	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/policy"
)

// budgetTracker keeps running totals of the partitions in each namespace. A topic policy, which is an organization's own rule
// for topics, can limit this total with a partition budget. The informer for KafkaTopics updates the totals, so that no
// admission request has to list the topics of a namespace. Like the informer's cache, the totals lag behind the API server by a
// moment.
type budgetTracker struct {
	policies policy.Set
	// synced reports whether all stored topics were counted.
	synced toolscache.InformerSynced

	mu sync.RWMutex
	// ledgers has the running totals of each namespace.
	ledgers map[string]*policy.Ledger
}

var errNotCounted = errors.New("the partitions of the stored topics have not been counted yet")

var _ toolscache.ResourceEventHandler = (*budgetTracker)(nil)

// watchBudgets starts to count the partitions of the stored topics. It returns nil if no policy has a budget.
func watchBudgets(ctx context.Context, informers cache.Informers, policies policy.Set) (*budgetTracker, error) {
	if !policies.HasBudget() {
		return nil, nil
	}
	informer, err := informers.GetInformer(ctx, &apiv1.KafkaTopic{})
	if err != nil {
		return nil, err
	}
	b := &budgetTracker{policies: policies, ledgers: map[string]*policy.Ledger{}}
	registration, err := informer.AddEventHandler(b)
	if err != nil {
		return nil, err
	}
	b.synced = registration.HasSynced
	return b, nil
}

// ready is a readiness check that fails until all stored topics have been counted. Counting ends later than the cache syncs, and
// a pod that took requests in between would delay or refuse valid topics that another pod could have admitted.
func (b *budgetTracker) ready(*http.Request) error {
	if !b.synced() {
		return errNotCounted
	}
	return nil
}

// usageIn returns a function that looks up how much of a policy's budget is used in a namespace, without the KafkaTopic that is
// being validated. usageIn waits until all stored topics have been counted.
func (b *budgetTracker) usageIn(ctx context.Context, namespace string) (policy.UsageLookup, error) {
	if !b.synced() && !toolscache.WaitForCacheSync(ctx.Done(), b.synced) {
		return nil, errNotCounted
	}
	return func(p *policy.Policy, resourceName, clusterAndTopicName string) policy.Usage {
		b.mu.RLock()
		defer b.mu.RUnlock()
		// Without returns the usage of the budget by all KafkaTopics except the one named resourceName. clusterAndTopicName is
		// that resource's topic in Kafka, as "cluster/name", so that a topic counts only once if several resources name it.
		return b.ledgers[namespace].Without(p, resourceName, clusterAndTopicName)
	}, nil
}

// OnAdd implements toolscache.ResourceEventHandler.
func (b *budgetTracker) OnAdd(added any, _ bool) { b.OnUpdate(nil, added) }

// OnDelete implements toolscache.ResourceEventHandler.
func (b *budgetTracker) OnDelete(deleted any) {
	if tombstone, ok := deleted.(toolscache.DeletedFinalStateUnknown); ok {
		deleted = tombstone.Obj
	}
	b.OnUpdate(deleted, nil)
}

// OnUpdate implements toolscache.ResourceEventHandler.
func (b *budgetTracker) OnUpdate(before, after any) {
	old, _ := before.(*apiv1.KafkaTopic)
	topic, _ := after.(*apiv1.KafkaTopic)
	resource := cmp.Or(topic, old)
	if resource == nil {
		return
	}
	share := b.policies.BudgetShareOf(topic) // zero after a deletion
	b.mu.Lock()
	defer b.mu.Unlock()
	ledger := cmp.Or(b.ledgers[resource.Namespace], &policy.Ledger{})
	b.ledgers[resource.Namespace] = ledger
	if ledger.Set(resource.Name, share); ledger.Empty() {
		delete(b.ledgers, resource.Namespace)
	}
}
