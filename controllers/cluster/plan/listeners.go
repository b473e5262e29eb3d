package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// This file determines the bootstrap addresses of the listeners, which go into the Kafka's status, and the hosts that the
// brokers' certificates must cover.

// decideListeners finds the bootstrap addresses, and reports the listeners that cannot be used yet.
func (p *Plan) decideListeners(s *State, now time.Time) {
	for _, l := range s.Kafka.Spec.Kafka.Listeners {
		if why := brokerconfig.WhyUnsupported(l); why != "" {
			p.warn(ReasonListenerNotOpened, "listener %s is not opened, because %s", l.Name, why)
		}
	}
	for _, n := range p.Nodes {
		if n.isBlockedByWithheldService {
			// Sluice withholds (does not create) this new broker's load balancer Service. The Service lacks an annotation that
			// other brokers' Services have, and that annotation may be what keeps a load balancer private. Waiting does not help,
			// and another warning tells the user what to do.
			continue
		}
		var missing string
		if pod := s.Pods[n.Pod]; pod != nil && pod.Spec.NodeName != "" { // an unscheduled pod waits for the scheduler, not for an address
			_, missing = n.configMapWithNodeAddress(s)
		}
		p.recordAddressWait(fmt.Sprint("broker ", n.ID), cmp.Or(n.podWaitsFor, missing))
	}
	p.addressOverdue = s.hasAwaitedAddressesFor(provisioningTimeout, now)
	p.bootstrapAddressesForStatus = map[string][]apiv1.ListenerAddress{}
	for _, l := range brokerconfig.Listeners(p.kafka) {
		all := p.currentBootstrapAddresses(s, l)
		known := slices.DeleteFunc(slices.Clone(all), func(a apiv1.ListenerAddress) bool { return a.Host == "" || a.Port == 0 })
		name := brokerpod.ExternalBootstrapName(p.kafka.Name, l)
		// The bootstrap hosts of a node port listener are the brokers' hosts, and the loop above has already reported those
		// that are missing. So its Service is reported only if it has no node port yet.
		hasNodePort := l.Type == apiv1.ListenerNodePort && serviceAddress(s.Services[name], l).Port != 0
		if len(known) == 0 && brokerpod.HasBootstrapService(l) && !hasNodePort {
			p.recordAddressWait("listener "+l.Name, "the address of Service "+name)
		}
		// Keep the earlier addresses while some are unknown. Otherwise, each restart would remove an address from the status
		// and the certificates, and then add it again.
		for _, before := range s.Kafka.Status.Listeners {
			if before.Name == l.Name && len(known) < len(all) {
				known = append(known, before.Addresses...)
			}
		}
		slices.SortFunc(known, func(a, b apiv1.ListenerAddress) int {
			return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.Port, b.Port))
		})
		p.bootstrapAddressesForStatus[l.Name] = slices.Compact(known)
	}
}

// recordAddressWait records a message such as "broker 1 waits for the address of Service x". It does nothing if missing is
// empty.
func (p *Plan) recordAddressWait(who, missing string) {
	if missing != "" {
		p.addressAndCertificateWaits = append(p.addressAndCertificateWaits, who+" waits for "+missing)
	}
}

// currentBootstrapAddresses returns a listener's bootstrap addresses, including addresses that still lack a host or a port.
func (p *Plan) currentBootstrapAddresses(s *State, l apiv1.KafkaListener) (all []apiv1.ListenerAddress) {
	if !brokerconfig.IsExternal(l) {
		return []apiv1.ListenerAddress{{Host: brokerpod.BootstrapServiceName(p.kafka.Name) + "." + p.kafka.Namespace + ".svc", Port: l.Port}}
	}
	bootstrapService := serviceAddress(s.Services[brokerpod.ExternalBootstrapName(p.kafka.Name, l)], l)
	if l.Type == apiv1.ListenerLoadBalancer && brokerpod.HasBootstrapService(l) {
		return []apiv1.ListenerAddress{bootstrapService}
	}
	for _, n := range p.Nodes {
		a := n.advertisedAddresses[l.Port]
		if l.Type == apiv1.ListenerNodePort {
			a = apiv1.ListenerAddress{Host: s.resolveHost(n.Node, l.Port, a.Host), Port: bootstrapService.Port}
		}
		if n.Broker {
			all = append(all, a)
		}
	}
	return all
}

