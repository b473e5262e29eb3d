package protection_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

const (
	protect     = "annotations: {sluice.dev/deletion-policy: protect}"
	beingErased = "deletionTimestamp: '2026-01-01T00:00:00Z'"
	keptDisk    = "storage: {type: persistent-claim, size: 1Gi}"
	deletedDisk = "storage: {type: jbod, volumes: [{id: 0, type: ephemeral}, {id: 1, type: persistent-claim, size: 1Gi, deleteClaim: true}]}"
)

// object reads the fields of the metadata and the other fields as YAML. By default, it belongs to the cluster kafka/c.
func object[T any](name, metadata, rest string) T {
	var o T
	for _, text := range []string{"metadata: {namespace: kafka, name: " + name + ", labels: {strimzi.io/cluster: c}}", "metadata: {" + metadata + "}", "{" + rest + "}"} {
		if err := yaml.Unmarshal([]byte(text), &o); err != nil {
			panic(err)
		}
	}
	return o
}

func kafka(metadata string) *apiv1.Kafka { return new(object[apiv1.Kafka]("c", metadata, "")) }

func pool(metadata, spec, status string) apiv1.KafkaNodePool {
	return object[apiv1.KafkaNodePool]("p", metadata, "spec: {"+spec+"}, status: {"+status+"}")
}

func topics(metadata string) []apiv1.KafkaTopic {
	return []apiv1.KafkaTopic{object[apiv1.KafkaTopic]("t", metadata, "")}
}

func ofKubernetes(kind, name, metadata string) metav1.Object {
	return new(object[metav1.PartialObjectMetadata](name, metadata, "kind: "+kind))
}

// verdict returns the name of the rule that refuses, "warning" if there is only a warning, or else an empty string.
func verdict(t *testing.T, r rule.Result) string {
	t.Helper()
	switch {
	case len(r.Refusals)+len(r.Warnings) > 1:
		t.Errorf("more than one finding: %+v", r)
	case len(r.Refusals) == 1:
		return r.Refusals[0].Rule
	case len(r.Warnings) == 1:
		return "warning"
	}
	return ""
}

