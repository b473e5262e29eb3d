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

// Options are the flags of `sluice rebalance`.
type Options struct {
	// Operation says what the rebalance should achieve, such as removing brokers 3 and 4, and which topics and brokers it may
	// use.
	Operation placement.Operation
	// ReplicationFactor is the value of --replication-factor: the new replication factor for the topics that Operation selects.
	ReplicationFactor int16
	// Execute is the path of a plan to run unchanged. If it is set, all fields of Operation except DiskLimit are ignored.
	Execute string
	// Traffic makes the command measure partition throughput before it plans. Window is how long it measures, and zero selects
	// traffic.DefaultWindow.
	Traffic bool
	Window  time.Duration
	// Throttle is the replication throttle for each broker, in bytes per second. If it is zero, the throttle is adjusted
	// automatically while replicas move.
	Throttle int64
	// DryRun shows the plan, and moves nothing.
	DryRun bool
	// Yes moves replicas without confirmation.
	Yes bool
	// Stop ends an interrupted rebalance, instead of continuing it.
	Stop bool
	// Output is one of Formats.
	Output string
	// PlanFile is the file in which the plan is saved during the rebalance. The default is a file in the current directory that
	// is named after the cluster ID.
	PlanFile string
	// Snapshot is the file to which the brokers and partitions of the cluster are written. If it is empty, no file is written.
	Snapshot   string
	Connection words.Connection
}

// ParseRate parses the value of --throttle into bytes per second. It returns zero for an empty value.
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

// expectedCopyRate returns the bytes per second at which a broker is expected to copy. It is used to estimate the duration of a
// plan.
func expectedCopyRate(opts Options) int64 { return cmp.Or(opts.Throttle, executor.MaxRate) }

// Formats of a plan.
const (
	FormatTable = "table"
	FormatJSON  = "json"
	// FormatJSONL prints one JSON object per line: one for each plan, one for each progress update, and one for the result.
	FormatJSONL = "jsonl"
	// FormatKafka is the JSON format that kafka-reassign-partitions.sh reads.
	FormatKafka = "kafka"
)

// Formats are the values of --output.
var Formats = []string{FormatTable, FormatJSON, FormatJSONL, FormatKafka}

// printPlan prints a plan in the chosen format. With FormatJSONL and FormatKafka, the standard output is meant for a program, so
// printPlan also prints the table for the user on the standard error.
func printPlan(p *proposal.Proposal, opts Options, console Console) error {
	switch opts.Output {
	case FormatJSONL:
		_ = p.Write(console.Err, expectedCopyRate(opts)) // write errors on the standard error are ignored
		return console.Stream.writePlan(p, false /* resumed */)
	case FormatKafka:
		_ = p.Write(console.Err, expectedCopyRate(opts))
		return printKafkaFormat(p, console)
	case FormatJSON:
		return words.WriteJSON(console.Out, p, "  ")
	}
	return p.Write(console.Out, expectedCopyRate(opts))
}

// printKafkaFormat prints a plan in FormatKafka, and tells the user which parts of the plan that format cannot express.
func printKafkaFormat(p *proposal.Proposal, console Console) error {
	if slices.ContainsFunc(p.Steps, func(s proposal.Step) bool { return s.Elects() }) {
		console.say("Kafka's format has no elections: if another tool runs this plan, elect the preferred leaders afterwards.")
	}
	if brokers, _ := demotionChange(p.Operation); len(brokers) > 0 {
		console.say("Kafka's format does not say which brokers are demoted: to record that for later plans, run this command without --dry-run, or save the plan with -o json and run it with --execute.")
	}
	if len(p.ReassignmentsToCancel) > 0 {
		console.say("Kafka's format has no cancellations: if another tool runs this plan, first cancel the reassignments that it replaces.")
	}
	data, err := proposal.KafkaJSON(p.Targets())
	if err == nil {
		_, err = console.Out.Write(data)
	}
	return err
}
