package rebalance

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Options of a rebalance.
type Options struct {
	Operation placement.Operation
	// ReplicationFactor is what the mode ChangeReplicas gives to the topics of the Operation's scope.
	ReplicationFactor int16
	// Execute is the file of a plan that runs as it is; of the Operation only the DiskLimit counts then.
	Execute string
	// Traffic is measured before the plan, for the Window; traffic.DefaultWindow if that is zero.
	Traffic bool
	Window  time.Duration
	// Throttle in bytes a second for each broker; zero adapts it.
	Throttle int64
	// DryRun shows the plan, and moves nothing.
	DryRun bool
	// Yes moves replicas without confirmation.
	Yes bool
	// Stop ends an interrupted rebalance, instead of continuing it.
	Stop bool
	// Output is one of Formats.
	Output string
	// PlanFile is where the plan is stored during the rebalance; by default it is named after the
	// cluster, in the current directory.
	PlanFile string
	// Snapshot is the file to write the observed state of the cluster to; none if empty.
	Snapshot string
	// Invocation is the command with the flags that connect to the cluster. Printed commands begin with it.
	Invocation []string
}

// ParseRate reads the value of --throttle; zero if it is empty.
func ParseRate(text string) (int64, error) {
	if text == "" {
		return 0, nil
	}
	rate, err := executor.ParseRate(text)
	if err != nil {
		return 0, fmt.Errorf("--throttle=%s: %w", words.Command(text), err)
	}
	return rate, nil
}

// rate is how fast a broker is expected to copy.
func rate(opts Options) int64 { return cmp.Or(opts.Throttle, executor.MaxRate) }

// Formats of a plan.
const (
	FormatTable = "table"
	FormatJSON  = "json"
	// FormatJSONL is a line for each plan, for the progress and for the result.
	FormatJSONL = "jsonl"
	// FormatKafka is that of kafka-reassign-partitions.
	FormatKafka = "kafka"
)

// Formats are all of them.
var Formats = []string{FormatTable, FormatJSON, FormatJSONL, FormatKafka}

// show prints a plan. Beside a stream or Kafka's format, people get the table on the standard error.
func show(p *proposal.Proposal, opts Options, console Console) error {
	switch opts.Output {
	case FormatJSONL:
		_ = p.Write(console.Err, rate(opts)) // like every message
		return console.Stream.plan(p, false)
	case FormatKafka:
		_ = p.Write(console.Err, rate(opts))
		return export(p, console)
	case FormatJSON:
		return words.WriteJSON(console.Out, p, "  ")
	}
	return p.Write(console.Out, rate(opts))
}

func export(p *proposal.Proposal, console Console) error {
	if slices.ContainsFunc(p.Steps, func(s proposal.Step) bool { return s.Elects() }) {
		console.say("Kafka's format has no elections: if another tool runs this plan, elect the preferred leaders afterwards.")
	}
	if brokers, _ := marked(p.Operation); len(brokers) > 0 {
		console.say("Kafka's format does not say which brokers are demoted: later plans only learn that if you run this command, or its -o json.")
	}
	if len(p.Replaces) > 0 {
		console.say("Kafka's format has no cancellations: if another tool runs this plan, first cancel the reassignments that it replaces.")
	}
	data, err := proposal.KafkaJSON(p.Targets())
	if err == nil {
		_, err = console.Out.Write(data)
	}
	return err
}
