package simulated

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// view is what a broker knows of topics: its KRaftMetadataCache. Brokers that are equally far
// behind the controller share one.
type view struct {
	behind time.Duration
	// stuck views receive no updates, and keep the brokers that were registered when they got stuck.
	stuck      bool
	registered []observed.Broker
	// news are the changes that have not reached the view yet.
	news []news
	// shown has the partitions, sorted by topic and ID, and index has the position of each partition in that slice.
	shown    []observed.Partition
	index    map[*partition]int
	unsorted bool
	lists    map[*topic]throttled
	rates    map[*broker]rates
}

// news is a change of a partition, of the throttled replica lists of a topic, or of the throttle rates of a broker.
type news struct {
	at        time.Time
	partition *partition
	shown     observed.Partition
	gone      bool
	topic     *topic
	lists     throttled
	broker    *broker
	rates     rates
}

func newView(behind time.Duration) *view {
	return &view{behind: behind, index: map[*partition]int{}, lists: map[*topic]throttled{}, rates: map[*broker]rates{}}
}

// publish tells the brokers of a change.
func (c *Cluster) publish(n news) {
	n.at = c.at
	for _, v := range c.views {
		v.news = append(v.news, n)
	}
}

// changed publishes the state of a partition.
func (c *Cluster) changed(p *partition) {
	c.publish(news{partition: p, gone: p.topic.deleted, shown: p.shown()})
}

// shown is the partition in a Metadata answer, which says nothing about reassignments.
func (p *partition) shown() observed.Partition {
	return observed.Partition{Topic: p.topic.name, TopicID: p.topic.id, ID: p.id, Leader: p.leader, Replicas: p.replicas, InSync: p.inSync}
}

// hear applies the changes that have arrived by now.
func (v *view) hear(now time.Time) {
	heard := 0
	for !v.stuck && heard < len(v.news) && !v.news[heard].at.Add(v.behind).After(now) {
		v.apply(&v.news[heard])
		heard++
	}
	v.news = slices.Delete(v.news, 0, heard)
	if !v.unsorted {
		return
	}
	shown := make([]observed.Partition, 0, len(v.index))
	for _, p := range slices.SortedFunc(maps.Keys(v.index), comparePartitions) {
		shown = append(shown, v.shown[v.index[p]])
		v.index[p] = len(shown) - 1
	}
	v.shown, v.unsorted = shown, false
}

func (v *view) apply(n *news) {
	switch i, known := v.index[n.partition]; {
	case n.topic != nil:
		v.lists[n.topic] = n.lists
	case n.broker != nil:
		v.rates[n.broker] = n.rates
	case n.gone:
		delete(v.index, n.partition)
		v.unsorted = true
	case known:
		v.shown[i] = n.shown
	default:
		v.index[n.partition] = len(v.shown)
		v.shown, v.unsorted = append(v.shown, n.shown), true
	}
}

// ask returns the view of the broker that answers a call. The running brokers take turns, as they
// do for the client.
func (c *Cluster) ask(call string) *view {
	v := c.views[0]
	if len(c.views) > 1 {
		if running := slices.DeleteFunc(slices.Clone(c.brokers), func(b *broker) bool { return !b.up }); len(running) > 0 {
			v = running[c.counts[call]%len(running)].view
		}
	}
	v.hear(c.at)
	return v
}

// askSource is ask for a call that honors observed.WithPinnedBroker.
func (c *Cluster) askSource(ctx context.Context, call string) (*view, error) {
	id, chosen := observed.PinnedBroker(ctx)
	if !chosen {
		return c.ask(call), nil
	}
	b, err := c.running(id)
	if err != nil {
		return nil, err
	}
	b.view.hear(c.at)
	return b.view, nil
}

// ownView gives a broker a view that it shares with no other.
func (c *Cluster) ownView(b *broker) *view {
	b.view.hear(c.at)
	if shared := c.views[0]; b.view == shared {
		b.view = &view{
			behind: shared.behind, news: slices.Clone(shared.news), shown: slices.Clone(shared.shown),
			index: maps.Clone(shared.index), lists: maps.Clone(shared.lists), rates: maps.Clone(shared.rates),
		}
		c.views = append(c.views, b.view)
	}
	return b.view
}

// Delay sets by how much the metadata of one broker is behind, instead of Options.Behind.
func (c *Cluster) Delay(id int32, behind time.Duration) {
	c.lock()
	defer c.mu.Unlock()
	c.ownView(c.broker(id)).behind = behind
}

// Stick makes a broker stop or resume applying the metadata log. A restart also resumes it. A stuck broker is not fenced
// (BrokerHeartbeatManager.calculateNextBrokerState). It answers with the partitions, brokers and throttles that it knew, and
// neither creates nor deletes replicas. Unlike a real broker, it still follows changes of leaders and obeys new throttles.
func (c *Cluster) Stick(id int32, stuck bool) {
	c.lock()
	defer c.mu.Unlock()
	b := c.broker(id)
	v := c.ownView(b)
	if v.stuck == stuck {
		return
	}
	v.stuck, v.registered = stuck, c.registrations()
	if b.acts() {
		c.takeAssignments(b)
	}
}

// acts reports whether a broker does what the controller assigns to it.
func (b *broker) acts() bool { return b.up && !b.view.stuck }

func comparePartitions(a, b *partition) int {
	return cmp.Or(cmp.Compare(a.topic.name, b.topic.name), cmp.Compare(a.id, b.id))
}
