package rebalances

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

const (
	// cordonLimit is how long a rebalance that empties log directories waits for them to be cordoned, so that Kafka creates
	// no new replicas there. Cordoning takes seconds unless a broker is down or refuses the config change.
	cordonLimit = 2 * time.Minute
	cordonRetry = 2 * time.Second
)

// errNoCordons means that the cluster is too old to cordon log directories.
var errNoCordons = errors.New("log directories can be cordoned from metadata version 4.3-IV0 on")

// cordonWait is the state of a rebalance's wait for the log directories that it empties to be cordoned.
type cordonWait struct {
	// session is the status.sessionId of the KafkaRebalance when the wait began. A new proposal has a new ID, and waits anew.
	session  string
	since    time.Time
	hasEnded bool
	// warning says which directories are not cordoned; empty if all are.
	warning string
}

// awaitCordon reports whether a rebalance still waits for the log directories that it empties to be cordoned, and when to
// check again. The cluster controller cordons them once the status of the KafkaRebalance says that the rebalance has begun.
func (r *reconciliation) awaitCordon(ctx context.Context) (waits bool, again time.Duration, err error) {
	emptied := kafkarebalance.EmptiedDirs(r.Rebalance)
	now := r.env.Clock.Now()
	wait := &r.attempts.cordon
	if wait.session != r.Rebalance.Status.SessionID {
		*wait = cordonWait{session: r.Rebalance.Status.SessionID, since: now}
	}
	if len(emptied) == 0 || wait.hasEnded {
		return false, 0, nil
	}
	open, err := r.uncordoned(ctx, emptied)
	switch {
	case errors.Is(err, errNoCordons):
		wait.warning = fmt.Sprintf("Kafka may create new replicas in the log directories that are being emptied: %v", err)
	case errors.Is(err, moves.ErrPlanLost), errors.Is(err, moves.ErrOtherCluster):
		return false, 0, nil // execute runs into the same error next, and ends the rebalance
	case err != nil:
		again, err = r.reportBlocked(ctx, err)
		return true, again, err
	case len(open) > 0 && now.Sub(wait.since) < cordonLimit:
		why := "the cordon of " + strings.Join(open, ", ")
		return true, cordonRetry, r.writeStatus(ctx, kafkarebalance.Report{
			State: apiv1.RebalanceRebalancing, Message: "waiting for " + why, Progress: kafkarebalance.Waiting(r.Rebalance, why),
		})
	case len(open) > 0:
		wait.warning = fmt.Sprintf("Kafka may create new replicas in the log directories that are being emptied, because these could not be cordoned: %s; "+
			"the conditions of Kafka %s may say why", strings.Join(open, ", "), r.policy.Kafka.Name)
	}
	wait.hasEnded = true
	if wait.warning != "" {
		r.event(driver.ReasonNotCordoned, "%s", wait.warning)
	}
	return false, 0, nil
}

// uncordoned returns the log directories among dirs that Kafka may still put new replicas into. An
// error may be errNoCordons.
func (r *reconciliation) uncordoned(ctx context.Context, dirs map[int32][]string) ([]string, error) {
	e, err := r.executions.Open(ctx, r.job())
	if err != nil {
		return nil, err
	}
	features, err := e.Client.Features(ctx)
	e.LastCallFailed = err != nil
	if err != nil {
		return nil, err
	}
	if !features.Cordons() {
		return nil, fmt.Errorf("%w: the cluster is at %s", errNoCordons, features.MetadataVersion)
	}
	var open []string
	for _, id := range slices.Sorted(maps.Keys(dirs)) {
		reported, err := e.Client.Replicas(ctx, id)
		if err != nil {
			open = append(open, fmt.Sprintf("those of broker %d (%v)", id, err))
			continue
		}
		if paths := uncordonedDirs(reported, dirs[id]); len(paths) > 0 {
			open = append(open, fmt.Sprintf("%s of broker %d", strings.Join(paths, ", "), id))
		}
	}
	return open, nil
}

// uncordonedDirs returns those of a broker's directories in emptied that are online and not cordoned. It returns none if all
// of the broker's directories are in emptied: they are then never cordoned, and their replicas have no other directory to go
// to.
func uncordonedDirs(reported []observed.LogDir, emptied []string) []string {
	var open []string
	others := false
	for _, d := range reported {
		switch {
		case !slices.Contains(emptied, d.Path):
			others = true
		case !d.Cordoned && !d.Offline:
			open = append(open, d.Path)
		}
	}
	if !others {
		return nil
	}
	return open
}
