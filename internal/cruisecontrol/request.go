package cruisecontrol

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

// Endpoints that move replicas.
const (
	Rebalance          = "rebalance"
	AddBroker          = "add_broker"
	RemoveBroker       = "remove_broker"
	RemoveDisks        = "remove_disks"
	TopicConfiguration = "topic_configuration"
)

// Request asks for a proposal, or for an execution. Fields that an endpoint does not have are not sent, and
// for zero values Cruise Control's own configuration applies.
type Request struct {
	Endpoint string
	// Execute starts to move replicas; without it, the request is a dry run.
	Execute bool
	// Reason is a label that Cruise Control shows in its list of tasks. It may contain only letters, digits and hyphens.
	Reason string
	// Verbose asks for the individual moves (Result.Moves). Only the endpoint Rebalance supports it.
	Verbose bool

	// Brokers to add or to remove.
	Brokers []int32
	// Destinations are the only brokers that get replicas, for Rebalance and RemoveBroker.
	Destinations []int32
	// LogDirs to empty, by broker.
	LogDirs map[int32][]string
	// Factors are the new replication factors, by topic. With RackAware, the cluster needs at least as many racks as replicas.
	Factors   map[string]int16
	RackAware bool

	Goals, Strategies                []string
	SkipHardGoalCheck, RebalanceDisk bool
	ExcludedTopics                   string

	// Throttle in bytes a second.
	Throttle                                       int64
	MovesPerBroker, MovesWithinBroker, LeaderMoves int
}

// Result of a Request.
type Result struct {
	// Task is the ID under which Cruise Control remembers the request. It may be set even if Submit returns an error.
	Task    string
	Summary Summary
	// Brokers holds the load that each broker is expected to have after the moves.
	Brokers []BrokerLoad
	// Moves lists the proposed moves. It is nil if the request was not Verbose, or if the response exceeded the client's size
	// limit.
	Moves []Move
}

// Move is a change of one partition. In both lists of replicas, the first broker is the leader. Log directories are not
// reported (ExecutionProposal.getJsonStructure).
type Move struct {
	TopicPartition struct {
		Topic     string
		Partition int32
	}
	OldReplicas, NewReplicas []int32
}

func (m Move) invalid() bool {
	return !topicName.MatchString(m.TopicPartition.Topic) || len(m.OldReplicas) == 0 || len(m.NewReplicas) == 0
}

var topicName = regexp.MustCompile(`^[\w.-]{1,249}$`)

// Summary of a proposal.
type Summary struct {
	ReplicaMovements        int     `json:"numReplicaMovements"`
	LeaderMovements         int     `json:"numLeaderMovements"`
	IntraBrokerMovements    int     `json:"numIntraBrokerReplicaMovements"`
	DataToMoveMB            int64   `json:"dataToMoveMB"`
	IntraBrokerDataToMoveMB int64   `json:"intraBrokerDataToMoveMB"`
	RecentWindows           int     `json:"recentWindows"`
	MonitoredPercentage     float64 `json:"monitoredPartitionsPercentage"`
	BalancednessBefore      float64 `json:"onDemandBalancednessScoreBefore"`
	BalancednessAfter       float64 `json:"onDemandBalancednessScoreAfter"`
	ProvisionStatus         string  `json:"provisionStatus"`
	ProvisionRecommendation string  `json:"provisionRecommendation"`
}

// BrokerLoad is the load of a broker. Rates are in KB a second.
type BrokerLoad struct {
	Broker                                                  int32
	Host                                                    string
	Replicas, Leaders, DiskMB, DiskPct, CPUPct              float64
	LeaderNwInRate, FollowerNwInRate, NwOutRate, PnwOutRate float64
}

