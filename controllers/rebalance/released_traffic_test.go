package rebalance

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/leadership"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
	"github.com/sluice-kafka/sluice/test/stored"
)

// afterRelease is a minute after release 0.2.0 wrote the times in its ConfigMaps of leaders.
var afterRelease = time.Date(2026, 12, 27, 10, 46, 50, 0, time.UTC)

// restoreConfigMaps creates the ConfigMaps that release 0.2.0 left in a file.
func (e *env) restoreConfigMaps(file string) {
	e.t.Helper()
	e.restoreConfigMapsOf(stored.Third, file)
}

func (e *env) restoreConfigMapsOf(release stored.Release, file string) {
	e.t.Helper()
	for _, cm := range stored.Objects[corev1.ConfigMap](e.t, release, file) {
		cm.ResourceVersion = ""
		e.must(e.store.Create(e.user(), cm))
	}
}

// withReleasedRebalance has the KafkaRebalance and the ConfigMaps that release 0.2.0 left in a file.
func withReleasedRebalance(t *testing.T, engine, file string) *env {
	t.Helper()
	e := newEnvAt(t, afterRelease, engine, stored.Objects[apiv1.KafkaRebalance](t, stored.Third, file)[0])
	e.restoreConfigMaps(file)
	return e
}

// approveReleased fails the test unless the stored proposal runs to its end.
func (e *env) approveReleased(name string) {
	e.t.Helper()
	session := e.get(name).Status.SessionID
	e.annotate(name, apiv1.RebalanceApprove)
	if after := e.until(name, apiv1.RebalanceReady); after.Status.SessionID != session || e.storedProposal() {
		e.t.Errorf("another proposal was made: %q", e.writes)
	}
}

// releasedScaling fails the test unless every key of the ConfigMap is read.
func (e *strimziEnv) releasedScaling() strimziscaling.Record {
	e.t.Helper()
	data := e.configMap(ownConfigMap).Data
	s, err := strimziscaling.ParseRecord(data)
	e.must(err)
	stored.WantKept(e.t, e.asJSON(data), s.Data(nil, data))
	return s
}

func (e *env) asJSON(data map[string]string) []byte {
	e.t.Helper()
	text, err := json.Marshal(data)
	e.must(err)
	return text
}

// releasedRecord fails the test unless every key of the ConfigMap is read.
func (e *keeperEnv) releasedRecord() leadership.Record {
	e.t.Helper()
	data := e.configMap(leadersConfigMap).Data
	r, err := leadership.ParseRecord(data)
	e.must(err)
	stored.WantKept(e.t, e.asJSON(data), r.Data(nil))
	return r
}

func TestRebalanceRequestFromAnEarlierSluiceVersionStillWaitsForApproval(t *testing.T) {
	e := newStrimziEnv(t)
	e.restoreConfigMaps("request-waiting.jsonl")
	id := e.releasedScaling().Request.ID
	e.set(apiv1.AnnotationRebalanceRequest, "full")
	if e.reconcileFor(time.Hour); e.kafka.Writes() > 0 || e.proposalID() != id {
		t.Fatalf("%d writes to Kafka, and the proposal %s is now: %s", e.kafka.Writes(), id, e.message())
	}
	e.set(apiv1.AnnotationRebalanceApprove, id)
	e.until("Rebalancing: ")
	if e.untilReady(); e.held(2) != 19 || e.storedProposal() {
		t.Errorf("%d replicas on the empty broker; writes %q", e.held(2), e.writes)
	}
}

func TestRebalanceRequestedByAnnotationContinuesAfterASluiceUpgrade(t *testing.T) {
	e := newStrimziEnv(t)
	e.restoreConfigMaps("request-running.jsonl")
	s := e.releasedScaling()
	if !s.Running() {
		t.Fatalf("it is read as %+v", s)
	}
	e.set(apiv1.AnnotationRebalanceRequest, "full")
	e.set(apiv1.AnnotationRebalanceApprove, s.Request.ID)
	if e.untilReady(); e.held(2) != 19 || e.storedProposal() {
		t.Errorf("%d replicas on the empty broker; writes %q", e.held(2), e.writes)
	}
	e.settled("in the end")
}

