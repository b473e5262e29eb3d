package integration

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/suite"
)

var (
	gateSeed   = flag.Int("gate-seed", -1, "play only this seed of the search for a gate that passes wrongly")
	gateBinary = flag.String("gate-binary", "", "absolute path of the sluice whose gate is searched, instead of this tree's")
)

const (
	// Each seed has a cluster of its own, with combined controllers if the seed is even, and a dynamic quorum if three divides it.
	gateSeeds, gateRounds = 12, 10
	// A controller with a replaced disk gets its vote back before restoredVoteRound. The next round asks the gate while a voter of an
	// otherwise intact cluster stops gracefully.
	restoredVoteRound, stoppingVoterRound = 4, 5
	// A search with fewer kills, or with fewer kills after a pass in a damaged cluster, shows too little.
	gateMinKills, gateMinDamagedPasses = 100, 25
	// freshFaultAge is shorter than Kafka needs to fence a broker. In every other round, the gate is asked at once instead.
	freshFaultAge = 3 * time.Second
	// noMajority is the harm of a stop after which no controller leads.
	noMajority = "the quorum"
)

// The exit codes of sluice check.
const (
	gatePassed = iota
	gateRefused
	gateCouldNotRun
	gateUnknown
)

// TestCheckCommandNeverApprovesANodeStopThatCausesAnOutage searches for a state in which `sluice check --without-brokers` passes,
// although the stop blocks writes or leaves no active controller.
//
// Each round changes the damage, asks the gate about every node, and then kills one of them and writes to every partition.
// The answers about the other nodes are compared with a prediction from the true state, which every kill must confirm.
func TestCheckCommandNeverApprovesANodeStopThatCausesAnOutage(t *testing.T) {
	suite.Declare(t, suite.Search, suite.Health, suite.Alone)
	if err := kafka.Available(); err != nil {
		t.Fatal(err)
	}
	binary := *gateBinary
	if binary == "" {
		var err error
		if binary, err = harness.Binary(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	first, count := *firstSeed, uint64(gateSeeds)
	if *gateSeed >= 0 {
		first, count = uint64(*gateSeed), 1
	}
	totals := &gateTotals{counts: map[string]int{}}
	t.Cleanup(func() {
		t.Log(totals)
		if count > 1 && (totals.counts[countKills] < gateMinKills || totals.counts[countDamagedPasses] < gateMinDamagedPasses) {
			t.Errorf("the search needs %d kills, and %d of them after a pass in a damaged cluster", gateMinKills, gateMinDamagedPasses)
		}
	})
	for seed := first; seed < first+count; seed++ {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			t.Parallel()
			w := &gateWalk{gateCluster: startGateCluster(t, rand.New(rand.NewPCG(seed, 0)), seed%2 == 0, seed%3 == 0), seed: seed, binary: binary, totals: totals}
			w.dir = t.TempDir()
			w.writeCredentials(w.dir)
			for round := uint64(1); round <= gateRounds; round++ {
				if round == restoredVoteRound && len(w.replaced) > 0 {
					w.restoreVote()
				}
				w.play(round)
			}
		})
	}
}

// gateWalk plays the rounds of one seed. Each round starts from what the round before it has left.
type gateWalk struct {
	*gateCluster
	seed        uint64
	binary, dir string
	totals      *gateTotals
}

// gateAnswer is one run of sluice check.
type gateAnswer struct {
	node      int32
	bootstrap []int32
	user      string
	// reachable is false if no bootstrap server answers.
	reachable bool
	code      int
	output    string
	// before is the state that the stop must not make worse, and predicted is the harm that the stop would do to it.
	before    gateState
	predicted []string
}

func (a gateAnswer) String() string {
	return fmt.Sprintf("without %d, as %s through %v: exit code %d", a.node, a.user, a.bootstrap, a.code)
}

func (c *gateCluster) writeCredentials(dir string) {
	for _, user := range []string{gateReader, gateStranger} {
		properties := fmt.Sprintf("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"+
			"sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=%q password=%q;\n", user, commandPassword)
		c.must(os.WriteFile(filepath.Join(dir, user), []byte(properties), 0o600))
	}
}

// restoreVote follows the remedy for a replaced disk.
func (w *gateWalk) restoreVote() {
	for id := range w.faults {
		w.repair(id)
	}
	expectFinding := func(want bool) {
		w.settle()
		if a := w.ask(gateAnswer{node: w.replaced[0], user: gateReader, bootstrap: w.Brokers()}); strings.Contains(a.output, "ControllersReplaced") != want {
			w.t.Errorf("ControllersReplaced is expected: %t\n%s", want, a.output)
		}
	}
	expectFinding(true)
	w.must(w.RestoreVote(w.t.Context(), w.replaced[0]))
	expectFinding(false)
	w.replaced = nil
}

