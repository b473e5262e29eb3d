package rebalance

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// warnAboutMetadataLogs warns if a log directory that --remove-disks empties also holds the KRaft metadata log. No reassignment
// moves that log, and DescribeLogDirs does not list it, so the directory seems to be empty although it is still in use.
func (c *Command) warnAboutMetadataLogs(ctx context.Context, op placement.Operation) {
	for _, id := range slices.Sorted(maps.Keys(op.Disks)) {
		config, err := c.Kafka.BrokerConfig(ctx, id)
		if err != nil {
			c.warn([]string{fmt.Sprintf("the config of broker %d cannot be read, so check its metadata.log.dir before you remove a disk", id)})
		} else if warning := metadataLogWarning(id, config, op.Disks[id], c.ReadResources != nil); warning != "" {
			c.warn([]string{warning})
		}
	}
}

// metadataLogWarning returns a warning if a broker's metadata log is in one of the emptied log directories. It returns an empty
// string if the log is elsewhere, or if the broker has no metadata log because the cluster uses ZooKeeper.
func metadataLogWarning(broker int32, config observed.Config, emptiedDirs []string, hasOperator bool) string {
	roles := config["process.roles"].Value
	// If metadata.log.dir is not set, Kafka uses the first log directory (KafkaConfig.metadataLogDir).
	firstLogDir, _, _ := strings.Cut(cmp.Or(config["log.dirs"].Value, config["log.dir"].Value), ",")
	dir := path.Clean(cmp.Or(config["metadata.log.dir"].Value, strings.TrimSpace(firstLogDir)))
	if roles == "" || !slices.Contains(emptiedDirs, dir) {
		return ""
	}
	advice := "Stop the broker and set metadata.log.dir to another disk before you remove the emptied disk"
	const danger = "This node is a controller, so wiping the disk destroys a copy of the cluster's metadata. "
	switch isController := strings.Contains(roles, "controller"); {
	case isController && hasOperator:
		advice = danger + "Keep this volume"
	case hasOperator:
		advice = "If you remove the volume, the broker fetches that log again"
	case isController:
		advice = danger + "Stop the node, copy __cluster_metadata-0 to another disk and set metadata.log.dir to it before you remove the emptied disk"
	}
	return fmt.Sprintf("%s of broker %d also holds the metadata log, which no rebalance moves. %s", dir, broker, advice)
}
