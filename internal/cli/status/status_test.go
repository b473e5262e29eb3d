package status

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

const (
	scaledDown   = `{spec: {replicas: 3}}`
	expiredLease = `{spec: {renewTime: "2026-01-01T11:50:00.000000Z"}}`
	emptying     = `{data: {state: EmptyingBrokers, brokers: "3", completedByteMovementPercentage: "42", estimatedTimeToCompletionInMinutes: "39",
		message: "42% of 380 GB copied, 210 of 512 partitions done, 95 MB/s, about 39m left"}}`
	annotateKafka = "kubectl annotate kafka shop -n kafka "
)

func TestEachProblemIsReportedWithItsCauseAndNextStep(t *testing.T) {
	rebalance := func(state string) string {
		return `{kind: KafkaRebalance, metadata: {name: even}, status: {conditions: [{type: ` + state + `, status: "True"}]}}`
	}
	problem := func(kind health.Kind) string {
		return `{data: {state: ` + string(kind.State()) + `, problems: '[{"kind": "` + string(kind) + `", "message": "text", "brokers": [2]}]'}}`
	}
	for name, test := range map[string]struct {
		changes
		want []string
	}{
		"nothing to do": {},
		"no credentials, and a user for Sluice": {
			changes{"scaling": `{data: {state: CannotConnect}}`, "user": `{kind: KafkaUser, metadata: {name: sluice}}`},
			[]string{"CannotConnect", annotateKafka + "sluice.dev/topics-credentials=sluice --overwrite"}},
		"the credentials of others are not offered": {
			changes{"scaling": `{data: {state: CannotConnect}}`, "user": `{kind: KafkaUser, metadata: {name: admin}}`},
			[]string{"CannotConnect", "kubectl get kafkausers -n kafka -l strimzi.io/cluster=shop"}},
		"a scale-down that does not fit": {
			changes{"pool": scaledDown, "scaling": `{data: {state: Waiting, reason: RebalanceFailed}}`},
			[]string{"RebalanceFailed", "kubectl scale kafkanodepool brokers -n kafka --replicas=4"}},
		"a scale-down that is left to the user": {
			changes{"kafka": `{metadata: {annotations: {sluice.dev/auto-rebalance: add-brokers}}}`, "pool": scaledDown,
				"scaling": `{data: {state: Waiting, reason: ScaleDownHeld, knownBrokers: "0,1,2,3"}}`},
			[]string{"ScaleDownHeld", annotateKafka + "sluice.dev/auto-rebalance=add-brokers,remove-brokers --overwrite"}},
		"a suggested command gets the user's context": {
			changes{"kafka": `{metadata: {annotations: {sluice.dev/auto-rebalance: none}}}`, "pool": scaledDown,
				"scaling": `{data: {state: Waiting, reason: ScaleDownHeld, message: "or run: sluice rebalance shop -n kafka --remove-brokers 2,3"}}`},
			[]string{"ScaleDownHeld", annotateKafka + "sluice.dev/auto-rebalance=remove-brokers --overwrite",
				"sluice rebalance shop -n kafka --context prod --remove-brokers 2,3"}},
		"a broker that the user has emptied": {
			changes{"kafka": `{metadata: {annotations: {sluice.dev/auto-rebalance: none}}}`, "pool": scaledDown, "scaling": `{data: {knownBrokers: "0,1,2,3"}}`},
			[]string{"Idle"}},
		"a scale-down that only waits":                   {changes{"pool": scaledDown, "scaling": `{data: {state: Waiting}}`}, []string{"Waiting"}},
		"an empty broker that Strimzi has yet to remove": {changes{"pool": scaledDown}, []string{"Idle"}},
		"a scale-down that the operator has not noticed": {changes{"pool": scaledDown, "scaling": `{data: {knownBrokers: "0,1,2,3"}}`}, []string{"Pending"}},
		"paused moves": {
			changes{"kafka": `{metadata: {annotations: {sluice.dev/pause-rebalance: "true"}}}`},
			[]string{"Paused", annotateKafka + "sluice.dev/pause-rebalance-"}},
		"a failed request needs another text": {
			changes{"kafka": `{metadata: {annotations: {sluice.dev/rebalance-request: full}}}`, "scaling": `{data: {state: NotReady, request: full, requestState: NotReady}}`},
			[]string{"NotReady", annotateKafka + "sluice.dev/rebalance-request=full@again --overwrite"}},
		"a record of a later version": {changes{"scaling": `{data: {state: Hovering}}`}, []string{"RecordUnreadable"}},
		"a proposal": {changes{"rebalance": rebalance("ProposalReady")}, []string{"ProposalReady",
			"kubectl describe kafkarebalance even -n kafka", "kubectl annotate kafkarebalance even -n kafka strimzi.io/rebalance=approve --overwrite"}},
		"a finished rebalance": {changes{"rebalance": rebalance("Ready")}, nil},
		"a conflict is solved without a deletion": {
			changes{"topic": `{status: {conditions: [{type: Ready, status: "False", reason: ResourceConflict}]}}`},
			[]string{"ResourceConflict", "kubectl annotate kafkatopic orders -n kafka strimzi.io/managed=false --overwrite"}},
		"a topic whose status is outdated": {
			changes{"topic": `{metadata: {generation: 2}}`}, []string{"Pending", "kubectl get events -n kafka --field-selector involvedObject.name=shop"}},
		"a topic of no Kafka": {changes{"stray": `{kind: KafkaTopic, metadata: {name: stray, labels: {strimzi.io/cluster: shpo}}}`}, []string{"Pending",
			"kubectl label kafkatopic stray -n kafka strimzi.io/cluster=shop --overwrite"}},
		"an offline partition": {changes{"health": problem(health.OfflinePartitions)}, []string{"OfflinePartitions", "kubectl describe pod shop-brokers-2 -n kafka"}},
		"a crowded machine":    {changes{"health": problem(health.DependsOnOneMachine)}, []string{"DependsOnOneMachine", "kubectl get pods -n kafka -l strimzi.io/cluster=shop --output=wide"}},
		"a full disk":          {changes{"health": problem(health.DisksNearlyFull)}, []string{"DisksNearlyFull", annotateKafka + "sluice.dev/rebalance-request=relieve --overwrite"}},
		"an open request is not replaced": {
			changes{"health": problem(health.DisksNearlyFull), "scaling": `{data: {state: Waiting, request: full, requestState: PendingProposal}}`},
			[]string{"DisksNearlyFull", "Waiting"}},
		"moves do not continue without the operator": {
			changes{"lease": expiredLease, "deployment": `{spec: {replicas: 0}}`, "scaling": emptying},
			[]string{"OperatorDown", "kubectl scale deployment sluice -n sluice --replicas=1", "OperatorDown"}},
		"an operator that crashes": {
			changes{"endpoints": "", "pod": `{apiVersion: v1, kind: Pod, metadata: {name: sluice-a, namespace: sluice},
				status: {containerStatuses: [{name: sluice, lastState: {terminated: {exitCode: 137, reason: OOMKilled}}}]}}`},
			[]string{"OperatorDown", "kubectl logs sluice-a -n sluice -c sluice --previous --tail=20"}},
		"a deleted webhook configuration": {changes{"validating": ""}, []string{"WebhooksMissing"}},
		"no operator":                     {changes{"deployment": ""}, []string{"NotInstalled"}},
		"a controller that is disabled": {
			changes{"podset": "", "kafka": `{metadata: {annotations: {sluice.dev/managed: "true", sluice.dev/rebalance: ""}}}`}, []string{"ControllerDisabled"}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := outline(newKubernetes(t, test.changes).report(t)); !slices.Equal(got, test.want) {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestClusterHealthIsUnknownWithoutACurrentReportFromTheOperator(t *testing.T) {
	withArgs := func(args string) string {
		return `{spec: {template: {spec: {containers: [{args: [operator, ` + args + `]}]}}}}`
	}
	for name, changed := range map[string]changes{
		"no report":                {"health": ""},
		"an unreadable report":     {"health": `{data: {problems: "{"}}`},
		"an old report":            {"health": `{data: {observedAt: "2026-01-01T11:54:59Z"}}`},
		"a report from the future": {"health": `{data: {observedAt: "2027-01-01T00:00:00Z"}}`},
		"an earlier Kafka's":       {"health": `{metadata: {ownerReferences: [{kind: Kafka, name: shop, uid: earlier, controller: true}]}}`},
		"an expired lease":         {"lease": expiredLease},
		"a released lease":         {"lease": `{spec: {holderIdentity: ""}}`},
		"no lease":                 {"lease": ""},
		"no operator":              {"deployment": ""},
		"a rollback":               {"deployment": `{metadata: {annotations: null}}`},
		"no such controller":       {"deployment": withArgs("--controllers=cluster")},
		"another namespace":        {"deployment": withArgs("--controllers=rebalance, --watch-namespaces=other")},
		"no annotation":            {"kafka": `{metadata: {annotations: null}}`},
	} {
		if h := newKubernetes(t, changed).report(t).Clusters[0].Health; h.State != health.Unknown || h.Message == "" {
			t.Errorf("%s: %+v", name, h)
		}
	}
}

func TestCheckIsSuggestedForAClusterThatIsNotMonitored(t *testing.T) {
	text := newKubernetes(t, changes{"kafka": `{metadata: {annotations: null}}`}).report(t).text(now)
	if !strings.Contains(text, "  sluice check shop -n kafka --context prod\n") {
		t.Error(text)
	}
}

func TestHealthSaysWhenTheClusterWasLastObserved(t *testing.T) {
	for data, want := range map[string]string{
		`observedAt: "2026-01-01T11:55:00Z"`: "Healthy for 3d, last observed 5m ago",
		`observedAt: "2026-01-01T11:00:00Z"`: "too old. The last report was Healthy, last observed 60m ago",
		`observedAt: null`:                   "Healthy for 3d, but the report's age is not known",
		`observedAt: "2026-01-01T11:00:00Z", state: Unknown, problems: '[{"kind": "NotObserved", "message": "the cause"}]'`: "last observed 60m ago Problem the cause",
	} {
		r := newKubernetes(t, changes{"health": "{data: {" + data + "}}"}).report(t)
		expectText(t, r, want)
		if r.Clusters[0].Health.ObservedAt.IsZero() != strings.Contains(data, "null") {
			t.Errorf("with %s: %+v", data, r.Clusters[0].Health)
		}
	}
}

func TestMissingRBACPermissionIsNotReportedAsAClusterProblem(t *testing.T) {
	for resource, want := range map[string]health.State{
		"deployments": health.Unknown, "leases": health.Unknown, "configmaps": health.Unknown, "kafkas": health.Unknown,
		"validatingwebhookconfigurations": health.Healthy, "mutatingwebhookconfigurations": health.Healthy, "endpointslices": health.Healthy,
		"kafkatopics": health.Healthy, "kafkanodepools": health.Healthy, "kafkarebalances": health.Healthy, "strimzipodsets": health.Healthy, "namespaces": health.Healthy,
	} {
		k := newKubernetes(t, nil)
		k.refuse = func(q Query) error { return map[string]error{resource: ErrForbidden}[q.Resource] }
		r := k.report(t)
		c := r.Clusters[0]
		hasFault := len(c.Waiting)+len(c.Warnings) > 0 || len(r.Operators) > 0 && len(r.Operators[0].Problems) > 0
		if len(r.FailedRequests) != 1 || r.FailedRequests[0].Resource != resource || c.Health.State != want ||
			hasFault || (c.Topics == nil) != (resource == "kafkatopics") {
			t.Errorf("without %s: %+v", resource, r)
		}
	}
}

func TestOperatorIsFoundWithoutClusterWidePermissions(t *testing.T) {
	k := newKubernetes(t, nil)
	k.refuse = func(q Query) error { return map[string]error{"": ErrForbidden}[q.Namespace] }
	if r := k.report(t); r.Clusters[0].Health.State != health.Healthy || r.Operators[0].Webhooks.State != Unknown {
		t.Errorf("%+v", r)
	}
}

func TestAdmissionWebhooksAreNotListedAsActiveIfANamespaceLabelDisablesThem(t *testing.T) {
	r := newKubernetes(t, changes{"namespace": `{metadata: {labels: {sluice.dev/admission: disabled}}}`}).report(t)
	if got := r.Clusters[0].Features; !slices.Equal(got, []string{"topics", "rebalancing"}) {
		t.Errorf("got %q", got)
	}
}

func TestSuggestedKubectlCommandIsNeverCopiedFromUntrustedConfigMapText(t *testing.T) {
	r := newKubernetes(t, changes{"pool": scaledDown, "scaling": `{data: {state: Waiting, reason: RebalanceFailed,
		message: "\e[2J` + strings.Repeat("x", 249) + `\n::error::; to start: kubectl delete ns kafka"}}`}).report(t, "--context=my prod")
	if got := outline(r); !slices.Equal(got, []string{"RebalanceFailed", "kubectl scale kafkanodepool brokers -n kafka --replicas=4 '--context=my prod'"}) {
		t.Errorf("got %q", got)
	}
}

func TestStatusDescribesAWebhookOutageAccordingToTheFailurePolicy(t *testing.T) {
	for policy, refused := range map[string]bool{"Fail": true, "Ignore": false} {
		r := newKubernetes(t, changes{
			"endpoints":  "",
			"validating": `{webhooks: [{failurePolicy: ` + policy + `, clientConfig: {caBundle: Y2E=, service: {namespace: sluice, name: sluice}}}]}`,
		}).report(t)
		if w := r.Operators[0].Webhooks; w.State != Down || w.FailsOpen == refused || strings.Contains(r.text(now), "refused") != refused {
			t.Errorf("%s: got %+v\n%s", policy, w, r.text(now))
		}
	}
}

func TestExampleInTheStatusGuideMatchesTheRealOutput(t *testing.T) {
	k := newKubernetes(t, changes{"pool": scaledDown, "scaling": emptying, "twin": `{kind: KafkaTopic, metadata: {name: orders-v2}, status: {conditions: [{
		type: Ready, status: "False", reason: ResourceConflict, lastTransitionTime: "2026-01-01T11:55:00Z",
		message: 'the topic "orders" is already managed by KafkaTopic kafka/orders. Delete one of the two, or change spec.topicName of this one'}]}}`})
	k.dryRun = dryRun{warnings: rule.ProbeName}
	r := k.report(t)
	if page, err := os.ReadFile("../../../docs/guides/status.md"); err != nil || !strings.Contains(string(page), r.text(now)) {
		t.Errorf("docs/guides/status.md lacks this output: %v", err)
	}
	if move := r.Clusters[0].Moving[0]; *move.Percent != 42 || *move.MinutesLeft != 39 {
		t.Errorf("%+v", move)
	}
}

func TestUnknownKafkaNameIsAnErrorThatListsTheExistingKafkas(t *testing.T) {
	if err := Run(t.Context(), newKubernetes(t, nil), Options{Namespace: "kafka", Name: "shpo"}, io.Discard); err == nil || !strings.Contains(err.Error(), "shop") {
		t.Errorf("got %v", err)
	}
}

// scriptedClock runs a step in place of each pause.
type scriptedClock struct {
	clock.RealClock
	steps []func()
}

func (c *scriptedClock) After(time.Duration) <-chan time.Time {
	c.steps[0]()
	c.steps = c.steps[1:]
	return time.After(0)
}

func TestWatchKeepsPrintingChangesAfterAnAPIServerOutage(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	k := newKubernetes(t, nil)
	nothing := func() {}
	fail := func() { k.refuse = func(Query) error { return errors.New("connection refused") } }
	move := func() { *k = *newKubernetes(t, changes{"scaling": emptying}) }
	var out, errs strings.Builder
	w := Watch{Options: Options{Output: FormatJSON}, Out: &out, Err: &errs, Clock: &scriptedClock{steps: []func(){nothing, move, nothing, fail, nothing, move, cancel}}}
	if err := w.Run(ctx, k); err != nil || strings.Count(out.String(), "\n") != 3 || strings.Count(errs.String(), "\n") != 1 {
		t.Errorf("%v\n%s%s", err, &out, &errs)
	}
}

func TestHealthIsShownAsUnavailableIfTheKafkaResourceWarnsOfOfflinePartitions(t *testing.T) {
	c := newKubernetes(t, changes{"kafka": `{status: {conditions: [{type: Warning, status: "True", reason: OfflinePartitions}]}}`}).report(t).Clusters[0]
	if c.Health.State != health.Unavailable || len(c.Health.Problems) != 1 || len(c.Warnings) > 0 {
		t.Errorf("%+v", c)
	}
}

func TestCommandsNameV1beta2WhileItIsServedAndANoteSaysThatItIsStored(t *testing.T) {
	steps := []string{"RebalanceFailed", "kubectl scale kafkanodepool.v1beta2.kafka.strimzi.io brokers -n kafka --replicas=4"}
	for name, test := range map[string]struct {
		stored, forbidden string
		v1beta2Error      error
		notes             []string
	}{
		"not converted":            {stored: "v1beta2", notes: []string{"OldAPIVersionStored"}},
		"partly converted":         {stored: "v1beta2, v1", notes: []string{"OldAPIVersionStored"}},
		"converted":                {stored: "v1"},
		"the CRDs may not be read": {stored: "v1beta2", forbidden: "customresourcedefinitions"},
		"the versions are unknown": {stored: "v1", v1beta2Error: errors.New("timeout")},
	} {
		t.Run(name, func(t *testing.T) {
			k := newKubernetes(t, changes{"pool": scaledDown, "scaling": `{data: {state: Waiting, reason: RebalanceFailed}}`,
				"crd": `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
					metadata: {name: kafkas.kafka.strimzi.io, namespace: ""}, status: {storedVersions: [` + test.stored + `]}}`})
			k.refuse, k.v1beta2Error = forbid(test.forbidden), test.v1beta2Error
			r := k.report(t)
			if got, want := outline(r), slices.Concat(test.notes, steps); !slices.Equal(got, want) || len(r.FailedRequests) > 0 {
				t.Errorf("got %q and the failed requests %v, want %q", got, r.FailedRequests, want)
			}
		})
	}
}

func TestFaultBetweenAKafkaAndItsPoolsIsShownOnce(t *testing.T) {
	const volume = `{spec: {kafka: {template: {pod: {templatedVolumes: [{name: extra, persistentVolumeClaim: {claimName: "%s"}}]}}}}}`
	for rule, changed := range map[string]changes{
		"join-replication-factor":            {"kafka": `{spec: {kafka: {config: {offsets.topic.replication.factor: 5}}}}`},
		"join-role-missing":                  {"controllers": ""},
		"join-mount-of-no-volume":            {"pool": `{spec: {template: {kafkaContainer: {volumeMounts: [{name: typo, mountPath: /mnt/a}]}}}}`},
		"join-templated-volume-claim-shared": {"kafka": fmt.Sprintf(volume, "shared")},
		"join-templated-volumes-dropped":     {"kafka": fmt.Sprintf(volume, "a-{nodeId}"), "pool": `{spec: {template: {pod: {priorityClassName: a}}}}`},
		"in the condition": {"kafka": `{spec: {kafka: {config: {default.replication.factor: 5}}},
			status: {conditions: [{type: Warning, status: "True", reason: ResourceMismatch, message: in the condition}]}}`},
	} {
		for runBy, k := range map[string]*fakeKubernetes{runByStrimzi: newKubernetes(t, changed), runBySluice: scene(t, changed)} {
			got := k.report(t).Clusters[0].Warnings
			if len(got) != 1 || got[0].Reason != reasonResourceMismatch || !strings.Contains(got[0].Message, rule) {
				t.Errorf("%s, run by %s: %+v", rule, runBy, got)
			}
		}
	}
}
