package kubernetes

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	testkafka "github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/suite"
)

const upgradeGuide = "docs/guides/upgrade-kafka.md"

// TestKafkaUpgradeWorksAsDocumentedWhileAProducerWrites follows the guide while a producer writes, and asks Kafka for its
// versions after each step.
func TestKafkaUpgradeWorksAsDocumentedWhileAProducerWrites(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Kubernetes)
	steps := []struct {
		version, metadata string
		restarts          bool
	}{
		{kafkaVersion, "4.3-IV0", false},
		{testkafka.NextVersion, "4.3-IV0", true},
		{testkafka.NextVersion, testkafka.MetadataVersion(testkafka.NextVersion), false},
	}
	scripts := scriptsOf(t, upgradeGuide)
	if len(scripts) != len(steps) {
		t.Fatalf("%s has %d blocks of commands, want %d", upgradeGuide, len(scripts), len(steps))
	}
	useCluster(t)
	run(t, `helm install sluice charts/sluice -n sluice --create-namespace --wait --set image.repository="$IMAGE"`)
	startKafka(t)
	startNextTools(t)
	whileProducing(t, func() {
		for i, step := range steps {
			before := pods(t)
			t.Log(run(t, scripts[i]))
			awaitReady(t)
			if got := finalizedMetadataVersion(t); got != step.metadata {
				t.Fatalf("after step %d, metadata.version is %s, want %s", i+1, got, step.metadata)
			}
			wantNodesToRun(t, step.version)
			if now := pods(t); !step.restarts && !slices.Equal(now, before) {
				t.Errorf("step %d replaced pods: %v, before %v", i+1, now, before)
			}
		}
		await(t, "all replicas to be in sync", func() bool { return underReplicated(t) == 0 })
	})
}

// startNextTools starts a pod with the new Kafka, because older tools do not know the name of its metadata version.
func startNextTools(t *testing.T) {
	t.Helper()
	run(t, `kubectl debug tools --copy-to next-tools --profile restricted --set-image main=`+testkafka.ImageName(testkafka.NextVersion)+`
		kubectl wait pod next-tools --for condition=Ready --timeout 5m`)
}

var finalizedLevel = regexp.MustCompile(`Feature: metadata\.version\s.*FinalizedVersionLevel: (\S+)`)

func finalizedMetadataVersion(t *testing.T) string {
	t.Helper()
	out := run(t, "kubectl exec next-tools -- "+smallJava+"org.apache.kafka.tools.FeatureCommand"+bootstrap+" describe")
	match := finalizedLevel.FindStringSubmatch(out)
	if match == nil {
		t.Fatalf("Kafka reports no metadata.version:\n%s", out)
	}
	return match[1]
}

// wantNodesToRun reads the version that each node logs when it has started.
func wantNodesToRun(t *testing.T, version string) {
	t.Helper()
	for _, pod := range []string{"c-controllers-0", "c-brokers-100", "c-brokers-101", "c-brokers-102"} {
		if !strings.Contains(run(t, "kubectl logs -c kafka "+pod), "Kafka version: "+version) {
			t.Errorf("pod %s has not logged that it runs Kafka %s", pod, version)
		}
	}
}
