package main

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var releasedFlag = regexp.MustCompile(`(?m)^flag sluice (\S+) (-\S+) = "(.*)"$`)

func TestFlagsOfEarlierReleasesAreStillAccepted(t *testing.T) {
	records, err := filepath.Glob("../../.release/surface/*/names.txt")
	if err != nil || len(records) == 0 {
		t.Fatalf("found no releases: %v", err)
	}
	for _, record := range records {
		raw, err := os.ReadFile(record)
		if err != nil {
			t.Fatal(err)
		}
		flags := releasedFlag.FindAllStringSubmatch(string(raw), -1)
		if want := strings.Count(string(raw), "\nflag "); len(flags) != want || want == 0 {
			t.Fatalf("%s: read %d of %d flags", record, len(flags), want)
		}
		for _, flag := range flags {
			// The default of a list flag is printed in brackets. An empty list cannot be passed as a value, so use 1 instead.
			command, argument := flag[1], flag[2]+"="+strings.NewReplacer("[]", "1", "[", "", "]", "").Replace(flag[3])
			if command != "operator" && argument == "--policies=" {
				argument += "policies.yaml" // in every release, these commands refuse an empty value
			}
			root := newRoot()
			root.SetOut(io.Discard)
			cmd, _, err := root.Find([]string{command})
			if err == nil {
				err = cmd.ParseFlags([]string{argument})
			}
			if err != nil {
				t.Errorf("%s: sluice %s %s: %v", record, command, argument, err)
			}
		}
	}
}
