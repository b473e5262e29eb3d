// Package port reserves ports on loopback for the servers that tests start. A port that is only
// found free can be taken by any outgoing connection before its server listens, or while that restarts.
package port

import "fmt"

// Port is a port on loopback. It is reserved until Release, or until this process ends.
type Port struct {
	Number int
	fd     int
}

// Address is the port with its host.
func (p Port) Address() string { return fmt.Sprintf("127.0.0.1:%d", p.Number) }
