package brokerpod

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// Most clouds make a load balancer public unless its Service has a cloud-specific annotation. Sluice does not know that
// annotation. To detect a load balancer that would become public by mistake, it checks whether the Services of a listener
// all get the same annotation keys.

// Broker is a broker that has a Service for each external listener, or is about to get one.
type Broker struct {
	nodepool.Node
	// Template is the template of the broker's pool, or nil.
	Template *apiv1.KafkaTemplate
	// IsNew is true if the broker has never run. Leaves is true if it is being removed, or is losing the broker role.
	IsNew, Leaves bool
	// HasLoadBalancer is true if the broker's load balancer on the reviewed listener is known to exist.
	HasLoadBalancer bool
}

// BrokersOf returns a Broker for each node that a pool has or is about to get.
func BrokersOf(cluster string, pool *apiv1.KafkaNodePool, a nodepool.Assignment) []Broker {
	var all []Broker
	for i, id := range slices.Concat(a.Current, a.Added) {
		_, removed := slices.BinarySearch(a.Removed, id)
		all = append(all, Broker{
			Node:     nodepool.Node{ID: id, Pool: pool.Name, Pod: nodepool.PodName(cluster, pool.Name, id), Broker: true},
			Template: pool.Spec.Template, IsNew: i >= len(a.Current), Leaves: removed || !nodepool.IsBroker(pool),
		})
	}
	return all
}

// ListenerReview has the ways in which the Services of a listener may differ from what the user intends.
type ListenerReview struct {
	// Missing has, by broker ID, the annotation keys that the broker's load balancer would lack although the other brokers'
	// load balancers have them.
	Missing map[int32][]string
	// OnlyBootstrap lists the annotation keys that the bootstrap load balancer has and no broker's load balancer has.
	// OnlyBrokers lists the keys that every broker's load balancer has and the bootstrap load balancer lacks.
	OnlyBootstrap, OnlyBrokers []string
	// Conflicts name the annotations and labels to which the listener and a template give different values.
	Conflicts []string
	// Unknown are the IDs in configuration.brokers that no broker has. Repeated are those with several entries.
	Unknown, Repeated []int32
}

// ReviewListener looks for likely mistakes in the Services of a listener, mainly by comparing their annotations with each
// other. All lists of the result are sorted.
func ReviewListener(kafka *apiv1.Kafka, l apiv1.KafkaListener, brokers []Broker) ListenerReview {
	c, templates := brokerconfig.ConfigurationOf(l), serviceTemplates{}
	ofKafka := ptr.Deref(kafka.Spec.Kafka.Template, apiv1.KafkaTemplate{})
	var r ListenerReview
	r.Unknown, r.Repeated = unusedEntries(c.Brokers, brokers)
	if !brokerconfig.IsExternal(l) {
		return r
	}
	conflicts, keys := map[string]bool{}, make([]keySet, len(brokers))
	for i, b := range brokers {
		raw, name := ofKafka.PerPodService, "template.perPodService"
		if b.Template != nil && b.Template.PerPodService != nil {
			raw, name = b.Template.PerPodService, name+" of pool "+b.Pool
		}
		own, _ := c.Of(b.Node) // the error concerns only the advertised address
		addConflicts(conflicts, own.ServiceConfiguration, templates.read(raw), name)
		keys[i] = keysOf(c.WrittenAnnotations(b.ID), templates.read(raw).Annotations)
	}
	bootstrap := templates.read(ofKafka.ExternalBootstrapService)
	if HasBootstrapService(l) {
		addConflicts(conflicts, c.Bootstrap.ServiceConfiguration, bootstrap, "template.externalBootstrapService")
	}
	r.Conflicts = slices.Sorted(maps.Keys(conflicts))
	if l.Type != apiv1.ListenerLoadBalancer {
		return r
	}
	r.Missing = missingKeys(c.Brokers, brokers, keys)
	if HasBootstrapService(l) && len(brokers) > 0 {
		r.OnlyBootstrap, r.OnlyBrokers = compareWithBootstrap(keysOf(c.Bootstrap.Annotations, bootstrap.Annotations), brokers, keys)
	}
	return r
}

func unusedEntries(entries []brokerconfig.BrokerConfiguration, brokers []Broker) (unknown, repeated []int32) {
	count := map[int32]int{}
	for _, e := range entries {
		if e.Broker != nil {
			count[*e.Broker]++
		}
	}
	repeated = slices.DeleteFunc(slices.Sorted(maps.Keys(count)), func(id int32) bool { return count[id] == 1 })
	for _, b := range brokers {
		delete(count, b.ID)
	}
	return slices.Sorted(maps.Keys(count)), repeated
}

// serviceTemplates caches decoded Service templates. Decoding errors are ignored here, because CheckKafka and
// ExternalServices report them.
type serviceTemplates map[*apiextensionsv1.JSON]brokerconfig.ServiceConfiguration

func (all serviceTemplates) read(raw *apiextensionsv1.JSON) brokerconfig.ServiceConfiguration {
	t, known := all[raw]
	if !known {
		t = serviceTemplate(raw, new(faults).in("", "", nil))
		all[raw] = t
	}
	return t
}

