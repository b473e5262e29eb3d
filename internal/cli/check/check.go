// Package check implements `sluice check`. It prints what is broken in a Kafka cluster, what would break if any one broker or
// rack failed, and other risks.
package check

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Formats of the output.
const (
	FormatTable = "table"
	FormatJSON  = "json"
)

// Formats are the values of --output.
var Formats = []string{FormatTable, FormatJSON}

// Run returns these errors after it has printed the details, so they only select the exit code.
var (
	// ErrFailed makes the process exit with 1.
	ErrFailed = errors.New("the check found a problem")
	// ErrInconclusive makes the process exit with 3.
	ErrInconclusive = errors.New("the check could not see everything")
)

// Options are the flags of the command.
type Options struct {
	// WithoutBrokers and WithoutRack select nodes that the user wants to stop. If either is set, the command runs a "stop check"
	// instead of a full health check: it only decides whether all of these nodes can be stopped at the same time.
	WithoutBrokers []int32
	WithoutRack    string
	// ExcludedTopics are names or regular expressions, as in a placement.Scope.
	ExcludedTopics []string
	// DiskLimit is the disk usage, as a fraction, below which a disk is not reported as a risk. Zero selects the default.
	DiskLimit  float64
	Output     string
	Connection words.Connection
	// Progress, if set, receives a message when Kafka is slow to answer.
	Progress io.Writer
}

func (o Options) isStopCheck() bool { return len(o.WithoutBrokers) > 0 || o.WithoutRack != "" }

// Verdict is the overall result.
type Verdict string

// The possible verdicts. Failed takes precedence over Unknown.
const (
	Passed  Verdict = "Passed"
	Failed  Verdict = "Failed"
	Unknown Verdict = "Unknown"
)

// Result is the output of -o json.
type Result struct {
	ClusterID      string    `json:"clusterID"`
	Verdict        Verdict   `json:"verdict"`
	BrokerCount    int       `json:"brokerCount"`
	PartitionCount int       `json:"partitionCount"`
	Broken         []Problem `json:"broken"`
	// SimulatedOutages has one entry for each simulated outage of brokers or of a rack, with the partitions that it would break.
	SimulatedOutages []health.Outage `json:"without"`
	// Risks may break something later, Unknown lists what could not be checked, and Notices do not affect the verdict.
	Risks   []Problem `json:"risks"`
	Unknown []Problem `json:"unknown"`
	Notices []Problem `json:"notices"`
	Quorum  Quorum    `json:"quorum"`
	// ExcludedTopics are the topics that matched --exclude-topics.
	ExcludedTopics []string `json:"excludedTopics"`
	// RunningNodes are the brokers and controllers for which health.Cluster.IsRunning is true.
	RunningNodes []int32 `json:"runningNodes"`
	// WaitingHelps and Remedy are set only if a stop check does not pass.
	WaitingHelps *bool  `json:"waitingHelps,omitempty"`
	Remedy       string `json:"remedy,omitempty"`
}

// Quorum describes the controller quorum.
type Quorum struct {
	// Checked is false if the quorum could not be read. The verdict then does not cover the quorum.
	Checked bool `json:"checked"`
	// Leader is the ID of the active controller. It is nil unless a controller is known to be active.
	Leader *int32  `json:"leader,omitempty"`
	Voters []int32 `json:"voters,omitempty"`
	// Behind are the voters that are down or not caught up.
	Behind []int32 `json:"behind,omitempty"`
	// Dedicated are the voters that are not also brokers.
	Dedicated []int32 `json:"dedicated,omitempty"`
}

func quorumOf(cluster *health.Cluster) Quorum {
	state, known := cluster.Quorum.Get()
	q := Quorum{Checked: known || cluster.LacksActiveController(), Voters: state.VoterIDs(), Behind: cluster.VotersBehind()}
	if known {
		q.Leader = &state.Leader
	}
	q.Dedicated = brokerids.Without(q.Voters, brokerIDs(cluster))
	return q
}

func brokerIDs(cluster *health.Cluster) (ids []int32) {
	for _, b := range cluster.Registration.Brokers {
		ids = append(ids, b.ID)
	}
	return ids
}

// Run checks a cluster, and prints the result.
func Run(ctx context.Context, kafka health.Kafka, opts Options, out io.Writer) error {
	isExcluded, err := placement.MatchAny(opts.ExcludedTopics)
	if err != nil {
		return fmt.Errorf("--exclude-topics: %w", err)
	}
	cluster, err := opts.observe(ctx, kafka)
	if err != nil {
		return err
	}
	if err := opts.checkNodesAndRackExist(cluster); err != nil {
		return err
	}
	cluster.ReadStrictestMinISR(ctx, kafka)
	cluster.DiskLimit, cluster.ShowSizes = opts.DiskLimit, true
	result := evaluateCluster(cluster, isExcluded, opts)
	if opts.Output == FormatJSON {
		err = words.WriteJSON(out, result, "")
	} else {
		_, err = io.WriteString(out, result.formatText(opts))
	}
	switch {
	case err != nil:
		return fmt.Errorf("writing the result: %w", err)
	case result.Verdict == Failed:
		return ErrFailed
	case result.Verdict == Unknown:
		return ErrInconclusive
	}
	return nil
}

