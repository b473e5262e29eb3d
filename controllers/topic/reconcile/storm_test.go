package reconcile_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"

	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
	"github.com/sluice-kafka/sluice/test/suite"
)

const stormDefaultSeeds = 250

// TestStorm checks that the reconciler keeps its invariants during random sequences of events. Users apply, replace, restore,
// pause and delete resources, while others change, delete and create their topics. Writes to the API server fail, Kafka loses
// answers and lags, the operator restarts, and the Kafka may be a service with its own quirks. storm_oracle_test.go has the
// invariants.
//
// A failure prints what happened. -run 'TestStorm/^17$' repeats one seed, if ROUNDS is above it.
func TestStorm(t *testing.T) {
	t.Parallel()
	runs := suite.Rounds(t, stormDefaultSeeds, 2000)
	if testing.Short() {
		runs = 15
	}
	tally := &stormTally{reached: map[string]int{}, broken: map[string][]uint64{}}
	t.Cleanup(func() { tally.report(t) })
	for seed := range runs {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			s := newStorm(t, seed)
			s.run()
			tally.add(t, seed, s)
		})
	}
}

// storm is one run.
type storm struct {
	env    *env
	random *rand.Rand
	api    *stormAPIServer
	kafka  *stormKafka
	users  *stormUsers
	oracle *stormOracle
	// alterable is the operator's --alterable-topic-config; empty for all configs.
	alterable string
	// rough is the share of calls that fail. It is zero once the disturbances have ended.
	rough float64
	// dead reports that the operator was killed in the current batch: nothing that it does arrives.
	dead bool
	// compared is when all topics were last queued.
	compared time.Time

	// mu guards the following fields, because a batch writes to its resources concurrently.
	mu      sync.Mutex
	trace   []string
	reached map[string]int
	// broken has the first violation of each rule.
	broken map[string]string
}

func newStorm(t *testing.T, seed uint64) *storm {
	s := &storm{random: rand.New(rand.NewPCG(seed, 3)), compared: fake.Start, reached: map[string]int{}, broken: map[string]string{}}
	s.oracle = &stormOracle{storm: s, histories: map[*stormResource]*stormHistory{}}
	newEnv(t, func(e *env) {
		s.env = e
		s.api = &stormAPIServer{Client: e.Client, storm: s}
		e.config.Client, e.config.Live, e.config.Recorder = s.api, s.api, s.api
		e.config.UseFinalizers, e.config.TopicOnly = !s.oneIn(4), s.oneIn(6)
		e.ctx = logr.NewContext(e.ctx, funcr.New(func(_, line string) { s.note("      log %s", line) }, funcr.Options{LogInfoLevel: new("")}))
	})
	s.happenedIf(!s.env.config.UseFinalizers, "no finalizers")
	s.happenedIf(s.env.config.TopicOnly, "topic-only mode")
	s.kafka = newStormKafka(s)
	s.env.admin = s.kafka
	if s.oneIn(10) || s.kafka.lacksRequest && s.oneIn(2) {
		s.alterable = stormPick(s, "NONE", "retention.ms,max.message.bytes")
		s.happened("few options are alterable", "%s", s.alterable)
		var err error
		if s.env.config.Alterable, err = topicplan.ParseAlterable(s.alterable); err != nil {
			t.Fatal(err)
		}
	}
	s.users = newStormUsers(s)
	return s
}

func (s *storm) run() {
	for range 2 {
		s.rough = stormPick(s, 0, 0.03, 0.1, 0.2)
		for range 10 + s.random.IntN(40) {
			s.users.act()
			if !s.oneIn(4) {
				s.pass(stormPick(s, 0, 0, time.Second, 3*time.Second, 15*time.Second, 40*time.Second, 3*time.Minute), time.Second)
			}
			if s.oneIn(20) {
				s.restart()
			}
		}
		s.users.tidyUp()
		s.rest()
	}
}

// rest ends all disturbances, and has the oracle judge what becomes of the topics.
func (s *storm) rest() {
	const step = 5 * time.Second
	s.note("the weather clears")
	s.rough = 0
	s.kafka.calm()
	s.pass(10*time.Minute, step)
	s.oracle.soonAfter()
	// A value that somebody put back after each write looks like one that Kafka changes. Such a value
	// is tried again within an hour.
	s.pass(time.Hour, step)
	s.oracle.atRest()
	s.oracle.whileIdle(func() (comparisons int) {
		const idle = 64 * time.Minute
		s.pass(idle, step)
		return int(idle / s.env.config.ResyncInterval)
	})
}

// pass lets the operator work for a time. The clock moves by steps while something is queued.
func (s *storm) pass(d, step time.Duration) {
	e := s.env
	for end := e.clock.Now().Add(d); ; {
		if e.clock.Since(s.compared) >= e.config.ResyncInterval {
			s.compared = e.clock.Now()
			e.queue.Add(batch.PriorityResync, e.index.Keys()...)
		}
		s.work()
		left := end.Sub(e.clock.Now())
		if left <= 0 {
			return
		}
		left = min(left, e.config.ResyncInterval-e.clock.Since(s.compared))
		if e.queue.Len() > 0 {
			left = min(left, step)
		}
		e.clock.Step(left)
	}
}

