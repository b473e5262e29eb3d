package rebalance

import (
	"encoding/json"
	"math"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/sampler"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// busyLeaders counts the partitions with traffic that each broker leads.
func (e *env) busyLeaders() (led [4]int) {
	for _, p := range e.kafka.Assigned() {
		if p.ID%2 == 0 {
			led[p.Leader]++
		}
	}
	return led
}

// windowOf returns how long the traffic of a proposal was measured; zero without traffic.
func (e *env) windowOf(r *apiv1.KafkaRebalance) time.Duration {
	e.t.Helper()
	var result struct {
		Traffic struct{ Window traffic.Window }
	}
	e.must(json.Unmarshal(r.Status.OptimizationResult.Raw, &result))
	return result.Traffic.Window.Length()
}

func TestTrafficIsSampledOnlyWhileARebalanceNeedsIt(t *testing.T) {
	e := newEnv(t, newRebalance("r", apiv1.AnnotationTraffic, "true"))
	s := e.sampled()
	for range 5 {
		e.writes = nil
		_, err := e.reconcile("r")
		e.must(err)
	}
	if text, _ := message(e.get("r"), "PendingProposal", ""); !strings.Contains(text, "waiting for samples") || len(e.writes) > 0 {
		t.Fatalf("it writes %v: %s", e.writes, e.describe("r"))
	}
	e.wantUnlocked()
	s.run(2 * time.Minute)
	if text, _ := message(e.settle("r"), "ProposalReady", ""); !strings.Contains(text, "from 3.00 to 1.00 times the mean") {
		t.Errorf("the proposal says: %s", text)
	}
	var load map[string]map[string]struct{ Before, After float64 }
	e.must(json.Unmarshal([]byte(e.configMap("r").Data["brokerLoad.json"]), &load))
	for name, want := range map[string][2]float64{"leaderNetworkInRateKB": {15e5, 5e5}, "followerNetworkInRateKB": {0, 5e5}, "networkOutRateKB": {30e5, 10e5}} {
		if got := load["0"][name]; math.Abs(got.Before-want[0]/1024)+math.Abs(got.After-want[1]/1024) > 1 {
			t.Errorf("%s of broker 0 is %v KiB, want %v bytes", name, got, want)
		}
	}
	e.annotate("r", apiv1.RebalanceApprove)
	if e.settle("r").State() != apiv1.RebalanceReady || e.busyLeaders() != [4]int{5, 5, 5} {
		t.Errorf("the brokers lead %v: %s", e.busyLeaders(), e.describe("r"))
	}
	s.run(0)
	s.wantNothingKept()
}

func TestRebalanceReportsTrafficThatCannotBeMeasured(t *testing.T) {
	for name, tc := range map[string]struct {
		annotations []string
		mode        string
		broker      int64
		waits       bool
		want        apiv1.RebalanceState
		// says is the type of the condition that says so.
		says string
	}{
		"full gives up":           {waits: true, want: apiv1.RebalanceNotReady, says: "NotReady"},
		"new brokers are filled":  {mode: apiv1.ModeAddBrokers, broker: 2, waits: true, want: apiv1.RebalanceProposalReady, says: "Warning"},
		"a removal does not wait": {mode: apiv1.ModeRemoveBrokers, broker: 1, want: apiv1.RebalanceProposalReady, says: "Warning"},
		"nor does a full disk":    {annotations: []string{apiv1.AnnotationRelieve, "80%"}, want: apiv1.RebalanceProposalReady},
		"nor one that declines":   {annotations: []string{apiv1.AnnotationTraffic, "false"}, want: apiv1.RebalanceProposalReady},
		"nor an invalid one":      {annotations: []string{apiv1.AnnotationLeadersOnly, "yes"}, want: apiv1.RebalanceNotReady},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRebalance("r", tc.annotations...)
			r.Spec.Mode, r.Spec.Brokers = tc.mode, []int64{tc.broker}
			e := newEnv(t, r)
			e.askForTraffic()
			began := e.clock.Now()
			r = e.settle("r")
			_, said := message(r, tc.says, kafkarebalance.ReasonTrafficNotMeasured)
			waited := e.clock.Since(began).Truncate(time.Second)
			if r.State() != tc.want || said != (tc.says != "") || waited != map[bool]time.Duration{true: sampler.WaitLimit}[tc.waits] {
				t.Errorf("after %s: %s", waited, e.describe("r"))
			}
		})
	}
}

