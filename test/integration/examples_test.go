package integration

import (
	"os/exec"
	"testing"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

func TestExamplesAreValidAndComeBackUnchangedFromTheAPIServer(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Docs)
	binary, err := harness.Binary(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	succeedsInRepository(t, binary, "validate", "-R", "-f", "examples", "-f", "test/examples/valid")
	succeedsInRepository(t, "go", "run", "./test/examples", "examples", "test/examples/valid")
}

// The demo verifies each of its steps. Its forms run one after another, because they share their binary and their logs.
func TestDemoPassesItsOwnChecks(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Docs, suite.Heavy)
	t.Run("with an embedded Kafka", func(t *testing.T) { succeedsInRepository(t, "make", "demo-all", "DEMO_KAFKA=embedded") })
	for _, target := range []string{"demo", "demo-all"} {
		t.Run(target, func(t *testing.T) {
			suite.Scene(t, suite.Nightly)
			kafkatest.Require(t)
			succeedsInRepository(t, "make", target)
		})
	}
}

func succeedsInRepository(t *testing.T, program string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = "../..", t.Output(), t.Output()
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s: %v", cmd, err)
	}
}
