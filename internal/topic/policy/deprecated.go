package policy

import apiv1 "github.com/sluice-kafka/sluice/api/v1"

// Charge returns the partitions that a resource takes from the policy's budget.
//
// Deprecated: Use ChargeFor. This method remains because callers can reach a Policy through exported options.
func (p *Policy) Charge(t *apiv1.KafkaTopic) int64 { return p.ChargeFor(t).Partitions }

// usage returns how much of the policy's partition budget the other resources of the namespace use. It calls Request.Usage or,
// if that is nil, the deprecated Request.Used.
func (c *checker) usage(charge Charge) Usage {
	if c.Usage != nil {
		return c.Usage(c.policy, c.topic.Name, charge.Topic)
	}
	return Usage{OtherTopics: max(c.Used(c.policy)-c.policy.Charge(c.Old), 0)}
}
