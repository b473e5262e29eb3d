// Package emptydisks decides whether controllers may start with empty disks. The committed metadata log is on a majority of
// the voters, but a voter that starts without the log can vote too. If too many such voters started, they would elect a
// leader that has lost the cluster's topics.
package emptydisks

import (
	"fmt"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// State of a controller's pod.
type State int

const (
	// Down is a pod that is neither Ready nor Waiting, or a missing pod.
	Down State = iota
	// Ready is a pod whose Kafka answers.
	Ready
	// Waiting is a pod without a metadata log, which waits for permission to start.
	Waiting
)

// Input is what the decision is made from.
type Input struct {
	// Controllers has the state of the pod of each desired voter, by node ID.
	Controllers map[int32]State
	// Quorum as the active controller describes it.
	Quorum observed.Value[observed.Quorum]
	// New is true if the cluster has never had an active controller.
	New bool
	// Ephemeral is true if no disk of the cluster outlives its pod.
	Ephemeral bool
}

// Decide reports whether the waiting controllers may format their disks, and why. In an existing cluster, that is permitted
// only if the controllers that have the log form a majority on their own. So all waiting controllers may then start at once.
func Decide(in Input) (permitted bool, why string) {
	states := map[State]int{}
	for _, s := range in.Controllers {
		states[s]++
	}
	voters := len(in.Controllers)
	switch {
	case in.New:
		return true, "the cluster is new"
	case in.Ephemeral && states[Waiting] == voters:
		return true, "all storage of the cluster is ephemeral and no controller has its metadata, so it starts again, without its topics"
	case !in.Quorum.Known():
		return false, fmt.Sprintf("it is not known which controllers have the metadata: %v", in.Quorum.Err())
	}
	have := 0
	quorum, _ := in.Quorum.Get()
	for _, v := range quorum.Voters {
		if quorum.Leader >= 0 && !quorum.IsBehind(v.ID) && in.Controllers[v.ID] == Ready {
			have++
		}
	}
	if need := voters/2 + 1; have < need {
		return false, fmt.Sprintf("only %d of %d controllers are known to have the metadata, and %d are needed", have, voters, need)
	}
	return true, fmt.Sprintf("%d of %d controllers have the cluster's metadata", have, voters)
}
