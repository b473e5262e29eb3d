package brokerpod_test

import (
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

func TestInvalidListenerConfigurationIsReported(t *testing.T) {
	for configuration, want := range map[string]string{
		`{"advertisedHostTemplate": "B{nodeId}.example.com", "advertisedPortTemplate": "({nodeId} - 100) * 100"}`: "",
		`{"bootstrap": {"alternativeNames": ["*.example.com", "2001:db8::1"]}}`:                                   "",
		`{"advertisedHostTemplate": "b{id}.example.com"}`:                                                         "configuration",
		`{"advertisedPortTemplate": "9000 / {nodeId}"}`:                                                           "configuration",
		`{"loadBalancerSourceRanges": "10.0.0.0/8"}`:                                                              "configuration",
		`{"loadBalancerSourceRanges": ["10.0.0.1"]}`:                                                              "loadBalancerSourceRanges[0]",
		`{"brokers": [{"advertisedHost": "a"}]}`:                                                                  "brokers[0].broker",
		`{"brokers": [{"broker": 0, "advertisedHost": "a:1,X://b"}]}`:                                             "brokers[0].advertisedHost",
		`{"brokers": [{"broker": 0, "advertisedPort": 70000}]}`:                                                   "brokers[0].advertisedPort",
		`{"bootstrap": {"alternativeNames": ["https://a"]}}`:                                                      "alternativeNames[0]",
		`{"preferredNodePortAddressType": "IP"}`:                                                                  "preferredNodePortAddressType",
		`{"brokerCertChainAndKey": {"secretName": "a"}}`:                                                          "brokerCertChainAndKey",
	} {
		k := &apiv1.Kafka{}
		k.Spec.Kafka.Listeners = []apiv1.KafkaListener{
			{Name: "out", Port: 9094, Type: apiv1.ListenerLoadBalancer, TLS: true, Configuration: &apiextensionsv1.JSON{Raw: []byte(configuration)}},
		}
		if faults := brokerpod.CheckKafka(k); len(faults) != min(len(want), 1) || want != "" && !strings.HasSuffix(faults[0].Path.String(), want) {
			t.Errorf("%s: got %v, want a fault at %q", configuration, faults, want)
		}
	}
}

func TestNodePortListenerIsRejectedIfItHasSourceRangesOrACertificateWithoutTLS(t *testing.T) {
	k := &apiv1.Kafka{}
	k.Spec.Kafka.Listeners = []apiv1.KafkaListener{{Name: "out", Port: 9094, Type: apiv1.ListenerNodePort, Configuration: &apiextensionsv1.JSON{
		Raw: []byte(`{"loadBalancerSourceRanges": ["10.0.0.0/8"], "brokerCertChainAndKey": {"secretName": "s", "certificate": "c", "key": "k"}}`),
	}}}
	if faults := brokerpod.CheckKafka(k); len(faults) != 2 {
		t.Errorf("got %v", faults)
	}
}
