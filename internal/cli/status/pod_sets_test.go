package status

import (
	"slices"
	"testing"
)

// podSetFailed has the condition that Strimzi writes, whose status is in lowercase.
const podSetFailed = `{status: {conditions: [{type: Error, status: "true", reason: KubernetesClientException,
	lastTransitionTime: "2026-01-01T11:58:00.123456789Z",
	message: 'Failure executing: POST at: https://10.96.0.1:443/api/v1/namespaces/kafka/pods. Message: Pod "shop-brokers-3" is invalid:
		spec.containers[0].volumeMounts[6].name: Not found: "keytab". Received status: Status(apiVersion=v1, code=422).'}]}}`

func TestErrorOfAStrimziPodSetIsTheCauseOfItsMissingPods(t *testing.T) {
	r := newKubernetes(t, changes{"podset": podSetFailed, "pod3": "", "controllers": `{status: {nodeIds: [9]}}`}).report(t)
	expectText(t, r, "NOT READY", "(for 119s) StrimziPodSet/shop-brokers", `Not found: "keytab"`, "!Received status")
	if causes := r.Clusters[0].PodDownCauses; len(causes) != 1 || causes[0].Reason != "PodNotCreated" || !slices.Equal(causes[0].Pods, []string{"shop-brokers-3"}) {
		t.Errorf("got %+v", causes)
	}
}

func TestStepsLeadToThePodOfABrokerOnlyIfItExists(t *testing.T) {
	const (
		brokerDown    = `{data: {state: Degraded, problems: '[{"kind": "BrokersDown", "brokers": [3]}]'}}`
		noController  = `{data: {state: Unavailable, problems: '[{"kind": "NoActiveController"}]'}}`
		awaitsBroker  = `{data: {state: Waiting, knownBrokers: "0,1,2"}}`
		starting      = `{status: ` + podIsStarting + `}`
		describeKafka = "kubectl describe kafka shop" + inKafka
	)
	for name, test := range map[string]struct {
		changes
		want []string
	}{
		"an error without a missing pod": {changes{"podset": podSetFailed}, nil},
		"a missing pod without an error": {changes{"pod3": "", "health": brokerDown}, []string{"BrokersDown", describeKafka}},
		"an unreadable pod set": {
			changes{"pod3": "", "health": brokerDown, "podset": `{status: {conditions: 1}}`}, []string{"BrokersDown", describeKafka}},
		"one of two controllers is missing": {
			changes{"controllers": `{status: {nodeIds: [8, 9]}}`, "pod9": readyPod("shop-controllers-9"), "health": noController},
			[]string{"NoActiveController", "kubectl describe pod shop-controllers-9" + inKafka}},
		"a new broker does not start": {
			changes{"scaling": awaitsBroker, "pod0": starting, "pod3": starting}, []string{"Waiting", "kubectl describe pod shop-brokers-3" + inKafka}},
		"a new broker has no pod": {changes{"scaling": awaitsBroker, "pod3": ""}, []string{"Waiting", describeKafka}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := outline(newKubernetes(t, test.changes).report(t)); !slices.Equal(got, test.want) {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}
