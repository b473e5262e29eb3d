package index

import (
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func TestKafkaTopicDeletedDuringReconciliationLeavesItsTopicNameFree(t *testing.T) {
	x := New()
	topic := func(name string) *apiv1.KafkaTopic {
		return &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: name, UID: types.UID(name)}}
	}
	kept, deleted := topic("kept"), topic("deleted")
	x.Put(kept, false)
	x.Put(deleted, false)
	x.Delete(deleted, false)
	for _, kt := range []*apiv1.KafkaTopic{kept, deleted} {
		x.SetManager(kt.Name, Manager{UID: kt.UID}, kt)
	}
	if x.claims.len() != 1 || x.claims.get("kept").manager.UID != kept.UID {
		t.Errorf("claims to %d names, to kept %+v; want only those, with its manager", x.claims.len(), x.claims.get("kept"))
	}
	if got := x.deleted[types.NamespacedName{Namespace: "ns", Name: "deleted"}][0].manager.UID; got != deleted.UID {
		t.Errorf("the deletion of the topic goes by the manager %q, want %q", got, deleted.UID)
	}
}

func resource(name, topicName, version string) *apiv1.KafkaTopic {
	return &apiv1.KafkaTopic{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: name, UID: types.UID(name), ResourceVersion: version},
		Spec:       apiv1.KafkaTopicSpec{TopicName: &topicName},
	}
}

func TestIndexPrefersTheInformerCopyToAWriteResponseOfTheSameVersion(t *testing.T) {
	for _, first := range []string{"answer", "watch"} {
		x := New()
		x.Put(resource("a", "a", "1"), false)
		watched, answer := resource("a", "a", "2"), resource("a", "a", "2")
		if first == "answer" {
			x.PutWritten(answer)
			x.Put(watched, false)
		} else {
			x.Put(watched, false)
			x.PutWritten(answer)
		}
		if held, _ := x.Get(types.NamespacedName{Namespace: "ns", Name: "a"}); held != watched {
			t.Errorf("the %s came first: the informer's copy is not the one that is held", first)
		}
	}
}

func TestIndexByTopicNameFollowsChangedAndRemovedKafkaTopics(t *testing.T) {
	x := New()
	a, b, c := key{Namespace: "ns", Name: "a"}, key{Namespace: "ns", Name: "b"}, key{Namespace: "ns", Name: "c"}
	x.Put(resource("c", "orders", "1"), false)
	x.Put(resource("a", "orders", "2"), false)
	x.SetManager("orders", Manager{UID: "a"}, resource("a", "orders", "2"))
	x.Put(resource("b", "payments", "3"), false)
	if update, _ := x.Put(resource("b", "orders", "4"), false); !slices.Equal(update.Rivals, []key{a, c}) {
		t.Errorf("rivals after a change of the name: %v, want a and c", update.Rivals)
	}
	if rivals := x.Remove(a); !slices.Equal(rivals, []key{b, c}) {
		t.Errorf("rivals after a removal: %v, want b and c", rivals)
	}
	x.Remove(b)
	x.Remove(c)
	if x.claims.len() != 0 {
		t.Errorf("%d names are held without a resource", x.claims.len())
	}
}
