package cluster

import (
	"strings"
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// Kafka does not start if it finds its metadata log outside metadata.log.dir.
func TestMetadataLogDirStaysTheSameWhenVolumesAreAddedOrRemoved(t *testing.T) {
	t.Parallel()
	shared := func(s *apiv1.Storage, id int) *apiv1.Storage {
		s.Volumes[id].KraftMetadata = "shared"
		return s
	}
	for name, tc := range map[string]struct {
		storage *apiv1.Storage
		// starts is the expected number of starts of a broker and of the controller, including one for the change.
		starts    int
		condition string
	}{
		"a lower volume is added":               {volumes(0, 1, 2), 2, ""},
		"another volume is chosen":              {shared(volumes(0, 1, 2), 0), 2, "remove kraftMetadata from volume 0"},
		"the volume of the controllers is gone": {volumes(2), 1, "volume data-1, which has the metadata log of controller 3, is missing"},
	} {
		t.Run(name, func(t *testing.T) {
			mixed := newPool("mixed", 1, apiv1.RoleController, apiv1.RoleBroker)
			brokers := newPool("brokers", 3, apiv1.RoleBroker)
			mixed.Spec.Storage, brokers.Spec.Storage = volumes(1, 2), volumes(1, 2)
			e := newEnv(t, newKafka(), brokers, mixed)
			e.until("it is ready", e.isReady)
			e.turns(2)
			for _, pool := range []string{"mixed", "brokers"} {
				if pool == "mixed" || tc.starts > 1 {
					edit(e, pool, func(p *apiv1.KafkaNodePool) { p.Spec.Storage = tc.storage })
				}
			}
			e.turns(16)
			for id, pod := range append(podsOf(0, 1, 2), "c-mixed-3") {
				if file := e.mustConfigMap(pod)[brokerpod.KeyServerConfig]; !strings.Contains(file, "metadata.log.dir=/var/lib/kafka/data-1/") {
					t.Errorf("%s has the options %s", pod, file)
				}
				if got := e.kafka.Starts(int32(id)); got != tc.starts {
					t.Errorf("%s was started %d times, want %d\n%s", pod, got, tc.starts, e.describe())
				}
			}
			if !strings.Contains(e.describe(), tc.condition) {
				t.Errorf("no condition says %q\n%s", tc.condition, e.describe())
			}
			if tc.starts > 1 {
				e.settled()
			}
		})
	}
}

func TestClusterRecreatedOnRetainedPVCsKeepsItsMetadataLogDir(t *testing.T) {
	t.Parallel()
	mixed := keptPool("mixed", 3, apiv1.RoleController, apiv1.RoleBroker)
	mixed.Spec.Storage = volumes(1)
	e := newEnv(t, newKafka(), mixed)
	e.until("it is ready", e.isReady)
	edit(e, "mixed", func(p *apiv1.KafkaNodePool) { p.Spec.Storage = volumes(0, 1) })
	e.until("all have the new volume", func() bool { return e.kafka.Starts(0) == 2 && e.kafka.Starts(1) == 2 && e.kafka.Starts(2) == 2 })
	e.turns(3)
	e.deleteCluster()
	e.collectGarbage()
	again := keptPool("mixed", 3, apiv1.RoleController, apiv1.RoleBroker)
	again.Spec.Storage = volumes(0, 1)
	e.must(e.store.Create(e.byKubelet(), again))
	e.must(e.store.Create(e.byKubelet(), secondKafka()))
	e.until("it is ready", e.isReady)
	for _, pod := range e.podNames() {
		if file := e.mustConfigMap(pod)[brokerpod.KeyServerConfig]; !strings.Contains(file, "metadata.log.dir=/var/lib/kafka/data-1/") {
			t.Errorf("%s has the options %s", pod, file)
		}
	}
}
