package validation_test

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

func ofRule(r rule.Result, prefix string) rule.Result {
	return rule.Result{Refusals: only(r.Refusals, prefix), Warnings: only(r.Warnings, prefix)}
}

func TestFaultThatAnotherObjectCanResolveWarnsAtAdmissionAndFailsValidate(t *testing.T) {
	t.Parallel()
	factor, one := brokerOption("default.replication.factor", "3"), []apiv1.KafkaNodePool{*pool("a", 1)}
	own := kafka(bySluice, settled)
	for _, tc := range []struct {
		rule, path  string
		object, old validation.Object
		related     rule.Related
	}{
		{"join-replication-factor", "spec.kafka.config[default.replication.factor]", kafka(factor), kafka(settled), rule.Related{Pools: one}},
		{"join-replication-factor", "spec.replicas", pool("a", 2), pool("a", 3), rule.Related{Kafka: kafka(factor, settled)}},
		{"join-mount-of-no-volume", atMount + "[0].name", pool("a", 1, poolTemplate(mounting("creds"))), pool("a", 1), rule.Related{Kafka: own}},
		{
			"templated-volume-removed", "spec.kafka.template.kafkaContainer.volumeMounts[0].name", kafka(bySluice, kafkaTemplate(mounting("creds"))),
			kafka(bySluice, settled, kafkaTemplate(template(secret("creds", "creds-{nodeId}")))), rule.Related{Pools: one},
		},
		{"pool-scale-down-never-ends", "spec.replicas", pool("a", 0), pool("a", 2, nodeIDs(0, 1)), rule.Related{Kafka: own, SluiceClusterFacts: observe(2, 0, 1)}},
		{"topic-option-unknown", "spec.config[remote.copy.lag.ms]", topic(option("remote.copy.lag.ms", "7")), topic(), rule.Related{Kafka: kafka(kafkaVersion("4.3.2"))}},
	} {
		t.Run(tc.rule, func(t *testing.T) {
			wantFindings(t, ofRule(validation.Validate(tc.object, tc.old, tc.related, rule.Options{}), tc.rule), "warn "+tc.rule+" "+tc.path)
			tc.related.OutsideOfAdmission = true
			wantFindings(t, ofRule(validation.Validate(tc.object, tc.old, tc.related, rule.Options{}), tc.rule), "refuse "+tc.rule+" "+tc.path)
		})
	}
}

func TestScaleUpThatAddedNoBrokerCanBeUndoneWhileAnotherPoolShrinks(t *testing.T) {
	t.Parallel()
	related := rule.Related{Kafka: kafka(bySluice), SluiceClusterFacts: observe(3, 0, 1, 2), Pools: []apiv1.KafkaNodePool{*pool("b", 1, nodeIDs(1, 2))}}
	wantFindings(t, validation.Validate(pool("a", 1), pool("a", 2, nodeIDs(0)), related, rule.Options{}), "warn pool-scale-down-never-ends spec.replicas")
}

// pvc returns a PVC of the class "slow". It has no disk if capacity is empty.
func pvc(requested, capacity string) *corev1.PersistentVolumeClaim {
	c := &corev1.PersistentVolumeClaim{}
	c.Name, c.Spec.StorageClassName = "data", new("slow")
	c.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse(requested)}
	if capacity != "" {
		c.Status.Capacity = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse(capacity)}
	}
	return c
}

func TestDiskSizeCanBeTakenBackUnlessADiskHasGrown(t *testing.T) {
	t.Parallel()
	type pvcs = map[string]*corev1.PersistentVolumeClaim
	suffix := "-" + pool("brokers", 1).Labels[apiv1.LabelCluster] + "-brokers-"
	first, second, leaving, otherVolume := "data-0"+suffix+"0", "data-0"+suffix+"1", "data-0"+suffix+"2", "data-1"+suffix+"0"
	small, grown, own := pvc("1Gi", "1Gi"), pvc("100Gi", "100Gi"), kafka(bySluice)
	warning := func(reason, message string) mod[apiv1.Kafka] {
		return func(k *apiv1.Kafka) {
			k.Status.Conditions = []apiv1.Condition{{Type: apiv1.ConditionWarning, Status: "True", Reason: reason, Message: message}}
		}
	}
	for name, tc := range map[string]struct {
		kafka        *apiv1.Kafka
		pvcs         pvcs
		unreconciled bool
		want, text   string
	}{
		"no PVC has grown":                   {kafka: own, pvcs: pvcs{first: small, second: small, otherVolume: grown}},
		"no PVC could be created":            {kafka: own, pvcs: pvcs{}},
		"the disk was always larger":         {kafka: own, pvcs: pvcs{first: pvc("1Gi", "500Gi")}},
		"only a node that leaves has it":     {kafka: own, pvcs: pvcs{first: small, leaving: grown}},
		"one PVC has grown":                  {kafka: own, pvcs: pvcs{first: small, second: grown}, unreconciled: true, want: "refuse", text: rule.RollForward},
		"an earlier size took effect":        {kafka: own, pvcs: pvcs{first: pvc("5Gi", "5Gi")}, want: "refuse", text: "set 5Gi or more"},
		"the expansion is stuck":             {kafka: own, pvcs: pvcs{first: pvc("100Gi", "1Gi")}, want: "warn"},
		"the disk was never provisioned":     {kafka: own, pvcs: pvcs{first: pvc("100Gi", "")}, want: "warn"},
		"Strimzi may have recorded the size": {kafka: kafka(), pvcs: pvcs{first: small}, want: "warn", text: "Strimzi"},
		"unread PVCs of a reconciled pool":   {kafka: kafka(), want: "refuse"},
		"unread PVCs, not reconciled yet":    {kafka: kafka(), unreconciled: true, want: "warn"},
		"unread PVCs, Strimzi cannot resize": {kafka: kafka(warning("PvcResizingWarning", first)), want: "warn"},
		"unread PVCs, Strimzi ignored it":    {kafka: kafka(warning("KafkaStorage", "kafka/brokers")), want: "warn"},
		"unread PVCs, Sluice cannot resize":  {kafka: kafka(bySluice, warning("ClaimNotChanged", first)), want: "warn"},
		"unread PVCs, another pool's fault":  {kafka: kafka(warning("KafkaStorage", "kafka/controllers")), want: "refuse"},
	} {
		t.Run(name, func(t *testing.T) {
			old := pool("brokers", 3, jbod("0:100Gi", "1:100Gi"), nodeIDs(0, 1, 2))
			if old.Generation, old.Status.ObservedGeneration = 2, 2; tc.unreconciled {
				old.Generation++
			}
			related := rule.Related{Kafka: tc.kafka, PVCsByName: tc.pvcs}
			r := ofRule(validation.Validate(pool("brokers", 2, jbod("0:1Gi", "1:100Gi")), old, related, rule.Options{}), "pool-storage")
			if tc.want == "" {
				wantFindings(t, r)
				return
			}
			wantFindings(t, r, tc.want+" pool-storage-shrinks spec.storage.volumes[0].size")
			wantText(t, r, tc.text)
		})
	}
}

