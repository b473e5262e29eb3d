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
	// cordonTimeout is how long a rebalance that empties log directories waits for them to be cordoned, so that Kafka creates
	// no new replicas there. Cordoning takes seconds unless a broker is down or refuses the config change.
	cordonTimeout      = 2 * time.Minute
	cordonPollInterval = 2 * time.Second
)

// errCordonsUnsupported means that the cluster is too old to cordon log directories.
var errCordonsUnsupported = errors.New("log directories can be cordoned from metadata version 4.3-IV0 on")

// cordonWait is the state of a rebalance's wait for the log directories that it empties to be cordoned.
type cordonWait struct {
	// sessionID is the status.sessionId of the KafkaRebalance when the wait began. A new proposal has a new ID, and waits anew.
	sessionID string
	since     time.Time
	hasEnded  bool
	// warning says which directories are not cordoned; empty if all are.
	warning string
}

// awaitCordon reports whether a rebalance still waits for the log directories that it empties to be cordoned, and when to
// check again. The cluster controller cordons them once the status of the KafkaRebalance says that the rebalance has begun.
func (r *reconciliation) awaitCordon(ctx context.Context) (isWaiting bool, requeueAfter time.Duration, err error) {
	dirsToEmpty := kafkarebalance.DirsBeingEmptied(r.Rebalance)
	now := r.env.Clock.Now()
	wait := &r.inMemory.cordonWait
	if wait.sessionID != r.Rebalance.Status.SessionID {
		*wait = cordonWait{sessionID: r.Rebalance.Status.SessionID, since: now}
	}
	if len(dirsToEmpty) == 0 || wait.hasEnded {
		return false, 0, nil
	}
	uncordoned, err := r.describeUncordonedDirs(ctx, dirsToEmpty)
	switch {
	case errors.Is(err, errCordonsUnsupported):
		wait.warning = fmt.Sprintf("Kafka may create new replicas in the log directories that are being emptied: %v", err)
	case errors.Is(err, moves.ErrPlanLost), errors.Is(err, moves.ErrOtherCluster):
		return false, 0, nil // execute runs into the same error next, and ends the rebalance
	case err != nil:
		requeueAfter, err = r.reportBlocked(ctx, err)
		return true, requeueAfter, err
	case len(uncordoned) > 0 && now.Sub(wait.since) < cordonTimeout:
		why := "the cordon of " + strings.Join(uncordoned, ", ")
		return true, cordonPollInterval, r.writeStatus(ctx, kafkarebalance.Report{
			State: apiv1.RebalanceRebalancing, Message: "waiting for " + why, Progress: kafkarebalance.ProgressWhileWaiting(r.Rebalance, why),
		})
	case len(uncordoned) > 0:
		wait.warning = fmt.Sprintf("Kafka may create new replicas in the log directories that are being emptied, because these could not be cordoned: %s; "+
			"the conditions of Kafka %s may say why", strings.Join(uncordoned, ", "), r.policy.Kafka.Name)
	}
	wait.hasEnded = true
	if wait.warning != "" {
		r.event(driver.ReasonNotCordoned, "%s", wait.warning)
	}
	return false, 0, nil
}

// describeUncordonedDirs checks which of the given log directories are not cordoned yet. It returns one phrase for each broker
// that has such directories, such as "/data-1 of broker 3". dirs has the paths by broker ID. An error may be
// errCordonsUnsupported.
func (r *reconciliation) describeUncordonedDirs(ctx context.Context, dirs map[int32][]string) ([]string, error) {
	e, err := r.executions.Open(ctx, r.job())
	if err != nil {
		return nil, err
	}
	features, err := e.Client.Features(ctx)
	if err != nil {
		return nil, err
	}
	if !features.Cordons() {
		return nil, fmt.Errorf("%w: the cluster is at %s", errCordonsUnsupported, features.MetadataVersion)
	}
	var uncordoned []string
	for _, id := range slices.Sorted(maps.Keys(dirs)) {
		brokerDirs, err := e.Client.Replicas(ctx, id) // returns the broker's log directories with their replicas
		if err != nil {
			uncordoned = append(uncordoned, fmt.Sprintf("the log directories of broker %d (%v)", id, err))
			continue
		}
		if paths := uncordonedDirs(brokerDirs, dirs[id]); len(paths) > 0 {
			uncordoned = append(uncordoned, fmt.Sprintf("%s of broker %d", strings.Join(paths, ", "), id))
		}
	}
	return uncordoned, nil
}

// uncordonedDirs returns the paths in dirsToEmpty that are online and not cordoned on one broker.
//
// If all directories of the broker are to be emptied, it returns nothing, because waiting would be useless: the directories
// are then never cordoned, and their replicas have no other directory to go to.
func uncordonedDirs(brokerDirs []observed.LogDir, dirsToEmpty []string) []string {
	var uncordoned []string
	hasOtherDirs := false
	for _, d := range brokerDirs {
		switch {
		case !slices.Contains(dirsToEmpty, d.Path):
			hasOtherDirs = true
		case !d.Cordoned && !d.Offline:
			uncordoned = append(uncordoned, d.Path)
		}
	}
	if !hasOtherDirs {
		return nil
	}
	return uncordoned
}
