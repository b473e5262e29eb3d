package volumes

import (
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/pause"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// ValidateConnect returns the findings for a Connect cluster; old is nil on creation.
func ValidateConnect(connect, old *apiv1.KafkaConnect) rule.Result {
	return rule.Changes(connect, old, old != nil, func(c, _ *apiv1.KafkaConnect) []rule.Finding {
		return append(rule.Run(templateRules, podsOfConnect(c)), pause.Check(c.Annotations)...)
	})
}

// ValidateMirrorMaker2 returns the findings for a MirrorMaker 2 cluster; old is nil on
// creation.
func ValidateMirrorMaker2(mm2, old *apiv1.KafkaMirrorMaker2) rule.Result {
	return rule.Changes(mm2, old, old != nil, func(m, _ *apiv1.KafkaMirrorMaker2) []rule.Finding {
		return append(rule.Run(templateRules, podsOfMirrorMaker2(m)), pause.Check(m.Annotations)...)
	})
}

func podsOfConnect(c *apiv1.KafkaConnect) pods {
	return podsOfWorkers(apiv1.KindKafkaConnect, c.Name+"-connect", c.Spec, c.Annotations)
}

func podsOfMirrorMaker2(m *apiv1.KafkaMirrorMaker2) pods {
	return podsOfWorkers(apiv1.KindKafkaMirrorMaker2, m.Name+"-mirrormaker2", m.Spec, m.Annotations)
}

func podsOfWorkers(kind, podPrefix string, spec apiv1.ConnectSpec, annotations map[string]string) pods {
	p := pods{kind: kind, base: field.NewPath("spec", "template"), secrets: secretVolumes(spec), final: true, count: 1}
	if spec.Replicas != nil {
		p.count = *spec.Replicas
	}
	p.nodes = workerNodes(podPrefix, p.count)
	if t := spec.Template; t != nil {
		p.pod = t.Pod
		p.containers = containers(p.base, named{"connectContainer", t.ConnectContainer}, named{"initContainer", t.InitContainer})
		p.misplaced = misplaced(p.base.Child("buildPod"), t.BuildPod)
	}
	return p.withList(annotations)
}
