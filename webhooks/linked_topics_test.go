package webhooks

import (
	"strings"
	"testing"
	"testing/synctest"

	"k8s.io/apimachinery/pkg/types"

	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

const (
	deletedDisk     = "type: persistent-claim, size: 1Gi, deleteClaim: true"
	protectedChange = "refused by topic-protected-change"
)

// entryOfTeams leads to the Kafka kafka/my-cluster by its address, under another name.
var entryOfTeams = []Cluster{{Name: "shared", Namespaces: []string{"team-a", "team-b"}, Kafkas: []types.NamespacedName{{Namespace: "kafka", Name: "my-cluster"}}}}

func TestGuardsOfAKafkaCountTheProtectedTopicsOfTeamsWithoutNamingThem(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		entries []Cluster
		topic   string
		linked  bool
	}{
		"by address":                     {entryOfTeams, "shared/team-b/secret", true},
		"by name and namespace":          {[]Cluster{{Name: "my-cluster", Namespaces: []string{"kafka", "team-a"}}}, "my-cluster/team-a/secret", true},
		"by name alone":                  {[]Cluster{{Name: "my-cluster", Namespaces: []string{"team-a"}}}, "my-cluster/team-a/secret", false},
		"outside the entry's namespaces": {entryOfTeams, "shared/team-c/secret", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			kafka, pool := kafkaYAML("strimzi.io/skip-broker-scaledown-check: 'true'", 720, "", ready), poolYAML(deletedDisk)
			e := newEnv(t, tc.entries, kafka, pool, topicYAML(tc.topic, protect, ""))
			for guard, request := range map[string][2]string{
				"topic-protected-change":          {kafka, strings.Replace(kafka, "hours: 720", "hours: 24", 1)},
				"kafka-deletion-protected-topics": {kafka},
				"pool-deletion-protected-topics":  {pool},
				"namespace-protected-deletion":    {"{apiVersion: v1, kind: Namespace, metadata: {name: kafka}}"},
			} {
				resp := e.review(request[0], request[1])
				text := resp.Result.Message + strings.Join(resp.Warnings, "")
				if strings.Contains(outcome(resp), guard) != tc.linked || tc.linked && !strings.Contains(text, "1 protected KafkaTopic") || strings.Contains(text, "secret") {
					t.Errorf("%s, %s: %s", name, guard, text)
				}
			}
			crd := e.review("{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: kafkas.kafka.strimzi.io}}", "")
			if crd.Allowed == tc.linked {
				t.Errorf("%s: the deletion of the CRD is %s", name, outcome(crd))
			}
		})
	}
}

func TestShorterDefaultIsAcceptedOnlyIfEveryProtectedTopicHasItsOwnValue(t *testing.T) {
	t.Parallel()
	none, err := topicplan.ParseAlterable(topicplan.AlterableNone)
	if err != nil {
		t.Fatal(err)
	}
	unalterable := []Cluster{entryOfTeams[0]}
	unalterable[0].Alterable = &none
	const accepted, thirtyDays = "warned by kafka-default-deletes-records", "retention.ms: 2592000000"
	for name, tc := range map[string]struct {
		entries                     []Cluster
		status, topic, config, want string
	}{
		"Sluice has set the value for a team":            {entryOfTeams, ready, "shared/team-a/z", thirtyDays, accepted},
		"the entry forbids setting it":                   {unalterable, ready, "shared/team-a/z", thirtyDays, protectedChange},
		"only the last topic inherits":                   {entryOfTeams, ready, "my-cluster/kafka/z", "", protectedChange},
		"Strimzi skips a value that equals the default":  {nil, ready, "my-cluster/kafka/z", thirtyDays, protectedChange},
		"Strimzi has set another value":                  {nil, ready, "my-cluster/kafka/z", oneYear, accepted},
		"the value may equal the brokers' older default": {nil, behind, "my-cluster/kafka/z", oneYear, protectedChange},
	} {
		kafka := kafkaYAML("", 720, topicOperator, tc.status)
		e := newEnv(t, tc.entries, kafka, topicYAML("my-cluster/kafka/a", protect, oneYear), topicYAML(tc.topic, protect, tc.config))
		e.want(name, tc.want, e.review(kafka, kafkaYAML("", 24, topicOperator, tc.status)))
	}
}

func TestKafkaTopicsThatReachAKafkaByDifferentRoutesAreDuplicates(t *testing.T) {
	t.Parallel()
	const duplicate = "refused by topic-duplicate"
	beside, ofTeam := topicYAML("my-cluster/kafka/orders", protect, ""), topicYAML("shared/team-a/orders", protect, "")
	kafka := kafkaYAML(sluiceTopics, 720, "", ready)
	e := newEnv(t, entryOfTeams, kafka, beside)
	e.want("a team's resource", duplicate, e.review("", ofTeam))
	e = newEnv(t, entryOfTeams, kafka, ofTeam)
	e.want("a resource beside the Kafka", duplicate, e.review("", beside))
	e.want("a resource of another cluster", "accepted", e.review("", topicYAML("my-cluster/shop/orders", "", "")))

	e = newEnv(t, entryOfTeams, kafkaYAML("", 720, topicOperator, ready), ofTeam)
	e.want("a deletion that Strimzi would carry out", "refused by topic-protected-deletion", e.review(topicYAML("my-cluster/kafka/orders", "", ""), ""))
}

func TestEntryDoesNotHideThatStrimziAppliesAProtectedTopic(t *testing.T) {
	t.Parallel()
	e := newEnv(t, []Cluster{{Name: "my-cluster", Namespaces: []string{"kafka"}}}, kafkaYAML("", 720, topicOperator, ready))
	const path = "my-cluster/kafka/orders"
	e.want("inheriting", protectedChange, e.review(topicYAML(path, protect, oneYear), topicYAML(path, protect, "")))
}