func TestRunningScaleDownKeepsItsDestinationBrokersAfterASluiceUpgrade(t *testing.T) {
	e := newStrimziEnv(t)
	e.restoreConfigMaps("strimzi-scaling.jsonl")
	if diff := cmp.Diff([]int32{0, 2}, e.releasedScaling().Operation.EligibleBrokers); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	e.scale(2)
	if e.until("it is empty, and Strimzi removes it"); e.held(1) > 0 || e.storedProposal() {
		t.Errorf("%d replicas are left; writes %q", e.held(1), e.writes)
	}
}

func TestBrokerRegainsLeadershipWhenADemotionStoredByAnOlderSluiceIsLifted(t *testing.T) {
	e := newKeeperEnv(newEnv(t), nil)
	e.kafka.Delete("events")
	e.kafka.Create("events", slices.Repeat([][]int32{{0, 1, 2}, {2, 0, 1}}, 15), 1<<30)
	e.restoreConfigMaps("leaders-demoted.jsonl")
	if r := e.releasedRecord(); r.Demotion.State != leadership.Demoted {
		t.Errorf("it is read as %+v", r)
	}
	e.pass(3 * time.Minute)
	if e.leads(1, 9, 11); e.configMap(leadersConfigMap) != nil {
		t.Errorf("the record stays: %v", e.configMap(leadersConfigMap).Data)
	}
}

func TestLeaderBalancingKeepsItsCooldownAfterASluiceUpgrade(t *testing.T) {
	e := newKeeperEnv(newEnvAt(t, afterRelease, apiv1.EngineBuiltin), nil)
	e.restoreConfigMaps("leaders-changed.jsonl")
	changed := e.releasedRecord().ChangedAt
	e.overload("events")
	e.pass(time.Minute)
	e.says("balance", "pausing until "+changed.Add(lasts).Format(time.RFC3339))
}

func TestProposalForUnevenTrafficCanBeApprovedAfterASluiceUpgrade(t *testing.T) {
	e := newKeeperEnv(withReleasedRebalance(t, apiv1.EngineBuiltin, "leaders-offer.jsonl"), nil)
	if offered := e.releasedRecord().OfferedAt; afterRelease.Sub(offered) != time.Minute {
		t.Fatalf("the time of the offer is read as %s", offered)
	}
	e.createTopic("single", 1)
	e.overload("single")
	e.pass(2 * lasts)
	e.told("")
	e.approveReleased(offered)
	e.leads(0, 3, 4)
}

func busyOnBrokerZero(p observed.Partition) bool { return p.ID%3 == 0 }

func TestLeaderOnlyProposalFromAnEarlierSluiceVersionCanBeApproved(t *testing.T) {
	e := newKeeperEnv(withReleasedRebalance(t, apiv1.EngineBuiltin, "rebalance-leaders-only.jsonl"), nil)
	e.busy = busyOnBrokerZero
	e.approveReleased("it")
	if e.leads(0, 3, 4); e.kafka.Copied() > 0 {
		t.Errorf("%d bytes were copied", e.kafka.Copied())
	}
}

// Only the recorded moves can show that a full rebalance of Cruise Control has reached its goal.
func TestCruiseControlCompletesAFullRebalanceProposedBeforeASluiceUpgrade(t *testing.T) {
	e := withReleasedRebalance(t, apiv1.EngineCruiseControl, "rebalance-cruise-control.jsonl")
	if e.approveReleased("it"); e.held(2) == 0 {
		t.Error("the empty broker has no replica")
	}
}

func TestRunningScaleDownIsNotReplannedAfterASluiceUpgrade(t *testing.T) {
	const file = "scale-down.jsonl"
	e := newScaledEnv(t, stored.Objects[apiv1.KafkaRebalance](t, stored.Third, file)[0])
	e.restoreConfigMaps(file)
	e.resource.Status.AutoRebalance.State = apiv1.AutoRebalanceOnScaleDown
	e.want(0, 2)
	if e.runToTheEnd(); e.held(1) > 0 || e.created > 0 || e.storedProposal() {
		t.Errorf("%d replicas are left; Events %q, writes %q", e.held(1), e.notes, e.writes)
	}
}
