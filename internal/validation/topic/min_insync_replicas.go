package topic

import (
	"fmt"
	"strconv"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/validation/kafkaoption"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// MinInsyncReplicas is the name of a topic config, and of the broker config that is its default.
const MinInsyncReplicas = "min.insync.replicas"

var minISRAboveReplicas = rule.Rule[input]{
	Name:    "topic-min-isr-above-replicas",
	Summary: "`min.insync.replicas` is higher than the replication factor: writes with `acks=all` fail while any replica is down.",
	Check:   checkMinISRAboveReplicas,
}

func checkMinISRAboveReplicas(in input) []rule.Finding {
	minISR, ok := kafkaoption.Int(in.topic.Spec.Config, MinInsyncReplicas)
	r := in.topic.Spec.Replicas
	if !ok || r == nil || minISR <= *r {
		return nil
	}
	return []rule.Finding{MinISRFinding(in.opts, topicConfigPath(MinInsyncReplicas), minISR, *r, "replicas")}
}

// MinISRFinding returns the finding for a min.insync.replicas above the replication factor, on a topic or as a broker default.
// Kafka accepts such a value, and then requires all replicas to be in sync (effectiveMinIsr in kafka.cluster.Partition).
// factorName is the setting that holds the replication factor, such as "replicas".
func MinISRFinding(opts rule.Options, path *field.Path, minISR, factor int64, factorName string) rule.Finding {
	f := rule.Finding{
		// An update reports a finding only if the old object had none with the same DedupKey and Value. DedupKey has the
		// replication factor, so that an update that changes only the factor is reported, too.
		Path: path, DedupKey: strconv.FormatInt(factor, 10), Value: strconv.FormatInt(minISR, 10),
		Message: fmt.Sprintf("higher than %s, which is %d, so writes with acks=all fail while any replica is down: "+
			"set it to %d or less", factorName, factor, max(factor-1, 1)),
	}
	if opts.StrictConfig {
		f.Severity = rule.Refuse
	}
	return f
}
