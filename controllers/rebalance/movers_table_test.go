package rebalance

import (
	"strconv"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
)

// mover is one way to reassign partitions, as its user sees it.
type mover struct {
	name string
	kind moves.Mover
	// onlyAlone and onlyBesideStrimzi say where it exists.
	onlyAlone, onlyBesideStrimzi bool
	usesCruiseControl            bool

	start, stop func(*world)
	pause       func(w *world, paused bool)
	// startInVain asks for a goal that cannot be met.
	startInVain func(*world)

	// state is its released state, with the reason if it has one. The other fields are the values to expect.
	state                           func(*world) string
	working, stopped, paused, unmet string
	// claimsSuccess is what it says, and goalIsMet what Kafka shows.
	claimsSuccess, goalIsMet func(*world) bool
}

func (m mover) isWorking(w *world) bool { return m.state(w) == m.working }

func (m mover) existsIn(besideStrimzi bool) bool {
	return besideStrimzi && !m.onlyAlone || !besideStrimzi && !m.onlyBesideStrimzi
}

func allMovers() []mover {
	return []mover{
		removal("KafkaRebalance"), removalByCruiseControl(), leaderRebalance(), scaling(), request(), leaderRequest(),
		higherFactor(), keepBalanced(), demotion(), removalByCommand(),
	}
}

func annotates(name, value string) func(*world) { return func(w *world) { w.set(name, value) } }

func pausesMoves(w *world, paused bool) {
	w.set(apiv1.AnnotationPauseRebalance, strconv.FormatBool(paused))
}

func brokerIsEmpty(w *world) bool { return w.count(hasReplicaOn(leavingBroker)) == 0 }

// hotBrokerIsRelieved is true if the broker leads at most two thirds of the 60 busy partitions. At first it leads all.
func hotBrokerIsRelieved(w *world) bool {
	return w.count(func(p observed.Partition) bool { return w.busy(p) && p.Leader == hotBroker }) <= 40
}

func withReplicaEverywhere(start func(*world)) func(*world) {
	return func(w *world) {
		w.kafka.Create("everywhere", [][]int32{{0, 1, 2, 3, 4}}, 1)
		start(w)
	}
}

func withoutElections(start func(*world)) func(*world) {
	return func(w *world) {
		w.ignoresElections = true
		start(w)
	}
}

func resource(name string, r *apiv1.KafkaRebalance) mover {
	return mover{
		name: name, kind: moves.KafkaRebalance, onlyAlone: true,
		start: func(w *world) {
			w.must(w.store.Create(w.user(), r.DeepCopy()))
			w.rebalanceNames = append(w.rebalanceNames, r.Name)
		},
		stop:  func(w *world) { w.annotate(r.Name, apiv1.RebalanceStop) },
		pause: func(w *world, paused bool) { w.pauseKafka(strconv.FormatBool(paused)) },
		state: func(w *world) string {
			if all := w.get(r.Name).Status.Conditions; len(all) > 0 {
				return strings.TrimSuffix(all[0].Type+"/"+all[0].Reason, "/")
			}
			return ""
		},
		working: "Rebalancing", stopped: "Stopped", paused: "Rebalancing/ClusterPaused", unmet: "NotReady/GoalNotMet",
		claimsSuccess: func(w *world) bool { return w.get(r.Name).State() == apiv1.RebalanceReady },
	}
}

func removal(name string) mover {
	m := resource(name, newRemoval(strings.ToLower(name), leavingBroker))
	create := m.start
	m.start = func(w *world) {
		if w.data(facts.Name(kafkaKey.Name)) == nil {
			w.drain(leavingBroker)
		}
		create(w)
	}
	m.startInVain = func(w *world) {
		w.kafka.Create("secret", [][]int32{{leavingBroker}}, 1)
		w.kafka.Hide("secret", true)
		m.start(w)
	}
	m.goalIsMet = brokerIsEmpty
	return m
}

func removalByCruiseControl() mover {
	m := removal("CruiseControl")
	m.usesCruiseControl = true
	return m
}

func leaderRebalance() mover {
	m := resource("LeaderRebalance", newRebalance("leaders", approved, "true", apiv1.AnnotationLeadersOnly, "true", apiv1.AnnotationTraffic, "true"))
	m.kind = moves.RequestedLeaderRebalance
	m.startInVain = withoutElections(m.start)
	m.goalIsMet = hotBrokerIsRelieved
	return m
}

func scalingState(w *world) string { return w.data(ownConfigMap)["state"] }

func scaling() mover {
	start := func(w *world) { w.strimzi.scale(4) }
	return mover{
		name: "Scaling", kind: moves.Scaling, onlyBesideStrimzi: true,
		start: start, startInVain: withReplicaEverywhere(start), stop: annotates(apiv1.AnnotationSluiceRebalance, "false"), pause: pausesMoves,
		state: func(w *world) string {
			if state := scalingState(w); state != strimziscaling.Waiting || !w.hasEvent(driver.ReasonRebalanceFailed) {
				return state
			}
			return "Waiting/RebalanceFailed"
		},
		working: "EmptyingBrokers", stopped: "Idle", paused: "Paused", unmet: "Waiting/RebalanceFailed",
		claimsSuccess: func(w *world) bool { return w.hasEvent(driver.ReasonRebalanceFinished) || w.strimzi.removed != nil },
		goalIsMet:     brokerIsEmpty,
	}
}

