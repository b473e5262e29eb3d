package clients

import (
	"fmt"
	"strings"

	utilvalidation "k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// nameIllegal checks metadata.name of a KafkaConnect, KafkaMirrorMaker2 or KafkaBridge. The rule's name calls these resources
// clients, because they connect to Kafka.
var nameIllegal = rule.Rule[input]{
	Name:                   "client-name",
	Summary:                "The resource name becomes part of a Service name, which is limited to 63 characters and cannot contain dots.",
	Kinds:                  kindsWithPods,
	ChecksPartialManifests: rule.IncludingPatches,
	Check:                  checkName,
}

// serviceSuffixes has, for each kind, the longest suffix that Strimzi appends to the resource's name to name a Service.
var serviceSuffixes = map[string]string{
	apiv1.KindKafkaConnect: "-connect-api", apiv1.KindKafkaMirrorMaker2: "-mirrormaker2-api", apiv1.KindKafkaBridge: "-bridge-service",
}

func checkName(in input) []rule.Finding {
	name, suffix := in.meta.Name, serviceSuffixes[in.kind]
	maxLength := utilvalidation.DNS1123LabelMaxLength - len(suffix)
	if len(name) <= maxLength && !strings.Contains(name, ".") {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: field.NewPath("metadata", "name"), Value: name,
		Message: fmt.Sprintf("Kubernetes rejects a Service with this name and the ending %s: use at most %d characters, and no dots",
			suffix, maxLength),
	}}
}
