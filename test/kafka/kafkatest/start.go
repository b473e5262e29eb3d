// Package kafkatest starts Kafka for Go tests, and has the contract tests that both real and fake clusters must pass.
package kafkatest

import (
	"fmt"
	"os"
	"testing"

	"github.com/sluice-kafka/sluice/test/kafka"
	testsuite "github.com/sluice-kafka/sluice/test/suite"
)

// Require skips a test that needs real brokers if Java or Maven is missing, and prints a notice regardless of the verbosity. With
// CI=true, it fails the test instead, because a skip would hide a gap.
func Require(tb testing.TB) {
	tb.Helper()
	testsuite.RequireDeclaration(tb)
	err := kafka.Available()
	if err == nil {
		return
	}
	if os.Getenv("CI") == "true" {
		tb.Fatalf("CI must run against real Kafka: %v", err)
	}
	if !testing.Verbose() {
		_, _ = fmt.Fprintf(os.Stderr, "SKIPPED %s: %v\n", tb.Name(), err)
	}
	tb.Skip(err)
}

// Start calls Require, and starts a real cluster that is stopped when the test ends. A failed test keeps the nodes' logs as artifacts.
func Start(tb testing.TB, options kafka.Options) *kafka.Cluster {
	tb.Helper()
	Require(tb)
	cluster, err := kafka.Start(tb.Context(), options)
	if err != nil {
		tb.Fatal(err)
	}
	// Kill the cluster, because its data is no longer needed and a graceful shutdown is slow with many partitions.
	tb.Cleanup(cluster.Kill)
	tb.Cleanup(func() {
		if !tb.Failed() {
			return
		}
		if err := cluster.CopyLogs(tb.ArtifactDir()); err != nil {
			tb.Error(err)
		}
	})
	return cluster
}

// StartEmbedded starts an embedded cluster that ends with the test.
func StartEmbedded(tb testing.TB, brokers int) *kafka.Embedded {
	tb.Helper()
	embedded, err := kafka.StartEmbedded(brokers)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(embedded.Fake.Close)
	return embedded
}
