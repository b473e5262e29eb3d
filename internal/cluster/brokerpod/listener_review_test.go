package brokerpod_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

func loadBalancerListener(configuration string) apiv1.KafkaListener {
	return apiv1.KafkaListener{Name: "out", Port: 9094, Type: apiv1.ListenerLoadBalancer, Configuration: &apiextensionsv1.JSON{Raw: []byte(configuration)}}
}

func entriesFor(ids ...int) string {
	var entries []string
	for _, id := range ids {
		entries = append(entries, fmt.Sprintf(`{"broker": %d, "annotations": {"internal": "true"}}`, id))
	}
	return `{"brokers": [` + strings.Join(entries, ",") + `]}`
}

func TestAnnotationIsReportedAsMissingIfOnlyOtherLoadBalancersHaveIt(t *testing.T) {
	for name, tc := range map[string]struct {
		// brokers has a letter for each ID from 0: with a Load balancer, Going with one, Running without one, or New.
		brokers, configuration string
		want                   []int32
	}{
		"a scale-up by two":                        {"LNN", entriesFor(0), []int32{1, 2}},
		"a scale-up with entries":                  {"LLN", entriesFor(0, 1, 2), nil},
		"an annotation that only some have":        {"LLLN", entriesFor(0, 1), []int32{2}},
		"a scale-up beside a held broker":          {"LLRN", entriesFor(0, 1), []int32{2, 3}},
		"a leaving broker without its entry":       {"LGN", entriesFor(0), []int32{1, 2}},
		"all brokers are replaced":                 {"GGN", entriesFor(0, 1), []int32{2}},
		"all load balancers were deleted":          {"RNN", entriesFor(0), []int32{1, 2}},
		"a new listener with one special broker":   {"RRR", entriesFor(0), nil},
		"a new cluster with too few entries":       {"NNNN", entriesFor(0, 1), []int32{2, 3}},
		"a new cluster with entries for other IDs": {"NN", entriesFor(3, 4), []int32{0, 1}},
		"entries for a later scale-up":             {"LL", entriesFor(2, 3), nil},
		"the only broker":                          {"N", `{}`, nil},
		"a placeholder in a key":                   {"LN", `{"perBrokerAnnotationsTemplate": {"example.com/broker-{nodeId}": "x"}}`, nil},
		"another value":                            {"LN", `{"perBrokerAnnotationsTemplate": {"internal": "true"}, "brokers": [{"broker": 1, "annotations": {"internal": ""}}]}`, nil},
		"an entry that replaces the template":      {"LLN", `{"perBrokerAnnotationsTemplate": {"internal": "true"}, "brokers": [{"broker": 2, "annotations": {"dns": "b"}}]}`, []int32{2}},
		"a second entry, which Strimzi reads":      {"R", `{"brokers": [{"broker": 0, "nodePort": 32000}, {"broker": 0, "annotations": {"internal": "true"}}]}`, []int32{0}},
	} {
		var brokers []brokerpod.Broker
		for id, state := range tc.brokers {
			brokers = append(brokers, brokerpod.Broker{
				Node: nodepool.Node{ID: int32(id)}, IsNew: state == 'N', IsLeaving: state == 'G', HasLoadBalancer: state == 'L' || state == 'G',
			})
		}
		review := brokerpod.ReviewListener(&apiv1.Kafka{}, loadBalancerListener(tc.configuration), brokers)
		if ids, keys := review.MissingAnnotationsOf(func(int32) bool { return true }); !slices.Equal(ids, tc.want) || len(ids) > 0 && !slices.Equal(keys, []string{"internal"}) {
			t.Errorf("%s: the brokers %v lack %q, want %v", name, ids, keys, tc.want)
		}
	}
}

func TestServiceTemplateOverridesListenerAnnotationsButNotOperatorLabels(t *testing.T) {
	kafka := &apiv1.Kafka{}
	kafka.Name = "c"
	kafka.Spec.Kafka.Listeners = []apiv1.KafkaListener{loadBalancerListener(`{"bootstrap": {"annotations": {"scheme": "internet-facing"}}}`)}
	kafka.Spec.Kafka.Template = &apiv1.KafkaTemplate{ExternalBootstrapService: &apiextensionsv1.JSON{
		Raw: []byte(`{"metadata": {"annotations": {"scheme": "internal"}, "labels": {"strimzi.io/cluster": "other"}}}`),
	}}
	for want, listenerFirst := range map[string][]string{"internal": nil, "internet-facing": {"out"}} {
		services, err := brokerpod.ExternalServices(kafka, nil, listenerFirst...)
		if err != nil || len(services) != 1 {
			t.Fatalf("got %v, %v", services, err)
		}
		if s := services[0]; s.Annotations["scheme"] != want || s.Labels[apiv1.LabelCluster] != "c" {
			t.Errorf("the Service has %v and %v, want the scheme %s", s.Annotations, s.Labels, want)
		}
	}
}