func TestDeletingAKafkaIsRefusedIfItOrItsTopicsAreProtected(t *testing.T) {
	t.Parallel()
	const byAnnotation, byTopic = "kafka-protected-deletion", "kafka-deletion-protected-topics"
	const brokers, controllers = "replicas: 1, roles: [broker], ", "replicas: 1, roles: [controller], "
	for name, tc := range map[string]struct {
		kafka  string
		pool   apiv1.KafkaNodePool
		topics string
		want   string
	}{
		"that is protected":                    {kafka: protect, want: byAnnotation},
		"with another spelling":                {kafka: "annotations: {sluice.dev/deletion-policy: ' Protect '}", want: byAnnotation},
		"that is being deleted already":        {kafka: protect + ", " + beingErased},
		"that is protected like its topic":     {protect, pool("", brokers+deletedDisk, ""), protect, byAnnotation},
		"whose topics are not protected":       {"", pool("", brokers+deletedDisk, ""), "", ""},
		"whose disks would be deleted":         {"", pool("", brokers+deletedDisk, ""), protect, byTopic},
		"whose protected topic is unmanaged":   {"", pool("", brokers+deletedDisk, ""), "annotations: {sluice.dev/deletion-policy: protect, strimzi.io/managed: 'false'}", byTopic},
		"beside another cluster's topic":       {"", pool("", brokers+deletedDisk, ""), protect + ", labels: {strimzi.io/cluster: other}", ""},
		"whose disks are kept":                 {"", pool("generation: 2", brokers+keptDisk, "observedGeneration: 2"), protect, ""},
		"whose pool was changed a moment ago":  {"", pool("generation: 2", brokers+keptDisk, "observedGeneration: 1"), protect, byTopic},
		"whose pool was never reconciled":      {"", pool("generation: 2", brokers+keptDisk, ""), protect, ""},
		"whose pool with deleteClaim is empty": {"", pool("", "replicas: 0, roles: [broker], "+deletedDisk, ""), protect, ""},
		"whose last brokers are still leaving": {"", pool("", "replicas: 0, roles: [broker], "+deletedDisk, "nodeIds: [0]"), protect, byTopic},
		"whose controllers would lose disks":   {"", pool("", controllers+deletedDisk, ""), protect, "warning"},
	} {
		related := rule.Related{Pools: []apiv1.KafkaNodePool{tc.pool}, AllTopics: topics(tc.topics)}
		if got := verdict(t, validation.ValidateDeletion(kafka(tc.kafka), related)); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestNonEmptyNodePoolCannotBeDeletedWhileItsKafkaIsProtected(t *testing.T) {
	t.Parallel()
	related := rule.Related{Kafka: kafka("annotations: {sluice.dev/deletion-policy: protect, strimzi.io/skip-broker-scaledown-check: 'true'}")}
	related.Kafka.Status.ClusterID = "abc"
	for name, tc := range map[string]struct {
		pool apiv1.KafkaNodePool
		want string
	}{
		"with brokers":                     {pool("", "replicas: 1, roles: [broker]", "nodeIds: [0]"), "pool-protected-deletion"},
		"that was restored without status": {pool("", "replicas: 1, roles: [broker]", ""), "pool-protected-deletion"},
		"whose brokers are still leaving":  {pool("", "replicas: 0, roles: [broker]", "nodeIds: [0]"), "pool-protected-deletion"},
		"that is losing the broker role":   {pool("", "replicas: 1, roles: [controller]", "nodeIds: [0], roles: [broker, controller]"), "pool-protected-deletion"},
		"with controllers":                 {pool("", "replicas: 1, roles: [controller]", "nodeIds: [0], roles: [controller]"), "pool-deletion-controllers"},
		"that was scaled to zero":          {pool("", "replicas: 0, roles: [broker]", ""), ""},
	} {
		if got := verdict(t, validation.ValidateDeletion(&tc.pool, related)); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestRefusalDoesNotSuggestScalingDownWhenThePoolHasControllers(t *testing.T) {
	t.Parallel()
	for _, roles := range []string{"[controller]", "[controller, broker]"} {
		restored := pool("", "replicas: 3, roles: "+roles, "")
		result := validation.ValidateDeletion(&restored, rule.Related{Kafka: kafka(protect)})
		if verdict(t, result) != "pool-protected-deletion" || strings.Contains(result.Refusals[0].Message, "spec.replicas") {
			t.Errorf("%s: got %+v", roles, result)
		}
	}
}

func TestPVCOfAProtectedKafkaCannotBeDeletedWhileItsNodeUsesIt(t *testing.T) {
	t.Parallel()
	running := pool("", "replicas: 1, roles: [broker], "+deletedDisk, "nodeIds: [0, 11]")
	for name, tc := range map[string]struct {
		kafka, pvc, metadata string
		pool                 apiv1.KafkaNodePool
		refused              bool
	}{
		"of a broker":                        {protect, "data-1-c-p-0", "", running, true},
		"of a broker that is being drained":  {protect, "data-1-c-p-11", "", running, true},
		"of a controller with one disk":      {protect, "data-c-p-3", "", pool("", "replicas: 1, roles: [controller], "+keptDisk, "nodeIds: [3]"), true},
		"of a pool that has no status yet":   {protect, "data-c-p-7", "", pool("", "replicas: 1, "+keptDisk, ""), true},
		"with the policy retain":             {protect, "data-1-c-p-0", "annotations: {sluice.dev/deletion-policy: retain}", running, true},
		"that was released":                  {protect, "data-1-c-p-0", "annotations: {sluice.dev/deletion-policy: delete}", running, false},
		"of a cluster without protection":    {"", "data-1-c-p-0", "", running, false},
		"of a removed broker":                {protect, "data-1-c-p-1", "", running, false},
		"of a removed volume":                {protect, "data-2-c-p-0", "", running, false},
		"of a pool that was scaled to zero":  {protect, "data-c-p-7", "", pool("", "replicas: 0, "+keptDisk, ""), false},
		"of a deleted pool that was drained": {protect, "data-c-p-7", "", pool(beingErased, "replicas: 1, "+keptDisk, ""), false},
		"of something else":                  {protect, "backup", "", running, false},
	} {
		related := rule.Related{Kafka: kafka(tc.kafka), Pools: []apiv1.KafkaNodePool{tc.pool}}
		if got := verdict(t, validation.ValidateDeletion(ofKubernetes(protection.KindPVC, tc.pvc, tc.metadata), related)); (got != "") != tc.refused {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestNamespaceDeletionIsRefusedOnlyIfItContainsAProtectedKafka(t *testing.T) {
	t.Parallel()
	for metadata, want := range map[string]string{protect: "namespace-protected-deletion", protect + ", namespace: other": "warning", "": "warning"} {
		related := rule.Related{Kafkas: []apiv1.Kafka{*kafka(metadata)}, AllTopics: topics(protect), Pools: []apiv1.KafkaNodePool{pool("", "replicas: 1, roles: [broker], "+deletedDisk, "")}}
		if got := verdict(t, validation.ValidateDeletion(ofKubernetes(protection.KindNamespace, "kafka", ""), related)); got != want {
			t.Errorf("with a Kafka that has %q: got %q, want %q", metadata, got, want)
		}
	}
}

func TestObsoleteMirrorMakerCRDCanBeDeletedBesideAProtectedKafka(t *testing.T) {
	t.Parallel()
	for plural, want := range map[string]string{"kafkamirrormakers": "", "kafkamirrormaker2s": "crd-protected-deletion"} {
		crd := ofKubernetes(protection.KindCRD, plural+"."+apiv1.Group, "")
		if got := verdict(t, validation.ValidateDeletion(crd, rule.Related{Kafkas: []apiv1.Kafka{*kafka(protect)}})); got != want {
			t.Errorf("%s: got %q, want %q", plural, got, want)
		}
	}
}

func TestCRDsThatProtectedResourcesDependOnCannotBeDeleted(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		kafka, disk, topic string
		want               []string
	}{
		"nothing is protected":            {"", deletedDisk, "", nil},
		"a protected cluster of Strimzi":  {protect, keptDisk, "", []string{"kafkas", "kafkanodepools", "kafkatopics", "kafkarebalances", "kafkaconnects", "strimzipodsets"}},
		"a protected cluster of Sluice":   {"annotations: {sluice.dev/deletion-policy: protect, sluice.dev/managed: 'true'}", keptDisk, "", []string{"kafkas", "kafkanodepools", "kafkatopics", "kafkarebalances"}},
		"a protected topic on kept disks": {"", keptDisk, protect, []string{"kafkatopics"}},
		"a protected topic":               {"", deletedDisk, protect, []string{"kafkas", "kafkanodepools", "kafkatopics"}},
		"a topic of another namespace":    {"", deletedDisk, protect + ", namespace: other", []string{"kafkatopics"}},
		"an unmanaged topic":              {"", keptDisk, "annotations: {sluice.dev/deletion-policy: protect, strimzi.io/managed: 'false'}", nil},
	} {
		related := rule.Related{Kafkas: []apiv1.Kafka{*kafka(tc.kafka)}, AllTopics: topics(tc.topic), Pools: []apiv1.KafkaNodePool{pool("", "replicas: 1, roles: [broker], "+tc.disk, "")}}
		got := slices.DeleteFunc([]string{"kafkas", "kafkanodepools", "kafkatopics", "kafkarebalances", "kafkaconnects", "strimzipodsets"}, func(plural string) bool {
			group := apiv1.Group
			if plural == "strimzipodsets" {
				group = apiv1.GroupStrimziPodSet
			}
			return verdict(t, validation.ValidateDeletion(ofKubernetes(protection.KindCRD, plural+"."+group, ""), related)) == ""
		})
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: got %v, want %v", name, got, tc.want)
		}
	}
}

func TestRemovingDeletionProtectionTogetherWithASpecChangeIsRefused(t *testing.T) {
	t.Parallel()
	const spec, changed = "spec: {kafka: {config: {num.partitions: 3}}}", "spec: {kafka: {config: {num.partitions: 6}}}"
	old := object[apiv1.Kafka]("c", protect, spec)
	for name, tc := range map[string]struct{ metadata, spec, want string }{
		"removing the annotation":            {"", spec, "warning"},
		"removing it with new labels":        {"labels: {helm.sh/chart: v2}", spec, "warning"},
		"changing the spec":                  {protect, changed, ""},
		"removing it with another spec":      {"", changed, "kafka-protection-lifted"},
		"misspelling it with another spec":   {"annotations: {sluice.dev/deletion-policy: protected}", changed, "kafka-protection-lifted"},
		"misspelling it":                     {"annotations: {sluice.dev/deletion-policy: protected}", spec, "warning"},
		"capitalizing it with another spec":  {"annotations: {sluice.dev/deletion-policy: Protect}", changed, ""},
		"writing retain, as for a topic":     {"annotations: {sluice.dev/deletion-policy: retain}", spec, "warning"},
		"writing delete, which is a default": {"annotations: {sluice.dev/deletion-policy: delete}", spec, "warning"},
	} {
		result, _ := validation.WarnOnly(validation.Validate(new(object[apiv1.Kafka]("c", tc.metadata, tc.spec)), &old, rule.Related{}, rule.Options{}))
		if got := verdict(t, result); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

// pvcs returns one PVC of the pool p, which is owned by a resource of the kind owner.
func pvcs(owner, metadata string) map[string][]metav1.PartialObjectMetadata {
	pvc := object[metav1.PartialObjectMetadata]("data-c-p-0", metadata, "")
	pvc.Labels[apiv1.LabelPoolName] = cmp.Or(pvc.Labels[apiv1.LabelPoolName], "p")
	if owner != "" {
		pvc.OwnerReferences = []metav1.OwnerReference{{Kind: owner}}
	}
	return map[string][]metav1.PartialObjectMetadata{"kafka": {pvc}}
}

func TestKafkaWithProtectedTopicsCannotBeDeletedWhileItOwnsBrokerPVCs(t *testing.T) {
	t.Parallel()
	const refused, ofSluice = "kafka-deletion-protected-topics", "annotations: {sluice.dev/managed: 'true'}"
	const brokers = "replicas: 1, roles: [broker], " + keptDisk
	observed, behind := pool("generation: 2", brokers, "observedGeneration: 2"), pool("generation: 2", brokers, "observedGeneration: 1")
	ready := new(object[apiv1.Kafka]("c", ofSluice, "status: {conditions: [{type: Ready, status: 'True'}]}"))
	for name, tc := range map[string]struct {
		kafka *apiv1.Kafka
		pool  apiv1.KafkaNodePool
		pvcs  map[string][]metav1.PartialObjectMetadata
		want  string
	}{
		"the Kafka still owns a PVC":            {ready, observed, pvcs("Kafka", ""), refused},
		"Strimzi's pool still owns a PVC":       {kafka(""), observed, pvcs("KafkaNodePool", ""), refused},
		"the PVC of a deleted pool":             {ready, observed, pvcs("Kafka", "labels: {strimzi.io/pool-name: gone}"), refused},
		"the PVC of a controller":               {ready, pool("", "replicas: 1, roles: [controller], "+keptDisk, ""), pvcs("Kafka", ""), "warning"},
		"the PVC of another cluster":            {ready, observed, pvcs("Kafka", "labels: {strimzi.io/cluster: other}"), ""},
		"a PVC that is being deleted":           {ready, observed, pvcs("Kafka", beingErased), ""},
		"a paused cluster's PVCs have no owner": {kafka(ofSluice), behind, pvcs("", ""), ""},
		"unknown PVCs of an invalid cluster":    {kafka(ofSluice), observed, nil, refused},
		"unknown PVCs of a ready cluster":       {ready, observed, nil, ""},
	} {
		related := rule.Related{Kafkas: []apiv1.Kafka{*tc.kafka}, Pools: []apiv1.KafkaNodePool{tc.pool}, AllTopics: topics(protect), PVCs: tc.pvcs}
		if got := verdict(t, validation.ValidateDeletion(tc.kafka, related)); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
		if got := verdict(t, validation.ValidateDeletion(ofKubernetes(protection.KindCRD, "kafkas.kafka.strimzi.io", ""), related)); (got != "") != (tc.want == refused) {
			t.Errorf("%s: deleting the CRD got %q", name, got)
		}
	}
}

func TestPoolDeletionThatLosesProtectedTopicsIsRefusedEvenIfScaleDownCheckIsSkipped(t *testing.T) {
	t.Parallel()
	const refused, skip = "pool-deletion-protected-topics", "annotations: {strimzi.io/skip-broker-scaledown-check: 'true'}"
	holding := func(replicas int64) *facts.Cluster {
		return &facts.Cluster{Brokers: []facts.Broker{{ID: 0, Replicas: &replicas}}}
	}
	outdated := holding(0)
	outdated.UnobservedSince = &outdated.ObservedAt
	for name, tc := range map[string]struct {
		related     rule.Related
		disk, topic string
		want        string
	}{
		"the disks would be deleted":   {rule.Related{Kafka: kafka(skip)}, deletedDisk, protect, refused},
		"the disks are ephemeral":      {rule.Related{Kafka: kafka(skip)}, "storage: {type: ephemeral}", protect, refused},
		"the pool still owns a PVC":    {rule.Related{Kafka: kafka(skip), PVCs: pvcs("KafkaNodePool", "")}, keptDisk, protect, refused},
		"another pool owns its PVC":    {rule.Related{Kafka: kafka(skip), PVCs: pvcs("KafkaNodePool", "labels: {strimzi.io/pool-name: q}")}, keptDisk, protect, "warning"},
		"the disks are kept":           {rule.Related{Kafka: kafka(skip)}, keptDisk, protect, "warning"},
		"no topic is protected":        {rule.Related{Kafka: kafka(skip)}, deletedDisk, "", "warning"},
		"the brokers hold replicas":    {rule.Related{Kafka: kafka(skip), SluiceClusterFacts: holding(1)}, deletedDisk, protect, refused},
		"the brokers are empty":        {rule.Related{Kafka: kafka(skip), SluiceClusterFacts: holding(0)}, deletedDisk, protect, ""},
		"the brokers used to be empty": {rule.Related{Kafka: kafka(skip), SluiceClusterFacts: outdated}, deletedDisk, protect, refused},
		"the check is not skipped":     {rule.Related{Kafka: kafka("")}, deletedDisk, protect, "pool-deletion-replicas"},
		"the Kafka is gone":            {rule.Related{}, deletedDisk, protect, ""},
		"the Kafka is being deleted":   {rule.Related{Kafka: kafka(skip + ", " + beingErased)}, deletedDisk, protect, ""},
	} {
		tc.related.AllTopics = topics(tc.topic)
		brokers := pool("", "replicas: 1, roles: [broker], "+tc.disk, "nodeIds: [0]")
		if got := verdict(t, validation.ValidateDeletion(&brokers, tc.related)); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestDeletePodAndPVCAnnotationIsRefusedWhileAPVCIsProtected(t *testing.T) {
	t.Parallel()
	const asks, released = "annotations: {strimzi.io/delete-pod-and-pvc: 'True'}", "annotations: {sluice.dev/deletion-policy: delete}"
	const twoDisks = "storage: {type: jbod, volumes: [{id: 0, type: persistent-claim, size: 1Gi}, {id: 1, type: persistent-claim, size: 1Gi}]}"
	pvcs := func(first, second string) map[string][]metav1.PartialObjectMetadata {
		pvc := func(name, metadata string) metav1.PartialObjectMetadata {
			return object[metav1.PartialObjectMetadata](name, metadata, "")
		}
		// The volume 2 has left the pool, and the node 11 has another pod.
		return map[string][]metav1.PartialObjectMetadata{"kafka": {
			pvc("data-1-c-p-1", second), pvc("data-0-c-p-1", first), pvc("data-2-c-p-1", ""), pvc("data-0-c-p-11", ""),
		}}
	}
	for name, tc := range map[string]struct {
		kafka, pod    string
		pvcs          map[string][]metav1.PartialObjectMetadata
		want, command string
	}{
		"no PVC is released":          {protect, asks, pvcs("", ""), "pod-protected-disks", "pvc data-0-c-p-1 data-1-c-p-1 -n"},
		"one of two PVCs is released": {protect, asks, pvcs(released, ""), "pod-protected-disks", "pvc data-1-c-p-1 -n"},
		"both PVCs are released":      {protect, asks, pvcs(released, released), "", ""},
		"the other is being deleted":  {protect, asks, pvcs(released, beingErased), "", ""},
		"the PVCs cannot be read":     {protect, asks, nil, "warning", ""},
		"the Kafka is not protected":  {"", asks, pvcs("", ""), "", ""},
		"the annotation is false":     {protect, "annotations: {strimzi.io/delete-pod-and-pvc: 'false'}", pvcs("", ""), "", ""},
	} {
		related := rule.Related{Kafka: kafka(tc.kafka), PVCs: tc.pvcs, Pools: []apiv1.KafkaNodePool{pool("", "replicas: 2, roles: [broker], "+twoDisks, "nodeIds: [1, 11]")}}
		result := validation.ValidateDeletion(ofKubernetes(protection.KindPod, "c-p-1", tc.pod), related)
		if got := verdict(t, result); got != tc.want || tc.command != "" && !strings.Contains(result.Refusals[0].Message, tc.command) {
			t.Errorf("%s: got %+v", name, result)
		}
	}
}
