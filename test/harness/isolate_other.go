//go:build !linux

package harness

import (
	"errors"
	"io"
	"net"
)

// Isolate fails: nodes need Linux's namespaces.
func Isolate(func() error) error {
	return CanIsolate()
}

// CanIsolate returns the reason why Isolate would fail here.
func CanIsolate() error {
	return errors.New("running pods as processes needs Linux's namespaces")
}

// RunIsolated fails as Isolate does.
func RunIsolated(func() error, io.Writer, ...string) (inside bool, err error) {
	return false, CanIsolate()
}

// MountDisk fails: only isolated programs may mount.
func MountDisk(string, int64) (unmount func() error, err error) { return nil, CanIsolate() }

// ListenInPod fails: there are no pods.
func ListenInPod(int, int) (net.Listener, error) { return nil, CanIsolate() }

func isIsolated() bool { return false }

func addLocalAddress(string) error { return CanIsolate() }
