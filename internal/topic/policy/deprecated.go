package policy

import apiv1 "github.com/sluice-kafka/sluice/api/v1"

// Charge returns the number of partitions that a KafkaTopic counts against the policy's partition budget, which limits the
// total number of partitions in a namespace.
//
// Deprecated: Use ChargeFor. This method remains for compatibility, because callers can reach a Policy through exported
// option structs.
func (p *Policy) Charge(t *apiv1.KafkaTopic) int64 { return p.ChargeFor(t).Partitions }

// usage returns how much of the policy's partition budget the other KafkaTopics of the namespace use. It calls Request.Usage.
// If that is nil, it calls the deprecated Request.Used, and subtracts the old version of the checked KafkaTopic, which Used
// includes.
func (c *checker) usage(charge Charge) Usage {
	if c.Usage != nil {
		return c.Usage(c.policy, c.topic.Name, charge.Topic)
	}
	return Usage{OtherTopics: max(c.Used(c.policy)-c.policy.Charge(c.Old), 0)}
}