func TestReplicasAreBalancedByHourlyTrafficAndLeadersByRecentTraffic(t *testing.T) {
	removal := newRebalance("removal")
	removal.Spec.Mode, removal.Spec.Brokers = apiv1.ModeRemoveBrokers, []int64{1}
	e := newEnv(t, removal, newRebalance("r", apiv1.AnnotationTraffic, "false"))
	e.askForTraffic()
	e.sampled().run(time.Hour)
	if copies, declined := e.windowOf(e.settle("removal")), e.windowOf(e.settle("r")); copies != time.Hour || declined != 0 {
		t.Errorf("a removal is planned on %s, and one without traffic on %s", copies, declined)
	}
	e.edit("r", func(r *apiv1.KafkaRebalance) {
		r.Annotations = map[string]string{apiv1.AnnotationLeadersOnly: "true", apiv1.AnnotationRebalanceAutoApproval: "true"}
	})
	r := e.settle("r")
	copied, _ := e.replicas(2) // the only broker that lacks any
	if led := e.busyLeaders(); r.State() != apiv1.RebalanceReady || e.windowOf(r) != 2*time.Minute || copied > 0 || max(led[0], led[1]) > 8 {
		t.Errorf("planned on %s, %d replicas copied, the brokers lead %v: %s", e.windowOf(r), copied, led, e.describe("r"))
	}
}

func TestRebalanceNeverMakesADemotedBrokerAPreferredLeader(t *testing.T) {
	for name, proposedFirst := range map[string]bool{"demoted before the proposal": false, "demoted after it": true} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, newRebalance("r", apiv1.AnnotationRebalanceAutoApproval, "true"))
			if proposedFirst {
				e.until("r", apiv1.RebalanceProposalReady)
			}
			e.editKafka(func(k *apiv1.Kafka) { k.Annotations[apiv1.AnnotationDemote] = "2" })
			r := e.settle("r")
			if held, _ := e.replicas(2); held == 0 || r.State() != apiv1.RebalanceReady {
				t.Errorf("it has %d replicas: %s", held, e.describe("r"))
			}
			for _, p := range e.kafka.Assigned() {
				if p.Replicas[0] == 2 {
					t.Errorf("partition %d has the replicas %v", p.ID, p.Replicas)
				}
			}
		})
	}
}

func TestRebalanceRequestOnAStrimziClusterWaitsForTrafficSamples(t *testing.T) {
	e := newStrimziEnv(t)
	s := e.sampled()
	e.askForTraffic()
	e.set(apiv1.AnnotationRebalanceRequest, "leaders")
	e.until("Waiting: Request leaders: waiting for samples")
	e.until("NotReady: the traffic could not be measured")
	s.run(2 * time.Minute)
	e.set(apiv1.AnnotationRebalanceApprove, e.request("leaders@2"))
	e.wantSaid("nothing will be copied")
	e.untilReady()
	if led := e.busyLeaders(); e.held(2) > 0 || max(led[0], led[1]) > 8 {
		t.Errorf("%d replicas copied, the brokers lead %v", e.held(2), led)
	}

	s.Close()
	e.kafka.Add(simulated.Broker{ID: 3})
	e.editPool(func(p *apiv1.KafkaNodePool) { p.Spec.Replicas, p.Status.NodeIDs = new(int64(4)), []int64{0, 1, 2, 3} })
	e.until("waiting for samples")
	e.scale(3)
	e.must(e.reconcile())
	e.wantSaid("EmptyingBrokers: ")
	e.wantSaid("only sizes and counts")
}
