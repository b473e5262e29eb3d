package validate_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
)

func TestEphemeralStorageWarningsAreMergedOnlyInTheTextFormat(t *testing.T) {
	t.Parallel()
	const rule = " [pool-storage-ephemeral]"
	for pools, ending := range map[int]string{
		1: "except for tests",
		2: "except for tests; this also applies to 1 other pool (1.yaml:10)",
		8: "except for tests; this also applies to 7 other pools (1.yaml:10, 2.yaml:10, 3.yaml:10, 4.yaml:10, 5.yaml:10 and 2 more; -o json lists all)",
	} {
		files := repository{"topic.yaml": zeroPartitions}
		for i := range pools {
			files[fmt.Sprintf("%d.yaml", i)] = strings.NewReplacer("persistent-claim, size: 1Gi", "ephemeral", "shop", fmt.Sprint("shop-", i), "nodes", fmt.Sprint("nodes-", i)).Replace(wholePool)
		}
		report := files.check(t)
		lines := strings.Split(strings.TrimSpace(written(t, report, validate.FormatText)), "\n")
		if len(lines) != 2 || !strings.HasPrefix(lines[0], "0.yaml:10: warning: ") || !strings.HasSuffix(lines[0], ending+rule) || !strings.HasPrefix(lines[1], "topic.yaml:8: error") {
			t.Errorf("%d pools: %q", pools, lines)
		}
		for _, format := range []string{validate.FormatJSON, validate.FormatJUnit, validate.FormatGitHub} {
			if got := strings.Count(written(t, report, format), "except for tests"+rule); got != pools {
				t.Errorf("%s has %d of %d warnings", format, got, pools)
			}
		}
		if want := fmt.Sprintf("1 error, %d warning", pools); !strings.Contains(report.Summary(), want) {
			t.Errorf("the summary is %q, want %q", report.Summary(), want)
		}
	}
}

func TestEphemeralStorageWarningIdentifiesStoredPoolsByNamespaceAndName(t *testing.T) {
	t.Parallel()
	report := &validate.Report{}
	for _, name := range []string{"a", "b"} {
		report.Messages = append(report.Messages, validate.Message{
			Severity: validate.Warning, Kind: "KafkaNodePool", Namespace: "shop", Name: name, Rule: "pool-storage-ephemeral", Text: "lost [pool-storage-ephemeral]",
		})
	}
	const want = "warning: KafkaNodePool shop/a: lost; this also applies to 1 other pool (shop/b) [pool-storage-ephemeral]\n"
	if got := written(t, report, validate.FormatText); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
