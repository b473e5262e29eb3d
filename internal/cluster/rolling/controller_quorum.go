package rolling

import (
	"fmt"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// checkController checks the quorum. The only controller is restarted anyway: waiting would
// not make it safer.
func (c *cluster) checkController(n Node) *Wait {
	if !c.quorum.known {
		if c.controllers == 1 {
			return nil
		}
		return unobservedWait(n, "the quorum of the controllers", c.in.Quorum.Err())
	}
	if have, need := c.quorum.without(n.ID); have < need {
		return quorumWait(n, have, need)
	}
	return nil
}

func quorumWait(n Node, have, need int) *Wait {
	return &Wait{n.ID, CauseQuorum, fmt.Sprintf("without node %d only %s would be caught up where %d have to be; "+
		"bring the others back, or, %s", n.ID, words.Count(have, "controller"), need, byHand(n.Pod))}
}

// DefaultFetchTimeout is Kafka's default of controller.quorum.fetch.timeout.ms
// (QuorumConfig.java).
const DefaultFetchTimeout = 2 * time.Second

// quorum is the state of the controllers.
type quorum struct {
	known    bool
	leader   int32
	voters   int
	caughtUp map[int32]bool
}

// readQuorum uses only the leader's clock, in which DescribeQuorum gives all times. The
// leader is always caught up with itself.
func (in Input) readQuorum() quorum {
	state, ok := in.Quorum.Get()
	q := quorum{leader: -1, caughtUp: map[int32]bool{}}
	if !ok || state.Leader < 0 {
		return q
	}
	q.known, q.leader, q.voters = true, state.Leader, len(state.Voters)
	var now time.Time
	for _, v := range state.Voters {
		if v.ID == state.Leader {
			now = v.LastCaughtUp
		}
	}
	timeout := in.FetchTimeout
	if timeout <= 0 {
		timeout = DefaultFetchTimeout
	}
	for _, v := range state.Voters {
		current := !now.IsZero() && now.Sub(v.LastCaughtUp) < timeout
		q.caughtUp[v.ID] = v.ID == state.Leader || current
	}
	return q
}

// CaughtUp returns for each voter whether it has all of the metadata log; nothing where no
// controller is active.
func CaughtUp(quorum observed.Value[observed.Quorum]) map[int32]bool {
	return Input{Quorum: quorum}.readQuorum().caughtUp
}

// without counts the voters that are caught up other than one, and those that have
// to be: a majority, or of one or two all others, which is the best there is.
func (q quorum) without(id int32) (have, need int) {
	for voter, caughtUp := range q.caughtUp {
		if caughtUp && voter != id {
			have++
		}
	}
	others := q.voters
	if _, voter := q.caughtUp[id]; voter {
		others--
	}
	return have, min(majority(q.voters), others)
}

// majority of some voters.
func majority(of int) int { return of/2 + 1 }