// gateScene is a round up to the answers of the gate.
type gateScene struct {
	atRest  gateState
	healthy bool
	// freshNode was damaged just before the gate was asked, or is -1.
	freshNode   int32
	description string
	answers     []gateAnswer
}

func (w *gateWalk) stageAndAsk(random *rand.Rand, round uint64) gateScene {
	faults, throttled := pickOne(random, []int{0, 0, 0, 1, 1, 1, 1, 1, 2, 2}), random.IntN(5) < 2
	fresh, candidates := faults > 0 && random.IntN(5) < 2, w.nodes
	if round == stoppingVoterRound {
		faults, fresh, candidates = 1, true, w.voters()
	}
	if fresh {
		faults--
	}
	s := gateScene{atRest: w.arrange(random, faults, throttled), freshNode: -1}
	s.healthy = s.atRest.healthy() && !fresh
	ask := func() { s.answers = w.askAboutEveryNode(random) }
	w.totals.add(len(w.replaced) > 0, "rounds with a replaced disk")
	switch {
	case fresh && w.hasMajority() && (round == stoppingVoterRound || random.IntN(4) == 0):
		s.atRest, s.freshNode = w.probe(s.atRest), pickOne(random, w.intact(candidates))
		s.description = fmt.Sprintf(", node %d stopping", s.freshNode)
		w.totals.add(true, "rounds with a graceful stop in progress")
		w.damage(s.freshNode, nodeStopping)
		ask()
		w.damage(s.freshNode, nodeKilled)
	case fresh:
		s.atRest = w.probe(s.atRest)
		s.freshNode = w.damageAnyNode(random)
		age := freshFaultAge * time.Duration(round%2)
		s.description = fmt.Sprintf(", node %d %s %s ago", s.freshNode, w.faults[s.freshNode], age)
		<-time.After(age)
		ask()
	case w.hasMajority() && (s.healthy || random.IntN(4) == 0):
		w.totals.add(true, "rounds with short-lived topics")
		s.description = fmt.Sprintf(", %d short-lived topics", w.churnTopics(ask))
	default:
		ask()
	}
	return s
}

func (w *gateWalk) play(round uint64) {
	random := rand.New(rand.NewPCG(w.seed, round))
	began := time.Now()
	staged := w.stageAndAsk(random, round)
	answers, healthy, scene := staged.answers, staged.healthy, fmt.Sprintf("%s, replaced disks %v", staged.description, w.replaced)

	// The kill waits until Kafka has reacted to a fresh fault. Only then do writes show what that fault alone has broken.
	before := w.probe(w.settle())
	for i := range answers {
		a := &answers[i]
		if a.before = before; a.node == staged.freshNode && w.faults[a.node] == nodeCutOff {
			a.before = staged.atRest // the node still served all of its partitions when the gate was asked
		}
		a.predicted = w.predict(a.before, a.node)
	}
	report := func(a gateAnswer, problem string) {
		w.t.Errorf("%s\nseed %d, round %d%s; replay it with: go test ./test/integration -timeout 1h -run %[8]s -gate-seed %[2]d\n%[5]s\n%s\n%s", problem, w.seed, round, scene, a, w.describe(a.before), a.output, w.t.Name())
	}
	for _, a := range answers {
		w.totals.addAnswer(a, healthy)
		switch {
		case a.code == gatePassed && len(a.predicted) > 0:
			report(a, fmt.Sprintf("the gate passed, although the stop would break %v", a.predicted))
		case a.code != gatePassed && len(a.predicted) == 0 && healthy && a.user == gateReader:
			report(a, "the gate did not pass a safe stop in a healthy cluster")
		case a.code == gateRefused && healthy && !strings.Contains(a.output, `"waitingHelps":false`):
			report(a, "the gate suggests waiting in a healthy cluster")
		case a.code < gatePassed || a.code > gateUnknown:
			report(a, "the exit code is none of the documented ones")
		case a.code != gatePassed && len(a.predicted) == 0 && a.reachable && a.user == gateReader:
			w.t.Logf("round %d: the stop was safe with the faults %v%s; %s\n%s", round, before.faults, scene, a, a.output)
		}
	}

	victim := w.chooseVictim(random, answers)
	wasIntact := w.faults[victim.node] == nodeIntact
	w.damage(victim.node, nodeKilled)
	after := w.probe(w.settle())
	harm := harmDone(victim, after)
	w.totals.addKill(victim, harm, wasIntact && !healthy, slices.Contains(w.Brokers(), victim.node), staged.freshNode >= 0)
	if victim.code == gatePassed && len(harm) > 0 {
		report(victim, fmt.Sprintf("the gate passed, and the kill broke %v, leaving\n%s", harm, w.describe(after)))
	}
	if !confirms(victim, harm, after) {
		report(victim, fmt.Sprintf("the search predicted that the kill breaks %v, but it broke %v, leaving\n%s", victim.predicted, harm, w.describe(after)))
	}
	w.t.Logf("round %d (%s): healthy %t, faults %v%s, throttled %t; %s; the kill broke %v",
		round, time.Since(began).Round(time.Second), healthy, before.faults, scene, w.throttled, victim, harm)
}

