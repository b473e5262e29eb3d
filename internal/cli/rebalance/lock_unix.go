//go:build unix

package rebalance

import (
	"os"
	"syscall"
)

// lock takes an exclusive lock on a file. It fails at once if another process holds the lock. The operating system releases the
// lock when the process exits, so a killed process leaves no stale lock.
func lock(f *os.File) error { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) }
