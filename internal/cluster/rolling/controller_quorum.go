package rolling

import (
	"errors"
	"fmt"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// checkController returns nil if controller n may be restarted, and otherwise why it has to wait. Normally a majority of the
// voters must stay caught up without n. A quorum of one or two voters loses its majority during any restart, so such a
// quorum requires only that all other voters are caught up.
func (c *cluster) checkController(n Node) *Wait {
	if !c.quorum.known {
		if c.controllerCount == 1 {
			return nil
		}
		return c.blockedByFailedRead(n, "the quorum of the controllers", c.in.Quorum.Err())
	}
	otherVoters := len(c.quorum.Voters)
	if c.quorum.isVoter(n.ID) {
		otherVoters--
	}
	if have, need := c.quorum.CountCaughtUpVoters(n.ID), min(c.quorum.Majority(), otherVoters); have < need {
		return &Wait{n.ID, CauseQuorum, fmt.Sprintf("without node %d only %s would be caught up, but the quorum needs %d; "+
			"bring the other controllers back; %s", n.ID, words.Count(have, "controller"), need, manualRestartAdvice(n.Pod))}
	}
	return nil
}

// quorum is the observed state of the controller quorum. Leader is -1 if the state is not known.
type quorum struct {
	observed.Quorum
	known bool
}

func (in Input) readQuorum() quorum {
	if state, known := in.Quorum.Get(); known && state.Leader >= 0 {
		return quorum{state, true}
	}
	return quorum{Quorum: observed.Quorum{Leader: -1}}
}

func (q quorum) isVoter(id int32) bool {
	_, found := q.Voter(id)
	return found
}

// lacksController reports whether brokers answer but there is no active controller.
func (c *cluster) lacksController() bool {
	return errors.Is(c.in.Quorum.Err(), observed.ErrNoActiveController)
}

// majority returns the smallest majority of the given number of voters.
func majority(voters int) int { return voters/2 + 1 }