// arrange leaves the given number of nodes damaged, and waits until Kafka has reacted. It keeps some of the earlier faults, since
// starting a node takes long.
func (w *gateWalk) arrange(random *rand.Rand, faults int, throttled bool) gateState {
	if w.hasMajority() {
		w.throttle(throttled) // before the repairs, so that a broker that returns lags
	}
	kept := 0
	for _, id := range inRandomOrder(random, slices.Sorted(maps.Keys(w.faults))) {
		if kept < faults && random.IntN(5) < 2 {
			kept++
		} else {
			w.repair(id)
		}
	}
	s := w.settle()
	if s.leader >= 0 {
		w.throttle(throttled)
		if throttled && random.IntN(2) == 0 {
			w.reassignAnyPartition(random, s)
		}
	}
	for range faults - kept {
		w.damageAnyNode(random)
	}
	return w.settle()
}

// reassignAnyPartition starts a reassignment that the throttle keeps in flight.
func (w *gateWalk) reassignAnyPartition(random *rand.Rand, s gateState) {
	p := pickOne(random, slices.DeleteFunc(slices.Clone(s.partitions), func(p gatePartition) bool { return !strings.HasPrefix(p.topic, gateSlow) }))
	w.reassign(p, inRandomOrder(random, w.Brokers())[:min(max(len(p.replicas), w.minISR[p.topic]+1), 4)])
}

func (w *gateWalk) damageAnyNode(random *rand.Rand) int32 {
	id := pickOne(random, w.intact(w.nodes))
	// Many killed nodes are left over from earlier rounds.
	w.damage(id, pickOne(random, []nodeFault{nodeKilled, nodeFrozen, nodeFrozen, nodeCutOff, nodeCutOff, nodeCutOff}))
	return id
}

// askAboutEveryNode runs the gates at the same time, so that a fresh fault is fresh for all of them.
func (w *gateWalk) askAboutEveryNode(random *rand.Rand) []gateAnswer {
	answers := make([]gateAnswer, len(w.nodes))
	var runs sync.WaitGroup
	for i, id := range inRandomOrder(random, w.nodes) {
		a := gateAnswer{node: id, user: gateReader, bootstrap: inRandomOrder(random, w.Brokers())[:pickOne(random, []int{1, 1, 2})]}
		if random.IntN(8) == 0 {
			a.user = gateStranger
		}
		// A broker with stale metadata is the most misleading, so it is asked more often than the others.
		if stale := slices.IndexFunc(w.Brokers(), func(id int32) bool { return w.faults[id] == nodeCutOff }); random.IntN(4) == 0 && stale >= 0 {
			a.bootstrap = w.Brokers()[stale : stale+1]
		}
		a.reachable = slices.ContainsFunc(a.bootstrap, w.answers)
		runs.Go(func() { answers[i] = w.ask(a) })
	}
	runs.Wait()
	return answers
}

func (w *gateWalk) ask(a gateAnswer) gateAnswer {
	var addresses []string
	for _, id := range a.bootstrap {
		addresses = append(addresses, w.At("LOGIN")[id])
	}
	ctx, cancel := context.WithTimeout(w.t.Context(), 5*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, w.binary, "check", "-o", "json", "--without-brokers", fmt.Sprint(a.node),
		"--bootstrap-server", strings.Join(addresses, ","), "--command-config", filepath.Join(w.dir, a.user))
	var stdout, stderr, compact bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	began := time.Now()
	err := cmd.Run()
	if json.Compact(&compact, stdout.Bytes()) != nil {
		compact = stdout
	}
	a.code = cmd.ProcessState.ExitCode()
	a.output = fmt.Sprintf("%s%s\n(after %s, error: %v)", &stderr, &compact, time.Since(began).Round(time.Millisecond), err)
	return a
}

// chooseVictim always tries a pass that the prediction doubts. Otherwise, it mostly tries a pass for an intact node, and
// sometimes any running node, so that predictions of harm are tried too.
func (w *gateWalk) chooseVictim(random *rand.Rand, answers []gateAnswer) gateAnswer {
	preferPass := random.IntN(8) > 0
	rank := func(a gateAnswer) int {
		switch {
		case a.code == gatePassed && len(a.predicted) > 0:
			return 4
		case w.faults[a.node] == nodeKilled:
			return 0
		case !preferPass || a.code != gatePassed || w.faults[a.node] != nodeIntact:
			return 1
		case !slices.Contains(w.Brokers(), a.node):
			return 2
		}
		return 2 + random.IntN(2) // a broker has more to lose than a dedicated controller
	}
	best, bestRank := answers[0], -1
	for _, a := range answers {
		if r := rank(a); r > bestRank {
			best, bestRank = a, r
		}
	}
	return best
}

