package integration

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/spf13/pflag"
	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/yaml"

	operatoroptions "github.com/sluice-kafka/sluice/internal/operator/options"
	"github.com/sluice-kafka/sluice/test/suite"
)

// `make record-release` copies the values.yaml of each release, without the repository of the image.
func TestChartAcceptsTheValuesFileOfEveryEarlierSluiceRelease(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	releases, err := os.ReadDir("../../.release/surface")
	if err != nil || len(releases) == 0 {
		t.Fatalf("found no releases: %v", err)
	}
	for _, release := range releases {
		t.Run(release.Name(), func(t *testing.T) {
			raw, err := os.ReadFile(filepath.Join("testdata", "values", release.Name()+".yaml"))
			if err != nil {
				t.Fatal(err)
			}
			var values map[string]any
			if err := yaml.Unmarshal(raw, &values); err != nil {
				t.Fatal(err)
			}
			opts, flags := operatoroptions.Default(), pflag.NewFlagSet("operator", pflag.ContinueOnError)
			opts.AddFlags(flags)
			if err := flags.Parse(operatorArguments(t, values)[1:]); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestChartPrefersADeprecatedValueToTheCurrentOne(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	args := operatorArguments(t, map[string]any{"clusters": map[string]any{"lookInterval": "7m", "resyncInterval": "3m"}})
	if !slices.Contains(args, "--cluster-resync-interval=7m") {
		t.Errorf("clusters.lookInterval has no effect: %v", args)
	}
}

func operatorArguments(t *testing.T, values map[string]any) []string {
	t.Helper()
	return decode[appsv1.Deployment](t, render(t, values), "Deployment", "sluice").Spec.Template.Spec.Containers[0].Args
}
