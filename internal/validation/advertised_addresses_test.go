package validation_test

import (
	"fmt"
	"slices"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

func TestListenersThatGiveTwoBrokersOneAddressGetAWarning(t *testing.T) {
	t.Parallel()
	const internal, nodePort, loadBalancer = apiv1.ListenerInternal, apiv1.ListenerNodePort, apiv1.ListenerLoadBalancer
	for name, c := range map[string]struct {
		kind, configuration, second string
		brokers                     []int64
		want                        string
	}{
		"one host":                          {kind: loadBalancer, configuration: `"advertisedHostTemplate": "a.example"`, want: "a.example:9094"},
		"one host for one broker":           {kind: loadBalancer, configuration: `"advertisedHostTemplate": "a.example"`, brokers: []int64{0}},
		"one host with a port each":         {kind: internal, configuration: `"advertisedHostTemplate": "a.example", "advertisedPortTemplate": "9000 + {nodeId}"`},
		"a formula that cancels the ID":     {kind: internal, configuration: `"advertisedHostTemplate": "a.example", "advertisedPortTemplate": "9000 + 0 * {nodeId}"`, want: "a.example:9000"},
		"the names of the pods":             {kind: loadBalancer, configuration: `"advertisedHostTemplate": "{nodePodName}.example"`},
		"one port on each load balancer":    {kind: loadBalancer, configuration: `"advertisedPortTemplate": "443"`},
		"one host with assigned node ports": {kind: nodePort, configuration: `"advertisedHostTemplate": "a.example"`},
		"one host and port for node ports":  {kind: nodePort, configuration: `"advertisedHostTemplate": "a.example", "advertisedPortTemplate": "443"`, want: "a.example:443"},
		"entries that differ only in case": {
			kind: loadBalancer, configuration: `"brokers": [{"broker": 3, "advertisedHost": "a.example"}, {"broker": 7, "advertisedHost": "A.example"}]`, want: "a.example:9094",
		},
		"an entry with the host of another broker": {
			kind: loadBalancer, configuration: `"advertisedHostTemplate": "b{nodeId}.example", "brokers": [{"broker": 0, "advertisedHost": "b9.example"}]`,
			brokers: []int64{0, 9}, want: "b9.example:9094",
		},
		"two listeners whose ports overlap": {
			kind: internal, configuration: `"advertisedHostTemplate": "a.example", "advertisedPortTemplate": "9000 + {nodeId}"`,
			second: `"advertisedHostTemplate": "a.example", "advertisedPortTemplate": "9001 + {nodeId}"`, want: "a.example:9001",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var all []apiv1.KafkaListener
			for i, text := range []string{c.configuration, c.second} {
				all = append(all, apiv1.KafkaListener{
					Name: fmt.Sprint("l", i), Port: 9094 + int64(i), Type: c.kind, Configuration: &apiextensionsv1.JSON{Raw: []byte("{" + text + "}")},
				})
			}
			var related rule.Related
			if c.brokers != nil {
				brokers := pool("brokers", int64(len(c.brokers)), nodeIDs(c.brokers...))
				related = rule.Related{Pools: []apiv1.KafkaNodePool{*brokers}, HasAllPools: true}
			}
			k := kafka(listeners(all...))
			shared := func(old *apiv1.Kafka) string {
				warnings := validation.Validate(k, old, related, rule.Options{}).Warnings
				if i := slices.IndexFunc(warnings, func(f rule.Finding) bool { return f.Rule == "kafka-listener-shared-address" }); i >= 0 {
					return warnings[i].Value
				}
				return ""
			}
			if got := shared(nil); got != c.want {
				t.Errorf("the warning names %q, want %q", got, c.want)
			}
			if got := shared(k); got != "" {
				t.Errorf("an update that keeps the listeners gets a warning about %s", got)
			}
		})
	}
}
