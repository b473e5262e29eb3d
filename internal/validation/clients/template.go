package clients

import (
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/component"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var variableIgnored = rule.Rule[input]{
	Name:    "client-variable-ignored",
	Summary: "Strimzi ignores environment variables that have no value or that it sets itself.",
	Kinds:   withPods,
	Check:   checkVariables,
}

// checkVariables warns about the environment variables in container templates that Strimzi ignores, because they have no value
// or because Strimzi sets them itself (ContainerUtils.addContainerEnvsToExistingEnvs).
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

// ownVariables returns the variables that Strimzi sets in the main container, each with the field that decides its value (see
// getEnvVars in Strimzi's model classes, and JvmOptionUtils).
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
	Name: "client-volume",
	Summary: "In KafkaBridge pods and KafkaConnect build pods, each volume needs a valid, unique name, and each mount needs an existing volume and a unique path under " +
		"`/mnt`.",
	Kinds: slices.Concat(bridge, connect),
	Check: checkVolumes,
}

// checkVolumes checks the volumes and mounts of a bridge's pods and of a Connect cluster's build pod. These pods cannot have
// templated volumes, which differ from node to node. Package volumes has the rules for the pods that can.
func checkVolumes(in input) []rule.Finding {
	template := in.spec.Get("template")
	if in.kind == apiv1.KindKafkaBridge {
		own := []string{"strimzi-tmp", "kafka-bridge-configurations"}
		return component.CheckVolumes(template.Get("pod"), own, template.Get("bridgeContainer"))
	}
	if !in.spec.Has("build") {
		return nil
	}
	found := component.CheckVolumes(template.Get("buildPod"), []string{"dockerfile"}, template.Get("buildContainer"))
	rule.OnlyWarn(found) // on OpenShift, Strimzi builds the image without this pod, so the fault may not matter
	return found
}
