package connection

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

// ReviewInterval is how often the brokers' own configs are checked. They have to be polled, because they can change when a
// broker restarts, and nothing notifies Sluice of that.
const ReviewInterval = 10 * time.Minute

// optionAutoCreate makes Kafka create the topics that clients request.
const optionAutoCreate = "auto.create.topics.enable"

// finding is the result of a check; reason is empty if nothing is wrong.
type finding struct {
	reason, message string
}

// ReviewBrokerOptions warns if the brokers have auto.create.topics.enable=true, which lets clients create topics independently
// of KafkaTopics. It reads the config as soon as Kafka answers, and then regularly until ctx ends.
func (c *Connection) ReviewBrokerOptions(ctx context.Context) {
	if cluster, _ := c.Cluster(); cluster.SkipReview {
		return
	}
	for failures := 0; ; {
		pause := ReviewInterval
		found, err := c.reviewBrokerOptions(ctx)
		if err == nil {
			failures = 0
			c.reportFinding(ctx, found)
		} else {
			// An unreachable Kafka is reported when KafkaTopics are reconciled, so it is only logged here.
			ctrl.LoggerFrom(ctx).V(1).Info("Failed to read the brokers' options: trying again", "error", err.Error())
			pause = batch.Backoff(failures)
			failures++
		}
		timer := c.pool.Clock.NewTimer(pause)
		select {
		case <-ctx.Done():
			timer.Stop()
			return
		case <-timer.C():
		}
	}
}

// reviewBrokerOptions reads auto.create.topics.enable once, and returns the warning to report, if any. A missing permission is
// such a warning. An error means that the read should be retried.
func (c *Connection) reviewBrokerOptions(ctx context.Context) (finding, error) {
	lease := c.Lease()
	lease.Release() // the connection need not be kept open for this call
	options, err := lease.Admin.BrokerOptions(ctx, []string{optionAutoCreate})
	switch {
	case errors.Is(err, kafka.ErrUnsupportedVersion):
		return finding{}, nil // this hosted Kafka service hides broker configs, so retrying would not help
	case errors.Is(err, kafka.ErrAuthorization):
		return finding{reason: "PermissionMissing", message: fmt.Sprintf(
			"Sluice has no permission to read whether the brokers of the Kafka cluster %s have %s=true: %v. Everything else works: "+
				"grant the right, or disable the check with %s",
			c.ID, optionAutoCreate, err, c.skipSetting())}, nil
	case err != nil:
		return finding{}, err
	case !strings.EqualFold(options[optionAutoCreate], "true"):
		return finding{}, nil
	}
	return finding{reason: "TopicsCreatedByClients", message: fmt.Sprintf(
		"The brokers of the Kafka cluster %s have %s=true: a client that asks for a topic before its KafkaTopic is reconciled gets one "+
			"with the brokers' defaults, a topic that is deleted comes back while clients use it, and topics appear that have no KafkaTopic. "+
			"Set %s=false on the brokers, or disable this check with %s",
		c.ID, optionAutoCreate, optionAutoCreate, c.skipSetting())}, nil
}

// skipSetting names the setting that disables the check of this cluster's broker configs.
func (c *Connection) skipSetting() string {
	const flag = "--skip-cluster-config-review"
	if cluster, _ := c.Cluster(); cluster.Kafka != nil || cluster.Login != nil { // only the standalone topic operator sets Login
		return flag
	}
	return "skipClusterConfigReview: true in its entry of externalClusters, or for all clusters with " + flag
}

func (c *Connection) reportFinding(ctx context.Context, now finding) {
	if now.reason == "" && c.reported.Lasts(aboutBrokerOptions) {
		ctrl.LoggerFrom(ctx).Info("The brokers' options are fixed")
	}
	if c.reported.IsNew(aboutBrokerOptions, now.message) {
		ctrl.LoggerFrom(ctx).Info("The brokers' options need attention", "reason", now.reason, "message", now.message)
		cluster, _ := c.Cluster()
		c.pool.Recorder.Eventf(cluster.Reference(), nil, corev1.EventTypeWarning, now.reason, "Review", "%s", now.message)
	}
}
