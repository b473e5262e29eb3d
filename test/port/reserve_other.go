//go:build !linux

package port

import (
	"fmt"
	"net"
)

// Reserve returns a port that was free a moment ago: only Linux can keep one for another process.
func Reserve() (Port, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return Port{}, fmt.Errorf("reserving a port: %w", err)
	}
	defer func() { _ = l.Close() }()
	return Port{Number: l.Addr().(*net.TCPAddr).Port, fd: -1}, nil
}

// Release has nothing to give back.
func (Port) Release() {}
