package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/programs"
	"github.com/sluice-kafka/sluice/test/suite"
)

func TestMain(m *testing.M) {
	if os.Args[0] == echoProgram {
		fmt.Fprintln(os.Stderr, serveEcho())
		os.Exit(1)
	}
	if err := harness.Isolate(func() error { return suite.Prepare(prepare) }); err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// prepare builds and downloads what the tests need, because the isolated tests have no network.
func prepare(upcoming []suite.Test) error {
	ctx := context.Background()
	errs := []error{harness.PrepareNodes(ctx, os.Stderr, harness.Kubectl)}
	versions := []string{kafka.DefaultVersion}
	if suite.Reaches(suite.Nightly) {
		versions = kafka.Versions()
		errs = append(errs, prepareNightly(ctx, upcoming))
	}
	for _, v := range versions {
		_, err := kafka.Image(ctx, v, os.Stderr)
		errs = append(errs, err, kafka.ArchiveClasses(ctx, v, os.Stderr))
	}
	return errors.Join(errs...)
}

// prepareNightly fetches the large programs that only the nightly tests of some subjects need.
func prepareNightly(ctx context.Context, upcoming []suite.Test) error {
	about := func(subjects ...suite.Subject) bool {
		return slices.ContainsFunc(upcoming, func(t suite.Test) bool { return slices.Contains(subjects, t.Subject) })
	}
	var errs []error
	if about(suite.Docs) {
		_, err := harness.GitOpsCRDs(ctx)
		errs = append(errs, err)
	}
	if about(suite.GitOps) {
		errs = append(errs, harness.PrepareArgoCD(ctx, os.Stderr))
	}
	if about(suite.GitOps, suite.Install) {
		errs = append(errs, programs.Make(ctx, os.Stderr, "previous"))
	}
	if about(suite.GitOps, suite.Protection, suite.Strimzi) {
		_, err := harness.Program(ctx, os.Stderr, harness.FluxApply)
		errs = append(errs, err)
	}
	if about(suite.Protection, suite.Strimzi) {
		_, err := harness.Helm3(ctx, os.Stderr)
		errs = append(errs, err)
	}
	if about(suite.Install, suite.Strimzi) {
		_, err := harness.PrometheusBinary(ctx)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