// progressDelay is the time after which the progress message is printed. A healthy cluster is checked in less time.
const progressDelay = 3 * time.Second

func (o Options) observe(ctx context.Context, kafka health.Kafka) (*health.Cluster, error) {
	if o.Progress != nil {
		defer time.AfterFunc(progressDelay, func() {
			fmt.Fprintln(o.Progress, "Waiting for a broker or a controller that is slow to answer…")
		}).Stop()
	}
	cluster, err := health.Observe(ctx, kafka)
	if prober, canProbe := kafka.(health.Prober); err == nil && canProbe {
		// The verdict does not depend on this reading, because the connections have just verified the same certificates.
		certificates, _ := prober.Certificates(ctx, nil)
		cluster.NewClients = health.NewClients{At: time.Now(), Certificates: certificates}
	}
	return cluster, err
}

// checkNodesAndRackExist returns an error if the flags name a node or a rack that does not exist. Stopping such a node would
// break nothing, so a typo would otherwise pass the check.
func (o Options) checkNodesAndRackExist(cluster *health.Cluster) error {
	const maxListed = 20
	brokers, q := brokerIDs(cluster), quorumOf(cluster)
	// Without an active controller, the voters are unknown, so an ID that is no broker may still be a controller. Accepting the
	// ID is safe, because the check never passes without an active controller.
	if missing := brokerids.Without(o.WithoutBrokers, slices.Concat(brokers, q.Voters)); len(missing) > 0 && !cluster.LacksActiveController() {
		nodes := words.Brokers(brokers, maxListed)
		if len(q.Dedicated) > 0 {
			nodes += ", and " + words.NounWithNames("controller", q.Dedicated, maxListed)
		}
		return fmt.Errorf("--without-brokers: the cluster has no broker %d; it has %s", missing[0], nodes)
	}
	switch racks := slices.Sorted(maps.Keys(cluster.Racks())); {
	case o.WithoutRack == "" || slices.Contains(racks, o.WithoutRack):
		return nil
	case len(racks) == 0:
		return errors.New("--without-rack: no broker has broker.rack set; name the brokers with --without-brokers")
	default:
		return fmt.Errorf("--without-rack: the cluster has no rack %s; it has %s", words.Quote(o.WithoutRack),
			words.NounWithNames("rack", racks, maxListed))
	}
}

// evaluateCluster returns the findings and the verdict for the observed cluster. fullCluster still includes the topics of
// --exclude-topics.
func evaluateCluster(fullCluster *health.Cluster, isExcluded func(topic string) bool, opts Options) Result {
	r := Result{ClusterID: fullCluster.Registration.ClusterID, BrokerCount: len(fullCluster.Registration.Brokers),
		Quorum: quorumOf(fullCluster), ExcludedTopics: []string{}}
	r.RunningNodes = slices.DeleteFunc(brokerids.Union(brokerIDs(fullCluster), r.Quorum.Voters), func(id int32) bool { return !fullCluster.IsRunning(id) })
	for i := range fullCluster.Partitions {
		// Skip partitions that are known only from a reassignment. The metadata omits them, for example because ACLs hide the
		// topic.
		if !fullCluster.Partitions[i].MissingFromMetadata {
			r.PartitionCount++
		}
	}
	cluster := fullCluster
	if len(opts.ExcludedTopics) > 0 {
		cluster, r.ExcludedTopics = fullCluster.Excluding(isExcluded)
	}
	report := cluster.Judge()
	if opts.isStopCheck() {
		// Without simulates one outage, in which the rack and the nodes stop together, and returns what would break.
		outage := cluster.Without(opts.WithoutRack, opts.WithoutBrokers...)
		r.SimulatedOutages = []health.Outage{outage}
		// Risks and unreadable data matter only if they stand in the way of this outage.
		obstacles := cluster.LastingObstacles(outage)
		report.Risks, report.Unknown = obstacles.Risks, cluster.UnknownFor(outage)
		if !outage.Harmless() || len(report.Unknown) > 0 {
			r.explainRefusal(obstacles)
		}
	} else {
		// WithoutEach simulates one outage for each running broker and, if there are several racks, one for each rack.
		r.SimulatedOutages = cluster.WithoutEach()
	}
	// The nodes that are down come first, because they explain the other findings.
	rank := map[health.Kind]int{health.NoActiveController: -2, health.BrokersDown: -1}
	slices.SortStableFunc(report.Broken, func(a, b health.Finding) int { return rank[a.Kind] - rank[b.Kind] })
	advice := newAdvisor(fullCluster, opts)
	r.Broken = advice.withRemedies(report.Broken)
	r.Risks = advice.withRemedies(report.Risks)
	r.Unknown = advice.withRemedies(report.Unknown)
	r.Notices = advice.withRemedies(report.Notices)
	// Any harmful outage fails the check. A full health check also fails on anything that is already broken or at risk.
	switch {
	case slices.ContainsFunc(r.SimulatedOutages, func(o health.Outage) bool { return !o.Harmless() }),
		!opts.isStopCheck() && len(r.Broken)+len(r.Risks) > 0:
		r.Verdict = Failed
	case len(r.Unknown) > 0:
		r.Verdict = Unknown
	default:
		r.Verdict = Passed
	}
	return r
}
