package words

import (
	"os/exec"
	"testing"
)

func TestQuotingKeepsEachWordASingleShellArgument(t *testing.T) {
	for _, word := range []string{
		"plain", "", "a b", "a; echo hello #", `C:\plans\a.json`, "it's", "$(id)`id`$HOME", "*", "~", "=ls", "{a,b}", "!!", "é 日本",
		"two\nlines", "\x1b[2J'; echo hello; '", "\xff1", "\u202egnp", "##[error]", "::error::",
	} {
		line := Command("printf", "<%s>", word)
		out, err := exec.CommandContext(t.Context(), "bash", "-c", line).Output()
		if err != nil || string(out) != "<"+word+">" || Line(line) != line {
			t.Errorf("%q: %s prints %q, %v", word, line, out, err)
		}
	}
}

func TestKubectlCommandNamesItsObjectsAndTheirNamespace(t *testing.T) {
	for want, got := range map[string]string{
		"kubectl annotate kafka a -n shop x.io/y=z":   Kubectl("annotate", "kafka", []string{"a"}, "shop", "x.io/y=z"),
		"kubectl annotate kafka a x-":                 Kubectl("annotate", "kafka", []string{"a"}, "", "x-"),
		"kubectl delete pvc -n shop -l a=b":           Kubectl("delete", "pvc", nil, "shop", "-l", "a=b"),
		"kubectl delete pod 'a; echo #' -n 'b c'":     Kubectl("delete", "pod", []string{"a; echo #"}, "b c"),
		"kubectl delete pod/a pod/--all -n something": Kubectl("delete", "pod", []string{"a", "--all"}, "something"),
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
