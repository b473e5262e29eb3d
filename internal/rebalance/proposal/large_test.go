package proposal_test

import (
	"fmt"
	"testing"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// largeCluster has 150 brokers on three racks; the last three are empty.
func largeCluster(partitions int32) *cluster {
	const brokers, used = 150, 147
	c := &cluster{dirs: map[int32][]observed.LogDir{}, throttled: map[string]observed.Value[observed.ThrottledReplicas]{}}
	held := make([][]observed.Replica, brokers)
	for i := range partitions {
		p := observed.Partition{Topic: fmt.Sprintf("team-%05d", i/50), TopicID: fmt.Sprint(i / 50), ID: i % 50, Leader: i % used}
		for j := range int32(3) {
			id := (i + j) % used
			p.Replicas = append(p.Replicas, id)
			held[id] = append(held[id], observed.Replica{TopicPartition: observed.TopicPartition{Topic: p.Topic, Partition: p.ID}, Bytes: 1 << 30})
		}
		p.InSync = p.Replicas
		c.partitions = append(c.partitions, p)
	}
	for id := range int32(brokers) {
		c.brokers = append(c.brokers, observed.Broker{ID: id, Rack: fmt.Sprint(id % 3)})
		c.dirs[id] = []observed.LogDir{{Path: "/", Total: 1 << 43, Usable: 1<<43 - int64(len(held[id]))<<30, Held: held[id]}}
	}
	return c
}

// BenchmarkLookAndMake is for all of a large cluster but the calls themselves.
func BenchmarkLookAndMake(b *testing.B) {
	for _, partitions := range []int32{71_600, 200_000} {
		c := largeCluster(partitions)
		b.Run(fmt.Sprint(partitions), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				s, err := proposal.Observe(b.Context(), c, proposal.ObserveOptions{})
				if err != nil {
					b.Fatal(err)
				}
				p, err := proposal.Make(s, placement.Operation{Mode: placement.RemoveBrokers, Brokers: []int32{0, 1, 2}})
				if err != nil {
					b.Fatal(err)
				}
				data, err := proposal.Encode(p)
				if err != nil {
					b.Fatal(err)
				}
				if _, err := proposal.Decode(data); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
