package sequences

import (
	"fmt"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// The topic controller patches the resources of a batch concurrently.
func TestSimulatedAPIServerAppliesConcurrentPatches(t *testing.T) {
	api, err := newSimulatedAPI(time.Now)
	if err != nil {
		t.Fatal(err)
	}
	topics := make([]*apiv1.KafkaTopic, 200)
	for i := range topics {
		topics[i] = &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: fmt.Sprint("topic", i)}}
		if err := api.Create(t.Context(), topics[i]); err != nil {
			t.Fatal(err)
		}
	}
	var patches sync.WaitGroup
	for _, topic := range topics {
		for _, metadata := range []string{`"finalizers":["` + apiv1.FinalizerTopic + `"]`, `"labels":{"team":"a"}`} {
			patch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{`+metadata+`}}`))
			patches.Go(func() {
				if err := api.Patch(t.Context(), topic.DeepCopy(), patch, client.FieldOwner(apiv1.FieldManager)); err != nil {
					t.Error(err)
				}
			})
		}
	}
	patches.Wait()
	for _, topic := range topics {
		if err := api.Get(t.Context(), client.ObjectKeyFromObject(topic), topic); err != nil {
			t.Fatal(err)
		}
		if !api.finalizedBySluice[topic.UID] || len(topic.Finalizers) != 1 || topic.Labels["team"] != "a" {
			t.Errorf("%s has finalizers %v and labels %v, want the result of both patches", topic.Name, topic.Finalizers, topic.Labels)
		}
	}
}
