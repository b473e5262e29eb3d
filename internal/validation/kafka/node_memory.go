package kafka

import (
	"cmp"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/validation/compute"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var nodeMemoryRule = rule.Rule[input]{
	Name:             "node-memory",
	Summary:          "Kafka does not start with 64Mi of memory or less, and is killed if its heap outgrows its memory.",
	Clusters:         rule.RunBySluice,
	BlocksPodUpdates: false, // the fault affects only one pool, so the controller keeps updating the cluster's pods
	Check:            checkInheritedHeap,
}

// insufficientMemoryLimit is the memory limit, 64 MiB, at or below which a node cannot start. Whatever the heap size, the JVM
// needs more than that for Kafka's classes and threads.
const insufficientMemoryLimit = 64 << 20

// checkInheritedHeap warns if the heap size in spec.kafka.jvmOptions reaches the memory limit of a node pool that inherits it.
// A pool inherits the heap size if it has no jvmOptions of its own. Only clusters that Sluice runs (HandedOver) are checked.
func checkInheritedHeap(in input) []rule.Finding {
	option, value, heap := compute.Container{JVMOptions: in.kafka.Spec.Kafka.JVMOptions}.Heap()
	if !in.kafka.HandedOver() || heap == 0 {
		return nil
	}
	var found []rule.Finding
	for i := range in.related.Pools {
		p := &in.related.Pools[i]
		if _, limit := (compute.Container{Resources: p.Spec.Resources}).Memory(); p.Spec.JVMOptions == nil && limit.Bytes > 0 && heap >= limit.Bytes {
			found = append(found, rule.Finding{
				Path: field.NewPath("spec", "kafka", "jvmOptions", option), DedupKey: p.Name, Value: value,
				Message: fmt.Sprintf("the nodes of pool %s are killed when their heap grows to their memory limit of %s: use about half of the limit", p.Name, limit.OriginalText),
			})
		}
	}
	return found
}

// CheckMemory checks a node pool's memory limit and request against its heap size. It is for pools in a cluster that Sluice
// runs.
func CheckMemory(pool *apiv1.KafkaNodePool, k *apiv1.Kafka) []rule.Finding {
	c := compute.Container{Resources: pool.Spec.Resources, JVMOptions: cmp.Or(pool.Spec.JVMOptions, k.Spec.Kafka.JVMOptions)}
	request, limit := c.Memory()
	option, value, heap := c.Heap()
	f := rule.Finding{Path: field.NewPath("spec", "resources", "limits").Key("memory"), Value: limit.OriginalText}
	switch {
	case limit.Bytes > 0 && limit.Bytes <= insufficientMemoryLimit:
		f.Severity, f.Message = rule.Refuse, "Kafka does not start with so little memory: "+describeMemoryFix(limit.OriginalText)
	case limit.Bytes > 0 && heap >= limit.Bytes:
		f.DedupKey = value // so that an update that changes the heap size gets the warning again
		f.Message = fmt.Sprintf("the nodes are killed when their heap (%s %s) grows to this limit: raise it to about twice the heap, or lower %[1]s", option, value)
	case limit.OriginalText == "" && request.Bytes > 0 && request.Bytes <= brokerpod.DefaultHeapIfNoMemoryLimit && brokerpod.HasDefaultHeap(c.JVMOptions):
		f.Path, f.Value = field.NewPath("spec", "resources", "requests").Key("memory"), request.OriginalText
		f.Message = "without a limit the heap alone is 1Gi, so the nodes are evicted first if memory runs short: set a limit, or -Xmx"
	default:
		return nil
	}
	return []rule.Finding{f}
}

// describeMemoryFix returns the advice for a memory limit that is too low. A common mistake is to write 512m for 512Mi.
func describeMemoryFix(limit string) string {
	if number, milli := strings.CutSuffix(limit, "m"); milli {
		return fmt.Sprintf("m stands for a thousandth of a byte here; write %sMi", number)
	}
	return "write 512Mi or more"
}
