package rebalance

import (
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

func TestEmptyingTheDiskOfTheMetadataLogCausesAWarning(t *testing.T) {
	for name, c := range map[string]struct{ roles, logDirs, metadataDir, want string }{
		"the first disk of a broker":     {"broker", "/a/, /b", "", "Stop the broker"},
		"the first disk of a controller": {"broker,controller", "/a,/b", "", "This node is a controller"},
		"another disk":                   {"broker,controller", "/b,/a", "", ""},
		"the disk that is set":           {"broker", "/b,/a", "/a", "/a of broker 1 also holds the metadata log"},
		"the log has a disk of its own":  {"broker", "/a,/b", "/meta", ""},
		"a broker with ZooKeeper":        {"", "/a,/b", "", ""},
	} {
		config := observed.Config{"process.roles": {Value: c.roles}, "log.dirs": {Value: c.logDirs}, "metadata.log.dir": {Value: c.metadataDir}}
		if got := metadataLogWarning(1, config, []string{"/a"}, false); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		if got := metadataLogWarning(1, config, []string{"/a"}, true); strings.Contains(got, "metadata.log.dir") || (got == "") != (c.want == "") {
			t.Errorf("%s, under an operator that owns that config: got %q", name, got)
		}
	}
}
