package kafka

import (
	"fmt"
	"maps"
	"path/filepath"
	"strings"

	"github.com/sluice-kafka/sluice/test/port"
)

// zooKeeperClass runs a single ZooKeeper, whose jars come with those of Kafka 3. It takes the place of the
// controller among the nodes.
const zooKeeperClass = "org.apache.zookeeper.server.ZooKeeperServerMain"

// withZooKeeper turns the configs of a node with KRaft into those of a broker with ZooKeeper, or of ZooKeeper itself.
func (n *node) withZooKeeper(config map[string]string, zooKeeper port.Port) map[string]string {
	if !n.isBroker() {
		host, _, _ := strings.Cut(zooKeeper.Address(), ":")
		return map[string]string{
			"dataDir": filepath.Join(n.dir, "data"), "clientPort": fmt.Sprint(zooKeeper.Number), "clientPortAddress": host,
			"admin.enableServer": "false", "maxSessionTimeout": "120000",
			// ZooKeeper reserves 64 MB for its log otherwise.
			"preAllocSize": "1024",
		}
	}
	maps.DeleteFunc(config, func(name, _ string) bool {
		return name == "process.roles" || name == "node.id" || strings.HasPrefix(name, "controller.")
	})
	// A busy machine must not end a session.
	maps.Copy(config, map[string]string{"broker.id": fmt.Sprint(n.id), "zookeeper.connect": zooKeeper.Address(), "zookeeper.session.timeout.ms": "120000"})
	return config
}
