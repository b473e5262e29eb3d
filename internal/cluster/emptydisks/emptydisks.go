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
	// Down means that the pod is missing, or is neither Ready nor Waiting.
	Down State = iota
	// Ready means that the Kafka process in the pod is running and responds.
	Ready
	// Waiting means that the pod has no metadata log, and waits for permission to format its disk and start.
	Waiting
)

// Input is what the decision is made from.
type Input struct {
	// Controllers has the state of the pod of each desired voter, by node ID.
	Controllers map[int32]State
	// Quorum is the state of the KRaft quorum, as the active controller describes it.
	Quorum observed.Value[observed.Quorum]
	// New is true if the cluster has never had an active controller.
	New bool
	// Ephemeral is true if no disk of the cluster outlives its pod.
	Ephemeral bool
}

// Decide reports whether the waiting controllers may format their disks, and why. In an existing cluster, that is permitted
// only if the controllers that have the metadata log form a majority of all voters, for example 2 of 3. The waiting
// controllers are then a minority that cannot elect a leader, so they may all start at once.
func Decide(in Input) (permitted bool, why string) {
	countByState := map[State]int{}
	for _, s := range in.Controllers {
		countByState[s]++
	}
	voters := len(in.Controllers)
	switch {
	case in.New:
		return true, "the cluster is new"
	case in.Ephemeral && countByState[Waiting] == voters:
		return true, "all storage of the cluster is ephemeral and no controller has the metadata, so the cluster starts again without its topics"
	case !in.Quorum.Known():
		return false, fmt.Sprintf("it is not known which controllers have the metadata: %v", in.Quorum.Err())
	}
	votersWithLog := 0
	quorum, _ := in.Quorum.Get()
	for _, v := range quorum.Voters {
		if quorum.Leader >= 0 && !quorum.IsBehind(v.ID) && in.Controllers[v.ID] == Ready {
			votersWithLog++
		}
	}
	if majority := voters/2 + 1; votersWithLog < majority {
		return false, fmt.Sprintf("only %d of %d controllers are known to have the metadata, and %d are needed",
			votersWithLog, voters, majority)
	}
	return true, fmt.Sprintf("%d of %d controllers have the cluster's metadata", votersWithLog, voters)
}
