package kafka

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestTempDirsOfTestClustersAreRemovedOnlyIfTheirProcessHasEnded(t *testing.T) {
	ended := exec.Command("true")
	if err := ended.Run(); err != nil {
		t.Fatal(err)
	}
	parent := t.TempDir()
	stays := map[string]bool{
		fmt.Sprintf(folderPrefix+"1", ended.Process.Pid): false,
		fmt.Sprintf(folderPrefix+"1", os.Getpid()):       true,
		fmt.Sprintf("other-%d-1", ended.Process.Pid):     true,
	}
	for name := range stays {
		if err := os.Mkdir(filepath.Join(parent, name), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	removeAbandoned(parent)
	for name, want := range stays {
		if _, err := os.Stat(filepath.Join(parent, name)); (err == nil) != want {
			t.Errorf("%s: %v, want that it stays: %t", name, err, want)
		}
	}
}
