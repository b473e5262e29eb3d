// Package check is `sluice check`: it prints what is broken in a Kafka cluster, what would break without each broker
// and rack, and the risks.
package check

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Formats of the output.
const (
	FormatTable = "table"
	FormatJSON  = "json"
)

// Formats are the values of --output.
var Formats = []string{FormatTable, FormatJSON}

// These errors select the exit code. The output has the details.
var (
	ErrFailed  = errors.New("the check found a problem")
	ErrUnknown = errors.New("the check could not see everything")
)

// Options are the flags of the command.
type Options struct {
	// WithoutBrokers and WithoutRack limit the verdict to one outage, that of all these brokers together.
	WithoutBrokers []int32
	WithoutRack    string
	// DiskLimit is the share below which a disk is no risk; zero for the default.
	DiskLimit float64
	Output    string
	// Program and Connection are the first words and the connection flags of the commands that are suggested.
	Program, Connection []string
}

func (o Options) isGate() bool { return len(o.WithoutBrokers) > 0 || o.WithoutRack != "" }

// Verdict is the overall result.
type Verdict string

// Verdicts. A problem counts for more than a gap in what was observed.
const (
	Passed  Verdict = "Passed"
	Failed  Verdict = "Failed"
	Unknown Verdict = "Unknown"
)

// Result is the output of -o json.
type Result struct {
	ClusterID      string          `json:"clusterID"`
	Verdict        Verdict         `json:"verdict"`
	BrokerCount    int             `json:"brokerCount"`
	PartitionCount int             `json:"partitionCount"`
	Broken         []Problem       `json:"broken"`
	Without        []health.Outage `json:"without"`
	Risks          []Problem       `json:"risks"`
	Unknown        []Problem       `json:"unknown"`
}

// Run checks a cluster, and prints the result.
func Run(ctx context.Context, kafka health.Kafka, opts Options, out io.Writer) error {
	cluster, err := health.Observe(ctx, kafka)
	if err != nil {
		return err
	}
	if err := opts.checkNames(cluster); err != nil {
		return err
	}
	cluster.DiskLimit = opts.DiskLimit
	result := judge(cluster, opts)
	if opts.Output == FormatJSON {
		err = words.WriteJSON(out, result, "")
	} else {
		_, err = io.WriteString(out, result.text(opts.isGate()))
	}
	switch {
	case err != nil:
		return fmt.Errorf("writing the result: %w", err)
	case result.Verdict == Failed:
		return ErrFailed
	case result.Verdict == Unknown:
		return ErrUnknown
	}
	return nil
}

// checkNames refuses a broker or a rack that does not exist. Nothing would break without it, so a typo would pass.
func (o Options) checkNames(cluster *health.Cluster) error {
	const maxNamed = 20
	var brokers []int32
	for _, b := range cluster.Registration.Brokers {
		brokers = append(brokers, b.ID)
	}
	for _, id := range o.WithoutBrokers {
		if !slices.Contains(brokers, id) {
			return fmt.Errorf("--without-brokers: the cluster has no broker %d; it has %s", id, words.Brokers(brokers, maxNamed))
		}
	}
	switch racks := slices.Sorted(maps.Keys(cluster.Racks())); {
	case o.WithoutRack == "" || slices.Contains(racks, o.WithoutRack):
		return nil
	case len(racks) == 0:
		return errors.New("--without-rack: no broker has broker.rack set; name the brokers with --without-brokers")
	default:
		return fmt.Errorf("--without-rack: the cluster has no rack %s; it has %s", words.Quote(o.WithoutRack), words.Named("rack", racks, maxNamed))
	}
}

func judge(cluster *health.Cluster, opts Options) Result {
	report := cluster.Judge()
	r := Result{ClusterID: cluster.Registration.ClusterID, BrokerCount: len(cluster.Registration.Brokers), PartitionCount: len(cluster.Partitions)}
	if opts.isGate() {
		outage := cluster.Without(opts.WithoutRack, opts.WithoutBrokers...)
		r.Without = []health.Outage{outage}
		report.Risks = nil
		report.Unknown = cluster.UnknownFor(outage)
	} else {
		r.Without = cluster.WithoutEach()
	}
	r.Broken = opts.withRemedies(cluster, report.Broken)
	r.Risks = opts.withRemedies(cluster, report.Risks)
	r.Unknown = opts.withRemedies(cluster, report.Unknown)
	switch {
	case len(r.harmful()) > 0, !opts.isGate() && len(r.Broken)+len(r.Risks) > 0:
		r.Verdict = Failed
	case len(r.Unknown) > 0:
		r.Verdict = Unknown
	default:
		r.Verdict = Passed
	}
	return r
}

func (r *Result) harmful() []health.Outage {
	return slices.DeleteFunc(slices.Clone(r.Without), health.Outage.Harmless)
}
