package webhooks

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

const (
	kept     = "warned by topic-kept"
	retained = "sluice.dev/deletion-policy: retain"
)

func TestDeletionWarnsOnlyIfTheTopicIsKnownToBeKept(t *testing.T) {
	t.Parallel()
	with := func(manifest string, oldAndNew ...string) string {
		return strings.NewReplacer(oldAndNew...).Replace(manifest)
	}
	beside := func(annotations string) string { return topicYAML("my-cluster/kafka/t", annotations, "") }
	second := func(annotations string) string { return with(beside(annotations), " name: t,", " name: second,") }
	takenOver := func(ago time.Duration, annotations string) string {
		return with(beside(annotations), "}]", "}, {type: Warning, status: 'True', reason: "+apiv1.ReasonTakenOverByRelease+
			", lastTransitionTime: '"+time.Now().Add(-ago).Format(time.RFC3339)+"'}]")
	}
	sluice, strimzi := kafkaYAML(sluiceTopics, 168, "", ready), kafkaYAML("", 168, topicOperator, ready)
	terminating := with(sluice, "uid: k1", "deletionTimestamp: '2026-01-01T00:00:00Z', finalizers: [foregroundDeletion]")
	ofTeam := topicYAML("shared/team-a/t", "", "")
	finalized := with(beside(""), " name: t,", " name: t, managedFields: [{manager: sluice, fieldsV1: {'f:metadata': {'f:finalizers': {}}}}],")
	link := "{apiVersion: v1, kind: ConfigMap, metadata: {namespace: sluice, name: " + effective.LinkConfigMap("shared") +
		"}, data: {namespace: kafka, kafka: my-cluster}}"
	for name, tc := range map[string]struct {
		stored      []string
		topic, want string
	}{
		"an ordinary topic":                  {[]string{sluice}, beside(""), "accepted"},
		"retained":                           {[]string{sluice}, beside(retained), kept},
		"an unknown policy":                  {[]string{sluice}, beside("sluice.dev/deletion-policy: keep"), kept},
		"retained, which Strimzi ignores":    {[]string{strimzi}, beside(retained), "accepted"},
		"unmanaged under Strimzi":            {[]string{strimzi}, beside(unmanaged), kept},
		"a spelling that Strimzi ignores":    {[]string{strimzi}, beside("strimzi.io/managed: 'False'"), "accepted"},
		"internal":                           {[]string{sluice}, with(beside(""), "topicName: t", "topicName: __consumer_offsets"), kept},
		"never managed":                      {[]string{sluice}, with(beside(""), "topicName: t, ", "", "'True'", "'False'"), kept},
		"without a status yet":               {[]string{sluice}, with(beside(""), "topicName: t, "+ready, ""), "accepted"},
		"named by a second resource":         {[]string{sluice, second("")}, beside(""), kept},
		"named by an unmanaged resource":     {[]string{sluice, second(unmanaged)}, beside(""), "accepted"},
		"protected by an unmanaged resource": {[]string{sluice, second(unmanaged + ", " + protect)}, beside(""), kept},
		"named by another route":             {[]string{sluice, beside("")}, ofTeam, "accepted"},
		"protected by another route":         {[]string{sluice, beside(protect)}, ofTeam, kept},
		"just taken over by Helm":            {[]string{sluice}, takenOver(time.Hour, ""), kept},
		"taken over by Helm yesterday":       {[]string{sluice}, takenOver(25*time.Hour, ""), "accepted"},
		"taken over by Helm for a preview":   {[]string{sluice}, takenOver(time.Hour, "sluice.dev/deletion-policy: delete"), "accepted"},
		"the Kafka is terminating":           {[]string{terminating}, beside(""), kept},
		"the Kafka is gone":                  {nil, finalized, kept},
		"another operator has no Kafka":      {nil, beside(""), "accepted"},
		"the Kafka of an entry exists":       {[]string{sluice, link}, ofTeam, "accepted"},
		"the Kafka of an entry is gone":      {[]string{link}, ofTeam, kept},
		"hosted":                             {nil, ofTeam, "accepted"},
	} {
		e := newEnv(t, entryOfTeams, tc.stored...)
		for _, e.dryRun = range []bool{true, false} {
			e.want(name, tc.want, e.review(tc.topic, ""))
		}
	}
}

func TestAdoptionByHelmWarnsIfARollbackWouldDeleteData(t *testing.T) {
	t.Parallel()
	const shop, warned = "meta.helm.sh/release-name: shop, ", "warned by topic-adopted-by-helm"
	e := newEnv(t, nil, kafkaYAML(sluiceTopics, 168, "", ready))
	topic := func(annotations string) string { return topicYAML("my-cluster/kafka/t", annotations, "") }
	kafka := func(annotations string) string { return kafkaYAML(annotations, 168, "", ready) }
	for name, tc := range map[string]struct{ old, changed, want string }{
		"from kubectl":         {topic(""), topic(shop), warned},
		"from another release": {topic("meta.helm.sh/release-name: old"), topic(shop), warned},
		"a new resource":       {"", topic(shop), "accepted"},
		"an upgrade":           {topic(shop), topic(shop + "note: new"), "accepted"},
		"protected":            {topic(""), topic(shop + protect), "accepted"},
		"retained":             {topic(""), topic(shop + retained), "accepted"},
		"unmanaged":            {topic(unmanaged), topic(shop + unmanaged), "accepted"},
		"a Kafka":              {kafka(""), kafka(shop), "warned by kafka-adopted-by-helm"},
		"a protected Kafka":    {kafka(protect), kafka(shop + protect), "accepted"},
	} {
		e.want(name, tc.want, e.review(tc.old, tc.changed))
	}
}
