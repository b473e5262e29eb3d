package main

import (
	"strings"
	"testing"
)

func TestTopRefusesBadFlagsBeforeItConnects(t *testing.T) {
	const server = "--bootstrap-server=no-port "
	for args, want := range map[string]string{
		"":                                  "--bootstrap-server is missing",
		server:                              "the port is missing",
		server + "--window=0":               "--window=0s is out of range: give a time from 5s to 24h",
		server + "--window=25h":             "--window=25h0m0s is out of range",
		server + "--limit=-1":               "--limit=-1 is negative",
		server + "-o yaml":                  "the formats are table, json",
		server + "--command-config=":        "--command-config is empty",
		server + "--command-config=missing": "--command-config: ",
	} {
		var out, errs strings.Builder
		if code := execute(t.Context(), strings.Fields("top "+args), nil, &out, &errs); code != 1 || out.Len() > 0 || !strings.Contains(errs.String(), want) {
			t.Errorf("%s: exit code %d, %q and %q, want %q", args, code, &out, &errs, want)
		}
	}
}
