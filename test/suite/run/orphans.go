package main

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// mark is an entry in the environment that all processes of this run inherit.
func (r *runner) mark() string { return "SLUICE_TEST_RUN=" + r.temp }

// killOrphans ends the processes that have outlived their test. An interrupted test does not clean up, and Ctrl-C reaches neither
// etcd nor the API server, because envtest gives them their own process groups. Without Linux's /proc, it finds nothing.
func (r *runner) killOrphans() {
	files, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, file := range files {
		environment, _ := os.ReadFile(file) // the process may have ended, or belong to another user
		pid, err := strconv.Atoi(filepath.Base(filepath.Dir(file)))
		if err == nil && slices.Contains(strings.Split(string(environment), "\x00"), r.mark()) {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	}
}
