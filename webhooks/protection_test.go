package webhooks

import (
	"strings"
	"testing"
)

func TestProtectedTopicCannotInheritADefaultThatTheBrokersMayNotHave(t *testing.T) {
	t.Parallel()
	const path, failed = "my-cluster/kafka/orders", "observedGeneration: 2, conditions: [{type: NotReady, status: 'True'}]"
	for name, tc := range map[string]struct{ kafka, annotations, config, want string }{
		"the Kafka is ready":            {kafkaYAML("", 8760, topicOperator, ready), protect, "", "accepted"},
		"the Kafka is being rolled":     {kafkaYAML("", 8760, topicOperator, behind), protect, "", protectedChange},
		"the rolling restart failed":    {kafkaYAML("", 8760, topicOperator, failed), protect, "", protectedChange},
		"the topic keeps its own value": {kafkaYAML("", 8760, topicOperator, behind), protect, "retention.ms: -1", "accepted"},
		"the topic is not protected":    {kafkaYAML("", 8760, topicOperator, behind), "", "", "accepted"},
		"Sluice holds the change back":  {kafkaYAML(sluiceTopics, 8760, "", failed), protect, "", "accepted"},
		"a shorter default is pending":  {kafkaYAML(sluiceTopics, 24, "", behind), protect, "", protectedChange},
	} {
		e := newEnv(t, nil, tc.kafka)
		e.source = newEnv(t, nil, kafkaYAML("", 8760, topicOperator, ready)).source // the cache is behind
		e.want(name, tc.want, e.review(topicYAML(path, tc.annotations, oneYear), topicYAML(path, tc.annotations, tc.config)))
	}
}

func TestVolumeWithUnknownContentsLeavesAProtectedKafkaOnlyOnceItsPVCsAreReleased(t *testing.T) {
	t.Parallel()
	const refused, warned = "refused by pool-volume-holds-replicas", "warned by pool-volume-holds-replicas"
	const first, release = "{id: 0, type: persistent-claim, size: 1Gi}", "sluice.dev/deletion-policy: delete"
	old := poolYAML("type: jbod, volumes: [" + first + ", {id: 1, type: persistent-claim, size: 1Gi}]")
	pvc := func(name, annotations string) string {
		return "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {namespace: kafka, labels: {strimzi.io/cluster: my-cluster}, name: " +
			name + ", annotations: {" + annotations + "}}}"
	}
	for name, tc := range map[string]struct {
		kafka, secondPVC string
		pvcsUnreadable   bool
		want             string
	}{
		"one PVC is not released":    {protect, "", false, refused},
		"both PVCs are released":     {protect, release, false, warned},
		"the PVCs cannot be read":    {protect, release, true, refused},
		"the Kafka is not protected": {"", "", true, warned},
	} {
		e := newEnv(t, nil, kafkaYAML(tc.kafka, 168, "", ready), old,
			pvc("data-0-my-cluster-p-0", ""), pvc("data-1-my-cluster-p-0", release), pvc("data-1-my-cluster-p-1", tc.secondPVC))
		e.pvcsUnreadable = tc.pvcsUnreadable
		e.want(name, tc.want, e.review(old, poolYAML("type: jbod, volumes: ["+first+"]")))
	}
}

func TestLiftingTheLastProtectionOfATopicCausesAWarning(t *testing.T) {
	t.Parallel()
	const path, lifted = "my-cluster/kafka/orders", "warned by topic-protection-lifted"
	managed, released := topicYAML(path, protect, ""), topicYAML(path, protect+", "+unmanaged, "")
	for name, request := range map[string][2]string{
		"by removing the annotation":        {managed, topicYAML(path, "", "")},
		"together with another change":      {managed, topicYAML(path, "", "max.message.bytes: 5000")},
		"by another policy":                 {managed, topicYAML(path, "sluice.dev/deletion-policy: retain", "")},
		"by deleting an unmanaged resource": {released},
		"by naming another topic":           {released, strings.Replace(released, "spec: {", "spec: {topicName: other, ", 1)},
	} {
		kafka := kafkaYAML(sluiceTopics, 168, "", ready)
		e := newEnv(t, nil, kafka, request[0])
		if got := outcome(e.review(request[0], request[1])); !strings.HasPrefix(got, "warned") || !strings.Contains(got, "topic-protection-lifted") {
			t.Errorf("%s: %s, want %s", name, got, lifted)
		}
		successor := strings.Replace(topicYAML("my-cluster/kafka/new", protect+", "+unmanaged, ""), "topicName: new", "topicName: orders", 1)
		if got := outcome(newEnv(t, nil, kafka, request[0], successor).review(request[0], request[1])); strings.Contains(got, "topic-protection-lifted") {
			t.Errorf("%s, while another resource protects the topic: %s", name, got)
		}
	}
}

