//go:build unix

package rebalance

import (
	"os"
	"syscall"
)

// lock fails at once where another process has the lock, which ends with that process.
func lock(f *os.File) error { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) }