func addConflicts(conflicts map[string]bool, own, template brokerconfig.ServiceConfiguration, name string) {
	add := func(kind string, own, template map[string]string) {
		for key, value := range own {
			if other, set := template[key]; set && other != value {
				conflicts[fmt.Sprintf("%s %s in %s", kind, key, name)] = true
			}
		}
	}
	add("annotation", own.Annotations, template.Annotations)
	add("label", own.Labels, template.Labels)
}

type keySet map[string]bool

func keysOf(annotations ...map[string]string) keySet {
	keys := keySet{}
	for _, m := range annotations {
		for key := range m {
			keys[key] = true
		}
	}
	return keys
}

// group is a set of brokers. It counts how many of them have each annotation key.
type group struct {
	members map[int32]bool
	count   map[string]int
}

func newGroup() group { return group{map[int32]bool{}, map[string]int{}} }

func (g group) add(id int32, keys keySet) {
	g.members[id] = true
	for key := range keys {
		g.count[key]++
	}
}

func (g group) sizeWithout(id int32) int {
	if g.members[id] {
		return len(g.members) - 1
	}
	return len(g.members)
}

// missing returns the keys that a broker lacks, and that all other members have.
func (g group) missing(id int32, has keySet) (keys []string) {
	for key, n := range g.count {
		if !has[key] && n == g.sizeWithout(id) {
			keys = append(keys, key)
		}
	}
	return keys
}

// missingKeys returns, by broker ID, the annotation keys that a broker's Service lacks although all its peers have them.
// keys[i] has the keys of brokers[i]. A broker's peers are the first of these groups that contains some other broker:
//
//  1. the brokers that have a load balancer and stay
//  2. the brokers that have a load balancer
//  3. the brokers that have run
//  4. all brokers
//
// This order keeps new brokers that all lack a key from being compared only with each other. Before any load balancer exists,
// brokers are also compared with the entries in configuration.brokers, if several entries have annotations. This catches a
// list that the user wrote for fewer brokers, or for other IDs.
func missingKeys(entries []brokerconfig.BrokerConfiguration, brokers []Broker, keys []keySet) map[int32][]string {
	staying, balanced, running, all, listed := newGroup(), newGroup(), newGroup(), newGroup(), newGroup()
	for i, b := range brokers {
		if b.HasLoadBalancer && !b.Leaves {
			staying.add(b.ID, keys[i])
		}
		if b.HasLoadBalancer {
			balanced.add(b.ID, keys[i])
		}
		if !b.IsNew {
			running.add(b.ID, keys[i])
		}
		all.add(b.ID, keys[i])
	}
	// Sluice reads only the first entry of a broker, but Strimzi takes the annotations from any of its entries. So keys that
	// are only in a later entry count as missing.
	written := map[int32]keySet{}
	for _, e := range entries {
		if e.Broker != nil && len(e.Annotations) > 0 && written[*e.Broker] == nil {
			written[*e.Broker] = keysOf(e.Annotations)
			listed.add(*e.Broker, written[*e.Broker])
		}
	}
	groups, missing := []group{staying, balanced, running, all}, map[int32][]string{}
	for i, b := range brokers {
		lacks := slices.DeleteFunc(slices.Collect(maps.Keys(written[b.ID])), func(key string) bool { return keys[i][key] })
		if first := slices.IndexFunc(groups, func(g group) bool { return g.sizeWithout(b.ID) > 0 }); first >= 0 {
			lacks = append(lacks, groups[first].missing(b.ID, keys[i])...)
		}
		if len(balanced.members) == 0 && listed.sizeWithout(b.ID) > 1 {
			lacks = append(lacks, listed.missing(b.ID, keys[i])...)
		}
		if len(lacks) > 0 {
			slices.Sort(lacks)
			missing[b.ID] = slices.Compact(lacks)
		}
	}
	return missing
}

// compareWithBootstrap returns the annotation keys that only the bootstrap Service has, and the keys that only the brokers'
// Services have. It ignores ExternalDNS annotations, which users often want on just one kind of Service.
func compareWithBootstrap(bootstrap keySet, brokers []Broker, keys []keySet) (onlyBootstrap, onlyBrokers []string) {
	all := newGroup()
	for i, b := range brokers {
		all.add(b.ID, keys[i])
	}
	onlyBootstrap = slices.DeleteFunc(slices.Collect(maps.Keys(bootstrap)), func(key string) bool { return all.count[key] > 0 })
	relevant := func(keys []string) []string {
		slices.Sort(keys)
		return slices.DeleteFunc(keys, func(key string) bool { return strings.HasPrefix(key, "external-dns.") })
	}
	onlyBrokers = slices.DeleteFunc(slices.Collect(maps.Keys(all.count)), func(key string) bool { return bootstrap[key] || all.count[key] < len(brokers) })
	return relevant(onlyBootstrap), relevant(onlyBrokers)
}

// MissingOf returns the brokers for which include is true and that lack annotations, and all the keys that they lack.
func (r ListenerReview) MissingOf(include func(id int32) bool) (ids []int32, keys []string) {
	all := keySet{}
	for id, lacks := range r.Missing {
		if include(id) {
			ids = append(ids, id)
			for _, key := range lacks {
				all[key] = true
			}
		}
	}
	slices.Sort(ids)
	return ids, slices.Sorted(maps.Keys(all))
}
