package rebalance

import (
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/records"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

const approved = apiv1.AnnotationRebalanceAutoApproval

// Only what was shown is ever carried out: a plan that somebody else put there is not.
func TestApprovedProposalIsNotExecutedIfItsConfigMapWasSwapped(t *testing.T) {
	e := newEnv(t, newRebalance("even"), newRebalance("away"))
	e.edit("away", func(r *apiv1.KafkaRebalance) { r.Spec.Mode, r.Spec.Brokers = apiv1.ModeRemoveBrokers, []int64{0} })
	e.settle("even")
	e.settle("away")
	forged := e.configMap("even-plan-0")
	e.must(e.store.Delete(e.user(), forged))
	forged.ResourceVersion, forged.BinaryData = "", e.configMap("away-plan-0").BinaryData
	e.must(e.store.Create(e.user(), forged))
	e.annotate("even", apiv1.RebalanceApprove)
	r := e.settle("even")
	if r.State() != apiv1.RebalanceProposalReady || e.kafka.Writes() > 0 || len(r.Finalizers) > 0 {
		t.Errorf("%d writes to Kafka: %s", e.kafka.Writes(), e.describe("even"))
	}
	if got := e.configMaps(); !slices.Equal(got, []string{"away", "away-plan-0", "even", "even-plan-1"}) {
		t.Errorf("ConfigMaps %v", got)
	}
}

func TestBuiltinEngineIgnoresSpecGoalsWithAWarning(t *testing.T) {
	r := newRebalance("even")
	r.Spec.Goals = []string{"RackAwareGoal"}
	e := newEnv(t, r)
	if text, _ := message(e.settle("even"), apiv1.ConditionWarning, "IgnoredFields"); !strings.Contains(text, "spec.goals") {
		t.Errorf("no warning: %s", e.describe("even"))
	}
}

// A tenth of the topics goes while it moves: the rest is planned again.
func TestRunningRebalanceIsPlannedAgainIfManyOfItsPartitionsAreDeleted(t *testing.T) {
	e := newEnv(t, newRebalance("even", approved, "true"))
	lists := make([][]int32, 30)
	for i := range lists {
		lists[i] = []int32{0, 1}
	}
	e.kafka.Create("payments", lists, 1e9)
	session := e.until("even", apiv1.RebalanceRebalancing).Status.SessionID
	e.kafka.Delete("payments")
	if r := e.settle("even"); r.State() != apiv1.RebalanceReady || r.Status.SessionID == session {
		t.Errorf("no new proposal was made: %s", e.describe("even"))
	}
	if got := e.reasons(); !strings.Contains(got, "ProposalOutOfDate") {
		t.Errorf("events %s", got)
	}
}

func TestEachRebalanceModeEndsInTheExpectedState(t *testing.T) {
	tests := map[string]struct {
		change func(*apiv1.KafkaRebalance)
		want   apiv1.RebalanceState
		says   string
		// left are the replicas on broker 0 afterwards.
		left int
	}{
		"a broker goes":    {func(r *apiv1.KafkaRebalance) { r.Spec.Mode, r.Spec.Brokers = apiv1.ModeRemoveBrokers, []int64{0} }, apiv1.RebalanceReady, "30 of 30", 0},
		"no disk is full":  {func(r *apiv1.KafkaRebalance) { r.Annotations[apiv1.AnnotationRelieve] = "85%" }, apiv1.RebalanceReady, "0 of 0", 30},
		"all are excluded": {func(r *apiv1.KafkaRebalance) { r.Spec.ExcludedTopics = "ord.*" }, apiv1.RebalanceReady, "0 of 0", 30},
		"too many go":      {func(r *apiv1.KafkaRebalance) { r.Spec.Mode, r.Spec.Brokers = apiv1.ModeRemoveBrokers, []int64{0, 1} }, apiv1.RebalanceNotReady, "broker 1 still holds 30", 30},
		"a mistyped ID":    {func(r *apiv1.KafkaRebalance) { r.Spec.Mode, r.Spec.Brokers = apiv1.ModeRemoveBrokers, []int64{10} }, apiv1.RebalanceNotReady, "broker 10 is not registered", 30},
		"no broker":        {func(r *apiv1.KafkaRebalance) { r.Spec.Mode = apiv1.ModeAddBrokers }, apiv1.RebalanceNotReady, "spec.brokers", 30},
		"endless brokers": {func(r *apiv1.KafkaRebalance) {
			r.Spec.Mode, r.Spec.Brokers = apiv1.ModeRemoveBrokers, make([]int64, 200_000)
		}, apiv1.RebalanceNotReady, "list 1000 at most", 30},
		"endless volumes": {func(r *apiv1.KafkaRebalance) {
			r.Spec.Mode, r.Spec.MoveReplicasOffVolumes = apiv1.ModeRemoveDisks, []apiv1.BrokerVolumes{{BrokerID: new(int64), VolumeIDs: make([]int64, 200_000)}}
		}, apiv1.RebalanceNotReady, "list 1000 at most", 30},
		"a wrong share":  {func(r *apiv1.KafkaRebalance) { r.Annotations[apiv1.AnnotationRelieve] = "0.85" }, apiv1.RebalanceNotReady, "sluice.dev/relieve", 30},
		"within brokers": {func(r *apiv1.KafkaRebalance) { r.Spec.RebalanceDisk = true }, apiv1.RebalanceNotReady, "spec.rebalanceDisk", 30},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			r := newRebalance("it", approved, "true")
			tc.change(r)
			e := newEnv(t, r)
			r = e.settle("it")
			text, _ := message(r, string(tc.want), "")
			if held, _ := e.replicas(0); r.State() != tc.want || !strings.Contains(text, tc.says) || held != tc.left {
				t.Errorf("%d replicas on broker 0, want %d: %s", held, tc.left, e.describe("it"))
			}
		})
	}
}

func TestDiskLimitAnnotationOfTheKafkaAppliesToProposalsAndIsValidated(t *testing.T) {
	for limit, want := range map[string]apiv1.RebalanceState{"99%": apiv1.RebalanceProposalReady, "full": apiv1.RebalanceNotReady} {
		t.Run(limit, func(t *testing.T) {
			e := newEnv(t, newRebalance("even"))
			k := newKafka()
			k.Annotations[apiv1.AnnotationDiskLimit] = limit
			e.must(e.store.Patch(e.user(), k, client.Merge))
			r := e.settle("even")
			if r.State() != want {
				t.Fatalf("not %s: %s", want, e.describe("even"))
			}
			if want == apiv1.RebalanceNotReady {
				return
			}
			p, err := records.Store{Live: e.store}.LoadPlan(t.Context(), records.ProgressConfigMap(r),
				kafkarebalance.ParseSession(r.Status.SessionID).PlanLocation)
			if err != nil || p.Operation.DiskLimit != 0.99 {
				t.Errorf("limit %v, %v", p, err)
			}
		})
	}
}
