package index

import (
	"slices"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// PutProtector stores a protected KafkaTopic that names a topic of this cluster, but is reconciled elsewhere or not at all.
// It protects the topic without competing to manage it. rivals are the resources whose topic it protected until now, if it
// names another topic than before.
func (x *Index) PutProtector(t *apiv1.KafkaTopic) (rivals []types.NamespacedName) {
	x.mu.Lock()
	defer x.mu.Unlock()
	k := client.ObjectKeyFromObject(t)
	if old := x.removeProtector(k); old != nil && old.ClaimedName() != t.ClaimedName() {
		rivals = x.otherClaimants(old.ClaimedName(), k)
	}
	c := x.getOrCreateClaims(t.ClaimedName())
	x.outsideProtectors[k], c.outsideProtectors = t, append(c.outsideProtectors, t)
	slices.SortFunc(c.outsideProtectors, func(a, b *apiv1.KafkaTopic) int {
		return CompareKeys(client.ObjectKeyFromObject(a), client.ObjectKeyFromObject(b))
	})
	return rivals
}

// RemoveProtector undoes PutProtector, and returns the resources whose topic the KafkaTopic protected.
func (x *Index) RemoveProtector(k types.NamespacedName) (rivals []types.NamespacedName) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if old := x.removeProtector(k); old != nil {
		return x.otherClaimants(old.ClaimedName(), k)
	}
	return nil
}

func (x *Index) removeProtector(k key) *apiv1.KafkaTopic {
	old := x.outsideProtectors[k]
	if old != nil {
		delete(x.outsideProtectors, k)
		c := x.claims.get(old.ClaimedName())
		c.outsideProtectors = slices.DeleteFunc(c.outsideProtectors, func(t *apiv1.KafkaTopic) bool { return t == old })
		x.dropIfUnused(old.ClaimedName(), c)
	}
	return old
}
