// Package gate stands between an operator and what it writes to, the API server and the
// brokers of Kafka, and lets a test decide the fate of each write. The operator needs
// no change for it.
//
// The operator finds the API server at APIServer.Config. To have it find the brokers
// through the gate too, the addresses of pods in what the API server answers are
// replaced, byte by byte, with ones of the same length on loopback, where Brokers
// listens for all of them and forwards to the pods themselves.
package gate

import (
	"fmt"
	"sync"
)

// Write is a request that changes something.
type Write struct {
	// To is "Kubernetes" or "Kafka".
	To string
	// What is the HTTP method and path, or the name of the Kafka API and the broker.
	What string
	// Body of a request to Kubernetes.
	Body string
}

// String names it in a log.
func (w Write) String() string { return w.To + ": " + w.What }

// Fate is what the gate does with a write.
type Fate int

// The possible fates of a write.
const (
	// Pass forwards the write and its response.
	Pass Fate = iota
	// Lose drops the write before it reaches its destination.
	Lose
	// Mute forwards the write, but drops its response.
	Mute
)

// Judge decides the fate of a write, which blocks meanwhile. It is called concurrently. If it also returns a function, that
// function is called after the write or its response was dropped, before the connection is closed.
type Judge func(Write) (Fate, func())

// Gate is where writes pass.
type Gate struct {
	mu    sync.RWMutex
	judge Judge
}

// SetJudge sets the judge for all later writes. With nil, all writes pass.
func (g *Gate) SetJudge(j Judge) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.judge = j
}

func (g *Gate) ask(w Write) (Fate, func()) {
	g.mu.RLock()
	judge := g.judge
	g.mu.RUnlock()
	if judge == nil {
		return Pass, nothing
	}
	fate, then := judge(w)
	if then == nil {
		then = nothing
	}
	return fate, then
}

func nothing() {}

// String names a fate in a log.
func (f Fate) String() string {
	switch f {
	case Pass:
		return "passed"
	case Lose:
		return "lost"
	case Mute:
		return "done, but not answered"
	}
	return fmt.Sprintf("Fate(%d)", int(f))
}
