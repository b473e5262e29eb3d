package observed

import "strconv"

// DemotionMark is the option whose presence says that `sluice rebalance` has demoted a broker. It is set for
// all brokers, so that it can be read and changed while that one is down or slow.
//
// The ID is in the name because Kafka hides the values of options that it does not know. Strimzi neither removes
// such an option nor restarts a broker for it (KafkaConfigurationDiff.removeProperty).
func DemotionMark(broker int32) string { return "sluice.demoted." + strconv.Itoa(int(broker)) }

// Demotes reports whether the configuration of any broker, or that of all, has the mark of a broker.
func (c Config) Demotes(broker int32) bool {
	_, marked := c[DemotionMark(broker)]
	return marked
}

// Demoted reports whether one of the brokers shows the mark of a broker.
func (c Cluster) Demoted(broker int32) bool {
	for _, answer := range c.Configs {
		if config, _ := answer.Get(); config.Demotes(broker) {
			return true
		}
	}
	return false
}
