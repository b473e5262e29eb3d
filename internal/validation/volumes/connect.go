package volumes

import (
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// CheckConnect returns the findings for the volumes of a Connect cluster.
func CheckConnect(c *apiv1.KafkaConnect) []rule.Finding {
	return rule.Run(templateRules, podsOfConnect(c))
}

// CheckMirrorMaker2 returns the findings for the volumes of a MirrorMaker 2 cluster.
func CheckMirrorMaker2(m *apiv1.KafkaMirrorMaker2) []rule.Finding {
	return rule.Run(templateRules, podsOfMirrorMaker2(m))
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
