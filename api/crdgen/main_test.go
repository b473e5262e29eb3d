package main

import "testing"

func TestGeneratorIncrementsTheCRDRevisionNumberWhenTheCRDsChange(t *testing.T) {
	const one, two = "const revision = 3 // aaaa\n", "const revision = 4 // bbbb\n"
	tests := map[string]struct {
		file, digest string
		want         int
	}{
		"the first":             {"", "aaaa", 1},
		"nothing has changed":   {one, "aaaa", 3},
		"the CRDs have changed": {one, "bbbb", 4},
		"an unresolved merge":   {"<<<<<<<\n" + two + "=======\n" + one + ">>>>>>>\n", "cccc", 5},
		"an unresolved merge with the CRDs of one side": {"<<<<<<<\n" + two + "=======\n" + one + ">>>>>>>\n", "bbbb", 5},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			if got := nextRevision(tc.file, tc.digest); got != tc.want {
				t.Errorf("revision %d, want %d", got, tc.want)
			}
		})
	}
}
