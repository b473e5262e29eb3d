// Package port reserves ports on loopback for the servers that tests start. Without a reservation, any outgoing connection can
// take a free port before the server listens, or while the server restarts.
package port

import "fmt"

// Port is a port on loopback. It is reserved until Release, or until this process ends.
type Port struct {
	Number int
	fd     int
}

// Address is the port with its host.
func (p Port) Address() string { return fmt.Sprintf("127.0.0.1:%d", p.Number) }
