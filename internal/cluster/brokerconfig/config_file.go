package brokerconfig

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// Input is what the file of a node is rendered from.
type Input struct {
	// Kafka and Pool that the node belongs to.
	Kafka *apiv1.Kafka
	Pool  *apiv1.KafkaNodePool
	// Node with its desired roles: those of its pool, unless a change of roles is held back.
	Node nodepool.Node
	// Controllers of the cluster, in any order: the static quorum.
	Controllers []nodepool.Node
	// Version of Kafka that the node runs, such as 4.3.1.
	Version string
	// Cordoned reports whether the node should get no new replicas. It is only written for a
	// broker whose version supports it.
	Cordoned bool
	// ListenerNames are the names in Kafka of the listeners that the cluster's brokers have,
	// by port; nil for a new cluster.
	ListenerNames map[int64]string
	// Advertised are the addresses of the node by the port of their listener. The default is the DNS name of its pod.
	Advertised map[int64]apiv1.ListenerAddress
	// EmptiedDirs are log directories of the node that get no new replicas, because theirs are
	// being moved to the others.
	EmptiedDirs []string
	// Encryption of the connections between the nodes.
	Encryption Encryption
}

// File is the configuration of one node.
type File struct {
	// Node that it is for, with its roles.
	Node nodepool.Node
	// Version of Kafka that reads it.
	Version string
	// Cordon is the desired value of CordonedLogDirs, whether or not the version supports it:
	// "*", or paths of log directories; empty for none. Paths are not in Options. A broker may
	// place replicas as if its file had no cordon (see observed.Cluster.Cordoned), and does
	// not start with a path that log.dirs no longer has.
	Cordon string
	// Options by name, with their values as Kafka takes them.
	Options map[string]string
	// Refused are the keys of spec.kafka.config that are not in Options, sorted.
	Refused []Refused
}

// Refused is a user's option that is not rendered.
type Refused struct {
	// Key in spec.kafka.config, as it is written there.
	Key string
	// Reason says who sets the option, or what is wrong with its value.
	Reason string
}

// Render returns the file of a node. Apart from the options that make the node a part of its
// cluster, it only has those that the user sets: Kafka's defaults apply to all others.
func Render(in Input) File {
	f := File{Node: in.Node, Version: in.Version, Cordon: desiredCordon(in), Options: map[string]string{}}
	f.addUsers(in)
	maps.Copy(f.Options, identity(in))
	maps.Copy(f.Options, listeners(in))
	maps.Copy(f.Options, authorizer(in))
	maps.Copy(f.Options, logDirs(in))
	if f.Cordon == cordonAll && CanCordon(in.Version) {
		f.Options[CordonedLogDirs] = cordonAll
	}
	return f
}

// addUsers adds the options in spec.kafka.config. If keys differ only in the spaces around
// them, the one without spaces wins, else the first.
func (f *File) addUsers(in Input) {
	spec := in.Kafka.Spec.Kafka
	owned := OwnedIn(in.Kafka)
	for _, key := range slices.Sorted(maps.Keys(spec.Config)) {
		name := OptionName(key)
		value, err := configdef.RenderValue(spec.Config[key].Raw)
		prefix := owned.Prefix(key)
		switch {
		case prefix == CordonedLogDirs:
			f.refuse(key, "the operator sets it on brokers that are being removed: remove it")
		case prefix != "":
			f.refuse(key, fmt.Sprintf("the operator sets all options that start with %q: remove it", prefix))
		case name == "":
			f.refuse(key, "must have a name: add one, or remove the option")
		case err != nil:
			f.refuse(key, err.Error())
		default:
			inKafka := in.nameInKafka(name)
			if _, other := f.Options[inKafka]; !other || key == name {
				f.Options[inKafka] = value
			}
		}
	}
}

func (f *File) refuse(key, reason string) {
	f.Refused = append(f.Refused, Refused{Key: key, Reason: reason})
}

// identity returns the node's ID and roles, and the controllers. The rack is not included: it
// is only known once the pod is scheduled.
func identity(in Input) map[string]string {
	var roles []string
	if in.Node.Broker {
		roles = append(roles, "broker")
	}
	if in.Node.Controller {
		roles = append(roles, "controller")
	}
	controllers := slices.SortedFunc(slices.Values(in.Controllers), func(a, b nodepool.Node) int { return cmp.Compare(a.ID, b.ID) })
	port := in.Encryption.controlPlane()[0].port
	voters := make([]string, len(controllers))
	for i, c := range controllers {
		voters[i] = fmt.Sprintf("%d@%s:%d", c.ID, in.host(c), port)
	}
	return map[string]string{
		"node.id":                  strconv.Itoa(int(in.Node.ID)),
		"process.roles":            strings.Join(roles, ","),
		"controller.quorum.voters": strings.Join(voters, ","),
	}
}

func (in Input) host(n nodepool.Node) string {
	return PodHost(in.Kafka.Name, in.Kafka.Namespace, n.Pod)
}
