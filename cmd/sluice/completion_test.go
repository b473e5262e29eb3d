package main

import (
	"strings"
	"testing"
)

func TestCompletionFailsForAnUnknownShell(t *testing.T) {
	for args, want := range map[string]struct {
		code      int
		out, errs string
	}{
		"completion bsh":  {1, "", `unknown shell "bsh": use bash, fish, powershell or zsh`},
		"completion bash": {0, "# bash completion", ""},
		"completion":      {0, "Generate the autocompletion script", ""},
	} {
		var out, errs strings.Builder
		code := execute(t.Context(), strings.Fields(args), nil, &out, &errs)
		if code != want.code || !strings.HasPrefix(out.String(), want.out) || code != 0 && out.Len() > 0 || !strings.Contains(errs.String(), want.errs) {
			t.Errorf("%s: exit code %d, %.80q and %q", args, code, &out, &errs)
		}
	}
}
