package clients

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/validate/content"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
)

var variableIgnored = rule.Rule[input]{
	Name:    "client-variable-ignored",
	Summary: "Strimzi ignores an environment variable without a value, and one that it sets itself.",
	Kinds:   withPods,
	Check:   checkVariables,
}

// checkVariables has the checks of ContainerUtils.addContainerEnvsToExistingEnvs.
func checkVariables(in input) []rule.Finding {
	var found []rule.Finding
	for _, container := range []string{"connectContainer", "bridgeContainer", "initContainer", "buildContainer"} {
		variables := in.spec.Get("template").Get(container).Get("env").Items("name")
		var own map[string]string
		if len(variables) > 0 && (container == "connectContainer" || container == "bridgeContainer") {
			own = in.ownVariables()
		}
		for _, v := range variables {
			name, from := v.Get("name"), v.Get("valueFrom")
			if field := own[name.Text()]; field != "" {
				found = append(found, name.Warn("Strimzi sets this variable itself, and ignores this one: use spec."+field))
			} else if !v.Has("value") && !from.Has("secretKeyRef") && !from.Has("configMapKeyRef") {
				found = append(found, name.Warn("Strimzi ignores a variable without a value: set value, valueFrom.secretKeyRef or valueFrom.configMapKeyRef"))
			}
		}
	}
	return found
}

// ownVariables returns the variables that Strimzi sets in the main container, each with the field that decides
// its value (getEnvVars of the models, and JvmOptionUtils).
func (in input) ownVariables() map[string]string {
	jvm, resources := in.spec.Get("jvmOptions"), in.spec.Get("resources")
	own := map[string]string{"STRIMZI_GC_LOG_ENABLED": "jvmOptions.gcLoggingEnabled"}
	if in.kind != apiv1.KindKafkaBridge {
		own = map[string]string{"STRIMZI_KAFKA_GC_LOG_ENABLED": "jvmOptions.gcLoggingEnabled", "KAFKA_CONNECT_JMX_EXPORTER_ENABLED": "metricsConfig"}
		for name, field := range map[string]string{
			"STRIMZI_TRACING": "tracing", "KAFKA_JVM_PERFORMANCE_OPTS": "jvmOptions.-XX", "STRIMZI_JAVA_SYSTEM_PROPERTIES": "jvmOptions.javaSystemProperties",
		} {
			if !in.spec.Get(field).IsEmpty() {
				own[name] = field
			}
		}
	}
	defaultHeap := !resources.Get("limits").Has("memory") && !resources.Get("requests").Has("memory") && !jvm.Has("-XX")
	if defaultHeap || jvm.Has("-Xms") || jvm.Has("-Xmx") {
		own["KAFKA_HEAP_OPTS"] = "jvmOptions"
	}
	return own
}

var volumeRejected = rule.Rule[input]{
	Name:    "client-volume",
	Summary: "In the pods of a bridge and of a build, volumes need valid names of their own, and mounts a volume and a path of their own in `/mnt`.",
	Kinds:   slices.Concat(bridge, connect),
	Check:   checkVolumes,
}

// checkVolumes is for the pods without templated volumes; package volumes has the rules for the others.
func checkVolumes(in input) []rule.Finding {
	template := in.spec.Get("template")
	if in.kind == apiv1.KindKafkaBridge {
		own := []string{"strimzi-tmp", "kafka-bridge-configurations"}
		return checkPod(template.Get("pod"), template.Get("bridgeContainer"), own)
	}
	if !in.spec.Has("build") {
		return nil
	}
	found := checkPod(template.Get("buildPod"), template.Get("buildContainer"), []string{"dockerfile"})
	rule.OnlyWarn(found) // OpenShift builds without this pod
	return found
}

// checkPod has the checks of TemplateUtils, and those of Kubernetes. own are volumes that every such pod has.
func checkPod(pod, container untyped.Value, own []string) []rule.Finding {
	var found []rule.Finding
	names := map[string]bool{}
	for _, name := range own {
		names[name] = true
	}
	for _, volume := range pod.Get("volumes").Items("") {
		name := volume.Get("name")
		switch text := name.Text(); {
		case len(text) < 2 || len(content.IsDNS1123Label(text)) > 0:
			found = append(found, name.Refuse("must be 2 to 63 lowercase letters, digits and '-', and begin and end with a letter or digit"))
		case names[text]:
			found = append(found, name.Refuse("the pod has a volume with this name already: use another one"))
		}
		names[name.Text()] = true
	}
	return append(found, checkMounts(container, names)...)
}

func checkMounts(container untyped.Value, volumes map[string]bool) []rule.Finding {
	var found []rule.Finding
	paths := map[string]bool{}
	for _, mount := range container.Get("volumeMounts").Items("name") {
		at := mount.Get("mountPath")
		switch {
		case !strings.HasPrefix(at.Text(), "/mnt"):
			found = append(found, at.Refuse("Strimzi rejects a mount outside of /mnt: use a path below it"))
		case paths[at.Text()]:
			found = append(found, at.Refuse("another mount of this container has this path: use another one"))
		}
		paths[at.Text()] = true
		// Some volumes of Strimzi depend on settings.
		if name := mount.Get("name"); !volumes[name.Text()] {
			found = append(found, name.Warn("the template of the pod has no volume with this name: add it, or correct the name"))
		}
	}
	return found
}