func request() mover {
	const annotation = apiv1.AnnotationRebalanceRequest
	return mover{
		name: "Request", kind: moves.RequestedRebalance, onlyBesideStrimzi: true,
		start: annotates(annotation, "full"), startInVain: annotates(annotation, "relieve:1%"), stop: annotates(annotation, ""), pause: pausesMoves,
		state: scalingState, working: "Rebalancing", stopped: "Idle", paused: "Paused", unmet: "NotReady",
		claimsSuccess: func(w *world) bool { return w.data(ownConfigMap)["requestState"] == "Ready" },
		goalIsMet:     func(w *world) bool { return w.count(hasReplicaOn(emptyBroker)) > 20 },
	}
}

func leaderRequest() mover {
	m := request()
	m.name = "LeaderRequest"
	m.kind = moves.RequestedLeaderRebalance
	m.start = func(w *world) {
		w.askForTraffic()
		w.set(apiv1.AnnotationRebalanceRequest, "leaders")
	}
	m.startInVain = withoutElections(m.start)
	m.goalIsMet = hotBrokerIsRelieved
	return m
}

func higherFactor() mover {
	return mover{
		name: "ReplicationFactor", kind: moves.ReplicationFactor,
		start: func(w *world) { w.factor = 3 }, startInVain: func(w *world) { w.factor = 6 }, stop: func(w *world) { w.factorsStop = true }, pause: pausesMoves,
		state: func(w *world) string {
			if w.factorRecord.data != nil {
				return "Running"
			}
			return map[replicationfactor.State]string{replicationfactor.Waiting: "Waiting", replicationfactor.Unknown: "Pending"}[w.factorProgress.State]
		},
		working: "Running", stopped: "Waiting", paused: "Waiting", unmet: "Pending",
		claimsSuccess: func(w *world) bool { return w.factorProgress.State == replicationfactor.Done },
		goalIsMet: func(w *world) bool {
			return w.count(func(p observed.Partition) bool { return p.Topic == "logs" && len(p.InSync) == 3 }) == 1
		},
	}
}

func keepBalanced() mover {
	start := annotates(apiv1.AnnotationKeepBalanced, "true")
	state := func(w *world) string { return w.data(leadersConfigMap)["balance"] }
	return mover{
		name: "KeepBalanced", kind: moves.AutoLeaderBalancing,
		start: start, startInVain: withoutElections(start), stop: annotates(apiv1.AnnotationKeepBalanced, "false"), pause: pausesMoves,
		state: state, working: "ChangingLeaders", stopped: "", paused: "Waiting", unmet: "Incomplete",
		claimsSuccess: func(w *world) bool { return w.hasEvent(driver.ReasonLeadersChanged) },
		goalIsMet:     hotBrokerIsRelieved,
	}
}

func demotion() mover {
	start := annotates(apiv1.AnnotationDemote, strconv.Itoa(demotedBroker))
	state := func(w *world) string { return w.data(leadersConfigMap)["demotion"] }
	return mover{
		name: "Demotion", kind: moves.Demotion,
		start: start, startInVain: withoutElections(start), stop: annotates(apiv1.AnnotationDemote, ""), pause: pausesMoves,
		state: state, working: "ChangingLeaders", stopped: "", paused: "Waiting", unmet: "Incomplete",
		claimsSuccess: func(w *world) bool { return state(w) == "Demoted" },
		goalIsMet: func(w *world) bool {
			return w.count(func(p observed.Partition) bool { return p.Leader == demotedBroker || p.Replicas[0] == demotedBroker }) == 0
		},
	}
}

func removalByCommand() mover {
	start := func(w *world) {
		w.terminal.operation = placement.Operation{Mode: placement.RemoveBrokers, Brokers: []int32{leavingBroker}}
	}
	pause := func(w *world, paused bool) {
		w.terminal.isInterrupted = paused
		w.terminal.ctrlC()
	}
	return mover{
		name: "Command", kind: moves.CLIRebalance, onlyAlone: true,
		start: start, startInVain: withReplicaEverywhere(start), stop: func(w *world) { pause(w, true) }, pause: pause,
		state: func(w *world) string {
			if w.terminal.resume != nil && w.terminal.hasPlanFile() {
				return "running"
			}
			return w.terminal.exit
		},
		working: "running", stopped: "incomplete", paused: "incomplete", unmet: "incomplete",
		claimsSuccess: func(w *world) bool { return w.terminal.exit == "complete" },
		goalIsMet:     brokerIsEmpty,
	}
}
