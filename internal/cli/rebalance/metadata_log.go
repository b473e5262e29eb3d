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

// warnOfMetadataLogs names the emptied log directories that keep KRaft's metadata log. No reassignment moves it, and
// DescribeLogDirs does not list it, so such a directory seems to be empty.
func (c *Command) warnOfMetadataLogs(ctx context.Context, op placement.Operation) {
	for _, id := range slices.Sorted(maps.Keys(op.Disks)) {
		config, err := c.Kafka.BrokerConfig(ctx, id)
		if err != nil {
			c.warn([]string{fmt.Sprintf("the config of broker %d cannot be read, so check its metadata.log.dir before you remove a disk", id)})
		} else if warning := metadataLogWarning(id, config, op.Disks[id]); warning != "" {
			c.warn([]string{warning})
		}
	}
}

// metadataLogWarning is empty if the metadata log is elsewhere, or if there is none, as with ZooKeeper.
func metadataLogWarning(broker int32, config observed.Config, emptied []string) string {
	roles := config["process.roles"].Value
	// Kafka's default is the first log directory (KafkaConfig.metadataLogDir).
	first, _, _ := strings.Cut(cmp.Or(config["log.dirs"].Value, config["log.dir"].Value), ",")
	dir := path.Clean(cmp.Or(config["metadata.log.dir"].Value, strings.TrimSpace(first)))
	if roles == "" || !slices.Contains(emptied, dir) {
		return ""
	}
	risk := "Stop the broker and set metadata.log.dir to another disk before you remove this one"
	if strings.Contains(roles, "controller") {
		risk = "This node is a controller, so wiping the disk destroys a copy of the cluster's metadata. " +
			"Stop the node, copy __cluster_metadata-0 to another disk and set metadata.log.dir to it before you remove this one"
	}
	return fmt.Sprintf("%s of broker %d also holds the metadata log, which no rebalance moves. %s", dir, broker, risk)
}
