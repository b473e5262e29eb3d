package perobject_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/sluice-kafka/sluice/internal/kube/perobject"
)

func TestStoreResetsItsValueWhenTheObjectIsRecreatedOrForgetIsCalled(t *testing.T) {
	var store perobject.Store[int]
	count := func(namespace string, uid types.UID, want int) {
		t.Helper()
		n := store.Of(&metav1.ObjectMeta{Namespace: namespace, Name: "a", UID: uid})
		if *n++; *n != want {
			t.Errorf("%s in %s was counted %d times, want %d", uid, namespace, *n, want)
		}
	}
	count("east", "first", 1)
	count("west", "other", 1)
	count("east", "first", 2)
	count("east", "second", 1)
	store.Forget(types.NamespacedName{Namespace: "east", Name: "a"})
	count("east", "second", 1)
	count("west", "other", 2)
}
