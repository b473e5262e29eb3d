package validation_test

import (
	"slices"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

const (
	internalKey     = "service.beta.kubernetes.io/azure-load-balancer-internal"
	isInternal      = `{"` + internalKey + `": "true"}`
	privateEntries  = `{"bootstrap": {"annotations": ` + isInternal + `}, "brokers": [{"broker": 0, "annotations": ` + isInternal + `}, {"broker": 1, "annotations": ` + isInternal + `}]}`
	ofLoadBalancers = "spec.kafka.listeners[1].configuration"
)

// withLoadBalancers is a running cluster of Sluice whose second listener has an address.
func withLoadBalancers(configuration string, mods ...mod[apiv1.Kafka]) *apiv1.Kafka {
	k := kafka(bySluice, running, listeners(listener("plain", 9092), apiv1.KafkaListener{
		Name: "out", Port: 9094, Type: apiv1.ListenerLoadBalancer, Configuration: &apiextensionsv1.JSON{Raw: []byte(configuration)},
	}))
	k.Status.Listeners = []apiv1.ListenerStatus{{Name: "plain"}, {Name: "out"}}
	return build(*k, mods...)
}

func perPodService(metadata string) *apiv1.KafkaTemplate {
	return &apiv1.KafkaTemplate{PerPodService: &apiextensionsv1.JSON{Raw: []byte(`{"metadata": ` + metadata + `}`)}}
}

// aboutListeners keeps only the findings of the listener rules.
func aboutListeners(r rule.Result) rule.Result {
	isOther := func(f rule.Finding) bool { return !strings.Contains(f.Rule, "-listener-") }
	return rule.Result{Refusals: slices.DeleteFunc(r.Refusals, isOther), Warnings: slices.DeleteFunc(r.Warnings, isOther)}
}

func TestWarningIsGivenWhenALoadBalancerMayBePublicByMistake(t *testing.T) {
	t.Parallel()
	const everywhere = `"bootstrap": {"annotations": ` + isInternal + `}, "perBrokerAnnotationsTemplate": ` + isInternal
	for name, tc := range map[string]struct {
		kafka *apiv1.Kafka
		ids   []int64
		want  string
	}{
		"an entry for each broker":      {withLoadBalancers(privateEntries), []int64{0, 1}, ""},
		"entries, and no known pool":    {withLoadBalancers(privateEntries), nil, ""},
		"a template":                    {withLoadBalancers(`{` + everywhere + `}`), []int64{0, 1}, ""},
		"a broker without an entry":     {withLoadBalancers(privateEntries), []int64{0, 1, 2}, "the load balancer of broker 2 may be public without the annotation " + internalKey},
		"an entry without a broker":     {withLoadBalancers(privateEntries), []int64{0}, "no broker has the ID 1"},
		"two entries for a broker":      {withLoadBalancers(`{"brokers": [{"broker": 0}, {"broker": 0}]}`), []int64{0}, "only the first entry for broker 0"},
		"only the bootstrap":            {withLoadBalancers(`{"bootstrap": {"annotations": ` + isInternal + `}}`), nil, "the brokers' load balancers may be public"},
		"only the brokers":              {withLoadBalancers(`{"perBrokerAnnotationsTemplate": ` + isInternal + `}`), []int64{0}, "the bootstrap load balancer may be public"},
		"no bootstrap load balancer":    {withLoadBalancers(`{"createBootstrapService": false, "perBrokerAnnotationsTemplate": ` + isInternal + `}`), []int64{0}, ""},
		"a DNS name for the bootstrap":  {withLoadBalancers(`{"bootstrap": {"annotations": {"external-dns.alpha.kubernetes.io/hostname": "kafka.example.com"}}}`), []int64{0}, ""},
		"the same value in a template":  {withLoadBalancers(`{`+everywhere+`}`, kafkaTemplate(perPodService(`{"annotations": `+isInternal+`}`))), []int64{0}, ""},
		"another value in the template": {withLoadBalancers(`{`+everywhere+`}`, kafkaTemplate(perPodService(`{"annotations": {"`+internalKey+`": "false"}}`))), nil, internalKey + " in template.perPodService has another value"},
	} {
		var related rule.Related
		if tc.ids != nil {
			related.Pools = []apiv1.KafkaNodePool{*pool("brokers", int64(len(tc.ids)), nodeIDs(tc.ids...))}
		}
		r := aboutListeners(validation.Validate(tc.kafka, nil, related, rule.Options{}))
		got := r.WarningTexts()
		if len(r.Refusals) > 0 || len(got) != min(len(tc.want), 1) || len(got) == 1 && (!strings.Contains(got[0], tc.want) || !strings.Contains(got[0], r.Warnings[0].Message)) {
			t.Errorf("%s: got %v and %q, want a whole warning with %q", name, r.Errors(), got, tc.want)
		}
	}
}

func TestNodePoolChangeThatCouldMakeALoadBalancerPublicCausesAWarning(t *testing.T) {
	t.Parallel()
	two := pool("brokers", 2, nodeIDs(0, 1))
	templated := withLoadBalancers(`{"createBootstrapService": false}`, kafkaTemplate(perPodService(`{"annotations": `+isInternal+`}`)))
	for name, tc := range map[string]struct {
		kafka     *apiv1.Kafka
		pool, old *apiv1.KafkaNodePool
		path      string
	}{
		"a scale-up without an entry":     {withLoadBalancers(privateEntries), pool("brokers", 3), two, "spec.replicas"},
		"a scale-down":                    {withLoadBalancers(privateEntries), pool("brokers", 1), two, ""},
		"another change after a scale-up": {withLoadBalancers(privateEntries), pool("brokers", 3, poolTemplate(mounting())), pool("brokers", 3, nodeIDs(0, 1, 2)), ""},
		"a scale-up with a template":      {templated, pool("brokers", 3), two, ""},
		"a new pool with its own template": {
			templated, pool("more", 2, poolTemplate(perPodService(`{"labels": {"team": "a"}}`))), nil, "spec.replicas",
		},
		"a template with another value": {
			withLoadBalancers(privateEntries), pool("brokers", 2, poolTemplate(perPodService(`{"annotations": {"`+internalKey+`": "false"}}`))), two, "spec",
		},
	} {
		t.Run(name, func(t *testing.T) {
			var want []string
			if tc.path != "" {
				want = []string{"warn join-listener-services " + tc.path}
			}
			related := rule.Related{Kafka: tc.kafka, Pools: []apiv1.KafkaNodePool{*two}, HasAllPools: true}
			wantFindings(t, aboutListeners(validation.Validate(tc.pool, tc.old, related, rule.Options{})), want...)
		})
	}
}

func TestImpossibleOrDisruptiveExternalListenerChangesAreReported(t *testing.T) {
	t.Parallel()
	const (
		classA, classB = `{"class": "example.com/a"}`, `{"class": "example.com/b"}`
		twice          = `{"bootstrap": {"nodePort": 32000}, "brokers": [{"broker": 0, "nodePort": 32000}]}`
		refusedClass   = "refuse kafka-listener-class " + ofLoadBalancers + ".class"
	)
	changed := func(change func(*apiv1.KafkaListener)) mod[apiv1.Kafka] {
		return func(k *apiv1.Kafka) { change(&k.Spec.Kafka.Listeners[1]) }
	}
	withoutAddress := func(k *apiv1.Kafka) { k.Status.Listeners = k.Status.Listeners[:1] }
	reported := func(k *apiv1.Kafka) {
		k.Status.Conditions = []apiv1.Condition{{Reason: apiv1.ReasonLoadBalancerClassNotChanged}}
	}
	otherPort := changed(func(l *apiv1.KafkaListener) { l.Port = 9095 })
	for name, tc := range map[string]struct {
		old, kafka *apiv1.Kafka
		want       string
	}{
		"another class":                  {withLoadBalancers(classA), withLoadBalancers(classB), refusedClass},
		"a first class":                  {withLoadBalancers(`{}`), withLoadBalancers(classB), refusedClass},
		"no class any more":              {withLoadBalancers(classA), withLoadBalancers(`{}`), refusedClass},
		"a class that nothing serves":    {withLoadBalancers(classA, withoutAddress), withLoadBalancers(classB), ""},
		"back to the Services' class":    {withLoadBalancers(classB, reported), withLoadBalancers(classA), ""},
		"another port":                   {withLoadBalancers(`{}`), withLoadBalancers(`{}`, otherPort), "warn kafka-listener-moved spec.kafka.listeners[1].port"},
		"another port, but no clients":   {withLoadBalancers(`{}`, withoutAddress), withLoadBalancers(`{}`, otherPort), ""},
		"another name":                   {withLoadBalancers(classA), withLoadBalancers(classB, changed(func(l *apiv1.KafkaListener) { l.Name = "b" })), "warn kafka-listener-moved spec.kafka.listeners[1].name"},
		"another type":                   {withLoadBalancers(`{}`), withLoadBalancers(`{}`, changed(func(l *apiv1.KafkaListener) { l.Type = apiv1.ListenerNodePort })), "warn kafka-listener-moved spec.kafka.listeners[1].type"},
		"a node port twice":              {withLoadBalancers(`{}`), withLoadBalancers(twice), "refuse kafka-listener-node-port " + ofLoadBalancers + ".brokers[0].nodePort"},
		"it was there twice before":      {withLoadBalancers(twice), withLoadBalancers(twice, brokerOption("num.partitions", "3")), ""},
		"twice, but without a bootstrap": {withLoadBalancers(`{}`), withLoadBalancers(`{"createBootstrapService": false, ` + twice[1:]), ""},
		"a node port out of range":       {withLoadBalancers(`{}`), withLoadBalancers(`{"bootstrap": {"nodePort": 9094}}`), "warn kafka-listener-node-port " + ofLoadBalancers + ".bootstrap.nodePort"},
		"a node port in two listeners": {
			withLoadBalancers(`{"bootstrap": {"nodePort": 32000}}`),
			withLoadBalancers(`{"bootstrap": {"nodePort": 32000}}`, func(k *apiv1.Kafka) {
				second := k.Spec.Kafka.Listeners[1]
				second.Name, second.Port = "second", 9095
				k.Spec.Kafka.Listeners = append(k.Spec.Kafka.Listeners, second)
			}),
			"refuse kafka-listener-node-port spec.kafka.listeners[2].configuration.bootstrap.nodePort",
		},
	} {
		t.Run(name, func(t *testing.T) {
			wantFindings(t, aboutListeners(validation.Validate(tc.kafka, tc.old, rule.Related{}, rule.Options{})), slices.DeleteFunc([]string{tc.want}, func(s string) bool { return s == "" })...)
		})
	}
}
