package connection

import (
	"maps"
	"strconv"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

func TestReplicationFactorChangesPutNoReplicasOnCordonedOrDrainingBrokers(t *testing.T) {
	published := &facts.Cluster{ObservedAt: time.Unix(1, 0), Brokers: []facts.Broker{{ID: 1}, {ID: 2, Draining: true}, {ID: 3, Draining: true}}}
	for name, test := range map[string]struct {
		cordon    string
		published *facts.Cluster
		absent    bool
		want      moves.ClosedBrokers
		wantErr   string
	}{
		"none of a Kafka that Sluice does not run": {cordon: "1"},
		"those cordoned by hand": {cordon: "1,4", published: published, want: moves.ClosedBrokers{
			1: moves.CordonedByAnnotation, 2: moves.Draining, 3: moves.Draining,
		}},
		"those that are removed":                         {published: published, want: moves.ClosedBrokers{2: moves.Draining, 3: moves.Draining}},
		"both, where removal takes precedence":           {cordon: "2", published: published, want: moves.ClosedBrokers{2: moves.Draining, 3: moves.Draining}},
		"nothing is known of a missing Kafka":            {absent: true, wantErr: "ns/k"},
		"nothing is known where the annotation is wrong": {cordon: "many", published: published, wantErr: apiv1.AnnotationCordon},
		"nothing is known where facts cannot be read":    {published: &facts.Cluster{}, wantErr: "being emptied"},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			if !test.absent {
				e.CreateObject(fake.Kafka("k", fake.Annotated(apiv1.AnnotationSluiceManaged, strconv.FormatBool(test.published != nil)),
					fake.Annotated(apiv1.AnnotationCordon, test.cordon), fake.Annotated(apiv1.AnnotationDemote, "5")))
			}
			if test.published != nil {
				cm, err := facts.Encode("ns", "k", *published)
				if err != nil {
					t.Fatal(err)
				}
				if test.published.Brokers == nil {
					cm.Data = nil
				}
				e.CreateObject(cm)
			}
			limits, err := MoveLimits(e.Client, types.NamespacedName{Namespace: "ns", Name: "k"})(e.ctx)
			if (err != nil) != (test.wantErr != "") || err != nil && !strings.Contains(err.Error(), test.wantErr) {
				t.Fatalf("error %v, want one on %q", err, test.wantErr)
			}
			if err == nil && !limits.Demoted[5] {
				t.Errorf("demoted %v, want broker 5", limits.Demoted)
			}
			if err == nil && !maps.Equal(limits.Cordons, test.want) {
				t.Errorf("cordons %v, want %v", limits.Cordons, test.want)
			}
		})
	}
}

func TestABrokerThatStrimziIsRemovingGetsNoReplicas(t *testing.T) {
	e := newEnv(t)
	e.CreateObject(fake.Kafka("k"))
	for cluster, ids := range map[string][]int64{"k": {0, 1, 2, 3}, "other": {4, 5, 6, 7}} {
		e.CreateObject(&apiv1.KafkaNodePool{
			ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: cluster, Labels: map[string]string{apiv1.LabelCluster: cluster}},
			Spec:       apiv1.KafkaNodePoolSpec{Replicas: new(int64(3)), Roles: []string{apiv1.RoleBroker}},
			Status:     apiv1.KafkaNodePoolStatus{NodeIDs: ids, Roles: []string{apiv1.RoleBroker}},
		})
	}
	limits, err := MoveLimits(e.Client, types.NamespacedName{Namespace: "ns", Name: "k"})(e.ctx)
	if want := (moves.ClosedBrokers{3: moves.Draining}); err != nil || !maps.Equal(limits.Cordons, want) {
		t.Errorf("closed brokers %v, want %v; error %v", limits.Cordons, want, err)
	}
}