func TestReturningToTheClassOfThePVCsCausesNoWarning(t *testing.T) {
	t.Parallel()
	withClass := func(class string) *apiv1.KafkaNodePool {
		return pool("a", 1, storage("persistent-claim", "1Gi"), nodeIDs(0), func(p *apiv1.KafkaNodePool) { p.Spec.Storage.Class = class })
	}
	slow, fast := withClass("slow"), withClass("fast")
	related := rule.Related{PVCsByName: map[string]*corev1.PersistentVolumeClaim{"data-" + slow.Labels[apiv1.LabelCluster] + "-a-0": pvc("1Gi", "1Gi")}}
	wantFindings(t, validation.Validate(fast, slow, related, rule.Options{}), "warn pool-storage-class-changed spec.storage.class")
	wantFindings(t, validation.Validate(slow, fast, related, rule.Options{}))
}

func TestPoolsThatHelmCreatesAreWarnedOnlyWhileTheyHaveTooFewBrokers(t *testing.T) {
	t.Parallel()
	const entry = `, "annotations": ` + isInternal + `}`
	k := withLoadBalancers(`{"bootstrap": {"annotations": `+isInternal+`}, "brokers": [{"broker": 3`+entry+`, {"broker": 4`+entry+`, {"broker": 5`+entry+`]}`,
		brokerOption("default.replication.factor", "3"), func(k *apiv1.Kafka) { k.Status = apiv1.KafkaStatus{} })
	controller := roles(apiv1.RoleController)
	brokers := []*apiv1.KafkaNodePool{pool("zone-a", 1), pool("zone-b", 1), pool("zone-c", 1)}
	for _, pools := range [][]*apiv1.KafkaNodePool{
		append([]*apiv1.KafkaNodePool{pool("controllers", 3, controller)}, brokers...),
		append([]*apiv1.KafkaNodePool{pool("c-a", 1, controller), pool("c-b", 1, controller), pool("c-c", 1, controller)}, brokers...),
	} {
		for existing := range 1 << len(pools) {
			related, missing := rule.Related{Kafka: k}, []*apiv1.KafkaNodePool{}
			for i, p := range pools {
				if p.Annotations = map[string]string{"meta.helm.sh/release-name": "kafka"}; existing>>i&1 == 1 {
					related.Pools = append(related.Pools, *p)
				} else {
					missing = append(missing, p)
				}
			}
			for _, p := range missing {
				var want []string
				isAnotherBroker := func(other *apiv1.KafkaNodePool) bool { return other != p && slices.Contains(brokers, other) }
				if slices.Contains(brokers, p) && slices.ContainsFunc(missing, isAnotherBroker) {
					want = []string{"warn join-replication-factor spec.replicas"}
				}
				wantFindings(t, validation.Validate(p, nil, related, rule.Options{}), want...)
			}
		}
	}
}

func TestNewClusterIsWarnedIfItsControllersTakeTheIDsOfTheListenersEntries(t *testing.T) {
	t.Parallel()
	k := withLoadBalancers(`{"createBootstrapService": false, "brokers": [{"broker": 2}, {"broker": 3, "annotations": `+isInternal+`}]}`,
		func(k *apiv1.Kafka) { k.Status = apiv1.KafkaStatus{} })
	related := rule.Related{Kafka: k, Pools: []apiv1.KafkaNodePool{*pool("controllers", 3, roles(apiv1.RoleController))}}
	wantText(t, validation.Validate(pool("nodes", 2), nil, related, rule.Options{}), "may be public")
}
