package options

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOptionsThatReachBeyondTheWatchedNamespacesAreRefused(t *testing.T) {
	table := filepath.Join(t.TempDir(), "clusters.yaml")
	if err := os.WriteFile(table, []byte(`[{name: east, namespaces: [a, c], bootstrapServers: ["h:9092"]}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	const namespaced = "--watch-namespaces=a,b --webhooks=false --install-crds=false --metrics-secure=false --controllers=topic "
	for name, tc := range map[string]struct{ args, wantErr string }{
		"nothing is cluster-wide":       {},
		"metrics are not served":        {args: "--metrics-secure --metrics-bind-address=0"},
		"webhooks":                      {"--webhooks", "--webhooks=true"},
		"CRDs":                          {"--install-crds", "--install-crds=true"},
		"authenticated metrics":         {"--metrics-secure", "--metrics-secure=true"},
		"the volumes controller":        {"--controllers=volumes", "volumes needs cluster-wide permissions"},
		"an empty name":                 {"--watch-namespaces=c,", `"" is not a namespace`},
		"clusters in some of them":      {args: "--cluster-namespaces=a"},
		"clusters that are not watched": {"--cluster-namespaces=c", `"c" is not watched`},
		"clusters in an empty name":     {"--cluster-namespaces=a,", `"" is not a namespace`},
		"topics that are not watched":   {"--external-clusters=" + table, `"east" has topics in namespace "c"`},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := parse(strings.Fields(namespaced+tc.args), nil)
			if (err == nil) != (tc.wantErr == "") || err != nil && !strings.Contains(err.Error(), tc.wantErr) {
				t.Errorf("error %v, want %q", err, tc.wantErr)
			}
		})
	}
}
