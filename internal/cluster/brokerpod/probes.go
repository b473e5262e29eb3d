package brokerpod

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

// probes returns probes that check whether the node's replication or control plane port is open. A broker opens its port once
// it has recovered its logs and caught up with the controllers (BrokerServer.startup in Kafka's sources). After a crash,
// recovery may take hours, so the startup probe allows a whole day. If a node is really stuck, an administrator can restart
// it sooner. Likewise, the liveness probe fails only after the port has been closed for minutes.
//
// Probes close the connection without a TLS handshake. Kafka neither logs that nor counts it as a failed
// authentication (an IOException in org.apache.kafka.common.network.Selector).
func probes(in Input) (startup, readiness, liveness *corev1.Probe) {
	port := brokerconfig.ReplicationPort
	if !in.Node.Broker {
		port = brokerconfig.ControlPlanePort
	}
	probe := func(period, timeout, failures int32) *corev1.Probe {
		return &corev1.Probe{
			ProbeHandler:     corev1.ProbeHandler{TCPSocket: &corev1.TCPSocketAction{Port: intstr.FromInt(port)}},
			PeriodSeconds:    period,
			TimeoutSeconds:   timeout,
			FailureThreshold: failures,
		}
	}
	const secondsPerDay = 24 * 60 * 60
	// The startup probe runs every 2 seconds, so secondsPerDay/2 failures take a day.
	return probe(2, 5, secondsPerDay/2), probe(5, 5, 3), probe(30, 10, 6)
}
