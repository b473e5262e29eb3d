package clients

import (
	"fmt"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
	"github.com/sluice-kafka/sluice/internal/words"
)

// connectorSpec is the spec of a KafkaConnector, or of one connector in spec.mirrors of a KafkaMirrorMaker2.
type connectorSpec struct {
	untyped.Value
	// name is the name that a MirrorMaker 2 connector has in Kafka Connect, such as a->b.MirrorSourceConnector. It is empty for
	// a KafkaConnector.
	name string
}

// maxAliasLength is the longest cluster alias that Strimzi's CRD allows.
const maxAliasLength = 100

func (in input) connectors() []connectorSpec {
	if in.kind == apiv1.KindKafkaConnector {
		return []connectorSpec{{Value: in.spec}}
	}
	var all []connectorSpec
	target := words.CutEnd(targetAlias(in.spec).Text(), maxAliasLength)
	for _, m := range mirrorsOf(in.spec) {
		for _, c := range mirrorConnectors {
			if m.Has(c.field) {
				all = append(all, connectorSpec{Value: m.Get(c.field), name: sourceAlias(m).Text() + "->" + target + "." + c.class})
			}
		}
	}
	return all
}

var connectorClass = rule.Rule[input]{
	Name:                   "connector-class",
	Summary:                "Connect rejects a connector without `class`.",
	Kinds:                  connectorKind,
	ChecksPartialManifests: rule.ExceptPatches,
	Check: func(in input) []rule.Finding {
		if class := in.spec.Get("class"); in.spec.Exists() && class.IsEmpty() {
			return []rule.Finding{class.Refuse("Connect rejects a connector without it: set it to the Java class of the connector")}
		}
		return nil
	},
}

var connectorLabelMissing = rule.Rule[input]{
	Name:                   "connector-cluster-label-missing",
	Summary:                "Without the `strimzi.io/cluster` label, the connector is not created.",
	Kinds:                  connectorKind,
	ChecksPartialManifests: rule.ExceptPatches,
	Check: func(in input) []rule.Finding {
		if in.meta.Labels[apiv1.LabelCluster] != "" {
			return nil
		}
		return []rule.Finding{{Path: rule.ClusterLabelPath(), Message: "without this label Strimzi rejects the connector: set it to the name of the KafkaConnect"}}
	},
}

var connectorNotRun = rule.Rule[input]{
	Name:    "connector-not-run",
	Summary: "A connector runs only if its `KafkaConnect` has at least one worker and the `strimzi.io/use-connector-resources` annotation.",
	Kinds:   connectorKind,
	Check:   checkConnectorNotRun,
}

// checkConnectorNotRun warns if the connector's KafkaConnect does not accept KafkaConnectors or has no workers. It does not
// refuse, because an update that fixes the KafkaConnect may be applied after the connector.
func checkConnectorNotRun(in input) []rule.Finding {
	cluster := in.related.Connect
	var problem string
	switch {
	case cluster == nil:
		return nil
	case !strings.EqualFold(cluster.Annotations[annotationUseConnectors], "true"):
		problem = fmt.Sprintf(`does not accept KafkaConnectors: give it the annotation %s: "true"`, annotationUseConnectors)
	case cluster.Spec.Replicas != nil && *cluster.Spec.Replicas == 0:
		problem = "has no workers to run the connector: raise its spec.replicas"
	default:
		return nil
	}
	return []rule.Finding{{Path: rule.ClusterLabelPath(), Value: cluster.Name, Message: "KafkaConnect " + words.Quote(cluster.Name) + " " + problem}}
}
