// Package stub stands in for Cruise Control, which is not published on Maven Central. Its answers are made
// from recordings of a real one. It moves the replicas of a real or a simulated Kafka, a step with each
// request.
package stub

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Kafka is the cluster of a Server.
type Kafka interface {
	proposal.Kafka
	executor.Kafka
}

// Server is an http.Handler. Set its fields before the first request.
type Server struct {
	Kafka Kafka
	// Username and Password, if set, are required.
	Username, Password string
	// Throttle is default.replication.throttle.
	Throttle int64
	// Host of the brokers in proposals.
	Host string
	// Clock, if set, limits the requests to five within five seconds, as Cruise Control does by default.
	Clock clock.PassiveClock

	mu       sync.Mutex
	fault    Fault
	requests []string
	recent   []time.Time
	tasks    []*task
	made     int
	// current is the execution, and executions counts them.
	current    *execution
	executions int
}

// Fault describes how the server misbehaves.
type Fault struct {
	// Down closes all connections without an answer.
	Down bool
	// Starting answers all requests with an error that the client does not know.
	Starting bool
	// Answer is the recording with which all requests are answered.
	Answer string
	// Refusal is the recording with which requests to move replicas are answered; with RefusedTopic only
	// those for that topic.
	Refusal, RefusedTopic string
	// Slow answers requests to move replicas only with their progress at first.
	Slow bool
	// LostAnswer starts executions, but closes their connections.
	LostAnswer bool
	// LongList lists as many moves as a rebalance of a very large cluster has.
	LongList bool
	// Hung executions neither continue nor stop, and new tasks are calculated forever.
	Hung bool
}

type task struct {
	id, url, status string
	result          answer
	started         time.Time
}

// Fail sets what goes wrong from now on.
func (s *Server) Fail(f Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fault = f
}

// Restart forgets all tasks, as after a kill: reassignments and throttles stay in Kafka.
func (s *Server) Restart() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tasks, s.current = nil, nil
}

// Requests returns the method and the unescaped URL of each request that contains a string.
func (s *Server) Requests(containing string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.requests), func(r string) bool { return !strings.Contains(r, containing) })
}

// Executions returns how many executions were started.
func (s *Server) Executions() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.executions
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fault.Down {
		panic(http.ErrAbortHandler)
	}
	if user, password, _ := r.BasicAuth(); user != s.Username || password != s.Password {
		Recordings()["refused-wrong-password"].ServeHTTP(w, r)
		return
	}
	s.requests = append(s.requests, urlOf(r))
	before := s.executions
	a, refused := s.refusal(r)
	if !refused {
		a = s.route(context.WithoutCancel(r.Context()), r)
	}
	if s.fault.LostAnswer && s.executions > before {
		panic(http.ErrAbortHandler)
	}
	if a.task != "" {
		w.Header().Set("User-Task-ID", a.task)
	}
	w.WriteHeader(a.status)
	_ = json.NewEncoder(w).Encode(a.body)
}

func (s *Server) now() time.Time {
	if s.Clock == nil {
		return time.Now()
	}
	return s.Clock.Now()
}

func urlOf(r *http.Request) string {
	query, _ := url.QueryUnescape(r.URL.RawQuery)
	return r.Method + " " + r.URL.Path + "?" + query
}

func endpointOf(r *http.Request) string {
	return strings.TrimPrefix(r.URL.Path, "/kafkacruisecontrol/")
}

const moving = "dryrun reason verbose goals skip_hard_goal_check excluded_topics exclude_recently_removed_brokers replica_movement_strategies " +
	"replication_throttle concurrent_partition_movements_per_broker concurrent_leader_movements "

// parameters of the endpoints, as far as they are used.
var parameters = map[string]string{
	"POST rebalance":               moving + "destination_broker_ids ignore_proposal_cache rebalance_disk concurrent_intra_broker_partition_movements",
	"POST add_broker":              moving + "brokerid",
	"POST remove_broker":           moving + "brokerid destination_broker_ids",
	"POST topic_configuration":     moving + "skip_rack_awareness_check",
	"POST remove_disks":            "dryrun reason brokerid_and_logdirs",
	"POST stop_proposal_execution": "stop_external_agent",
	"GET user_tasks":               "endpoints",
	"GET state":                    "substates",
}

func (s *Server) refusal(r *http.Request) (answer, bool) {
	known, there := parameters[r.Method+" "+endpointOf(r)]
	switch {
	case s.fault.Starting:
		return failure("java.lang.NullPointerException"), true
	case s.fault.Answer != "":
		return recorded(s.fault.Answer), true
	case !there:
		return recorded("refused-unknown-endpoint"), true
	case r.URL.Query().Has("goals") && r.URL.Query().Has("ignore_proposal_cache"):
		return recorded("refused-goals-with-cache-option"), true
	}
	for name := range r.URL.Query() {
		if name != "json" && !slices.Contains(strings.Fields(known), name) {
			return recorded("refused-unknown-parameter"), true
		}
	}
	if s.Clock != nil {
		s.recent = slices.DeleteFunc(s.recent, func(at time.Time) bool { return s.Clock.Since(at) >= 5*time.Second })
		if len(s.recent) == 5 {
			return recorded("refused-too-many-active-tasks"), true
		}
		s.recent = append(s.recent, s.Clock.Now())
	}
	return answer{}, false
}

func (s *Server) route(ctx context.Context, r *http.Request) answer {
	s.advance(ctx)
	s.tasks = slices.DeleteFunc(s.tasks, func(t *task) bool { return t.status != "InExecution" && s.now().Sub(t.started) > 24*time.Hour })
	switch endpointOf(r) {
	case "state":
		return s.state()
	case "user_tasks":
		a, list := recorded("restarted-task-forgotten"), []any{}
		for i, t := range s.tasks {
			list = append(list, changed(first(recorded("user-tasks-in-execution").body, "userTasks"),
				object{"Status": t.status, "UserTaskId": t.id, "RequestURL": t.url, "StartMs": fmt.Sprint(t.started.UnixMilli() + int64(i))}))
		}
		slices.Reverse(list) // they have no order
		changed(a.body, object{"userTasks": list})
		return a
	case "stop_proposal_execution":
		if s.current != nil {
			s.current.stopping = true
		}
		return recorded("stop")
	}
	return s.submit(ctx, r)
}

func (s *Server) submit(ctx context.Context, r *http.Request) answer {
	if id := r.Header.Get("User-Task-ID"); id != "" {
		for _, t := range s.tasks {
			if t.id == id && t.url == urlOf(r) {
				return t.result
			}
		}
		return recorded("refused-unknown-task-header")
	}
	s.made++
	t := &task{id: fmt.Sprintf("00000000-0000-4000-8000-%012d", s.made), url: urlOf(r), status: "Completed", started: s.now()}
	s.tasks = append(s.tasks, t)
	if s.fault.Hung {
		t.status, t.result = "Active", calculating(t)
	} else if t.result = s.optimize(ctx, r, t); t.result.status != http.StatusOK {
		t.status = "CompletedWithError"
	}
	t.result.task = t.id
	if s.fault.Slow {
		return calculating(t)
	}
	return t.result
}

func calculating(t *task) answer {
	return answer{status: http.StatusAccepted, body: recorded("in-progress").body, task: t.id}
}
