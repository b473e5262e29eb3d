package kafka

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// This rule only warns, because a shared address works behind a proxy that rewrites Kafka's metadata, and in a cluster with one broker.
var listenerSharedAddress = rule.Rule[input]{
	Name:    "kafka-listener-shared-address",
	Summary: "Two brokers would advertise the same host and port, so clients could reach only one of them.",
	Reads:   rule.ReadsSection,
	Check:   checkListenerSharedAddress,
}

// These limits bound the time and memory of the check. maxComparedAddresses is the most broker addresses that are compared
// across all listeners. A listener is skipped if its advertised host and port templates together are longer than
// maxAddressTemplates bytes, which is too long to be valid.
const (
	maxComparedAddresses = 1000
	maxAddressTemplates  = 1000
)

func checkListenerSharedAddress(in input) []rule.Finding {
	var found []rule.Finding
	owners, left := map[string]int32{}, maxComparedAddresses
	for _, l := range in.listeners {
		if left == 0 || l.Type != apiv1.ListenerInternal && !brokerconfig.IsExternal(l.KafkaListener) {
			continue
		}
		c := brokerconfig.ConfigurationOf(l.KafkaListener)
		if c.AdvertisedHostTemplate == "" && len(c.Brokers) == 0 || len(c.AdvertisedHostTemplate)+len(c.AdvertisedPortTemplate) > maxAddressTemplates {
			continue
		}
		c.AnnotationsTemplate, c.LabelsTemplate, c.Brokers = nil, nil, c.Brokers[:min(len(c.Brokers), left)]
		ids := in.comparedBrokers(c)
		ids = ids[:min(len(ids), left)]
		left -= len(ids)
		for _, id := range ids {
			address := configuredAddress(l.KafkaListener, c, id)
			other, taken := owners[address]
			if address == "" || taken && other == id {
				continue
			}
			if !taken {
				owners[address] = id
				continue
			}
			found = append(found, rule.Finding{
				Path: l.path.Child("configuration"), Element: l.Name, Value: address,
				Message: fmt.Sprintf("brokers %d and %d would both advertise this address, where clients can reach only one of them: "+
					"use {nodeId} in advertisedHostTemplate or advertisedPortTemplate, or give each entry in brokers its own address", other, id),
			})
			break
		}
	}
	return found
}

// comparedBrokers returns the IDs of the cluster's brokers. If they are unknown, it returns the IDs in configuration.brokers, and
// two more IDs that stand for brokers which only use the templates.
func (in input) comparedBrokers(c brokerconfig.ListenerConfiguration) []int32 {
	ids := slices.Collect(maps.Keys(in.related.Brokers()))
	if len(ids) == 0 {
		for _, b := range c.Brokers {
			if b.Broker != nil {
				ids = append(ids, *b.Broker)
			}
		}
		for id, wanted := int32(0), len(ids)+2; len(ids) < wanted; id++ {
			if !slices.Contains(ids, id) {
				ids = append(ids, id)
			}
		}
	}
	slices.Sort(ids)
	return ids
}

// configuredAddress returns the host and port that a broker advertises on a listener. It returns an empty string if Kubernetes
// assigns the host or the port.
func configuredAddress(l apiv1.KafkaListener, c brokerconfig.ListenerConfiguration, id int32) string {
	own, err := c.Of(nodepool.Node{ID: id, Pod: fmt.Sprint("pod-", id)})
	port := l.Port
	if l.Type == apiv1.ListenerNodePort {
		port = int64(own.NodePort)
	}
	a := apiv1.ListenerAddress{Host: strings.ToLower(own.AdvertisedHost), Port: cmp.Or(own.AdvertisedPort, port)}
	if err != nil || a.Host == "" || a.Port == 0 {
		return ""
	}
	return brokerconfig.HostPort(a)
}
