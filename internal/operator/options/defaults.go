package options

import (
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/scaledown"
	"github.com/sluice-kafka/sluice/internal/rebalance/leadership"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// Default returns the default options.
func Default() Operator {
	return Operator{
		Namespace:   "sluice",
		Controllers: []string{ControllerTopic, ControllerCluster, ControllerRebalance, ControllerVolumes},
		LeaderElect: true,
		InstallCRDs: true,
		// The API server protects itself with API Priority and Fairness, so these limits only keep a bug from flooding it.
		// They are high because creating 1,000 KafkaTopics at once takes 2,000 writes: a finalizer and a status for each.
		KubeAPIQPS:   1000,
		KubeAPIBurst: 2000,
		Webhooks: Webhooks{
			Enabled:                 true,
			Port:                    9443,
			ValidatingConfiguration: "sluice",
			MutatingConfiguration:   "sluice",
		},
		Certificates: Certificates{
			Mode:             CertModeSelfSigned,
			Secret:           "sluice-serving-cert",
			Service:          "sluice",
			Validity:         90 * 24 * time.Hour,
			PropagationDelay: 30 * time.Second,
			// After a CA rotation, the old CA stays in the webhook configurations this long once the new certificate is
			// served.
			RetireAfter: time.Hour,
		},
		Topics: Topics{
			MaxBatchSize:     1000,
			MaxBatchLinger:   100 * time.Millisecond,
			ResyncInterval:   2 * time.Minute,
			UnreachableAfter: 2 * time.Minute,
			Workers:          1,
			AlterableConfig:  topicplan.AlterableAll,
			UseFinalizers:    true,
			OnUnreachable:    apiv1.OnUnreachableWait,
			// If OnUnreachable is set to orphan topics, a deleted KafkaTopic goes away once Kafka has been unreachable this
			// long. Its topic stays in Kafka.
			OrphanAfter: 10 * time.Minute,
		},
		Clusters: Clusters{
			ResyncInterval: 2 * time.Minute,
			// A scale-down removes a cordoned broker (which takes no new replicas) once it has had no replicas for this long.
			EmptyFor: scaledown.DefaultInterval,
			// This wait replaces EmptyFor if the broker cannot be cordoned, because it is down or Kafka is older than 4.3.
			EmptyForUncordoned: scaledown.DefaultUncordonedInterval,
			// Sluice moves partition leaders once the brokers' traffic has been uneven for this long.
			ImbalanceFor: leadership.DefaultImbalanceDuration,
			Workers:      4,
			Certificates: true,
			// A rolling restart waits this long after a pod gets its new IP address, so that clients can find the pod:
			// CoreDNS and the JVM each cache the old address for up to 30 s.
			SettleTime:    time.Minute,
			NetworkPolicy: true,
		},
		Serving: Serving{
			MetricsBindAddress:     ":8443",
			MetricsSecure:          true,
			HealthProbeBindAddress: ":8081",
		},
		Log: Log{Level: "info", Format: LogFormatJSON},
	}
}
