package policy

import apiv1 "github.com/sluice-kafka/sluice/api/v1"

// Charge returns how many partitions a KafkaTopic takes from the policy's partition budget, which limits the total number of
// partitions in a namespace.
//
// Deprecated: Use Set.BudgetShareOf. This method remains for compatibility, because callers can reach a Policy through exported
// option structs.
func (p *Policy) Charge(t *apiv1.KafkaTopic) int64 { return Set{p}.BudgetShareOf(t).Partitions }

// partitionsOfOthers returns how much of the policy's partition budget the other KafkaTopics of the namespace use.
func (c *checker) partitionsOfOthers() Usage {
	if c.Usage != nil {
		return c.Usage(c.policy, c.topic.Name, c.share.Topic)
	}
	// The caller has set only the deprecated lookup function Request.Used. Its total includes the old version of the checked
	// KafkaTopic, so subtract that version's partitions.
	return Usage{OtherTopics: max(c.Used(c.policy)-c.policy.Charge(c.Old), 0)}
}
