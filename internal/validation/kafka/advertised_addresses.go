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

// listenerSharedAddressRule only warns, because a shared address works behind a proxy that rewrites Kafka's metadata, and in a
// cluster with one broker.
var listenerSharedAddressRule = rule.Rule[input]{
	Name:                   "kafka-listener-shared-address",
	Summary:                "Two brokers would advertise the same host and port, so clients could reach only one of them.",
	ChecksPartialManifests: rule.ExceptPatches,
	Check:                  checkListenerSharedAddress,
}

// These limits bound the time and memory of the check.
const (
	// maxComparedAddresses limits how many broker addresses are compared across all listeners.
	maxComparedAddresses = 1000
	// maxAddressTemplateBytes limits the combined length of a listener's advertised host and port templates. Longer templates
	// cannot be valid, so the listener is skipped.
	maxAddressTemplateBytes = 1000
)

func checkListenerSharedAddress(in input) []rule.Finding {
	var found []rule.Finding
	brokerByAddress, remainingAddresses := map[string]int32{}, maxComparedAddresses
	for _, l := range in.listeners {
		if remainingAddresses == 0 || l.Type != apiv1.ListenerInternal && !brokerconfig.IsExternal(l.KafkaListener) {
			continue
		}
		c := brokerconfig.ConfigurationOf(l.KafkaListener)
		if c.AdvertisedHostTemplate == "" && len(c.Brokers) == 0 ||
			len(c.AdvertisedHostTemplate)+len(c.AdvertisedPortTemplate) > maxAddressTemplateBytes {
			continue
		}
		// Drop the parts that are costly to expand for each broker: the templates that do not affect the address, and the
		// broker entries beyond the limit.
		c.AnnotationsTemplate, c.LabelsTemplate, c.Brokers = nil, nil, c.Brokers[:min(len(c.Brokers), remainingAddresses)]
		ids := in.brokerIDsToCompare(c)
		ids = ids[:min(len(ids), remainingAddresses)]
		remainingAddresses -= len(ids)
		for _, id := range ids {
			address := configuredAddress(l.KafkaListener, c, id)
			other, taken := brokerByAddress[address]
			if address == "" || taken && other == id {
				continue
			}
			if !taken {
				brokerByAddress[address] = id
				continue
			}
			found = append(found, rule.Finding{
				Path: l.path.Child("configuration"), DedupKey: l.Name, Value: address,
				Message: fmt.Sprintf("brokers %d and %d would both advertise this address, where clients can reach only one of them: "+
					"use {nodeId} in advertisedHostTemplate or advertisedPortTemplate, or give each entry in brokers its own address", other, id),
			})
			break
		}
	}
	return found
}

// brokerIDsToCompare returns the IDs of the cluster's brokers. If they are unknown, it returns the IDs in
// configuration.brokers, plus two made-up IDs. These two stand for brokers without an entry, and reveal a template that gives
// all such brokers one address.
func (in input) brokerIDsToCompare(c brokerconfig.ListenerConfiguration) []int32 {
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
	brokerSettings, err := c.ForBroker(nodepool.Node{ID: id, Pod: fmt.Sprint("pod-", id)})
	port := l.Port
	if l.Type == apiv1.ListenerNodePort {
		port = int64(brokerSettings.NodePort)
	}
	a := apiv1.ListenerAddress{Host: strings.ToLower(brokerSettings.AdvertisedHost), Port: cmp.Or(brokerSettings.AdvertisedPort, port)}
	if err != nil || a.Host == "" || a.Port == 0 {
		return ""
	}
	return brokerconfig.HostPort(a)
}
