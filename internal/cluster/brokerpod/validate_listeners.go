package brokerpod

import (
	"errors"
	"math"
	"net"
	"slices"
	"strings"

	utiljson "k8s.io/apimachinery/pkg/util/json"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// checkListeners finds the settings with which a listener would be unreachable, or less restricted than intended.
func checkListeners(in Input, f *faults) {
	for i, l := range in.Kafka.Spec.Kafka.Listeners {
		if brokerconfig.WhyClosed(l) != "" || l.Configuration == nil || len(l.Configuration.Raw) == 0 {
			continue
		}
		at := f.of(in, false, "listeners").index(i).child("configuration")
		var c brokerconfig.ListenerConfiguration
		if err := utiljson.Unmarshal(l.Configuration.Raw, &c); err != nil {
			at.fault("has a value of the wrong type: %s", describeJSONError(err))
			continue
		}
		checkBrokerEntries(c.Brokers, at.child("brokers"))
		c.Brokers = nil
		if _, err := c.Of(nodepool.Node{Pod: "pod-0"}); err != nil && !errors.Is(err, brokerconfig.ErrPortRange) {
			at.fault("%v", err)
		}
		checkSharedSettings(c, at)
		checkRestrictions(l, c, at)
	}
}

// checkRestrictions rejects settings that look like a protection but would have no effect, such as source ranges on a node
// port.
func checkRestrictions(l apiv1.KafkaListener, c brokerconfig.ListenerConfiguration, at fieldRef) {
	if l.Type == apiv1.ListenerNodePort && len(c.SourceRanges) > 0 {
		at.child("loadBalancerSourceRanges").fault("does not restrict a node port: use type loadbalancer, or remove this option and use a firewall")
	}
	if brokerconfig.IsExternal(l) && !l.TLS && c.Certificate != nil {
		at.child("brokerCertChainAndKey").fault("the listener would not be encrypted: set tls: true")
	}
}

func checkBrokerEntries(brokers []brokerconfig.BrokerConfiguration, at fieldRef) {
	for i, b := range brokers {
		switch {
		case b.Broker == nil:
			at.index(i).child("broker").fault("is missing: set the ID of the broker that this entry is for")
		case b.AdvertisedHost != "" && !brokerconfig.IsHost(b.AdvertisedHost):
			at.index(i).child("advertisedHost").fault("must be a DNS name or an IP address, without a port")
		case b.AdvertisedPort < 0 || b.AdvertisedPort > math.MaxUint16:
			at.index(i).child("advertisedPort").fault("must be 1 to %d", math.MaxUint16)
		}
	}
}

func checkSharedSettings(c brokerconfig.ListenerConfiguration, at fieldRef) {
	for i, name := range c.Bootstrap.AlternativeNames {
		if !brokerconfig.IsCertificateName(name) {
			at.child("bootstrap").child("alternativeNames").index(i).fault("must be a DNS name or an IP address, without a port")
		}
	}
	for i, cidr := range c.SourceRanges {
		if _, _, err := net.ParseCIDR(strings.TrimSpace(cidr)); err != nil {
			at.child("loadBalancerSourceRanges").index(i).fault("must be a range of addresses such as 10.0.0.0/8")
		}
	}
	if kind := c.PreferredAddressType; kind != "" && !slices.Contains(brokerconfig.NodeAddressTypes, kind) {
		at.child("preferredNodePortAddressType").fault("must be one of %q", brokerconfig.NodeAddressTypes)
	}
	if s := c.Certificate; s != nil && (s.SecretName == "" || s.Certificate == "" || s.Key == "") {
		at.child("brokerCertChainAndKey").fault("needs secretName, and in certificate and key the names of two entries of that Secret")
	}
}
