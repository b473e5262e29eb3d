package kafka

import (
	"fmt"
	"io"
	"os"
)

// Options describe the cluster to start. The zero value is one node of DefaultVersion.
type Options struct {
	// Version of Kafka, one of Versions, KRaft3 or ZooKeeper3.
	Version string
	// Brokers is the number of brokers. A single broker is also the controller, and several brokers get a dedicated controller.
	// ZooKeeper is always a separate node.
	Brokers int
	// Controllers is the number of controllers, if the default described at Brokers does not fit. Their IDs count from 1000.
	Controllers int
	// Combined makes the first brokers the Controllers, instead of nodes of their own.
	Combined bool
	// DynamicQuorum keeps the voters in the metadata log (KIP-853), instead of controller.quorum.voters.
	DynamicQuorum bool
	// Proxied puts a proxy in front of each controller, which makes Cluster.CutOff work. It needs Kafka 3.9 or newer.
	Proxied bool
	// Racks are the racks of the brokers, in the order of their IDs. Brokers beyond the end of the list have no rack.
	Racks []string
	// LogDirs is the number of log directories of each broker, one if zero.
	LogDirs int
	// MetadataVersion is the metadata version to format with. It defaults to that of the Kafka version.
	MetadataVersion string
	// Dir holds data and logs, and is kept by Stop. If it is empty, a temporary folder is used, in memory if there is room, which
	// Stop removes.
	Dir string
	// Config is added to every node's server.properties.
	Config map[string]string
	// ClassPath has folders with classes of the test's own, such as a policy.
	ClassPath []string
	// Listeners are added to every broker. The plaintext listener always remains, so that the tests' own clients stay simple.
	Listeners []Listener
	// Authority signs the certificates of encrypted listeners.
	Authority *Authority
	// Issuer of the tokens that listeners with OAUTHBEARER take.
	Issuer *Issuer
	// Users of PLAIN and SCRAM with their passwords.
	Users map[string]string
	// Authorize makes the brokers enforce ACLs. Clients of the plaintext listener may do everything, and the Users may do what
	// their ACLs allow.
	Authorize bool
	// Counters makes Cluster.Counters work. It needs a Java compiler.
	Counters bool
	// Debug names the Kafka loggers that log at the DEBUG level.
	Debug []string
	// Heap of each node, 256m if empty; ten thousand topics need 1g.
	Heap string
	// Out receives a line for each slow step. It defaults to standard error.
	Out io.Writer

	// archiveTo is the file to which the nodes write their classes when they stop.
	archiveTo string
	// release describes the Kafka version that Version names.
	release release
}

func (o *Options) complete() error {
	if o.Version == "" {
		o.Version = DefaultVersion
	}
	rel, err := releaseOf(o.Version)
	if err != nil {
		return err
	}
	if o.release = rel; o.MetadataVersion == "" {
		o.MetadataVersion = rel.metadata
	}
	if o.Brokers == 0 {
		o.Brokers = 1
	}
	if o.Controllers == 0 {
		o.Controllers = 1
		o.Combined = o.Combined || o.Brokers == 1 && !rel.zooKeeper
	}
	if rel.zooKeeper && (o.Controllers > 1 || o.Combined || o.Proxied) {
		return fmt.Errorf("kafka %s runs with ZooKeeper, and has no controllers to multiply, combine or proxy", o.Version)
	}
	if o.Combined && o.Controllers > o.Brokers {
		return fmt.Errorf("%d brokers cannot be combined with %d controllers", o.Brokers, o.Controllers)
	}
	if o.Heap == "" {
		o.Heap = "256m"
	}
	if o.Out == nil {
		o.Out = os.Stderr
	}
	return nil
}
