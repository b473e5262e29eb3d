package rebalance

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// inLaterFormat changes the format of a stored proposal, and returns its hashes before and after.
func (e *env) inLaterFormat(name string) (before, after string) {
	e.t.Helper()
	cm := e.configMap(name)
	before = fmt.Sprintf("%x", sha256.Sum256(cm.BinaryData[partKey]))
	cm.BinaryData[partKey][0]++
	e.must(e.store.Update(e.user(), cm))
	return before, fmt.Sprintf("%x", sha256.Sum256(cm.BinaryData[partKey]))
}

func TestProposalInANewerFormatIsKeptUntilItsConfigMapIsDeleted(t *testing.T) {
	for _, engine := range []string{apiv1.EngineBuiltin, apiv1.EngineCruiseControl} {
		t.Run(engine, func(t *testing.T) {
			e := newEnvWith(t, engine, newRemoval("it", 0))
			e.untilInFlight("it")
			e.restart()
			before, after := e.inLaterFormat("it-plan-0")
			r := e.get("it")
			r.Status.SessionID = strings.Replace(r.Status.SessionID, before, after, 1)
			e.must(e.store.Status().Update(e.user(), r))
			e.events = nil
			e.pass("it", 10*time.Minute)
			e.wantCondition("it", apiv1.RebalanceRebalancing, "RecordUnreadable", "go back to the version of Sluice that wrote it")
			if got := e.reasons(); got != "RecordUnreadable" || !slices.Equal(e.configMaps(), []string{"it", "it-plan-0"}) || e.get("it").Status.SessionID != r.Status.SessionID {
				t.Fatalf("events %s, ConfigMaps %v: %s", got, e.configMaps(), e.describe("it"))
			}
			e.must(e.store.Delete(e.user(), e.configMap("it-plan-0")))
			if e.pass("it", 2*time.Hour); e.held(0) > 0 {
				t.Errorf("%d replicas are left: %s", e.held(0), e.describe("it"))
			}
			if _, still := message(e.get("it"), string(apiv1.RebalanceRebalancing), ""); still {
				t.Errorf("it has not ended: %s", e.describe("it"))
			}
		})
	}
}

func (e *strimziEnv) editRecord(key, value string) {
	e.t.Helper()
	cm := e.configMap(ownConfigMap)
	cm.Data[key] = value
	e.must(e.store.Update(e.user(), cm))
}

func TestSluiceWarnsAndKeepsAScaleDownPlanStoredInANewerFormat(t *testing.T) {
	e := newEvenEnv(t)
	e.resize(3)
	e.until("% of")
	e.restart()
	_, hash := e.inLaterFormat(ownConfigMap + "-plan-0")
	e.editRecord("plan", "0+1/"+hash)
	e.reconcileFor(10 * time.Minute)
	e.wantSaid("go back to the version of Sluice that wrote it")
	if got := e.reasons(); got != "RebalanceStarted RecordUnreadable" || !slices.Equal(e.configMaps(), []string{ownConfigMap, ownConfigMap + "-plan-0"}) {
		t.Errorf("events %s, ConfigMaps %v", got, e.configMaps())
	}
}

func TestSluiceDoesNotOverwriteItsConfigMapWhenAValueIsUnknown(t *testing.T) {
	for _, key := range []string{"state", "plan", "knownBrokers", "brokers", "requestState"} {
		t.Run(key, func(t *testing.T) {
			e := newEvenEnv(t)
			good := e.configMap(ownConfigMap).Data[key]
			e.editRecord(key, "of a later version")
			before := e.configMap(ownConfigMap).Data
			e.resize(3)
			e.reconcileFor(10 * time.Minute)
			all := strings.Join(e.events, "\n")
			if e.reasons() != "RecordUnreadable" || !strings.Contains(all, "data."+key) || !maps.Equal(before, e.configMap(ownConfigMap).Data) || e.kafka.Writes() > 0 {
				t.Errorf("%d writes to Kafka; events %s; %v", e.kafka.Writes(), all, e.configMap(ownConfigMap).Data)
			}
			e.editRecord(key, good)
			e.editRecord("later", "kept")
			if e.until("it is empty"); e.configMap(ownConfigMap).Data["later"] != "kept" {
				t.Error("an unknown key was dropped")
			}
		})
	}
}

func TestRebalanceWhoseStateConfigMapIsDeletedLeavesNoThrottle(t *testing.T) {
	e, _ := newRunningRequest(t)
	e.must(e.store.Delete(e.user(), e.configMap(ownConfigMap)))
	e.until("ProposalReady: ")
	e.settled("before the next approval")
}
