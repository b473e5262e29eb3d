package status

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

const (
	podIsReady = `{conditions: [{type: Ready, status: "True"}]}`
	// podLostItsMachine is the status that the node controller gives a ready pod when its Node stops reporting.
	podLostItsMachine = `{conditions: [{type: Ready, status: "False"}, {type: ContainersReady, status: "True"}]}`
	podIsStarting     = `{conditions: [{type: Ready, status: "False"}, {type: ContainersReady, status: "False"}]}`
	nodeIsSilent      = `{status: {conditions: [{type: Ready, status: Unknown, lastTransitionTime: "2026-01-01T11:58:00Z"}]}}`
	volumeIsElsewhere = "0/3 nodes are available: 1 node(s) were unschedulable, 2 node(s) didn't match PersistentVolume's node affinity."
	notReady          = `{status: {conditions: [{type: Ready, status: "False", reason: PodsNotReady, message: these pods are not ready},
		{type: EvictionsWait, status: "True", reason: EvictionUnsafe, message: pods cannot be evicted}]}}`
	inKafka = " -n kafka"
)

// scene returns a fake Kubernetes with a Kafka that Sluice runs. Broker 0 and controller 1 are on Node worker-1, where they have
// local volumes, and broker 2 is elsewhere. The layers of changes are merged into these objects in order.
func scene(t *testing.T, layers ...changes) *fakeKubernetes {
	t.Helper()
	base := changes{
		"podset":      "",
		"scaling":     "",
		"pod3":        "",
		"deployment":  `{spec: {selector: {matchLabels: {app: sluice}}, template: {spec: {containers: [{args: [operator, "--controllers=topic,cluster,rebalance"]}]}}}}`,
		"kafka":       `{metadata: {annotations: {sluice.dev/managed: "true", sluice.dev/rebalance: ""}}}`,
		"pool":        `{spec: {replicas: 2}, status: {nodeIds: [0, 2]}}`,
		"controllers": `{kind: KafkaNodePool, metadata: {name: controllers}, spec: {replicas: 1, roles: [controller]}, status: {nodeIds: [1]}}`,
		"class":       `{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast, namespace: ""}, provisioner: disks.example.com}`,
		"node": `{apiVersion: v1, kind: Node, metadata: {name: worker-1, namespace: "", labels: {kubernetes.io/hostname: worker-1, zone: a}},
			status: {conditions: [{type: Ready, status: "True"}]}}`,
	}
	for id, pod := range []string{"shop-brokers-0", "shop-controllers-1", "shop-brokers-2"} {
		node := fmt.Sprint("worker-", max(id, 1))
		base[fmt.Sprint("pod", id)] = fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: %s, labels: {strimzi.io/name: shop-kafka}},
			spec: {nodeName: %s, volumes: [{persistentVolumeClaim: {claimName: data-%d}}]}, status: %s}`, pod, node, id, podIsReady)
		base[fmt.Sprint("pvc", id)] = fmt.Sprintf(`{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-%d},
			spec: {storageClassName: fast, volumeName: pv-%[1]d}, status: {phase: Bound}}`, id)
		base[fmt.Sprint("pv", id)] = fmt.Sprintf(`{apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-%d, namespace: ""}}`, id)
	}
	return newKubernetes(t, slices.Concat([]changes{base, onWorker1("pv", volumeAt("kubernetes.io/hostname", "worker-1"))}, layers)...)
}

// onWorker1 changes the pods, PVCs or PVs of broker 0 and controller 1.
func onWorker1(kind, change string) changes { return changes{kind + "0": change, kind + "1": change} }

func volumeAt(key, value string) string {
	return `{spec: {nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: ` + key + `, operator: In, values: [` + value + `]}]}]}}}}`
}

func refused(message string) string {
	return `{spec: {nodeName: ""}, status: {conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: "` + message + `"}]}}`
}

func forbid(resources ...string) func(Query) error {
	return func(q Query) error {
		if slices.Contains(resources, q.Resource) {
			return ErrForbidden
		}
		return nil
	}
}

// expectText checks that the text of a report contains the phrases, ignoring line breaks. A phrase that begins with an
// exclamation mark must not appear.
func expectText(t *testing.T, r *Report, phrases ...string) {
	t.Helper()
	text := strings.Join(strings.Fields(strings.ReplaceAll(r.text(now), "\\\n", "")), " ")
	for _, phrase := range phrases {
		if phrase, isUnwanted := strings.CutPrefix(phrase, "!"); strings.Contains(text, phrase) == isUnwanted {
			t.Errorf("the status has %q: %t", phrase, isUnwanted)
		}
	}
}

func TestPodsThatAreDownAreGroupedByCauseInTheReport(t *testing.T) {
	var (
		lost       = onWorker1("pod", `{status: `+podLostItsMachine+`}`)
		pending    = onWorker1("pod", refused(volumeIsElsewhere))
		cordoned   = changes{"node": `{spec: {unschedulable: true}}`}
		selected   = onWorker1("pvc", `{metadata: {annotations: {volume.kubernetes.io/selected-node: worker-1}}}`)
		unbound    = onWorker1("pvc", `{spec: {volumeName: ""}, status: {phase: Pending}}`)
		awaitsPVC  = onWorker1("pod", refused("0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims."))
		overdue    = `{metadata: {deletionTimestamp: "2026-01-01T11:50:00Z", finalizers: [example.com/backup]}}`
		noCluster  = []string{"nodes", "persistentvolumes", "storageclasses"}
		both       = "This affects pods shop-brokers-0, shop-controllers-1"
		describeIt = "kubectl describe node worker-1"
	)
	for name, test := range map[string]struct {
		layers    []changes
		forbidden []string
		// cause is the expected reason and object, or empty if no cause is expected.
		cause string
		says  []string
	}{
		"a machine that is down":                                    {[]changes{lost, {"node": nodeIsSilent}}, nil, "MachineDown Node/worker-1", []string{"(for 2m)", both, describeIt, "lost-machine.md"}},
		"a machine that is down, for a user who may not read Nodes": {[]changes{lost}, noCluster, "MachineDown Node/worker-1", []string{"seems", both, describeIt}},
		"pods that stay terminating on a machine that is down": {
			[]changes{onWorker1("pod", overdue), {"node": nodeIsSilent}}, nil, "MachineDown Node/worker-1", []string{both}},
		"a cordoned machine that is also down": {[]changes{pending, cordoned, {"node": nodeIsSilent}}, nil, "MachineDown Node/worker-1", []string{"!uncordon"}},
		"a drained machine":                    {[]changes{pending, cordoned}, nil, "MachineCordoned Node/worker-1", []string{both, "kubectl uncordon worker-1"}},
		"a drained machine whose host name is not its name": {
			[]changes{pending, cordoned, {"node": `{metadata: {name: worker-1.example.com}}`}}, nil, "MachineCordoned Node/worker-1.example.com", nil},
		"a drained machine with a driver for local disks": {
			[]changes{pending, selected, onWorker1("pv", volumeAt("lvm.example.com/node", "worker-1")), cordoned}, nil, "MachineCordoned Node/worker-1", nil},
		"a deleted Node":                         {[]changes{pending, {"node": ""}}, nil, "MachineGone Node/worker-1", []string{both, "lost-machine.md"}},
		"a deleted Node that still has pods":     {[]changes{lost, {"node": ""}}, nil, "MachineGone Node/worker-1", nil},
		"a Node that cannot be read is not gone": {[]changes{pending}, []string{"nodes"}, "VolumeNodeAffinity Node/worker-1", []string{describeIt, "!no longer exists"}},
		"volumes that cannot be read": {
			[]changes{{"pod0": pending["pod0"]}, selected}, noCluster, "VolumeNodeAffinity PersistentVolumeClaim/data-0", []string{"for Node worker-1", "kubectl describe pv pv-0"}},
		"a zonal volume outlives the Node that it was created for": {
			[]changes{{"pod0": pending["pod0"], "pv0": volumeAt("zone", "a"), "node": ""}, selected}, nil, "VolumeNodeAffinity PersistentVolumeClaim/data-0", []string{"!lost-"}},
		"a mistyped class": {
			[]changes{awaitsPVC, unbound, onWorker1("pvc", `{spec: {storageClassName: fsat}}`)}, nil, "UnboundPVC PersistentVolumeClaim/data-0",
			[]string{`StorageClass fsat does not exist (did you mean "fast"?)`, both, "kubectl get storageclasses"}},
		"a class that cannot be read is not missing": {
			[]changes{awaitsPVC, unbound}, noCluster, "UnboundPVC PersistentVolumeClaim/data-0", []string{"StorageClass fast", "!does not exist", "kubectl describe pvc data-0" + inKafka}},
		"a class without a running driver": {
			[]changes{onWorker1("pod", `{spec: {nodeName: ""}, status: null}`), unbound}, nil, "UnboundPVC PersistentVolumeClaim/data-0", []string{"driver disks.example.com"}},
		"a class whose volumes are all taken": {
			[]changes{onWorker1("pod", refused("3 node(s) didn't find available persistent volumes to bind.")), unbound, {"class": `{provisioner: kubernetes.io/no-provisioner}`}},
			nil, "UnboundPVC PersistentVolumeClaim/data-0", []string{"kubectl get pv"}},
		"a finalizer on a pod": {[]changes{{"pod0": overdue}}, nil, "Deleting Pod/shop-brokers-0", []string{"example.com/backup"}},
		"a PVC that only waits for a pod without room": {
			[]changes{onWorker1("pod", refused("3 Insufficient cpu.")), unbound}, nil, "", []string{"kubectl describe pod shop-brokers-0" + inKafka}},
		"a pod that starts on a cordoned machine": {[]changes{{"pod0": `{status: ` + podIsStarting + `}`}, cordoned}, nil, "", nil},
		"a readiness gate is no lost machine":     {[]changes{lost, onWorker1("pod", `{spec: {readinessGates: [{conditionType: lb}]}}`)}, noCluster, "", nil},
		"a pod that crashes": {
			[]changes{{"pod0": `{status: {conditions: [], containerStatuses: [{name: kafka, lastState: {terminated: {exitCode: 1}}}]}}`}}, nil, "",
			[]string{"kubectl logs shop-brokers-0 -n kafka -c kafka --previous"}},
	} {
		t.Run(name, func(t *testing.T) {
			k := scene(t, append(test.layers, changes{"kafka": notReady})...)
			k.refuse = forbid(test.forbidden...)
			r := k.report(t)
			var causes []string
			for _, item := range r.Clusters[0].PodDownCauses {
				causes = append(causes, item.Reason+" "+item.Object)
			}
			if got := strings.Join(causes, ", "); got != test.cause || len(r.FailedRequests) > 0 {
				t.Errorf("got %q and %+v, want %q", got, r.FailedRequests, test.cause)
			}
			condition := "these pods are not ready"
			if test.cause != "" {
				condition = "!" + condition
			}
			expectText(t, r, append(test.says, condition, "!cannot be evicted")...)
			if got := outline(r); !slices.Contains(got, "PodsNotReady") || !slices.Contains(got, "EvictionUnsafe") {
				t.Errorf("the JSON output lacks a condition: %q", got)
			}
		})
	}
}

func TestStatusShowsBothAFailedKubernetesNodeAndAnUnreadyPodOnAnotherNode(t *testing.T) {
	r := scene(t, onWorker1("pod", `{status: `+podLostItsMachine+`}`), changes{"node": nodeIsSilent, "kafka": notReady, "pod2": `{status: ` + podIsStarting + `}`,
		"node2": `{apiVersion: v1, kind: Node, metadata: {name: worker-2, namespace: ""}, status: {conditions: [{type: Ready, status: "True"}]}}`}).report(t)
	expectText(t, r, "Node/worker-1", "these pods are not ready", "kubectl describe pod shop-brokers-2")
}

func TestStatusShowsBothAFailedNodeAndTheScaleDownThatItBlocks(t *testing.T) {
	r := scene(t, changes{"pod0": `{status: ` + podLostItsMachine + `}`, "node": nodeIsSilent,
		"kafka": `{status: {conditions: [{type: Ready, status: "True"}, {type: Warning, status: "True", reason: ScaleDownPreventionCheck, message: broker 2 has replicas},
			{type: EvictionsWait, status: "True", message: pods cannot be evicted}]}}`,
		"health": `{data: {state: Degraded, problems: '[{"kind": "BrokersDown", "message": "broker 0 is down", "brokers": [0]}]'}}`}).report(t)
	expectText(t, r, "NOT READY", "Node/worker-1", "broker 0 is down", "broker 2 has replicas", "!describe pod", "!cannot be evicted")
}

func TestKafkaUnreachableWarningIsHiddenOnlyIfMissingPodsExplainIt(t *testing.T) {
	kafka := `{status: {conditions: [{type: Ready, status: "False", reason: PodsNotReady}, {type: Warning, status: "True", reason: KafkaUnreachable, message: no answer}]}}`
	expectText(t, scene(t, changes{"kafka": kafka, "pod1": ""}).report(t), "!no answer")
	expectText(t, scene(t, changes{"kafka": kafka, "pod0": ""}).report(t), "no answer")
}

func TestStatusShowsTheFailedKubernetesNodeThatHostsAnOperatorPod(t *testing.T) {
	pod := func(name, node, status string) string {
		return `{apiVersion: v1, kind: Pod, metadata: {name: ` + name + `, namespace: sluice, labels: {app: sluice}}, spec: {nodeName: ` + node + `}, status: ` + status + `}`
	}
	leaderless := changes{"lease": `{spec: {holderIdentity: sluice-a_1f, renewTime: "2026-01-01T11:59:30.000000Z"}}`, "deployment": `{status: {replicas: 2, readyReplicas: 2}}`}
	lost := changes{"a": pod("sluice-a", "worker-1", podLostItsMachine), "node": nodeIsSilent}
	expectText(t, scene(t, leaderless, changes{"a": pod("sluice-a", "worker-1", podIsReady)}).report(t), "pod sluice-a on Node worker-1")
	expectText(t, scene(t, leaderless, lost).report(t), "Node/worker-1", "kubectl delete pod sluice-a -n sluice --wait=false", "!lost-machine.md")
	expectText(t, scene(t, lost, changes{"b": pod("sluice-b", "worker-2", podIsReady)}).report(t), "running:", "Node/worker-1", "pod sluice-a", "!delete")
}

func TestKafkaIsNotReportedAsReadyWhileTheOperatorIsDown(t *testing.T) {
	down := changes{"lease": expiredLease}
	expectText(t, scene(t).report(t), "run by Sluice, ready")
	expectText(t, scene(t, down).report(t), "not known to be ready")
	r := scene(t, down, changes{"pod0": ""}).report(t)
	if expectText(t, r, "NOT READY", "shop-brokers-0 (missing)"); !r.Clusters[0].KafkaStatusIsStale {
		t.Errorf("%+v", r.Clusters[0])
	}
	k := scene(t, down)
	k.refuse = forbid("pods")
	expectText(t, k.report(t), "not known to be ready", "list pods in namespace kafka", "!(missing)")
}

func TestStatusSuggestsAKubectlCommandForTheObjectThatCausesEachProblem(t *testing.T) {
	conditions := func(reason, message, warning string) string {
		return `{status: {conditions: [{type: Ready, status: "False", reason: ` + reason + `, message: '` + message + `'},
			{type: Warning, status: "True", reason: ` + warning + `, message: the warning}]}}`
	}
	service := `{apiVersion: v1, kind: Service, metadata: {name: out-0, labels: {strimzi.io/name: shop-kafka}}, spec: {type: LoadBalancer, selector: {strimzi.io/pod-name: shop-brokers-0}}}`
	deleted := func(finalizer string) string {
		return `{metadata: {deletionTimestamp: "2026-01-01T11:50:00Z", finalizers: [` + finalizer + `]}}`
	}
	strayPool := func(nodeIDs string) changes {
		return changes{"stray": `{kind: KafkaNodePool, metadata: {name: more, labels: {strimzi.io/cluster: shpo}}, status: {nodeIds: [` + nodeIDs + `]}}`}
	}
	for name, test := range map[string]struct {
		changes
		says []string
	}{
		"a broker without its load balancer": {
			changes{"kafka": conditions("PodsNotReady", "a pod waits", "AddressPending"), "pod0": "", "service": service},
			[]string{"the warning", "kubectl describe service out-0" + inKafka, "!a pod waits", "!get pods"}},
		"an address that both conditions wait for": {
			changes{"kafka": conditions("AddressPending", "the warning", "AddressPending"), "service": service}, []string{"Waiting the warning", "!Warning"}},
		"a load balancer that is held back": {
			changes{"kafka": conditions("PodsNotReady", "a pod waits", "LoadBalancerHeld"), "pod0": ""}, []string{"kubectl edit kafka shop" + inKafka, "!a pod waits"}},
		"two brokers with one address": {
			changes{"kafka": `{status: {conditions: [{type: Ready, status: "True"}, {type: Warning, status: "True", reason: AddressShared}]}}`},
			[]string{"WRONG ADDRESSES", "kubectl get services"}},
		"no active controller": {
			changes{"kafka": conditions("NoActiveController", "the condition", "NoActiveController"),
				"health": `{data: {state: Unavailable, problems: '[{"kind": "NoActiveController"}]'}}`},
			[]string{"the warning", "kubectl describe pod shop-controllers-1", "!the condition"}},
		"a quota": {
			changes{"kafka": conditions("ReconciliationFailed", "forbidden: exceeded quota: team, requested: pods=1", "PlainListeners"), "pod0": "",
				"other": `{apiVersion: v1, kind: ResourceQuota, metadata: {name: tea}}`, "quota": `{apiVersion: v1, kind: ResourceQuota, metadata: {name: team}}`},
			[]string{"kubectl describe resourcequota team" + inKafka, "!get pods"}},
		"a mislabeled pool": {strayPool(""), []string{"KafkaNodePool/more", `did you mean "shop"?`, "kubectl label kafkanodepool more -n kafka strimzi.io/cluster=shop", "!Kafka kafka/shpo"}},
		"a pool whose Kafka was deleted keeps its label": {strayPool("7"), []string{"KafkaNodePool/more", "!did you mean", "kubectl get kafkas" + inKafka}},
		"a topic without the label": {
			changes{"topic": `{metadata: {labels: null}, status: null}`}, []string{"lacks the label", "kubectl label kafkatopic orders -n kafka strimzi.io/cluster=shop"}},
		"a new topic of an external cluster": {
			changes{"topic": `{metadata: {labels: {strimzi.io/cluster: shops}}}`, "new": `{kind: KafkaTopic, metadata: {name: new, labels: {strimzi.io/cluster: shops}}}`},
			[]string{"not been applied yet", "!did you mean"}},
		"a pool that is being emptied": {changes{"pool": deleted("sluice.dev/node-pool")}, []string{"(for 10m) KafkaNodePool/brokers", "finalizer sluice.dev/node-pool", "are empty"}},
		"a finalizer of another controller": {
			changes{"topic": deleted("strimzi.io/topic-operator, example.com/audit")},
			[]string{"added example.com/audit", "kubectl get kafkatopic orders -n kafka -o yaml --show-managed-fields", "!get events"}},
	} {
		t.Run(name, func(t *testing.T) { expectText(t, scene(t, test.changes).report(t), test.says...) })
	}
}

func TestStatusSuggestsADryRunToVerifyThatWebhooksAreReachable(t *testing.T) {
	expectText(t, scene(t).report(t), "not called", "kubectl label kafka shop -n kafka webhook-test=1 --dry-run=server")
	for _, passesWithoutAnAnswer := range []changes{
		{"namespace": `{metadata: {labels: {sluice.dev/admission: disabled}}}`},
		{"validating": `{webhooks: [{failurePolicy: Ignore, namespaceSelector: {}, clientConfig: {caBundle: Y2E=, service: {namespace: sluice, name: sluice}}}]}`},
	} {
		expectText(t, scene(t, passesWithoutAnAnswer).report(t), "not called", "!--dry-run")
	}
}

func TestUserLimitedToOneNamespaceIsToldWhichRoleToRequest(t *testing.T) {
	k := scene(t)
	k.refuse = func(q Query) error { return map[bool]error{true: ErrForbidden}[q.Namespace != "kafka"] }
	expectText(t, k.report(t), "Role sluice-status", "list deployments in namespace sluice", "!--operator-namespace", "!deployments in this Kubernetes cluster")
}

func TestStatusSuggestsLettingSluiceRunAKafkaOnlyIfTheClusterControllerIsEnabled(t *testing.T) {
	unclaimed := changes{"podset": "", "kafka": `{metadata: {annotations: null}, status: null}`}
	expectText(t, scene(t, unclaimed).report(t), "sluice.dev/managed=true")
	expectText(t, newKubernetes(t, unclaimed).report(t), "!sluice.dev/managed=true", "cluster controller does not run")
}
