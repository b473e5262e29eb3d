package cluster

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

// emptying returns a cluster of two brokers with two disks each, and a running KafkaRebalance that empties some of the
// disks.
func emptying(t *testing.T, version, metadataVersion string, volumes ...apiv1.BrokerVolumes) *env {
	t.Helper()
	kafka := newKafka()
	kafka.Spec.Kafka.Version, kafka.Spec.Kafka.MetadataVersion = version, metadataVersion
	brokers := newPool("brokers", 2, apiv1.RoleBroker)
	brokers.Spec.Storage = &apiv1.Storage{SingleVolume: apiv1.SingleVolume{Type: apiv1.StorageJBOD}}
	for id := range int64(2) {
		brokers.Spec.Storage.Volumes = append(brokers.Spec.Storage.Volumes, apiv1.SingleVolume{ID: &id, Type: apiv1.StoragePersistentClaim, Size: "1Gi"})
	}
	controllers := newPool("controllers", 1, apiv1.RoleController)
	controllers.Annotations = map[string]string{apiv1.AnnotationNextNodeIDs: "[100]"}
	e := newEnv(t, kafka, controllers, brokers)
	e.turns(4)
	if !e.isReady() {
		t.Fatalf("the cluster did not come up:\n%s", e.describe())
	}
	e.eventReasons()
	e.kafka.TakeCalls()
	rebalance := &apiv1.KafkaRebalance{
		ObjectMeta: metav1.ObjectMeta{Namespace: theKey.Namespace, Name: "empty", Labels: map[string]string{apiv1.LabelCluster: theKey.Name}, Finalizers: []string{apiv1.FinalizerRebalance}},
		Spec:       apiv1.KafkaRebalanceSpec{Mode: apiv1.ModeRemoveDisks, MoveReplicasOffVolumes: volumes},
	}
	e.must(e.store.Create(e.byKubelet(), rebalance))
	rebalance.Status.SessionID = kafkarebalance.Session{Kafka: theKey.Name, SpecHash: kafkarebalance.HashSpec(rebalance, cruisecontrol.Location{}), PlanLocation: kafkarebalance.PlanLocation{ConfigMapCount: 1, Hash: strings.Repeat("0", 64)}}.String()
	e.setState(rebalance, apiv1.RebalanceRebalancing)
	return e
}

func volumesOf(broker int64, ids ...int64) apiv1.BrokerVolumes {
	return apiv1.BrokerVolumes{BrokerID: &broker, VolumeIDs: ids}
}

const emptied = "AlterBrokerConfig 1 (SET cordoned.log.dirs=/var/lib/kafka/data-1/kafka-log1)"

func TestLogDirectoriesAreCordonedWhileARebalanceEmptiesThem(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*env){
		"done":    func(e *env) { e.setState(get[apiv1.KafkaRebalance](e, "empty"), apiv1.RebalanceReady) },
		"stopped": func(e *env) { e.annotateRebalance(apiv1.AnnotationRebalance, apiv1.RebalanceStop) },
		"paused":  func(e *env) { e.annotateRebalance(apiv1.AnnotationPauseReconciliation, "true") },
		"deleted": func(e *env) { e.must(e.store.Delete(e.byKubelet(), get[apiv1.KafkaRebalance](e, "empty"))) },
		"changed": func(e *env) {
			edit(e, "empty", func(rebalance *apiv1.KafkaRebalance) {
				rebalance.Spec.MoveReplicasOffVolumes[0].VolumeIDs = []int64{0}
			})
		},
		"taken from the cluster": func(e *env) {
			edit(e, "empty", func(rebalance *apiv1.KafkaRebalance) { rebalance.Labels[apiv1.LabelCluster] = "other" })
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := emptying(t, "4.3.1", "", volumesOf(1, 1))
			e.turns(3)
			if diff := cmp.Diff([]string{emptied}, e.kafka.TakeWrites()); diff != "" {
				t.Fatalf("calls: -want +got:\n%s", diff)
			}
			if n := count(e.eventReasons(), "Cordoned"); n != 1 {
				t.Errorf("reported %d times", n)
			}
			end(e)
			e.turns(3)
			if diff := cmp.Diff([]string{"AlterBrokerConfig 1 (DELETE cordoned.log.dirs)"}, e.kafka.TakeWrites()); diff != "" {
				t.Errorf("calls after the end: -want +got:\n%s", diff)
			}
		})
	}
}

