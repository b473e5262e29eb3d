package releases

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// Only newKafka has the topic config remote.copy.lag.ms.
const oldKafka, oldMetadataVersion, newKafka = "4.3.2", "4.3-IV0", "4.4.0"

// release is a change of a running cluster.
type release struct {
	before, after values
	// edits name what has changed.
	edits []string
	// quickOperator makes the operator acknowledge each step at once, although no pod or disk changes.
	quickOperator, pvcsUnreadable bool
}

// editor changes values. pool and topic point to a random one of their pools and topics.
type editor struct {
	*values
	random *rand.Rand
	pool   *pool
	topic  *topic
}

func (e editor) addPool(brokers int) {
	e.Pools = append(e.Pools, pool{Name: fmt.Sprint("added-", e.random.Uint32()), Nodes: brokers, Disks: 1, SizeGiB: 10})
}

var edits = []struct {
	name  string
	apply func(editor)
}{
	{"scale up", func(e editor) { e.pool.Nodes += 1 + e.random.IntN(2) }},
	{"scale down", func(e editor) { e.pool.Nodes = max(e.pool.Nodes-1, 0) }},
	{"scale up with the factors", func(e editor) { e.pool.Nodes += 2; e.Factor, e.topic.Replicas = 3, 3 }},
	{"scale down with the factors", func(e editor) { e.pool.Nodes, e.Factor, e.topic.Replicas = 1, 1, 1 }},
	{"add a pool", func(e editor) { e.addPool(1 + e.random.IntN(3)) }},
	{"add two pools with the factors", func(e editor) { e.addPool(1); e.addPool(1); e.Factor = 3 }},
	{"replace a pool", func(e editor) { brokers := e.pool.Nodes; e.pool.Nodes = 0; e.addPool(brokers) }},
	{"remove empty pools", func(e editor) { e.Pools = slices.DeleteFunc(e.Pools, func(p pool) bool { return p.Nodes == 0 }) }},
	{"grow the disks", func(e editor) { e.pool.SizeGiB *= 10 }},
	{"add or remove a disk", func(e editor) { e.pool.Disks = 3 - e.pool.Disks }},
	{"add a broker and Cruise Control", func(e editor) { e.pool.Nodes++; e.CruiseControl = !e.RunBySluice }},
	{"mount the Kafka's volume in a pool", func(e editor) { e.HasVolume, e.pool.HasMount = true, true }},
	{"remove the volume and its mounts", func(e editor) { e.HasVolume, e.HasMount, e.pool.HasMount = false, false, false }},
	{"move the volume to the pools", func(e editor) {
		for i := range e.Pools {
			e.HasVolume, e.Pools[i].HasVolume = false, true
		}
	}},
	{"upgrade Kafka for a topic config", func(e editor) { e.Version, e.topic.NeedsNewKafka = newKafka, true }},
	{"change the default retention", func(e editor) { e.RetentionHours = 24 << e.random.IntN(5) }},
	{"change a retention", func(e editor) { e.topic.RetentionHours = 100 * e.random.IntN(4) }},
	{"add partitions", func(e editor) { e.topic.Partitions += 3 }},
	{"add or lift a protection", func(e editor) { e.topic.Protected = !e.topic.Protected }},
	{"add a topic", func(e editor) { e.Topics = append(e.Topics, randomTopic(e.random, e.brokers())) }},
	{"remove a topic", func(e editor) { e.Topics = e.Topics[1:] }},
}

func randomTopic(random *rand.Rand, brokers int) topic {
	name := fmt.Sprint("topic-", random.Uint32())
	return topic{
		Name: name, Partitions: 3, Replicas: min(1+random.IntN(3), brokers), RetentionHours: 100 * random.IntN(3), Protected: random.IntN(5) == 0,
	}
}

func randomCluster(random *rand.Rand) values {
	v := values{RunBySluice: random.IntN(2) == 0, Version: oldKafka, RetentionHours: 168, HasVolume: random.IntN(3) == 0}
	v.HasMount = v.HasVolume && random.IntN(2) == 0
	for i := range 1 + random.IntN(2) {
		v.Pools = append(v.Pools, pool{
			Name: fmt.Sprint("brokers-", i), Nodes: 1 - i + random.IntN(3), Disks: 1 + random.IntN(2), SizeGiB: 1, HasMount: v.HasVolume && random.IntN(2) == 0,
		})
	}
	v.Factor = min(1+random.IntN(3), v.brokers())
	if !v.RunBySluice && random.IntN(3) == 0 {
		v.IngressHosts = v.brokers()
	}
	for range 1 + random.IntN(3) {
		v.Topics = append(v.Topics, randomTopic(random, v.brokers()))
	}
	return v
}

// randomRelease returns false if the new cluster has no brokers or topics, or too few brokers for a topic.
func randomRelease(random *rand.Rand) (release, bool) {
	r := release{before: randomCluster(random), quickOperator: random.IntN(2) == 0}
	r.after, r.pvcsUnreadable = r.before.clone(), !r.before.RunBySluice && random.IntN(2) == 0
	v := &r.after
	for range 1 + random.IntN(3) {
		edit := edits[random.IntN(len(edits))]
		edit.apply(editor{values: v, random: random, pool: &v.Pools[random.IntN(len(v.Pools))], topic: &v.Topics[random.IntN(len(v.Topics))]})
		r.edits = append(r.edits, edit.name)
		if v.brokers() == 0 || len(v.Topics) == 0 {
			return r, false
		}
	}
	if v.IngressHosts > 0 {
		v.IngressHosts = v.brokers()
	}
	return r, !slices.ContainsFunc(v.Topics, func(t topic) bool { return t.Replicas > v.brokers() })
}
