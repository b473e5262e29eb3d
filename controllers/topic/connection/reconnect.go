package connection

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/transport"
	"github.com/sluice-kafka/sluice/internal/kube/brokerhosts"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

// PodInterval is the longest pause between attempts to connect to a Kafka that has no broker pods yet.
const PodInterval = 5 * time.Second

// Maintain connects, and reconnects when the settings or Secrets of the cluster change. It never gives up with an error,
// because a problem of one cluster must not stop the operator for all others. It returns only when ctx ends or stop is closed.
// It calls afterAttempt after each check of the connection, whether or not the check succeeded.
func (c *Connection) Maintain(ctx context.Context, stop <-chan struct{}, afterAttempt func()) {
	var pause time.Duration
	for failures, period := 0, firstPeriod(secretPollInterval); ; {
		err := c.Check(ctx)
		if ctx.Err() != nil {
			return
		}
		if err == nil {
			failures, pause, period = 0, period, secretPollInterval
		} else {
			pause = batch.Backoff(failures)
			if errors.Is(err, brokerhosts.ErrNoPod) {
				pause = min(pause, PodInterval) // limit the backoff, to connect soon after the first broker pod appears
			}
			failures++
		}
		afterAttempt()
		if !c.waitForNextCheck(ctx, stop, pause) {
			return
		}
	}
}

// firstPeriod returns a random pause between half of a period and all of it, so that clusters that start together are not polled
// together.
func firstPeriod(period time.Duration) time.Duration { return wait.Jitter(period/2, 1) }

// waitForNextCheck waits until the next check is due. It returns false if the connection is no longer needed.
func (c *Connection) waitForNextCheck(ctx context.Context, stop <-chan struct{}, pause time.Duration) bool {
	timer := c.pool.Clock.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-stop:
		return false
	case <-c.recheckSignal:
	case <-timer.C():
	}
	return true
}

// Check connects if there is no connection, or if the settings have changed. The old connection is kept until a new connection
// works: if a Secret cannot be read, for example, the old credentials may well still be valid. A problem that prevents
// connecting is reported once.
func (c *Connection) Check(ctx context.Context) error {
	err := c.connectIfNeeded(ctx)
	if err != nil && ctx.Err() == nil {
		c.noteFailure(err)
		c.reportConnectFailure(ctx, err)
	}
	err = cmp.Or(err, c.probe(ctx))
	c.trackRefusal(err)
	return err
}

func (c *Connection) connectIfNeeded(ctx context.Context) error {
	cluster, err := c.resolveAddress(ctx)
	if err != nil {
		return err
	}
	cluster, err = c.pool.withRoute(ctx, cluster)
	c.setServers(cluster.BootstrapServers)
	if err != nil {
		return err
	}
	// c.Connected reports whether the connection already has clients.
	wasConnected, unchanged := c.Connected(), reflect.DeepEqual(cluster, c.connectedWith)
	if wasConnected && unchanged && !c.reachesAnotherCluster(ctx) {
		c.reportedEvents.Forget(connectionBlocked) // any problem that was reported earlier is over
		return nil
	}
	id, err := c.connect(ctx, cluster)
	if err != nil {
		return err
	}
	c.connectedWith, c.probedAt = cluster, c.pool.Clock.Now()
	c.areClientsRefused.Store(false)
	c.reportedEvents.Forget(connectionBlocked)
	// The next two calls are notifications. The first records that Kafka has answered, which ends an outage. The second tells
	// the reconcile loop, which owns the connection, that there are new clients.
	c.Answered(ctx)
	c.owner.Connected()
	ctrl.LoggerFrom(ctx).Info("Connected to Kafka", "bootstrapServers", cluster.BootstrapServers,
		"clusterID", id, "reconnected", wasConnected)
	if wasConnected && !unchanged {
		c.pool.Recorder.Eventf(cluster.Reference(), nil, corev1.EventTypeNormal, ReasonTopicsCredentialsChanged, "Reconcile",
			"The topics of the Kafka cluster %s are reconciled with its new settings and credentials", c.ID)
	}
	return nil
}

// connect creates new clients and, if Kafka answers, makes them the current clients. It returns the cluster ID that Kafka
// reports.
func (c *Connection) connect(ctx context.Context, cluster Cluster) (id string, err error) {
	clients, err := c.pool.Dial(cluster)
	if err != nil {
		return "", &BlockedError{Reason: ReasonTopicsSettingsInvalid, Message: "the Kafka client cannot be set up: check the cluster's settings: " + err.Error()}
	}
	id, err = clients.Admin.ClusterID(ctx)
	if err == nil {
		err = c.pool.clusterIDs.register(c, id, clients)
	}
	if err == nil {
		return id, nil
	}
	clients.Admin.Close()
	// The client refuses to connect to an address that does not belong to the pods of the Kafka resource.
	if addressErr, ok := errors.AsType[*transport.AddressError](err); ok && errors.Is(err, kafka.ErrForeignAddress) {
		refusal := addressOutsideClusterError(c.ID, addressErr.Address)
		c.Disconnect(refusal)
		return "", refusal
	}
	return "", err
}

// reachesAnotherCluster reports whether the connection now reaches a different Kafka cluster, because the cluster was recreated
// or another cluster has taken its address. It returns false if Kafka does not answer, because outages are detected when topics
// are reconciled.
func (c *Connection) reachesAnotherCluster(ctx context.Context) bool {
	// Lease borrows the current Kafka clients, which keeps a reconnect from closing them. They are released before the call,
	// because it does no harm if a reconnect interrupts this call.
	borrowed := c.Lease()
	borrowed.Release()
	id, err := borrowed.Admin.ClusterID(ctx)
	if kafka.IsRefusal(err) {
		c.probedAt = time.Time{}
	}
	return err == nil && id != c.pool.clusterIDs.lastClusterID(c) || errors.Is(err, kafka.ErrForeignAddress)
}

// reportConnectFailure logs the problem that prevents connecting, and records one Event for it.
func (c *Connection) reportConnectFailure(ctx context.Context, err error) {
	wasConnected := c.Connected()
	if !wasConnected {
		c.Disconnect(err)
	}
	switch blocker, ok := errors.AsType[*BlockedError](err); {
	case ok && c.reportedEvents.IsNew(connectionBlocked, blocker.Message):
		eventType := corev1.EventTypeWarning
		if blocker.Temporary {
			eventType = corev1.EventTypeNormal
		}
		ctrl.LoggerFrom(ctx).Info("Cannot connect to Kafka: its topics wait",
			"reason", blocker.Reason, "message", blocker.Message, "oldConnectionKept", wasConnected)
		cluster, _ := c.Cluster()
		c.pool.Recorder.Eventf(cluster.Reference(), nil, eventType, blocker.Reason, "Reconcile", "%s", blocker.Message)
	case !ok && wasConnected:
		ctrl.LoggerFrom(ctx).Info("Failed to connect to Kafka with new settings or credentials: the old connection is kept, trying again", "error", err.Error())
	}
	if !wasConnected {
		c.reportOutage(ctx, err)
	}
}

// Close disconnects permanently. It is called when the cluster's topics are no longer managed.
func (c *Connection) Close() {
	c.Disconnect(errClosed)
	c.pool.clusterIDs.forget(c)
}
