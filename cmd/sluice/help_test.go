package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestHelpFitsATerminalAndListsEveryFlagOnce(t *testing.T) {
	overview, _, _ := run(t, "", "--help")
	for _, cmd := range newRoot().Commands() {
		help, _, code := run(t, "", cmd.Name(), "--help")
		if code != 0 || cmd.GroupID == "" || !cmd.Hidden && !strings.Contains(overview, "\n  "+cmd.Name()+" ") {
			t.Errorf("%s: exit code %d, group %q in\n%s", cmd.Name(), code, cmd.GroupID, overview)
		}
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			written := "      --" + f.Name
			if f.Shorthand != "" {
				written = "  -" + f.Shorthand + ", --" + f.Name
			}
			if n := strings.Count(help, "\n"+written+" ") + strings.Count(help, "\n"+written+"\n"); n != 1 && !f.Hidden {
				t.Errorf("%s lists --%s %d times", cmd.Name(), f.Name, n)
			}
		})
		if cmd.Hidden {
			continue
		}
		for line := range strings.SplitSeq(overview+help, "\n") {
			if len([]rune(line)) > helpWidth || strings.Contains(line, "[]") || strings.Contains(strings.ToLower(line), "slice") {
				t.Errorf("%s: %q", cmd.Name(), line)
			}
		}
	}
}

func TestRebalanceHelpPutsEveryFlagUnderAHeading(t *testing.T) {
	help, _, _ := run(t, "", "rebalance", "--help")
	_, others, _ := strings.Cut(help, "Other flags:\n")
	if strings.Count(others, "--") != 1 || !strings.Contains(others, "--help") || !strings.Contains(help, "sluice-rollback-") {
		t.Errorf("got\n%s", help)
	}
}

func TestShellCompletionOffersFlagValues(t *testing.T) {
	t.Setenv("KUBECONFIG", write(t, t.TempDir(), "config", `{"kind":"Config","apiVersion":"v1","contexts":[{"name":"prod"},{"name":"dev"}]}`))
	// The last line of the output is cobra's directive: 0 lets the shell offer files, 4 turns that off, and 36 also keeps the
	// order.
	for typed, want := range map[string]string{
		"rebalance -o":                    "jsonl",
		"rebalance --throttle":            "50MB",
		"rebalance --window":              "2m",
		"rebalance --relieve":             "85%",
		"rebalance --disk-limit":          "80%",
		"rebalance --balance":             "5%",
		"rebalance --execute":             ":0",
		"rebalance --remove-brokers":      ":4",
		"top --output":                    "json",
		"top --window":                    "30s",
		"top --command-config":            ":0",
		"top":                             ":4",
		"validate":                        ":0",
		"validate --old":                  ":0",
		"validate -o":                     "junit",
		"validate --kafka-version":        "4.3.2",
		"validate --kube-context":         "prod",
		"validate --context":              "dev",
		"operator --controllers":          "topic",
		"operator --cert-mode":            "cert-manager",
		"operator --on-unreachable":       "orphan",
		"operator --log-level":            "debug",
		"operator --log-format":           "console",
		"remove-finalizers --controllers": "rebalance",
	} {
		out, _, code := run(t, "", slices.Concat([]string{"__complete"}, strings.Fields(typed), []string{""})...)
		if code != 0 || !slices.Contains(strings.Split(out, "\n"), want) {
			t.Errorf("%s: exit code %d, want %q in\n%s", typed, code, want, out)
		}
	}
}

func TestShellCompletionShowsFlagDescriptionsWithoutBackquotes(t *testing.T) {
	if out, _, _ := run(t, "", "__complete", "rebalance", "--dem"); !strings.HasPrefix(out, "--demote-brokers\t") || strings.Contains(out, "`") {
		t.Errorf("got %s", out)
	}
}
