package words

import "testing"

func TestKafkasToolsRunWhereTheyReachTheCluster(t *testing.T) {
	byName := func(needsProperties bool) Connection {
		return Connection{Program: []string{"kubectl", "sluice"}, Args: []string{"shop", "--context", "my prod"},
			Pod: &BrokerPod{Args: []string{"shop-0", "--context", "my prod"}, Address: "shop.svc:9092", NeedsProperties: needsProperties}}
	}
	const inPod = "shop-0 --context 'my prod' -c kafka -- env KAFKA_HEAP_OPTS=-Xmx128m /opt/kafka/bin/kafka-leader-election.sh --bootstrap-server shop.svc:9092"
	for want, c := range map[string]Connection{
		"kafka-leader-election.sh --bootstrap-server k:9092 --admin.config f": {Args: []string{"--bootstrap-server", "k:9092", "--command-config", "f"}},
		"kubectl exec " + inPod: byName(false),
		"kubectl sluice client-properties shop --context 'my prod' | kubectl exec -i " + inPod + " --admin.config /dev/stdin": byName(true),
	} {
		if got := c.KafkaTool("kafka-leader-election.sh", "|").String(); got != want+" '|'" {
			t.Errorf("got  %s\nwant %s '|'", got, want)
		}
	}
}
