package webhooks

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/policy"
)

func TestOperatorIsNotReadyUntilTheStoredTopicsAreCountedForBudgets(t *testing.T) {
	t.Parallel()
	counted := false
	tracker := &budgetTracker{synced: func() bool { return counted }}
	if err := tracker.ready(nil); !errors.Is(err, errNotCounted) {
		t.Errorf("while counting: got %v", err)
	}
	counted = true
	if err := tracker.ready(nil); err != nil {
		t.Errorf("after counting: got %v", err)
	}
}

// BenchmarkCountingBudgets counts 100,000 topics, each of which matches every policy. Another policy should cost far less
// memory than the first one.
func BenchmarkCountingBudgets(b *testing.B) {
	topics := make([]client.Object, 100_000)
	for i := range topics {
		topics[i] = &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{
			Namespace: "shop", Name: fmt.Sprint("orders-", i), Labels: map[string]string{apiv1.LabelCluster: "my-cluster"},
		}}
	}
	for _, budgets := range []int{1, 50} {
		b.Run(fmt.Sprint("budgets=", budgets), func(b *testing.B) {
			text := "policies:\n"
			for i := range budgets {
				text += fmt.Sprintf("- {name: p%d, budget: {partitions: 1000000}}\n", i)
			}
			policies, err := policy.Parse("budgets", strings.NewReader(text))
			if err != nil {
				b.Fatal(err)
			}
			before := liveHeap()
			var tracker *budgetTracker
			for b.Loop() {
				tracker = countedBudgets(policies, topics...)
			}
			b.ReportMetric((liveHeap()-before)/(1<<20), "retained-MiB")
			runtime.KeepAlive(tracker)
		})
	}
}

func liveHeap() float64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return float64(stats.HeapAlloc)
}