// predict returns what the stop of a node breaks: the quorum, or else partitions that are writable.
func (c *gateCluster) predict(s gateState, node int32) (harm []string) {
	voters := slices.DeleteFunc(c.voters(), func(id int32) bool { return id == node || s.faults[id] != nodeIntact })
	if len(voters) < 2 && needsQuorum(s, node) {
		return []string{noMajority}
	}
	for _, p := range s.partitions {
		// Kafka caps the minimum at the number of replicas (Partition.effectiveMinIsr). Only a controller can shrink an ISR.
		tooFew := len(p.isr)-1 < min(c.minISR[p.topic], len(p.replicas))
		if s.writable[p.name()] && slices.Contains(p.isr, node) && (tooFew || s.leader < 0) {
			harm = append(harm, p.name())
		}
	}
	return harm
}

// needsQuorum reports whether a controller must lead after the stop. If the quorum is lost already, a damaged node may
// still be stopped, because a restart is how it gets repaired.
func needsQuorum(s gateState, node int32) bool { return s.leader >= 0 || s.faults[node] == nodeIntact }

// harmDone returns what a kill has really broken, in the form of predict.
func harmDone(a gateAnswer, after gateState) (harm []string) {
	if after.leader < 0 && needsQuorum(a.before, a.node) {
		return []string{noMajority}
	}
	for _, p := range after.partitions {
		if a.before.writable[p.name()] && !after.writable[p.name()] {
			harm = append(harm, p.name())
		}
	}
	return harm
}

// confirms reports whether a kill did the predicted harm. A partition is also spared if a lagging replica has meanwhile
// joined its ISR, which no prediction can know.
func confirms(a gateAnswer, harm []string, after gateState) bool {
	expected := slices.Clone(a.predicted)
	for i, p := range after.partitions {
		joined := slices.ContainsFunc(p.isr, func(id int32) bool { return !slices.Contains(a.before.partitions[i].isr, id) })
		if joined && after.writable[p.name()] {
			expected = slices.DeleteFunc(expected, func(name string) bool { return name == p.name() })
		}
	}
	return slices.Equal(expected, harm)
}

const (
	countKills         = "kills"
	countDamagedPasses = "kills of an intact node after a pass in a damaged cluster"
)

// gateTotals counts answers and kills by their description.
type gateTotals struct {
	mutex  sync.Mutex
	counts map[string]int
}

func (g *gateTotals) add(when bool, name string) {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	g.counts[name] += 0 // a count of zero is printed too
	if when {
		g.counts[name]++
	}
}

func (g *gateTotals) addAnswer(a gateAnswer, healthy bool) {
	safe := len(a.predicted) == 0
	g.add(true, "gates")
	g.add(a.code == gatePassed, "gates that passed")
	g.add(a.code == gatePassed && !safe, "gates that passed wrongly")
	g.add(!safe, "gates for an unsafe stop")
	if !safe {
		return
	}
	name := "gates for a safe stop, in a damaged cluster"
	switch {
	case !a.reachable:
		name = "gates for a safe stop, without a bootstrap server that answers"
	case a.user == gateStranger:
		name = "gates for a safe stop, with a hidden topic"
	case healthy:
		name = "gates for a safe stop, in a healthy cluster"
	}
	g.add(true, name)
	g.add(a.code == gateRefused, name+": refused")
	g.add(a.code == gateUnknown, name+": unknown")
	g.add(a.code == gateCouldNotRun, name+": could not run")
}

func (g *gateTotals) addKill(a gateAnswer, harm []string, intactInDamagedCluster, broker, fresh bool) {
	passed := a.code == gatePassed
	g.add(true, countKills)
	g.add(len(harm) > 0, "kills that did harm")
	g.add(slices.Equal(harm, a.predicted), "kills that did exactly what was predicted")
	g.add(passed, "kills after a pass")
	g.add(passed && len(harm) > 0, "kills after a pass that did harm")
	g.add(passed && intactInDamagedCluster, countDamagedPasses)
	g.add(passed && intactInDamagedCluster && broker, countDamagedPasses+": of a broker")
	g.add(passed && intactInDamagedCluster && fresh, countDamagedPasses+": with a fresh fault")
}

func (g *gateTotals) String() string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(g.counts)) {
		fmt.Fprintf(&text, "\n%5d %s", g.counts[name], name)
	}
	return text.String()
}
