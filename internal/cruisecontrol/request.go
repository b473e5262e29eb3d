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

// Request asks Cruise Control to propose replica moves (a dry run), or to execute them. Fields that the endpoint does not
// support are not sent. For a field with the zero value, Cruise Control's own configuration applies.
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
	// Factors are the new replication factors, by topic.
	Factors map[string]int16
	// RackAware makes Cruise Control refuse a replication factor that is higher than the number of racks.
	RackAware bool

	// Goals and Strategies are the names of Cruise Control's optimization goals and replica movement strategies.
	Goals, Strategies                []string
	SkipHardGoalCheck, RebalanceDisk bool
	ExcludedTopics                   string

	// Throttle is the replication throttle, in bytes per second.
	Throttle int64
	// These fields limit how many moves run at once: between brokers, between the disks of a broker, and of leaders.
	MovesPerBroker, MovesWithinBroker, LeaderMoves int
}

// Result is Cruise Control's response to a Request.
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

// Move is the proposed reassignment of one partition. In both lists of replicas, the first broker is the leader. Cruise
// Control does not report log directories (ExecutionProposal.getJsonStructure).
type Move struct {
	TopicPartition struct {
		Topic     string
		Partition int32
	}
	OldReplicas, NewReplicas []int32
}

func (m Move) isInvalid() bool {
	return !topicNamePattern.MatchString(m.TopicPartition.Topic) || len(m.OldReplicas) == 0 || len(m.NewReplicas) == 0
}

var topicNamePattern = regexp.MustCompile(`^[\w.-]{1,249}$`)

// Summary has the totals of a proposal, which is the set of moves that Cruise Control has calculated. RecentWindows is the
// number of time windows of broker metrics that the proposal is based on.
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

// BrokerLoad is the load of a broker. The field names are Cruise Control's, and rates are in KB per second. Nw stands for
// network. PnwOutRate is the potential outbound rate, which the broker would have if all of its replicas were leaders.
type BrokerLoad struct {
	Broker                                                  int32
	Host                                                    string
	Replicas, Leaders, DiskMB, DiskPct, CPUPct              float64
	LeaderNwInRate, FollowerNwInRate, NwOutRate, PnwOutRate float64
}

// Submit sends a request. For a new request, task is empty. To poll for the result, send the identical request again with the
// ID from Result.Task. Cruise Control then starts nothing, and returns the result of that task. If it does not know the task
// anymore, the error is ErrUnknownTask.
func (c *Client) Submit(ctx context.Context, r Request, task string) (Result, error) {
	body, err := r.body()
	if err != nil {
		return Result{}, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	var answer struct {
		Summary                          *Summary
		LoadAfterOptimization, Proposals json.RawMessage
	}
	task, err = c.do(ctx, apiCall{method: http.MethodPost, endpoint: r.Endpoint, query: r.Query(), body: body, taskID: task}, &answer)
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
	return Result{Task: task, Summary: *s, Brokers: load.Brokers, Moves: decodeMoves(answer.Proposals)}, nil
}

// decodeMoves returns nil if the list is malformed or has an invalid move.
func decodeMoves(list json.RawMessage) (moves []Move) {
	if json.Unmarshal(list, &moves) != nil || slices.ContainsFunc(moves, Move.isInvalid) {
		return nil
	}
	return moves
}

// Query returns the URL parameters of a request. They depend on the endpoint, because Cruise Control refuses unknown
// parameters.
func (r Request) Query() url.Values {
	q := url.Values{"dryrun": {strconv.FormatBool(!r.Execute)}}
	setIfNotZero(q, "reason", r.Reason)
	switch r.Endpoint {
	case RemoveDisks:
		var dirs []string
		for _, id := range slices.Sorted(maps.Keys(r.LogDirs)) {
			for _, dir := range r.LogDirs[id] {
				dirs = append(dirs, fmt.Sprintf("%d-%s", id, dir))
			}
		}
		setIfNotZero(q, "brokerid_and_logdirs", words.Join(dirs, ","))
		return q
	case TopicConfiguration:
		setIfNotZero(q, "skip_rack_awareness_check", !r.RackAware)
		return q
	case Rebalance:
		setIfNotZero(q, "ignore_proposal_cache", len(r.Goals) == 0) // not allowed with goals, which bypass the cache anyway
		setIfNotZero(q, "verbose", r.Verbose)
		setIfNotZero(q, "rebalance_disk", r.RebalanceDisk)
		setIfNotZero(q, "concurrent_intra_broker_partition_movements", r.MovesWithinBroker)
	default:
		setIfNotZero(q, "brokerid", words.Join(r.Brokers, ","))
	}
	if r.Endpoint != AddBroker {
		setIfNotZero(q, "destination_broker_ids", words.Join(r.Destinations, ","))
	}
	// By default, Cruise Control puts no replicas on a recently removed broker, which would then stay empty after its
	// scale-down was reverted.
	q.Set("exclude_recently_removed_brokers", "false")
	setIfNotZero(q, "goals", words.Join(r.Goals, ","))
	setIfNotZero(q, "skip_hard_goal_check", r.SkipHardGoalCheck)
	setIfNotZero(q, "excluded_topics", r.ExcludedTopics)
	setIfNotZero(q, "replica_movement_strategies", words.Join(r.Strategies, ","))
	setIfNotZero(q, "replication_throttle", r.Throttle)
	setIfNotZero(q, "concurrent_partition_movements_per_broker", r.MovesPerBroker)
	setIfNotZero(q, "concurrent_leader_movements", r.LeaderMoves)
	return q
}

// body returns the JSON body of a TopicConfiguration request, or nil for other endpoints. The body maps each replication
// factor to a regular expression that matches its topics. Topic names are escaped, because the pattern "a.b" would also match
// the topic "a-b", which may belong to somebody else.
func (r Request) body() ([]byte, error) {
	if r.Endpoint != TopicConfiguration {
		return nil, nil
	}
	topicsByFactor, patterns := map[int16][]string{}, map[int16]string{}
	for _, topic := range slices.Sorted(maps.Keys(r.Factors)) {
		topicsByFactor[r.Factors[topic]] = append(topicsByFactor[r.Factors[topic]], regexp.QuoteMeta(topic))
	}
	for factor, list := range topicsByFactor {
		patterns[factor] = strings.Join(list, "|")
	}
	return json.Marshal(map[string]any{"replication_factor": map[string]any{"topic_by_replication_factor": patterns}})
}

func setIfNotZero[T comparable](q url.Values, name string, value T) {
	var zero T
	if value != zero {
		q.Set(name, fmt.Sprint(value))
	}
}
