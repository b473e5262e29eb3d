package topic

import (
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
)

// BenchmarkNewLeader measures how a new leader assigns KafkaTopics to their loops: it receives all KafkaTopics, then each Kafka,
// and then an update of each KafkaTopic. The time for each topic should not depend on the number of clusters.
func BenchmarkNewLeader(b *testing.B) {
	const topicsPerCluster = 20
	for _, size := range []struct{ clusters, namespaces int }{{50, 50}, {500, 500}, {50, 1}, {500, 1}} {
		var clusters []connection.Cluster
		var topics []*apiv1.KafkaTopic
		for i := range size.clusters {
			k := key{Namespace: fmt.Sprint("team-", i%size.namespaces), Name: fmt.Sprint("kafka-", i)}
			clusters = append(clusters, connection.Cluster{Name: k.Name, Namespaces: []string{k.Namespace}, Kafka: &k})
			for range topicsPerCluster {
				topics = append(topics, &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{
					Namespace: k.Namespace, Name: fmt.Sprint("topic-", len(topics)), Labels: map[string]string{apiv1.LabelCluster: k.Name},
				}})
			}
		}
		b.Run(fmt.Sprintf("clusters=%d/namespaces=%d", size.clusters, size.namespaces), func(b *testing.B) {
			for b.Loop() {
				b.StopTimer()
				c := newEnv(b).c
				b.StartTimer()
				for _, t := range topics {
					c.onTopicChanged(t, true)
				}
				for _, cluster := range clusters {
					c.manageCluster(cluster, nil)
				}
				for _, t := range topics {
					c.onTopicChanged(t, false)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(topics)), "ns/topic")
		})
	}
}
