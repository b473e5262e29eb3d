package harness

import (
	"errors"
	"fmt"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

const threadNetwork = "/proc/thread-self/ns/net"

// Network is a network namespace.
type Network struct{ file *os.File }

// NewNetwork creates a network namespace whose only device is loopback. It needs Isolate, or root.
func NewNetwork() (*Network, error) {
	n := &Network{}
	return n, onBorrowedThread(func() (err error) {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("creating a network namespace: %w", err)
		}
		n.file, err = os.Open(threadNetwork)
		return errors.Join(err, raiseLoopback())
	})
}

// Do calls f in the namespace. The sockets and processes that f creates on its own goroutine stay there.
func (n *Network) Do(f func() error) error {
	return onBorrowedThread(func() error {
		if err := unix.Setns(int(n.file.Fd()), unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("entering the network namespace %s: %w", n.file.Name(), err)
		}
		return f()
	})
}

// Close releases the namespace, which ends with its last socket and process.
func (n *Network) Close() { _ = n.file.Close() }

// onBorrowedThread calls f, which may change the network namespace of its thread.
func onBorrowedThread(f func() error) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	own, err := os.Open(threadNetwork)
	if err != nil {
		return err
	}
	defer func() { _ = own.Close() }()
	err = f()
	// The thread must return to its own network namespace, and must not exit. See childAttr for the reason.
	if stuck := unix.Setns(int(own.Fd()), unix.CLONE_NEWNET); stuck != nil {
		panic(errors.Join(err, stuck))
	}
	return err
}
