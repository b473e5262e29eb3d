package podvolumes

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
)

// ErrNoIdentity means that a pod's labels and name identify neither a Kafka node nor a Connect or MirrorMaker 2 worker. The
// word "node" in the text means such a node or worker, not a Kubernetes node. The pod may be a copy that was made for
// debugging.
var ErrNoIdentity = errors.New("not a pod of a node")

// Identity says which node of which cluster a pod runs, according to its labels and name.
type Identity struct {
	// Component is apiv1.ComponentKafka, apiv1.ComponentKafkaConnect or apiv1.ComponentMirrorMaker2.
	Component string
	// Cluster is the name of the Kafka, KafkaConnect or KafkaMirrorMaker2.
	Cluster string
	// Pool is the name of the KafkaNodePool; only Kafka pods have one.
	Pool string
	// Node has the values that replace the placeholders in templated volumes.
	Node templating.Node
}

// Identify reads a pod's identity. The pod's name must equal its label
// strimzi.io/pod-name and be <cluster>-<pool>-<node ID>, <cluster>-connect-<n>
// or <cluster>-mirrormaker2-<n>, which are the names that Strimzi gives to the
// pods of a StrimziPodSet. Any other pod gives ErrNoIdentity with the reason.
func Identify(pod *corev1.Pod) (Identity, error) {
	id := Identity{
		Component: pod.Labels[apiv1.LabelComponentType],
		Cluster:   pod.Labels[apiv1.LabelCluster],
	}
	if pod.Name == "" || pod.Name != pod.Labels[apiv1.LabelPodName] {
		return Identity{}, noIdentityError("its name is %q and its label %s says %q",
			pod.Name, apiv1.LabelPodName, pod.Labels[apiv1.LabelPodName])
	}
	if id.Cluster == "" {
		return Identity{}, noIdentityError("its label %s is missing", apiv1.LabelCluster)
	}
	var prefix string
	switch id.Component {
	case apiv1.ComponentKafka:
		id.Pool = pod.Labels[apiv1.LabelPoolName]
		if id.Pool == "" {
			return Identity{}, noIdentityError("its label %s is missing", apiv1.LabelPoolName)
		}
		prefix = id.Cluster + "-" + id.Pool + "-"
	case apiv1.ComponentKafkaConnect:
		prefix = id.Cluster + "-connect-"
	case apiv1.ComponentMirrorMaker2:
		prefix = id.Cluster + "-mirrormaker2-"
	default:
		return Identity{}, noIdentityError("its label %s says %q", apiv1.LabelComponentType, id.Component)
	}
	n, ok := parseNodeID(pod.Name, prefix)
	if !ok {
		return Identity{}, noIdentityError("its name is not %s followed by a number", prefix)
	}
	id.Node = templating.Node{ID: n, PodName: pod.Name}
	return id, nil
}

func noIdentityError(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrNoIdentity, fmt.Sprintf(format, args...))
}

// parseNodeID parses the number that follows prefix in name. A node ID is a non-negative int32 in canonical form: 7 is valid, but
// 07 and +7 are not.
func parseNodeID(name, prefix string) (int64, bool) {
	text, ok := strings.CutPrefix(name, prefix)
	if !ok {
		return 0, false
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 || n > math.MaxInt32 || strconv.FormatInt(n, 10) != text {
		return 0, false
	}
	return n, true
}
