package integration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/suite"
)

func TestMain(m *testing.M) {
	if err := suite.Prepare(prepare); err != nil {
		fmt.Fprintln(os.Stderr, "integration:", err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// prepare fetches the programs before any test's timeout runs. It leaves it to the tests to report that Java is missing.
func prepare(upcoming []suite.Test) error {
	ctx := context.Background()
	names := []string{harness.Etcd, harness.KubeAPIServer, harness.HelmCommand}
	if slices.ContainsFunc(upcoming, func(t suite.Test) bool { return t.Level > suite.Quick }) {
		names = append(names, harness.KubeControllerManager, harness.Kubectl, harness.CertManager)
	}
	_, err := harness.Programs(ctx, os.Stderr, names...)
	if kafka.Available() == nil {
		for _, version := range kafka.SelectedVersions() {
			err = errors.Join(err, kafka.ArchiveClasses(ctx, version, os.Stderr))
		}
	}
	return err
}
