package validation_test

import (
	"strings"
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// threadPoolWarnings returns what the rule says about an update of one config. An empty value leaves the config out.
func threadPoolWarnings(config, from, to string, mods ...mod[apiv1.Kafka]) string {
	with := func(value string) *apiv1.Kafka {
		k := kafka(mods...)
		if value != "" {
			brokerOption(config, value)(k)
		}
		return k
	}
	var own rule.Result
	for _, f := range validation.Validate(with(to), with(from), rule.Related{}, rule.Options{}).Warnings {
		if f.Rule == "kafka-thread-pool" {
			own.Warnings = append(own.Warnings, f)
		}
	}
	return strings.Join(own.WarningTexts(), "\n")
}

func TestWarningSuggestsASmallerStepWhenAThreadPoolIsResizedTooMuch(t *testing.T) {
	t.Parallel()
	const fetchers, io = "num.replica.fetchers", "num.io.threads"
	for name, tc := range map[string]struct {
		config, from, to string
		want             []string
	}{
		"doubled":                          {fetchers, "4", "8", nil},
		"halved and rounded down":          {fetchers, "5", "2", nil},
		"more than doubled":                {fetchers, "4", "9", []string{"from 4 to 9", "endlessly:", "first set 8 "}},
		"more than halved, as strings":     {fetchers, `"9"`, `" 3"`, []string{"from 9 to 3", "first set 4 "}},
		"removed near the default":         {fetchers, "3", "", nil},
		"removed far from the default":     {fetchers, "8", "", []string{"to its default 1", "first set 4 "}},
		"first set, which restarts once":   {fetchers, "", "8", nil},
		"first set, also for controllers":  {io, "", "32", []string{"from 8 to 32", "so dedicated controllers would stay at 8:", "first set 16 "}},
		"changed, also for controllers":    {io, "16", "40", []string{"endlessly, or controllers stay at 16:", "first set 32 "}},
		"unchanged":                        {io, "64", "64", nil},
		"from a placeholder":               {io, `"${env:THREADS}"`, "64", nil},
		"to an invalid size":               {io, "64", "0", nil},
		"to a size beyond 32 bits":         {io, "64", "99999999999", nil},
		"a pool that only a restart sizes": {"group.coordinator.threads", "4", "40", nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := threadPoolWarnings(tc.config, tc.from, tc.to)
			if tc.want == nil && got != "" {
				t.Errorf("unexpected warning: %s", got)
			}
			for _, want := range tc.want {
				if !strings.Contains(got, want) {
					t.Errorf("the warning %q lacks %q", got, want)
				}
			}
		})
	}
}

func TestThreadPoolResizeWarningsAreNotTruncated(t *testing.T) {
	t.Parallel()
	for _, config := range brokerconfig.ThreadPools() {
		if got := threadPoolWarnings(config, "128", ""); !strings.Contains(got, "first set 64 and let Strimzi apply it") {
			t.Errorf("%s: %q", config, got)
		}
	}
}

func TestThreadPoolThatTheKafkaVersionLacksGetsNoResizeWarning(t *testing.T) {
	t.Parallel()
	older := func(k *apiv1.Kafka) { k.Spec.Kafka.Version = "4.1.1" }
	if got := threadPoolWarnings("remote.log.manager.follower.thread.pool.size", "2", "20", older); got != "" {
		t.Errorf("unexpected warning: %s", got)
	}
}
