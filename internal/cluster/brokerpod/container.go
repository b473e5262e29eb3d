package brokerpod

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
)

// Environment of the container.
const (
	envClusterID  = "KAFKA_CLUSTER_ID"
	envRack       = "KAFKA_RACK"
	envAdvertised = "KAFKA_NODE_LISTENERS"
)

// configDir is where the node's ConfigMap is mounted.
const configDir = "/opt/kafka/custom-config"

// libs is where the jars are in Kafka's own image (docker/jvm/Dockerfile in its
// sources).
const libs = "'/opt/kafka/libs/*'"

// script starts Kafka with the JVM options in its arguments. Formatted log directories are not
// changed. The metadata version is read from a file, so that a new one does not change the pod; the
// rack is not known before the pod is scheduled. The image only needs a shell, Java and Kafka's
// jars. The shell is process 1, which gets no SIGTERM without a trap, so that stays until exec.
// A change of the script restarts all nodes.
const script = readConfig + `while annotated false; do sleep 1 & wait $!; done
if ! mayStart; then
  echo "$metadata was emptied while this pod ran: delete the pod, and the new one waits for the cluster's metadata" >&2
  exit 1
fi
read -r version < ` + configDir + `/` + KeyMetadataVersion + `
java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 ` + loggingOption + ` -cp ` + libs + ` kafka.tools.StorageTool format --ignore-formatted --cluster-id "$` + envClusterID + `" --release-version "$version" --config "$file"
exec java "$@" -cp ` + libs + ` kafka.Kafka "$file" ${` + envRack + `:+--override "broker.rack=$` + envRack + `"}
`

// startScript adds to the script only what a node needs, so that other nodes are not restarted for it.
func startScript(in Input) string {
	own := script
	if usesCertificates(in) { // the class brokerconfig.EngineFactory is there
		own = strings.ReplaceAll(own, libs, libs+":"+brokerconfig.TLSDir)
	}
	if in.NeedsNodeAddress {
		own = strings.TrimSuffix(own, "\n") + ` --override "` + brokerconfig.AdvertisedListeners + `=$` + envAdvertised + "\"\n"
	}
	return own
}

func container(in Input, f *faults) corev1.Container {
	template, ofPool := templating.KafkaContainer(in.Kafka.Spec.Kafka.Template, in.Pool.Spec.Template)
	at := f.of(in, ofPool, "template", "kafkaContainer")
	reserved := resources(in, f)

	c := corev1.Container{
		Name:            containerName,
		Image:           cmp.Or(in.Kafka.Spec.Kafka.Image, "apache/kafka:"+in.Version),
		Command:         []string{"/bin/sh", "-c", startScript(in), containerName},
		Args:            literal(jvmOptions(in, reserved, f)),
		Env:             environment(in),
		Ports:           containerPorts(in),
		Resources:       reserved,
		VolumeMounts:    mounts(in),
		SecurityContext: containerSecurity(),
	}
	c.StartupProbe, c.ReadinessProbe, c.LivenessProbe = probes(in)
	if template == nil {
		return c
	}
	c.Env = withEnvironment(c.Env, list[corev1.EnvVar](template.Env, at.child("env")))
	c.VolumeMounts = append(c.VolumeMounts, template.VolumeMounts...)
	if s := object[corev1.SecurityContext](template.SecurityContext, at.child("securityContext")); s != nil {
		c.SecurityContext = s
	}
	return c
}

// KafkaContainer returns the container of a pod that runs Kafka; the pod may have others, too.
func KafkaContainer(pod *corev1.Pod) corev1.Container {
	for _, c := range pod.Spec.Containers {
		if c.Name == containerName {
			return c
		}
	}
	return corev1.Container{}
}

// literal keeps the kubelet from taking $(…) in an argument for a variable
// (third_party/forked/golang/expansion in Kubernetes' sources).
func literal(options []string) []string {
	out := make([]string, len(options))
	for i, o := range options {
		out[i] = strings.ReplaceAll(o, "$", "$$")
	}
	return out
}

func environment(in Input) []corev1.EnvVar {
	env := []corev1.EnvVar{{Name: envClusterID, Value: in.ClusterID}}
	if RackKey(in) != "" {
		env = append(env, fromConfigMap(in, envRack, KeyRack))
	}
	if in.NeedsNodeAddress {
		env = append(env, fromConfigMap(in, envAdvertised, KeyAdvertised))
	}
	if in.Encryption != brokerconfig.Plain {
		env = append(env, corev1.EnvVar{Name: brokerconfig.EnvEncryption, Value: in.Encryption.String()})
	}
	return env
}

// fromConfigMap returns a variable without whose key the kubelet does not start the container.
func fromConfigMap(in Input, name, key string) corev1.EnvVar {
	return corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{
		ConfigMapKeyRef: &corev1.ConfigMapKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: in.Node.Pod}, Key: key},
	}}
}

// withEnvironment adds the variables of a template, which cannot replace the cluster ID, the rack and
// the encryption: a node with wrong ones would damage the cluster.
func withEnvironment(own, given []corev1.EnvVar) []corev1.EnvVar {
	out := slices.Clone(own)
	for _, e := range given {
		if e.Name != envClusterID && e.Name != envRack && e.Name != brokerconfig.EnvEncryption {
			out = append(out, e)
		}
	}
	return out
}

func containerPorts(in Input) []corev1.ContainerPort {
	var ports []corev1.ContainerPort
	add := func(name string, port int32) {
		ports = append(ports, corev1.ContainerPort{Name: name, ContainerPort: port, Protocol: corev1.ProtocolTCP})
	}
	if in.Node.Controller {
		add(portControlPlane, brokerconfig.ControlPlanePort)
	}
	if in.Node.Broker {
		add(portReplication, brokerconfig.ReplicationPort)
		for _, l := range brokerconfig.Listeners(in.Kafka) {
			add(portName(l), int32(l.Port))
		}
	}
	return ports
}

// containerName is that of the container that runs Kafka.
const containerName = "kafka"

// resources decodes spec.resources of a pool. Kubernetes' own error does not say which quantity is
// invalid.
func resources(in Input, f *faults) corev1.ResourceRequirements {
	at, before := f.of(in, true, "resources"), len(f.all)
	written := object[map[string]apiextensionsv1.JSON](in.Pool.Spec.Resources, at)
	for _, name := range []string{"limits", "requests"} {
		part, ok := ptr.Deref(written, nil)[name]
		if !ok {
			continue
		}
		quantities := ptr.Deref(object[map[string]apiextensionsv1.JSON](&part, at.child(name)), nil)
		for _, key := range slices.Sorted(maps.Keys(quantities)) {
			text, _ := scalar(quantities[key])
			quantity(strings.TrimSpace(text), at.child(name).key(key))
		}
	}
	if len(f.all) > before {
		return corev1.ResourceRequirements{}
	}
	return ptr.Deref(object[corev1.ResourceRequirements](in.Pool.Spec.Resources, at), corev1.ResourceRequirements{})
}