func TestNamespaceDeletionNamesTheProtectedTopicsThatItAffects(t *testing.T) {
	t.Parallel()
	const guard = " by namespace-protected-deletion"
	for name, tc := range map[string]struct{ kafka, namespace, want, named string }{
		"with a protected Kafka": {protect, "kafka", "refused" + guard, "ledger"},
		"with another Kafka":     {"", "kafka", "warned" + guard, "ledger"},
		"of a team":              {protect, "team-a", "warned" + guard, "invoices"},
		"without such topics":    {protect, "team-b", "accepted", ""},
	} {
		e := newEnv(t, entryOfTeams, kafkaYAML(tc.kafka, 168, "", ready), topicYAML("my-cluster/kafka/ledger", protect, ""),
			topicYAML("shared/team-a/invoices", protect, ""), topicYAML("shared/team-b/clicks", "", ""))
		resp := e.review("{apiVersion: v1, kind: Namespace, metadata: {name: "+tc.namespace+"}}", "")
		if e.want(name, tc.want, resp); !strings.Contains(resp.Result.Message+strings.Join(resp.Warnings, ""), tc.named) {
			t.Errorf("%s: the answer does not name %s", name, tc.named)
		}
	}
}

func TestDisablingRemoteStorageCountsAsALossOnAnExternalCluster(t *testing.T) {
	t.Parallel()
	const path = "hosted/shop/orders"
	for annotations, want := range map[string]string{protect: protectedChange, "": "warned by topic-remote-storage-deleted"} {
		e := newEnv(t, []Cluster{{Name: "hosted", Namespaces: []string{"shop"}}})
		e.want(annotations, want, e.review(topicYAML(path, annotations, "remote.storage.enable: true"), topicYAML(path, annotations, "remote.storage.enable: false")))
	}
}

func TestGivingUpLogAppendTimeWarnsIfRecordsExpire(t *testing.T) {
	t.Parallel()
	const path, appendTime = "my-cluster/kafka/orders", "message.timestamp.type: LogAppendTime, "
	for config, want := range map[string]string{
		oneYear: "warned by topic-timestamps-from-producers", "retention.ms: -1": "accepted", "cleanup.policy: compact": "accepted",
	} {
		e := newEnv(t, nil, kafkaYAML("", 168, topicOperator, ready))
		e.want(config, want, e.review(topicYAML(path, protect, appendTime+config), topicYAML(path, protect, config)))
	}
}

func TestRefusalOfAShorterDefaultNamesOnlyTheObstaclesThatATopicHas(t *testing.T) {
	t.Parallel()
	obstacles := map[string]string{
		"sluice.dev/unmanaged-config": "retention.ms", "strimzi.io/managed": "'false'", "strimzi.io/pause-reconciliation": "'true'",
	}
	for annotation, value := range obstacles {
		kafka := kafkaYAML(sluiceTopics, 720, "", ready)
		e := newEnv(t, nil, kafka, topicYAML("my-cluster/kafka/orders", protect+", "+annotation+": "+value, oneYear))
		message := e.review(kafka, kafkaYAML(sluiceTopics, 24, "", ready)).Result.Message
		for other := range obstacles {
			if strings.Contains(message, other) != (other == annotation) || strings.Contains(message, "Strimzi") {
				t.Errorf("with %s: %s", annotation, message)
			}
		}
	}
}
