package releases

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/test/sequences/inprocess"
)

// objects are decoded manifests, by KIND/NAME.
type objects map[string]client.Object

func (m manifests) decode() (objects, error) {
	all := objects{}
	for id, text := range m {
		kind, _, _ := strings.Cut(id, "/")
		all[id] = validation.NewObject(kind)
		if err := yaml.Unmarshal([]byte(text), all[id]); err != nil {
			return nil, fmt.Errorf("decoding %s: %w", id, err)
		}
	}
	return all, nil
}

func ready() []apiv1.Condition {
	return []apiv1.Condition{{Type: apiv1.ConditionReady, Status: string(metav1.ConditionTrue)}}
}

// markRunning gives the objects the status of a running cluster, and adds its PVCs and facts. Each broker's first disk holds
// replicas, and the second disk does on brokers with an odd ID.
func (o objects) markRunning(v values) (err error) {
	o["Kafka/"+kafkaName].(*apiv1.Kafka).Status = apiv1.KafkaStatus{
		ObservedGeneration: 1, Conditions: ready(), ClusterID: "id", KafkaVersion: oldKafka, KafkaMetadataVersion: oldMetadataVersion,
	}
	o["KafkaNodePool/"+controllerPool].(*apiv1.KafkaNodePool).Status = apiv1.KafkaNodePoolStatus{
		ObservedGeneration: 1, Roles: []string{apiv1.RoleController}, NodeIDs: []int64{100, 101, 102},
	}
	seen := facts.Cluster{ObservedAt: time.Now(), HighestFactor: &facts.TopicFactor{}}
	if !v.RunBySluice {
		seen.ExpiresAt = new(time.Now().Add(time.Hour))
	}
	for _, p := range v.Pools {
		status := apiv1.KafkaNodePoolStatus{ObservedGeneration: 1, Roles: []string{apiv1.RoleBroker}}
		for range p.Nodes {
			id := int64(len(seen.Brokers))
			volumes := []facts.Volume{{ID: 0, Replicas: 5}, {ID: 1, Replicas: id % 2}}[:p.Disks]
			status.NodeIDs, seen.Brokers = append(status.NodeIDs, id), append(seen.Brokers, facts.Broker{ID: int32(id), Replicas: new(int64(5)), Volumes: volumes})
			for disk := range p.Disks {
				name := fmt.Sprintf("data-%d-%s-%s-%d", disk, kafkaName, p.Name, id)
				o["PersistentVolumeClaim/"+name] = boundPVC(name, p.SizeGiB)
			}
		}
		o["KafkaNodePool/"+p.Name].(*apiv1.KafkaNodePool).Status = status
	}
	for _, t := range v.Topics {
		status := apiv1.KafkaTopicStatus{ObservedGeneration: 1, Conditions: ready(), TopicName: t.Name}
		if v.RunBySluice {
			status.Partitions, status.Replicas = int64(t.Partitions), int64(t.Replicas)
		}
		o["KafkaTopic/"+t.Name].(*apiv1.KafkaTopic).Status = status
		if int64(t.Replicas) > seen.HighestFactor.Factor {
			seen.HighestFactor = &facts.TopicFactor{Topic: t.Name, Factor: int64(t.Replicas)}
		}
	}
	o["ConfigMap/facts"], err = facts.Encode(namespace, kafkaName, seen)
	return err
}

func boundPVC(name string, sizeGiB int) *corev1.PersistentVolumeClaim {
	size := corev1.ResourceList{corev1.ResourceStorage: resource.MustParse(fmt.Sprint(sizeGiB, "Gi"))}
	return &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, Labels: map[string]string{apiv1.LabelCluster: kafkaName}},
		Spec:       corev1.PersistentVolumeClaimSpec{Resources: corev1.VolumeResourceRequirements{Requests: size}},
		Status:     corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimBound, Capacity: size},
	}
}

// cluster is an API server in memory with Sluice's webhooks.
type cluster struct {
	*inprocess.API
	release
}

func startCluster(ctx context.Context, r release, running objects) (cluster, error) {
	sluice := &inprocess.Sluice{API: inprocess.NewAPI(), PVCsUnreadable: r.pvcsUnreadable}
	for _, o := range running {
		if err := sluice.API.Create(ctx, o.DeepCopyObject().(client.Object)); err != nil {
			return cluster{}, err
		}
	}
	return cluster{sluice.API, r}, sluice.EnableAdmission()
}

func (c cluster) find(id string) client.Object {
	kind, name, _ := strings.Cut(id, "/")
	return c.Find(kind, client.ObjectKey{Namespace: namespace, Name: name})
}

// apply creates or updates an object, or deletes it if desired is nil.
func (c cluster) apply(ctx context.Context, id string, desired client.Object) error {
	stored := c.find(id)
	switch {
	case desired == nil:
		return c.Delete(ctx, stored)
	case stored == nil:
		return c.Create(ctx, desired.DeepCopyObject().(client.Object))
	}
	stored.SetAnnotations(desired.GetAnnotations())
	switch o := stored.(type) {
	case *apiv1.Kafka:
		o.Spec = desired.(*apiv1.Kafka).Spec
	case *apiv1.KafkaNodePool:
		o.Spec = desired.(*apiv1.KafkaNodePool).Spec
	case *apiv1.KafkaTopic:
		o.Spec = desired.(*apiv1.KafkaTopic).Spec
	}
	return c.Update(ctx, stored)
}

// acknowledge marks the Kafka and its old pools as reconciled. Like both operators, it warns of disks that cannot grow.
func (c cluster) acknowledge(ctx context.Context) (err error) {
	kafka := c.find("Kafka/" + kafkaName).(*apiv1.Kafka)
	kafka.Status.ObservedGeneration, kafka.Status.Conditions = kafka.Generation, ready()
	for _, p := range c.before.Pools {
		stored, exists := c.find("KafkaNodePool/" + p.Name).(*apiv1.KafkaNodePool)
		if !exists {
			continue
		}
		stored.Status.ObservedGeneration = stored.Generation
		err = errors.Join(err, c.Update(ctx, stored))
		if p.Nodes > 0 && stored.Spec.Storage.Volumes[0].Size != fmt.Sprint(p.SizeGiB, "Gi") {
			kafka.Status.Conditions = append(kafka.Status.Conditions, apiv1.Condition{
				Type: apiv1.ConditionWarning, Status: string(metav1.ConditionTrue),
				Reason:  map[bool]string{true: "ClaimNotChanged", false: "PvcResizingWarning"}[c.before.RunBySluice],
				Message: fmt.Sprintf("PVC data-0-%s-%s-%d cannot be resized.", kafkaName, p.Name, stored.Status.NodeIDs[0]),
			})
		}
	}
	return errors.Join(err, c.Update(ctx, kafka))
}
