package port

import (
	"fmt"
	"syscall"
)

// Reserve binds a socket that never listens. The kernel then gives the port
// to nobody else, but a server that sets SO_REUSEADDR, as Go and Java do, can bind
// and listen on it (socket(7)).
func Reserve() (Port, error) {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return Port{}, fmt.Errorf("reserving a port: %w", err)
	}
	p := Port{fd: fd}
	if err := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err != nil {
		p.Release()
		return Port{}, fmt.Errorf("reserving a port: %w", err)
	}
	if err := syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		p.Release()
		return Port{}, fmt.Errorf("reserving a port: %w", err)
	}
	address, err := syscall.Getsockname(fd)
	if err != nil {
		p.Release()
		return Port{}, fmt.Errorf("reserving a port: %w", err)
	}
	p.Number = address.(*syscall.SockaddrInet4).Port
	return p, nil
}

// Release gives the port back.
func (p Port) Release() { _ = syscall.Close(p.fd) }
