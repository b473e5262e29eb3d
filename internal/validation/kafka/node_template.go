package kafka

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// NodeTemplate is the input of the rules for the pod and container templates of nodes that Sluice runs. The templates are in
// spec.kafka.template of a Kafka, or in spec.template of a node pool, and Path says which.
type NodeTemplate struct {
	*apiv1.KafkaTemplate
	Path *field.Path
	// DefaultImage reports that the nodes run the default Apache Kafka image. Persistent reports that the nodes may have PVCs.
	DefaultImage, Persistent bool
	Options                  rule.Options
}

var nodeTemplateRules = []rule.Rule[NodeTemplate]{
	{
		Name:             "node-dns",
		Summary:          "With `ndots` below 4, nodes that run Kafka's own image cannot find each other. If the pods use another image or have `hostAliases`, the rule only warns.",
		Clusters:         rule.RunBySluice,
		BlocksPodUpdates: false, // the nodes may run anyway, if an admission policy replaces their image
		Check:            checkNdots,
	},
	{
		Name:     "node-fs-group",
		Summary:  "A new volume usually belongs to root, so a node that runs as a custom user cannot write to it without `fsGroup`.",
		Clusters: rule.RunBySluice,
		Check:    checkFSGroup,
	},
	{
		Name:     "node-environment",
		Summary:  "Sluice starts the JVM without Kafka's startup scripts, so the environment variables for those scripts have no effect.",
		Clusters: rule.RunBySluice,
		Check:    checkEnvironment,
	},
}

// Check returns the findings for a template, which may be nil.
func (t NodeTemplate) Check() []rule.Finding {
	if t.KafkaTemplate == nil {
		return nil
	}
	return rule.Run(nodeTemplateRules, t)
}

// checkNodeTemplate checks spec.kafka.template of a Kafka that Sluice runs (HandedOver).
func checkNodeTemplate(in input) []rule.Finding {
	if !in.kafka.HandedOver() {
		return nil
	}
	spec := in.kafka.Spec.Kafka
	return NodeTemplate{spec.Template, field.NewPath("spec", "kafka", "template"), spec.Image == "", true, in.opts}.Check()
}

// decodeOrNil decodes a raw JSON field. It returns nil if the field is missing or cannot be decoded; another rule reports the
// latter.
func decodeOrNil[T any](j *apiextensionsv1.JSON) *T {
	var v *T
	if j == nil || json.Unmarshal(j.Raw, &v) != nil {
		return nil
	}
	return v
}

func checkNdots(t NodeTemplate) []rule.Finding {
	if t.Pod == nil {
		return nil
	}
	value, tooFew := brokerpod.TooFewNdots(decodeOrNil[corev1.PodDNSConfig](t.Pod.DNSConfig))
	if !tooFew {
		return nil
	}
	f := rule.Finding{
		Path: t.Path.Child("pod", "dnsConfig", "options"), Value: "ndots: " + value,
		Message: fmt.Sprintf("on Alpine Linux, as in Kafka's own image, the nodes cannot find each other: set ndots to %d or more, or remove it", brokerpod.LeastNdots),
	}
	if t.DefaultImage && len(t.Pod.HostAliases) == 0 { // with hostAliases, the nodes may find each other without DNS
		f.Severity = rule.Refuse
	}
	return []rule.Finding{f}
}

// checkFSGroup warns if the pod's securityContext has no fsGroup, without which the node may be unable to write to its volume.
func checkFSGroup(t NodeTemplate) []rule.Finding {
	if t.Pod == nil || !t.Persistent {
		return nil
	}
	s := decodeOrNil[corev1.PodSecurityContext](t.Pod.SecurityContext)
	if s == nil || s.FSGroup != nil {
		return nil
	}
	user := s.RunAsUser
	if c := t.KafkaContainer; c != nil {
		user = cmp.Or(ptr.Deref(decodeOrNil[corev1.SecurityContext](c.SecurityContext), corev1.SecurityContext{}).RunAsUser, user)
	}
	// No fsGroup is needed if the node runs as root. It is not needed either if the template names no user for the default
	// image, because Sluice then sets both the user and the group to meet the restricted Pod Security Standard. With
	// AllowPrivilegedPods, Sluice does not add those settings.
	if user == nil && t.DefaultImage && !t.Options.AllowPrivilegedPods || ptr.Equal(user, ptr.To[int64](0)) {
		return nil
	}
	return []rule.Finding{{
		Path: t.Path.Child("pod", "securityContext", "fsGroup"),
		// Some platforms, such as OpenShift, set fsGroup themselves.
		Message: "without it a node cannot write to a new disk that belongs to root: set it, for example to 1000, unless the platform does, as OpenShift",
	}}
}

// scriptVariables are the environment variables of Kafka's bin/kafka-run-class.sh that have an equivalent field in jvmOptions.
var scriptVariables = []string{"KAFKA_HEAP_OPTS", "KAFKA_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_JMX_OPTS"}

func checkEnvironment(t NodeTemplate) []rule.Finding {
	if t.KafkaContainer == nil {
		return nil
	}
	var found []rule.Finding
	for i := range t.KafkaContainer.Env {
		if e := decodeOrNil[corev1.EnvVar](&t.KafkaContainer.Env[i]); e != nil && slices.Contains(scriptVariables, e.Name) {
			found = append(found, rule.Finding{
				Path: t.Path.Child("kafkaContainer", "env").Index(i).Child("name"), DedupKey: e.Name, Value: e.Name,
				Message: "it has no effect on the node, which starts without Kafka's scripts: use jvmOptions, or the variable JDK_JAVA_OPTIONS",
			})
		}
	}
	return found
}
