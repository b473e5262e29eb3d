package scaledown

import (
	"fmt"
	"iter"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// model returns a cluster of 30 brokers with 200,070 replicas, in which ten brokers are being removed.
func model() Input {
	const brokers, perTopic, topics, factor = 30, 30, 2223, 3
	var partitions []observed.Partition
	for topic := range int32(topics) {
		for id := range int32(perTopic) {
			p := observed.Partition{Topic: fmt.Sprintf("topic-%04d", topic), ID: id}
			for r := range int32(factor) {
				p.Replicas = append(p.Replicas, (topic+id+r*7)%brokers)
			}
			p.Leader, p.InSync = p.Replicas[0], p.Replicas
			partitions = append(partitions, p)
		}
	}
	in := Input{VersionSupportsCordons: true, Observed: observed.Cluster{
		At:         time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC),
		Partitions: observed.Known(partitions),
		Features:   observed.Known(observed.Features{MetadataLevel: 30}),
	}}
	var registered []observed.Broker
	for id := range int32(brokers) {
		registered = append(registered, observed.Broker{ID: id})
		if id >= 20 {
			in.RemovalRequested = append(in.RemovalRequested, id)
		}
	}
	in.Observed.Registration = observed.Known(observed.Registration{Brokers: registered})
	return in
}

// counting wraps a sequence, and counts the items that it yields.
func counting(seq iter.Seq[observed.Partition], count *int) iter.Seq[observed.Partition] {
	return func(yield func(observed.Partition) bool) {
		for p := range seq {
			*count++
			if !yield(p) {
				return
			}
		}
	}
}

func TestRemovingTenBrokersReadsThePartitionsOnlyOnce(t *testing.T) {
	t.Parallel()
	in := model()
	partitions, _ := in.Observed.Partitions.Get()
	read := 0
	d := decide(in, counting(func(yield func(observed.Partition) bool) {
		for _, p := range partitions {
			if !yield(p) {
				return
			}
		}
	}, &read))
	if read != len(partitions) {
		t.Errorf("read %d partitions of %d", read, len(partitions))
	}
	replicas := 0
	for _, h := range d.Held {
		replicas += h.Replicas
	}
	if want := len(partitions); len(d.Held) != 10 || replicas != want {
		t.Errorf("%d held with %d replicas; want 10 with %d, a third of all", len(d.Held), replicas, want)
	}
}

func BenchmarkDecideTenOfThirty(b *testing.B) {
	in := model()
	b.ReportAllocs()
	for b.Loop() {
		if d := Decide(in); len(d.Held) != 10 {
			b.Fatalf("%d held, want 10", len(d.Held))
		}
	}
}
