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
	Kinds:   kindsWithPods,
	Check:   checkVariables,
}

// checkVariables warns about the environment variables in container templates that Strimzi ignores, because they have no value
// or because Strimzi sets them itself (ContainerUtils.addContainerEnvsToExistingEnvs).
func checkVariables(in input) []rule.Finding {
	var found []rule.Finding
	for _, container := range []string{"connectContainer", "bridgeContainer", "initContainer", "buildContainer"} {
		variables := in.spec.Get("template").Get(container).Get("env").ItemsIdentifiedBy("name")
		var strimziVars map[string]string
		if len(variables) > 0 && (container == "connectContainer" || container == "bridgeContainer") {
			strimziVars = in.variablesSetByStrimzi()
		}
		for _, v := range variables {
			name, from := v.Get("name"), v.Get("valueFrom")
			if field := strimziVars[name.Text()]; field != "" {
				// Strimzi sets a variable of the same name, and its value wins over the value in the user's template.
				found = append(found, name.Warn("Strimzi sets this variable itself, and ignores this one: use spec."+field))
			} else if !v.Has("value") && !from.Has("secretKeyRef") && !from.Has("configMapKeyRef") {
				found = append(found, name.Warn("Strimzi ignores a variable without a value: set value, valueFrom.secretKeyRef or valueFrom.configMapKeyRef"))
			}
		}
	}
	return found
}

// variablesSetByStrimzi returns the variables that Strimzi sets in the main container, each with the field that decides its
// value (see getEnvVars in Strimzi's model classes, and JvmOptionUtils).
func (in input) variablesSetByStrimzi() map[string]string {
	jvm, resources := in.spec.Get("jvmOptions"), in.spec.Get("resources")
	variables := map[string]string{"STRIMZI_GC_LOG_ENABLED": "jvmOptions.gcLoggingEnabled"}
	if in.kind != apiv1.KindKafkaBridge {
		variables = map[string]string{"STRIMZI_KAFKA_GC_LOG_ENABLED": "jvmOptions.gcLoggingEnabled", "KAFKA_CONNECT_JMX_EXPORTER_ENABLED": "metricsConfig"}
		for name, field := range map[string]string{
			"STRIMZI_TRACING": "tracing", "KAFKA_JVM_PERFORMANCE_OPTS": "jvmOptions.-XX", "STRIMZI_JAVA_SYSTEM_PROPERTIES": "jvmOptions.javaSystemProperties",
		} {
			if !in.spec.Get(field).IsEmpty() {
				variables[name] = field
			}
		}
	}
	usesDefaultHeap := !resources.Get("limits").Has("memory") && !resources.Get("requests").Has("memory") && !jvm.Has("-XX")
	if usesDefaultHeap || jvm.Has("-Xms") || jvm.Has("-Xmx") {
		variables["KAFKA_HEAP_OPTS"] = "jvmOptions"
	}
	return variables
}

var volumeRejected = rule.Rule[input]{
	Name: "client-volume",
	Summary: "In KafkaBridge pods and KafkaConnect build pods, each volume needs a valid, unique name, and each mount needs an existing volume and a unique path under " +
		"`/mnt`.",
	Kinds: slices.Concat(bridgeKind, connectKind),
	Check: checkVolumes,
}

// checkVolumes checks the volumes and mounts of a bridge's pods and of a Connect cluster's build pod. The worker pods can also
// have a different volume on each node (templatedVolumes), and are checked in internal/validation/volumes.
func checkVolumes(in input) []rule.Finding {
	template := in.spec.Get("template")
	if in.kind == apiv1.KindKafkaBridge {
		strimziVolumes := []string{"strimzi-tmp", "kafka-bridge-configurations"}
		return component.CheckVolumes(template.Get("pod"), strimziVolumes, template.Get("bridgeContainer"))
	}
	if !in.spec.Has("build") {
		return nil
	}
	found := component.CheckVolumes(template.Get("buildPod"), []string{"dockerfile"}, template.Get("buildContainer"))
	rule.OnlyWarn(found) // on OpenShift, Strimzi builds the image without this pod, so the fault may not matter
	return found
}
