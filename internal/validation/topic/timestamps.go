package topic

import (
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

const (
	timestampType = "message.timestamp.type"
	logAppendTime = "LogAppendTime"
)

// timestampsFromProducers only warns, even for a protected topic, because the stored records keep their timestamps.
var timestampsFromProducers = rule.Rule[topicUpdate]{
	Name: "topic-timestamps-from-producers",
	Summary: "The effective `message.timestamp.type` is no longer `LogAppendTime`. Retention then counts from the timestamp that the producer " +
		"sets, so Kafka can delete backfilled records right after they are written.",
	Needs: rule.NeedsOldObject,
	Check: checkTimestampsFromProducers,
}

func checkTimestampsFromProducers(u topicUpdate) []rule.Finding {
	if !u.refersToSameTopic() || !effective.IsManageableByAnyOperator(u.topic) || u.topic.DeletionTimestamp != nil {
		return nil
	}
	before, after := u.configsBetween(u.old, u.topic, u.related.TopicOperator(), u.related.TopicConfigContext(u.opts).Defaults)
	if before(timestampType).Text != logAppendTime || after(timestampType).Text == logAppendTime {
		return nil
	}
	policy, retention := after(effective.CleanupPolicy), after(effective.RetentionMs)
	if policy.Known && !after.RetentionApplies() || retention.Known && retention.Limit() == effective.Unlimited {
		return nil
	}
	return []rule.Finding{{
		Path: topicConfigPath(timestampType), DedupKey: timestampType, Value: after(timestampType).Text,
		Message: "without LogAppendTime, retention counts from the producer's timestamp, so Kafka can delete backfilled records right after " +
			"they are written: keep the config if producers send old timestamps",
	}}
}
