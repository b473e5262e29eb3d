package observed

import "strconv"

// DemotionConfigName returns the name of the config whose presence means that `sluice rebalance` has demoted a broker, so that it
// should lead no partitions. The config is cluster-wide, so that it can be read and changed while the demoted broker is down
// or slow.
//
// The broker ID is in the name because Kafka hides the values of unknown configs. Strimzi neither removes such a config nor
// restarts a broker for it (KafkaConfigurationDiff.removeProperty).
func DemotionConfigName(broker int32) string { return "sluice.demoted." + strconv.Itoa(int(broker)) }

// Demotes reports whether c contains the config that marks the given broker as demoted (see DemotionConfigName). To check the
// configurations of all brokers, use Cluster.Demoted.
func (c Config) Demotes(broker int32) bool {
	_, marked := c[DemotionConfigName(broker)]
	return marked
}

// Demoted reports whether the given broker is demoted. The DemotionConfigName is cluster-wide, so it is enough that any one broker
// reports it.
func (c Cluster) Demoted(broker int32) bool {
	for _, answer := range c.Configs {
		if config, _ := answer.Get(); config.Demotes(broker) {
			return true
		}
	}
	return false
}