// clientFacingHosts returns the hosts through which clients may reach a broker on a listener. They include the bootstrap hosts,
// which lead to any broker, and earlier bootstrap hosts that clients may have copied from the Kafka's status.
func (p *Plan) clientFacingHosts(s *State, l apiv1.KafkaListener, pod string) []string {
	hosts := slices.Concat(brokerconfig.ConfigurationOf(l).Bootstrap.AlternativeNames, s.publishedHosts(l))
	for _, a := range p.bootstrapAddressesForStatus[l.Name] {
		hosts = append(hosts, a.Host)
	}
	for _, n := range p.Nodes {
		if n.Pod == pod {
			hosts = append(hosts, s.resolveHost(n.Node, l.Port, n.advertisedAddresses[l.Port].Host))
		}
	}
	return slices.DeleteFunc(hosts, func(host string) bool { return !brokerconfig.IsValidSubjectAltName(host) })
}

// externalHosts returns the external hosts that each node's certificates must cover, by node ID. They include the hosts that
// a broker still advertises until its next restart.
func (p *Plan) externalHosts(s *State, nodes []nodepool.Node) map[int32][]string {
	all := map[int32][]string{}
	for _, n := range nodes {
		var hosts []string
		for _, l := range brokerconfig.Listeners(p.kafka) {
			if n.Broker && l.TLS && brokerconfig.IsExternalOrCustomized(l) && brokerconfig.ConfigurationOf(l).Certificate == nil {
				hosts = append(hosts, p.clientFacingHosts(s, l, n.Pod)...)
			}
		}
		for _, e := range brokerconfig.Endpoints(s.configsOf(n.Pod)) {
			for _, host := range []string{s.resolveHost(n, e.ListenerPort(), e.Host), hostOfListener(s.endpointsInConfigMap(n.Pod), e.ListenerPort())} {
				if s.certificateSecretFor(n.Pod, e) != "" && brokerconfig.IsHost(host) {
					hosts = append(hosts, host)
				}
			}
		}
		all[n.ID] = hosts
	}
	return all
}

// listenerCertificates returns the certificates that the user provides for listeners.
func (p *Plan) listenerCertificates(s *State) (all []clustercerts.ListenerCertificate) {
	for _, l := range brokerconfig.Listeners(p.kafka) {
		source := brokerconfig.ConfigurationOf(l).Certificate
		if source == nil {
			continue
		}
		certificate := clustercerts.ListenerCertificate{Listener: l, Secret: s.ListenerSecrets[source.SecretName]}
		for _, n := range p.Nodes {
			if host := s.resolveHost(n.Node, l.Port, n.advertisedAddresses[l.Port].Host); host != "" {
				certificate.Hosts = append(certificate.Hosts, host)
			}
		}
		all = append(all, certificate)
	}
	return all
}

// awaitBootstrapCertificates keeps the cluster from being ready while a broker's certificate does not cover the bootstrap
// hosts, because clients would fail to verify the broker.
func (p *Plan) awaitBootstrapCertificates() {
	for _, n := range p.Nodes {
		if covers, known := p.Certificates.CoversExternalHosts[n.ID]; known && !covers &&
			!n.isBlockedByWithheldService && len(p.addressAndCertificateWaits) == 0 {
			p.recordAddressWait(fmt.Sprint("broker ", n.ID), "a certificate with the bootstrap addresses")
		}
	}
}

// listenerStatuses returns the status of each listener that has an address.
func (p *Plan) listenerStatuses() (all []apiv1.ListenerStatus) {
	for _, l := range brokerconfig.Listeners(p.kafka) {
		var servers []string
		for _, a := range p.bootstrapAddressesForStatus[l.Name] {
			servers = append(servers, brokerconfig.HostPort(a))
		}
		status := apiv1.ListenerStatus{Name: l.Name, Addresses: p.bootstrapAddressesForStatus[l.Name], BootstrapServers: strings.Join(servers, ",")}
		if trusted := cmp.Or(p.Certificates.ListenerChains[l.Name], p.Certificates.ClientsTrust); l.TLS && trusted != "" {
			status.Certificates = []string{trusted}
		}
		if len(servers) > 0 {
			all = append(all, status)
		}
	}
	return all
}
