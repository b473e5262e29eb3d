package volumes

import (
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/stored"
)

// An earlier release has restarted c-brokers-0. Recognizing that the restart did not help needs all parts of its record: the
// pod's name, its UID and the hash of the volumes.
func TestPodIsNotRestartedAgainIfAnEarlierSluiceVersionRestartedIt(t *testing.T) {
	restarted := ready("c-brokers-0", "old")
	restarted.UID = "after-the-restart"
	objects := cluster(restarted, ready("c-brokers-1", "old"))
	i := slices.IndexFunc(objects, func(o client.Object) bool { _, is := o.(*apiv1.Kafka); return is })
	objects[i] = stored.Objects[apiv1.Kafka](t, stored.First, "volume-restarts.jsonl")[0]
	e := newEnv(t, objects...)
	reconcile(t, e)
	if events := strings.Join(e.events, "\n"); len(e.writes) > 0 || !strings.Contains(events, "c-brokers-0 was restarted and still lacks") {
		t.Errorf("writes %v, events:\n%s", e.writes, events)
	}
}
