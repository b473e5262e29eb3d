package main

import (
	"strings"
	"testing"
)

func TestHelpSaysKubectlSluiceOnlyWhenRunAsAPlugin(t *testing.T) {
	for program, name := range map[string]string{
		"/usr/local/bin/kubectl-sluice": "kubectl sluice",
		"/opt/kubectl-sluice/sluice":    "sluice",
	} {
		root := newRoot()
		usePluginNameInHelp(root, program)
		var out strings.Builder
		root.SetOut(&out)
		root.SetArgs([]string{"validate", "--help"})
		if err := root.Execute(); err != nil {
			t.Fatal(err)
		}
		for _, before := range []string{"Usage:\n  ", "Examples:\n  ", "| "} {
			if want := before + name + " validate"; !strings.Contains(out.String(), want) {
				t.Errorf("help of %s does not contain %q:\n%s", program, want, &out)
			}
		}
	}
}

func TestKubectlCompletionHelperCompletesPluginArguments(t *testing.T) {
	typed := []string{"top", "-o", ""}
	if out, _, code := run(t, "", cobraArguments("/usr/local/bin/kubectl_complete-sluice", typed)...); code != 0 || !strings.HasPrefix(out, "table\njson\n:") {
		t.Errorf("exit code %d\n%s", code, out)
	}
	if got := cobraArguments("/usr/local/bin/kubectl-sluice", typed); len(got) != len(typed) {
		t.Errorf("the plugin gets %q", got)
	}
}
