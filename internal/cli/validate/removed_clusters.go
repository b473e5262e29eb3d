package validate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file warns about changes between the --old files and the new files that endanger a whole Kafka cluster: a removed Kafka or
// node pool, which Argo CD or Flux would prune (delete), and a changed set of controllers.

const (
	ruleKafkaRemoved       = "kafka-removed"
	rulePoolRemoved        = "pool-removed"
	ruleControllersChanged = "kafka-controllers-changed"
)

// kafkaName returns the name of a Kafka manifest, or the name of the Kafka that another manifest belongs to.
func (m *manifest) kafkaName() string {
	if m.kind == apiv1.KindKafka {
		return m.name
	}
	return m.object.GetLabels()[apiv1.LabelCluster]
}

// oldCluster returns the previous versions, from --old, of the Kafka, the node pools and the topics of the cluster that m belongs
// to. It considers only files in the same environment as the file at path.
func (r *removalChecker) oldCluster(m *manifest, path string) (related rule.Related) {
	for _, old := range r.oldManifests {
		if old.kafkaName() != m.kafkaName() || !mayShareNamespace(old.manifest, m) || !r.inSameEnvironment(old.originalPath, path) {
			continue
		}
		switch o := old.object.(type) {
		case *apiv1.Kafka:
			related.Kafka = o
		case *apiv1.KafkaNodePool:
			related.Pools = append(related.Pools, *o)
			related.Pools[len(related.Pools)-1].Namespace = m.namespace
		case *apiv1.KafkaTopic:
			related.AllTopics = append(related.AllTopics, *o)
			related.AllTopics[len(related.AllTopics)-1].Namespace = m.namespace
		}
	}
	return related
}

// describeRemovalOrRename returns the words that follow "the manifest" in a message, such as "is removed". If a new manifest of
// the same kind has taken the removed manifest's place in its file, the words name that replacement.
func (r *removalChecker) describeRemovalOrRename(removed removal) string {
	for _, m := range r.addedKafkasAndPools {
		if m.kind == removed.kind && m.name != removed.name && m.file == removed.originalPath && removed.droppedByKustomization == "" {
			return "is replaced by " + m.name + ", which starts with empty disks"
		}
	}
	return removed.describe()
}

func (r *removalChecker) checkKafka(removed removal, kafka *apiv1.Kafka) []rule.Finding {
	related := r.oldCluster(removed.manifest, removed.originalPath)
	if refusals := removed.deletionRefusals(related); len(refusals) > 0 {
		return refusals
	}
	diskOutcome := "it has no node pools among the files, so check whether its storage has deleteClaim: true"
	if len(related.Pools) > 0 {
		diskOutcome = describeDiskDeletion(related.Pools)
	}
	return []rule.Finding{{
		Rule: ruleKafkaRemoved, Path: field.NewPath("metadata", "name"), Value: kafka.Name,
		Message: fmt.Sprintf("the manifest %s: pruning the resource stops the whole cluster, and %s",
			r.describeRemovalOrRename(removed), diskOutcome),
	}}
}

func (r *removalChecker) checkPool(removed removal, pool *apiv1.KafkaNodePool) []rule.Finding {
	if replicas, known := nodepool.DesiredReplicas(pool); known && replicas == 0 {
		return nil
	}
	kafka := r.oldCluster(removed.manifest, removed.originalPath).Kafka
	if protection.Protected(kafka) {
		if refusals := removed.deletionRefusals(rule.Related{Kafka: kafka}); len(refusals) > 0 {
			return refusals
		}
	}
	advice := "; while the Kafka exists, the admission webhook refuses to delete the pool, so first scale the pool to 0 in a separate change"
	switch {
	case slices.ContainsFunc(r.removedManifests, func(other removal) bool { return kafka != nil && other.object == kafka }):
		advice = ""
	case nodepool.IsController(pool):
		advice = "; the pool has controllers, so the admission webhook refuses to delete it while the Kafka exists"
	}
	return []rule.Finding{{
		Rule: rulePoolRemoved, Path: field.NewPath("metadata", "name"), Value: pool.Name,
		Message: fmt.Sprintf("the manifest %s: pruning the resource stops its nodes, and %s%s", r.describeRemovalOrRename(removed), describeDiskDeletion([]apiv1.KafkaNodePool{*pool}), advice),
	}}
}

