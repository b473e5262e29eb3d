package observed

import "strconv"

// DemotionMark returns the name of the config whose presence means that `sluice rebalance` has demoted a broker, so that it
// should lead no partitions. The config is cluster-wide, so that it can be read and changed while the demoted broker is down
// or slow.
//
// The broker ID is in the name because Kafka hides the values of unknown configs. Strimzi neither removes such a config nor
// restarts a broker for it (KafkaConfigurationDiff.removeProperty).
func DemotionMark(broker int32) string { return "sluice.demoted." + strconv.Itoa(int(broker)) }

// Demotes reports whether this configuration contains the DemotionMark of the given broker.
func (c Config) Demotes(broker int32) bool {
	_, marked := c[DemotionMark(broker)]
	return marked
}

// Demoted reports whether any broker's configuration contains the DemotionMark of the given broker.
func (c Cluster) Demoted(broker int32) bool {
	for _, answer := range c.Configs {
		if config, _ := answer.Get(); config.Demotes(broker) {
			return true
		}
	}
	return false
}
