package reconcile_test

import (
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/test/gitops"
)

func TestGitOpsToolsCanTellTemporaryErrorsFromPermanentErrors(t *testing.T) {
	e := newEnv(t)
	e.kafka.SetTopic("shrunk", fake.Topic{ID: "old", Partitions: 4, Replicas: 1})
	e.kafka.TopicErrs[fake.CreateTopics+" busy"] = fake.Throttled(7 * time.Second)
	paused, unmanaged, second := aTopic("paused"), aTopic("unmanaged"), aTopic("second")
	paused.Annotations = map[string]string{apiv1.AnnotationPauseReconciliation: "true"}
	unmanaged.Annotations = map[string]string{apiv1.AnnotationManaged: "false"}
	second.Spec.TopicName = new("good")
	e.Create(aTopic("good"), aTopic("busy"), aTopic("shrunk", partitions(2)), aTopic("huge", replicas(99)), paused, unmanaged)
	e.elapse(time.Minute)
	e.Create(second)
	e.elapse(10 * time.Minute)
	e.WantReason("busy", apiv1.ReasonKafkaError)
	for name, want := range map[string]gitops.Health{
		"good": gitops.Healthy, "busy": gitops.Progressing, "shrunk": gitops.Failed, "huge": gitops.Progressing, "second": gitops.Failed,
		"paused": gitops.LeftAlone, "unmanaged": gitops.LeftAlone,
	} {
		gitops.Want(t, name, e.Get(name), want)
	}
}