// Submit sends a request. If task is the ID from an earlier, identical request, Submit starts nothing and returns the result of
// that task, or ErrForgotten.
func (c *Client) Submit(ctx context.Context, r Request, task string) (Result, error) {
	body, err := r.body()
	if err != nil {
		return Result{}, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	var answer struct {
		Summary                          *Summary
		LoadAfterOptimization, Proposals json.RawMessage
	}
	task, err = c.do(ctx, call{method: http.MethodPost, endpoint: r.Endpoint, query: r.Query(), body: body, task: task}, &answer)
	if r.Verbose && errors.Is(err, errTooLarge) {
		return Result{Task: task}, nil // the request succeeded: only a list of moves makes a response this large
	}
	if err != nil {
		return Result{Task: task}, err
	}
	s := answer.Summary
	if s == nil {
		return Result{}, fmt.Errorf("%w: its answer has no proposal; check the URL, and that two.step.verification.enabled is false", ErrRefused)
	}
	s.ProvisionStatus, s.ProvisionRecommendation = sanitize(s.ProvisionStatus), sanitize(s.ProvisionRecommendation)
	var load struct{ Brokers []BrokerLoad }
	_ = json.Unmarshal(answer.LoadAfterOptimization, &load) // a proposal is valid without the expected load
	return Result{Task: task, Summary: *s, Brokers: load.Brokers, Moves: movesOf(answer.Proposals)}, nil
}

func movesOf(list json.RawMessage) (moves []Move) {
	if json.Unmarshal(list, &moves) != nil || slices.ContainsFunc(moves, Move.invalid) {
		return nil
	}
	return moves
}

// Query returns the parameters of a request. Cruise Control refuses any that the endpoint does not have.
func (r Request) Query() url.Values {
	q := url.Values{"dryrun": {strconv.FormatBool(!r.Execute)}}
	set(q, "reason", r.Reason)
	switch r.Endpoint {
	case RemoveDisks:
		var dirs []string
		for _, id := range slices.Sorted(maps.Keys(r.LogDirs)) {
			for _, dir := range r.LogDirs[id] {
				dirs = append(dirs, fmt.Sprintf("%d-%s", id, dir))
			}
		}
		set(q, "brokerid_and_logdirs", words.Join(dirs, ","))
		return q
	case TopicConfiguration:
		set(q, "skip_rack_awareness_check", !r.RackAware)
		return q
	case Rebalance:
		set(q, "ignore_proposal_cache", len(r.Goals) == 0) // not allowed with goals, which bypass the cache anyway
		set(q, "verbose", r.Verbose)
		set(q, "rebalance_disk", r.RebalanceDisk)
		set(q, "concurrent_intra_broker_partition_movements", r.MovesWithinBroker)
	default:
		set(q, "brokerid", words.Join(r.Brokers, ","))
	}
	if r.Endpoint != AddBroker {
		set(q, "destination_broker_ids", words.Join(r.Destinations, ","))
	}
	// By default, Cruise Control puts no replicas on a recently removed broker, which would then stay empty after its
	// scale-down was reverted.
	q.Set("exclude_recently_removed_brokers", "false")
	set(q, "goals", words.Join(r.Goals, ","))
	set(q, "skip_hard_goal_check", r.SkipHardGoalCheck)
	set(q, "excluded_topics", r.ExcludedTopics)
	set(q, "replica_movement_strategies", words.Join(r.Strategies, ","))
	set(q, "replication_throttle", r.Throttle)
	set(q, "concurrent_partition_movements_per_broker", r.MovesPerBroker)
	set(q, "concurrent_leader_movements", r.LeaderMoves)
	return q
}

// body returns the JSON body of a TopicConfiguration request, which has a regular expression for each replication factor.
// Topic names are escaped, because the pattern "a.b" would also match the topic "a-b", which may belong to somebody else.
func (r Request) body() ([]byte, error) {
	if r.Endpoint != TopicConfiguration {
		return nil, nil
	}
	names, patterns := map[int16][]string{}, map[int16]string{}
	for _, topic := range slices.Sorted(maps.Keys(r.Factors)) {
		names[r.Factors[topic]] = append(names[r.Factors[topic]], regexp.QuoteMeta(topic))
	}
	for factor, list := range names {
		patterns[factor] = strings.Join(list, "|")
	}
	return json.Marshal(map[string]any{"replication_factor": map[string]any{"topic_by_replication_factor": patterns}})
}

// set adds a parameter unless it is zero.
func set[T comparable](q url.Values, name string, value T) {
	var zero T
	if value != zero {
		q.Set(name, fmt.Sprint(value))
	}
}
