package kafka

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

const (
	// memory is the path of Linux's in-memory file system.
	memory = "/dev/shm"
	// memoryNeeded is enough space for the clusters of all tests that run at the same time.
	memoryNeeded = 4 << 30
	// folderPrefix has the ID of the process that made the folder.
	folderPrefix = "sluice-kafka-%d-"
)

// temporaryFolder makes a folder for a cluster, in memory where there is room. Kafka syncs files for each new partition, so on a
// disk its speed would depend on everything else that writes. And Sluice moves no replicas to a full disk, and the machine's disk
// may be full.
func temporaryFolder() (string, error) {
	prefix := fmt.Sprintf(folderPrefix, os.Getpid())
	removeAbandoned(memory)
	var fs syscall.Statfs_t
	if err := syscall.Statfs(memory, &fs); err == nil && fs.Bavail*uint64(fs.Bsize) >= memoryNeeded {
		if dir, err := os.MkdirTemp(memory, prefix); err == nil {
			return dir, nil
		}
	}
	return os.MkdirTemp("", prefix)
}

// removeAbandoned removes the folders of tests that were interrupted.
func removeAbandoned(parent string) {
	entries, _ := os.ReadDir(parent)
	for _, e := range entries {
		var pid int
		if _, err := fmt.Sscanf(e.Name(), folderPrefix, &pid); err != nil || pid <= 0 {
			continue
		}
		if errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) {
			_ = os.RemoveAll(filepath.Join(parent, e.Name()))
		}
	}
}
