package options

import (
	"testing"
	"time"

	"github.com/spf13/pflag"
)

func TestDeprecatedFlagNameSetsTheSameOption(t *testing.T) {
	const (
		deprecated, current       = "--cluster-look-interval=", "--cluster-resync-interval="
		deprecatedEnv, currentEnv = "SLUICE_CLUSTER_LOOK_INTERVAL", "SLUICE_CLUSTER_RESYNC_INTERVAL"
	)
	tests := map[string]struct {
		args []string
		env  map[string]string
	}{
		"the flag":     {args: []string{deprecated + "7m"}},
		"its variable": {env: map[string]string{deprecatedEnv: "7m"}},
		"it overrides the current flag before it":     {args: []string{current + "1m", deprecated + "7m"}},
		"the current flag after it overrides it":      {args: []string{deprecated + "1m", current + "7m"}},
		"it overrides both variables":                 {args: []string{deprecated + "7m"}, env: map[string]string{currentEnv: "1m", deprecatedEnv: "3m"}},
		"the current flag overrides its variable":     {args: []string{current + "7m"}, env: map[string]string{deprecatedEnv: "1m"}},
		"the current variable overrides its variable": {env: map[string]string{currentEnv: "7m", deprecatedEnv: "1m"}},
		"an empty current variable does not":          {env: map[string]string{currentEnv: "", deprecatedEnv: "7m"}},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			got, err := parse(tc.args, tc.env)
			if err != nil || got.Clusters.ResyncInterval != 7*time.Minute {
				t.Errorf("the interval is %v, want 7m: %v", got.Clusters.ResyncInterval, err)
			}
		})
	}
}

func TestTopicOnlyModeAcceptsButIgnoresTheDeprecatedEnableDebugFlag(t *testing.T) {
	opts, fs := DefaultTopicOnly(), pflag.NewFlagSet("test", pflag.ContinueOnError)
	opts.AddFlags(fs)
	if err := fs.Parse([]string{"--enable-debug"}); err != nil || opts.Serving.EnableDebug {
		t.Errorf("debugging is enabled: %t; error: %v", opts.Serving.EnableDebug, err)
	}
}