// work reconciles batches until none is ready.
func (s *storm) work() {
	for range 100 {
		s.api.deliver()
		b, ready := s.env.next()
		if !ready {
			return
		}
		s.oracle.batchBegins()
		s.env.reconcile(b)
		s.env.queue.Done(b)
		if s.dead || s.chance(s.rough/4) {
			s.restart()
		}
	}
	s.violated("the operator waits between its tries", "100 batches followed each other at once")
}

func (s *storm) restart() {
	s.happened("restart", "")
	s.dead, s.env.unansweredSince = false, time.Time{}
	s.env.start()
	s.api.list()
}

func (s *storm) oneIn(n int) bool { return s.random.IntN(n) == 0 }

func (s *storm) chance(p float64) bool { return p > 0 && s.random.Float64() < p }

func stormPick[T any](s *storm, among ...T) T { return among[s.random.IntN(len(among))] }

func stormKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// note adds a line to the trace, which ends with the first violation.
func (s *storm) note(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.broken) == 0 {
		s.trace = append(s.trace, fmt.Sprintf("%9s ", s.env.clock.Since(fake.Start))+fmt.Sprintf(format, args...))
	}
}

// happened counts and notes one of stormKinds.
func (s *storm) happened(kind, format string, args ...any) {
	s.note("%s: %s", kind, fmt.Sprintf(format, args...))
	s.count(kind)
}

func (s *storm) happenedIf(so bool, kind string) bool {
	if so {
		s.happened(kind, "yes")
	}
	return so
}

func (s *storm) count(kind string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reached[kind]++
}

func (s *storm) violated(rule, format string, args ...any) {
	how := fmt.Sprintf(format, args...)
	s.note("VIOLATED: %s: %s", rule, how)
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, before := s.broken[rule]; !before {
		s.broken[rule] = how
	}
}

// stormKinds must all happen in the default number of runs. Otherwise a rule may hold only because
// nothing tried it.
var stormKinds = []string{
	"no finalizers", "topic-only mode", "few options are alterable", "restart", "killed in a batch", "change during a batch",

	"apply", "apply again", "apply with an own annotation", "apply removes an annotation", "replace", "backup",
	"restore with status", "restore without status", "pause", "unmanage", "retain", "take a name out", "delete",
	"topic exists before", "outside option", "outside option after a write", "outside partitions", "outside deletion", "outside creation",

	"failed write", "lost answer of the API server", "conflict", "outage", "passing error", "lost answer of Kafka", "outdated description",
	"service adds", "service hides", "service hides defaults", "service normalises", "service refuses", "service lacks the request",
	"service lists no replicas", "Kafka refuses an option",

	"Sluice creates", "Sluice sets", "Sluice removes", "Sluice grows", "Sluice deletes", "takeover", "takeover keeps an option",
	"kept option loses its annotation",

	"at rest: Ready", "at rest: does not fit", "at rest: not taken over", "at rest: two resources", "at rest: internal topic",
	"at rest: replaced topic", "at rest: kept option", "at rest: unmanaged option", "at rest: hidden option",
	"at rest: normalised option", "at rest: unalterable option", "at rest: tiered storage", "at rest: ignored option",
}

// stormTally sums up the runs.
type stormTally struct {
	mu           sync.Mutex
	runs, failed int
	reached      map[string]int
	broken       map[string][]uint64
}

func (y *stormTally) add(t *testing.T, seed uint64, s *storm) {
	y.mu.Lock()
	defer y.mu.Unlock()
	y.runs++
	for kind, n := range s.reached {
		y.reached[kind] += n
	}
	for _, rule := range stormKeys(s.broken) {
		y.broken[rule] = append(y.broken[rule], seed)
		t.Errorf("%s: %s", rule, s.broken[rule])
	}
	if len(s.broken) > 0 {
		if y.failed++; y.failed <= 3 { // a trace has hundreds of lines
			t.Logf("what happened:\n%s", strings.Join(s.trace, "\n"))
		}
	}
}

func (y *stormTally) report(t *testing.T) {
	for _, rule := range stormKeys(y.broken) {
		seeds := slices.Sorted(slices.Values(y.broken[rule]))
		t.Logf("%q is violated in %d of %d runs, first with the seeds %v", rule, len(seeds), y.runs, seeds[:min(len(seeds), 8)])
	}
	if y.runs < stormDefaultSeeds {
		return
	}
	for _, kind := range stormKinds {
		if y.reached[kind] == 0 {
			t.Errorf("%q happened in none of %d runs", kind, y.runs)
		}
	}
	if testing.Verbose() {
		for _, kind := range stormKeys(y.reached) {
			t.Logf("%7d %s", y.reached[kind], kind)
		}
	}
}
