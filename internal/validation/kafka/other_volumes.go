package kafka

import (
	"regexp"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/component"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// volumeName is what both Kubernetes and Strimzi (TemplateUtils) accept.
var volumeName = regexp.MustCompile(`^[a-z0-9][-a-z0-9]{0,61}[a-z0-9]$`)

// checkOtherVolumes checks the volumes and mounts of what Strimzi starts beside the nodes.
func checkOtherVolumes(spec apiv1.KafkaSpec) []rule.Finding {
	var found []rule.Finding
	check := func(of string, t *apiv1.OtherTemplate, containers map[string]*apiextensionsv1.JSON) {
		path := field.NewPath("spec", of, "template")
		if len(containers) > 0 && t.Pod != nil {
			found = append(found, checkVolumeNames(path.Child("pod", "volumes"), t.Pod.Volumes)...)
		}
		for name, container := range containers {
			found = append(found, checkMountPaths(path.Child(name, "volumeMounts"), container)...)
		}
	}
	if e := spec.EntityOperator; e != nil && e.Template != nil {
		started := map[string]*apiextensionsv1.JSON{}
		if isSet(e.TopicOperator) {
			started["topicOperatorContainer"] = e.Template.TopicOperatorContainer
		}
		if isSet(e.UserOperator) {
			started["userOperatorContainer"] = e.Template.UserOperatorContainer
		}
		check("entityOperator", e.Template, started)
	}
	if c := spec.CruiseControl; c != nil && c.Template != nil {
		check("cruiseControl", c.Template, map[string]*apiextensionsv1.JSON{"cruiseControlContainer": c.Template.CruiseControlContainer})
	}
	if e := spec.KafkaExporter; e != nil && e.Template != nil {
		check("kafkaExporter", e.Template, map[string]*apiextensionsv1.JSON{"container": e.Template.Container})
	}
	return found
}

func checkVolumeNames(path *field.Path, volumes *apiextensionsv1.JSON) []rule.Finding {
	var found []rule.Finding
	for i, v := range component.Decode[[]map[string]any](volumes) {
		if name, _ := v["name"].(string); !volumeName.MatchString(name) {
			found = append(found, rule.Finding{
				Severity: rule.Refuse, Path: path.Index(i).Child("name"), Element: path.String(), Value: name,
				Message: "must be 2 to 63 lowercase letters, digits and '-', with no '-' at either end",
			})
		}
	}
	return found
}

func checkMountPaths(path *field.Path, container *apiextensionsv1.JSON) []rule.Finding {
	var found []rule.Finding
	for i, m := range component.Decode[map[string][]map[string]any](container)["volumeMounts"] {
		if at, _ := m["mountPath"].(string); !strings.HasPrefix(at, "/mnt") {
			found = append(found, rule.Finding{
				Severity: rule.Refuse, Path: path.Index(i).Child("mountPath"), Element: path.String(), Value: at,
				Message: "Strimzi mounts additional volumes only below /mnt: write a path such as /mnt/data",
			})
		}
	}
	return found
}
