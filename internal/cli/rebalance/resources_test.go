package rebalance_test

import (
	"errors"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

const (
	besideStrimzi    = `kafka: {metadata: {annotations: {sluice.dev/rebalance: "true"}}}`
	brokerThreeGoes  = `pools: [{spec: {replicas: 3, roles: [broker]}, status: {nodeIds: [0, 1, 2, 3], roles: [broker]}}]`
	brokerFourComes  = `pools: [{spec: {replicas: 5, roles: [broker]}, status: {nodeIds: [0, 1, 2, 3], roles: [broker]}}]`
	runningRebalance = `kafka: {}, rebalances: [{status: {conditions: [{type: Rebalancing, status: "True"}]}}]`
)

// named sets the resources, from the fields of rebalance.Resources in YAML.
func (w *world) named(fields string) *world {
	w.resources = &rebalance.Resources{}
	if err := yaml.UnmarshalStrict([]byte("{"+fields+"}"), w.resources); err != nil {
		w.Fatal(err)
	}
	return w
}

func balancing(mode placement.Mode) rebalance.Options {
	return rebalance.Options{Operation: placement.Operation{Mode: mode}, Yes: true}
}

func TestClosedBrokersOfTheKafkaGetNoReplicas(t *testing.T) {
	for resources, isClosed := range map[string]bool{
		"kafka: {}":                     false,
		"kafka: {}, " + brokerThreeGoes: true,
		`kafka: {metadata: {annotations: {sluice.dev/managed: "true", sluice.dev/cordon: "3"}}}`: true,
	} {
		for _, opts := range []rebalance.Options{balancing(placement.Full), removal(2)} {
			w := newWorld(t).named(resources)
			if w.ends(opts, nil); (w.on(3) == 0) != isClosed {
				t.Errorf("%s: broker 3 has %d replicas", resources, w.on(3))
			}
		}
	}
}

func TestBrokerThatBeginsToLeaveDuringTheConfirmationGetsNoReplicas(t *testing.T) {
	w := newWorld(t).named("kafka: {}")
	w.answers, w.canAnswer, w.duringQuestion = "y\n", true, func() { w.named("kafka: {}, " + brokerThreeGoes) }
	opts := removal(2)
	opts.Yes = false
	if w.ends(opts, nil); w.on(2)+w.on(3) > 0 {
		t.Errorf("brokers 2 and 3 have %d and %d replicas", w.on(2), w.on(3))
	}
}

func TestBrokerThatTheKafkaDemotesLeadsNothing(t *testing.T) {
	w := newWorld(t).named(`kafka: {metadata: {annotations: {sluice.dev/demote: "3"}}}`)
	w.ends(balancing(placement.Full), nil)
	w.ends(balancing(placement.BalanceLeaders), nil)
	for _, p := range w.partitions() {
		if p.Leader == 3 || p.Replicas[0] == 3 || w.on(3) == 0 {
			t.Errorf("%+v", p)
		}
	}
	w.fails(rebalance.Options{Operation: placement.Operation{Mode: placement.PromoteBrokers, Brokers: []int32{3}}, Yes: true}, "sluice.dev/demote")
}

func TestCopiesGiveWayToAnOperator(t *testing.T) {
	const scalingDown = "status: {autoRebalance: {state: RebalanceOnScaleDown}}}"
	const own, starting = `kafka: {metadata: {annotations: {sluice.dev/managed: "true"`, "}}, status: {autoRebalance: {state: Idle, modes: [{mode: add-brokers}]}"
	for resources, takeOver := range map[string]string{
		own + starting + "}}": "auto-rebalance=none",
		own + ", sluice.dev/auto-rebalance: none" + starting + "}}":        "",
		own + starting + ", conditions: [{reason: NobodyMovesReplicas}]}}": "",

		besideStrimzi:                                                   "",
		besideStrimzi + ", " + brokerThreeGoes:                          "pause-rebalance",
		besideStrimzi + ", " + brokerFourComes:                          "pause-rebalance",
		besideStrimzi + ", record: {planLocation: {configMapCount: 1}}": "pause-rebalance",
		runningRebalance:                                                "rebalance=stop",
		`kafka: {}, rebalances: [{status: {conditions: [{type: ProposalReady, status: "True"}]}}]`:                                 "",
		`kafka: {metadata: {annotations: {sluice.dev/managed: "true"}}, ` + scalingDown:                                            "auto-rebalance=none",
		`kafka: {spec: {cruiseControl: {}}, ` + scalingDown:                                                                        "undo",
		`kafka: {metadata: {annotations: {sluice.dev/rebalance: "true", sluice.dev/pause-rebalance: "true"}}}, ` + brokerThreeGoes: "",
		`kafka: {metadata: {annotations: {sluice.dev/rebalance: "true", sluice.dev/auto-rebalance: none}}}, ` + brokerThreeGoes:    "",
	} {
		t.Run(resources, func(t *testing.T) {
			w, opts := newWorld(t).named(resources), removal(2)
			if takeOver == "" {
				w.ends(opts, nil)
				return
			}
			w.fails(opts, takeOver)
			w.fails(rebalance.Options{Stop: true}, takeOver)
			opts.DryRun = true
			if w.ends(opts, nil, takeOver); w.kafka.Writes() > 0 {
				t.Errorf("%d writes", w.kafka.Writes())
			}
			w.ends(balancing(placement.BalanceLeaders), nil)
		})
	}
}

func TestRunningPlanStopsWhenAnOperatorBegins(t *testing.T) {
	w := newWorld(t).named("kafka: {}")
	w.duringEveryWait = func() { w.named(runningRebalance) }
	w.ends(removal(2), rebalance.ErrIncomplete, "is under way", "rebalance --stop")
	w.hasPlan(false)
	w.atRest()
	w.duringEveryWait = nil
	w.fails(removal(2), "is under way")
	w.named("kafka: {}").ends(removal(2), nil, emptied)
}

func TestDrainThatAScaleDownMakesObsoleteIsIncomplete(t *testing.T) {
	w := newWorld(t).named(besideStrimzi)
	w.duringEveryWait = func() { w.named(besideStrimzi + ", " + brokerThreeGoes) }
	opts := removal(2)
	opts.Throttle, opts.Operation.Scope.Brokers = 1_000_000, []int32{3}
	w.ends(opts, rebalance.ErrIncomplete)
	w.atRest()
}

func TestUnreadableResourcesPreventAStartButNoCleanup(t *testing.T) {
	w := newWorld(t).named("kafka: {}")
	w.waits, w.duringEveryWait = 20, func() { w.resourcesErr = errors.New("forbidden") }
	opts := removal(2)
	opts.Throttle = 1_000_000
	w.ends(opts, rebalance.ErrIncomplete, "go unnoticed")
	w.fails(opts, "forbidden")
	w.ends(rebalance.Options{Stop: true}, nil)
	w.fails(opts, "forbidden")
	w.atRest()
}

func TestOnlyALongPlanWarnsAboutSleep(t *testing.T) {
	for rate, want := range map[int64]bool{gb / 100: true, 10 * gb: false} {
		w, opts := newWorld(t).named("kafka: {}"), removal(2)
		opts.Throttle, opts.DryRun = rate, true
		if w.ends(opts, nil); w.said("While it sleeps") != want {
			t.Errorf("at %d bytes per second: %s", rate, &w.err)
		}
	}
}

func TestDiskLimitAndThrottleOfTheKafkaAreTheDefaults(t *testing.T) {
	w := newWorld(t).named(`kafka: {metadata: {annotations: {sluice.dev/disk-limit: "1%"}}}`)
	opts := removal(2)
	opts.DryRun = true
	w.ends(opts, rebalance.ErrIncomplete)
	opts.Operation.DiskLimit = 0.5
	w.ends(opts, nil)

	w.named(`kafka: {metadata: {annotations: {sluice.dev/disk-limit: "50%", sluice.dev/replication-throttle: 7MB}}}`)
	w.waits = 5
	rates := map[int64]bool{}
	w.duringEveryWait = func() {
		if r, _ := w.kafka.ThrottleRates(t.Context(), 3); r.Follower != nil {
			rates[*r.Follower] = true
		}
	}
	w.ends(removal(2), rebalance.ErrIncomplete)
	if w.ends(removal(2), nil, "Continuing"); len(rates) != 1 || !rates[7_000_000] {
		t.Errorf("the rates were %v", rates)
	}
}