func (e *env) annotateRebalance(name, value string) {
	e.t.Helper()
	edit(e, "empty", func(rebalance *apiv1.KafkaRebalance) { rebalance.Annotations = map[string]string{name: value} })
}

func TestEmptyingDisksNeverCordonsAllLogDirectoriesOfABroker(t *testing.T) {
	t.Parallel()
	e := emptying(t, "4.3.1", "", volumesOf(0, 0, 1), volumesOf(1, 1, 7), volumesOf(9, 0))
	e.turns(3)
	if diff := cmp.Diff([]string{emptied}, e.kafka.TakeWrites()); diff != "" {
		t.Errorf("calls: -want +got:\n%s", diff)
	}
}

func TestLogDirsAreCordonedOnlyWhileTheirRebalanceIsRunning(t *testing.T) {
	t.Parallel()
	for _, state := range []apiv1.RebalanceState{"", apiv1.RebalancePendingProposal, apiv1.RebalanceProposalReady, apiv1.RebalanceStopped, apiv1.RebalanceNotReady} {
		e := emptying(t, "4.3.1", "", volumesOf(1, 1))
		e.setState(get[apiv1.KafkaRebalance](e, "empty"), state)
		e.turns(2)
		if w := e.kafka.TakeWrites(); len(w) > 0 {
			t.Errorf("in state %q: %v", state, w)
		}
	}
}

func TestCordonAnnotationAppliesToAllDisksEvenIfOneIsBeingEmptied(t *testing.T) {
	t.Parallel()
	e := emptying(t, "4.3.1", "", volumesOf(1, 1))
	e.turns(2)
	e.kafka.TakeWrites()
	e.annotate("c", apiv1.AnnotationCordon, "1")
	e.turns(2)
	e.annotate("c", apiv1.AnnotationCordon, "")
	e.turns(2)
	if diff := cmp.Diff([]string{"AlterBrokerConfig 1 (SET cordoned.log.dirs=*)", emptied}, e.kafka.TakeWrites()); diff != "" {
		t.Errorf("calls: -want +got:\n%s", diff)
	}
}

func TestLogDirectoriesAreNotCordonedIfTheKafkaOrMetadataVersionIsTooOld(t *testing.T) {
	t.Parallel()
	for version, metadata := range map[string]string{"4.2.1": "", "4.3.1": "4.2-IV1"} {
		e := emptying(t, version, metadata, volumesOf(1, 1))
		e.turns(2)
		if w := e.kafka.TakeWrites(); len(w) > 0 {
			t.Errorf("%s: %v", version, w)
		}
	}
}

// A broker that restarts while the directory is being emptied must not read the cordon from its file, because it would
// ignore that cordon.
func TestCordonOfALogDirectoryIsNotWrittenToTheConfigFile(t *testing.T) {
	t.Parallel()
	e := emptying(t, "4.3.1", "", volumesOf(1, 1))
	e.turns(2)
	if file := e.mustConfigMap("c-brokers-1")["server.config"]; strings.Contains(file, "cordoned.log.dirs") {
		t.Error(file)
	}
	e.kafka.TakeWrites()
	e.must(e.store.Delete(e.byKubelet(), e.podOf("c-brokers-1")))
	e.until("broker 1 runs again", func() bool { return e.kafka.Starts(1) == 2 })
	e.turns(2)
	if w := e.kafka.TakeWrites(); len(w) > 0 {
		t.Errorf("calls after a restart: %v", w)
	}
}