// describeDiskDeletion describes whether deleting the node pools also deletes their disks.
func describeDiskDeletion(pools []apiv1.KafkaNodePool) string {
	var poolsLosingDisks []string
	cause := "ephemeral storage"
	for i := range pools {
		if nodepool.HasUnknownStorage(&pools[i]) {
			return "the disks may be deleted with all their records (Sluice does not know the storage type of KafkaNodePool " + pools[i].Name + ")"
		}
		for _, v := range brokerconfig.Volumes(&pools[i], nodepool.Node{}) {
			if v.DeleteClaim {
				cause = "deleteClaim: true"
			}
			if (v.DeleteClaim || v.ClaimName == "") && !slices.Contains(poolsLosingDisks, pools[i].Name) {
				poolsLosingDisks = append(poolsLosingDisks, pools[i].Name)
			}
		}
	}
	if len(poolsLosingDisks) == 0 {
		return "the PVCs stay (deleteClaim is false)"
	}
	return fmt.Sprintf("the disks of %s are deleted with all their records (%s)",
		words.NounWithNames("KafkaNodePool", poolsLosingDisks, words.DefaultListLimit), cause)
}

// warnAboutChangedControllers warns about each cluster whose controllers differ from those in the old files, because the voters
// of a running quorum cannot change. The admission rule for this applies only if the Kafka's status shows that the cluster is
// running. Manifests in Git have no status, so a cluster that is in the old files is assumed to be running. The removal of a
// whole cluster has its own warning.
func (r *removalChecker) warnAboutChangedControllers() (messages []Message) {
	reportedTexts := map[string]bool{}
	for _, m := range r.poolsInNewFiles() {
		pool := m.object.(*apiv1.KafkaNodePool)
		old := r.oldCluster(m, m.file)
		if old.Kafka != nil && old.Kafka.Status.ClusterID != "" {
			continue
		}
		before, after := map[string]int64{}, map[string]int64{}
		for i := range old.Pools {
			countControllers(before, &old.Pools[i])
		}
		for _, other := range r.poolsInNewFiles() {
			if other.kafkaName() == m.kafkaName() && mayShareNamespace(other, m) && r.inSameEnvironment(other.file, m.file) {
				countControllers(after, other.object.(*apiv1.KafkaNodePool))
			}
		}
		text := fmt.Sprintf("the controllers of Kafka %s change from %s to %s: the voters of a running quorum cannot change, so the cluster can lose "+
			"its quorum and its metadata; keep the controllers, unless the cluster was never deployed", m.kafkaName(), describeControllers(before), describeControllers(after))
		if len(before) > 0 && before[pool.Name] != after[pool.Name] && !reportedTexts[text] {
			reportedTexts[text] = true
			messages = append(messages, m.message(rule.Finding{Rule: ruleControllersChanged, Path: field.NewPath("spec", "replicas"), Message: text}))
		}
	}
	return messages
}

// poolsInNewFiles returns the node pools in the new files whose roles and replicas are certain, and so depend on no placeholder or
// patch.
func (r *removalChecker) poolsInNewFiles() []*manifest {
	if r.cachedPoolsInNewFiles == nil {
		r.cachedPoolsInNewFiles = []*manifest{}
		for _, m := range slices.Concat(slices.Collect(maps.Values(r.byName))...) {
			if m.kind == apiv1.KindKafkaNodePool && m.object != nil && m.definesObject() && !m.incompleteness.crossFieldChecksUnreliable &&
				!m.incompleteness.hasPlaceholderAt("spec.replicas") && m.kafkaName() != "" {
				r.cachedPoolsInNewFiles = append(r.cachedPoolsInNewFiles, m)
			}
		}
		slices.SortFunc(r.cachedPoolsInNewFiles,
			func(a, b *manifest) int { return cmp.Or(cmp.Compare(a.file, b.file), cmp.Compare(a.line(), b.line())) })
	}
	return r.cachedPoolsInNewFiles
}

func countControllers(counts map[string]int64, pool *apiv1.KafkaNodePool) {
	if replicas, _ := nodepool.DesiredReplicas(pool); replicas > 0 && nodepool.IsController(pool) {
		counts[pool.Name] = replicas
	}
}

func describeControllers(counts map[string]int64) string {
	var parts []string
	for _, pool := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%d in pool %s", counts[pool], pool))
	}
	return cmp.Or(words.List(parts, words.DefaultListLimit), "none")
}
