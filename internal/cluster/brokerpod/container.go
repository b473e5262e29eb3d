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

// Names of environment variables that Sluice sets in the Kafka container.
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

// script formats any new log directories, and then starts Kafka with the JVM options that it gets as arguments. It needs only
// a shell, Java and Kafka's jars in the image. The metadata version is read from a file, so that changing it does not change
// the pod. The rack is passed as an override, because it is not known until the pod is scheduled. The shell is process 1 and
// would ignore SIGTERM without a trap, so the trap that readConfig sets stays in place until exec. Any change to this script
// restarts all nodes.
const script = readConfig + `while annotated false; do sleep 1 & wait $!; done
if ! mayStart; then
  echo "$metadata was emptied while this pod ran: delete the pod, and the new one waits for the cluster's metadata" >&2
  exit 1
fi
read -r version < ` + configDir + `/` + KeyMetadataVersion + `
java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 ` + loggingOption + ` -cp ` + libs + ` kafka.tools.StorageTool format --ignore-formatted --cluster-id "$` + envClusterID + `" --release-version "$version" --config "$file"
exec java "$@" -cp ` + libs + ` kafka.Kafka "$file" ${` + envRack + `:+--override "broker.rack=$` + envRack + `"}
`

// startScript returns script with the additions that this node needs. They are not part of script itself, because that would
// have changed, and so restarted, the pods that do not need them.
func startScript(in Input) string {
	own := script
	if usesCertificates(in) { // the class brokerconfig.EngineFactory is loaded from TLSDir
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
		Args:            escapeDollars(jvmOptions(in, reserved, f)),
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
	c.Env = withEnvironment(c.Env, decodeList[corev1.EnvVar](template.Env, at.child("env")))
	c.VolumeMounts = append(c.VolumeMounts, template.VolumeMounts...)
	if s := decodeObject[corev1.SecurityContext](template.SecurityContext, at.child("securityContext")); s != nil {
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

// escapeDollars escapes dollar signs, so that the kubelet does not expand $(…) in an argument as a variable
// (third_party/forked/golang/expansion in Kubernetes' sources).
func escapeDollars(options []string) []string {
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

// fromConfigMap returns an environment variable whose value comes from the node's ConfigMap. The kubelet does not start the
// container until the key exists.
func fromConfigMap(in Input, name, key string) corev1.EnvVar {
	return corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{
		ConfigMapKeyRef: &corev1.ConfigMapKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: in.Node.Pod}, Key: key},
	}}
}

// withEnvironment appends a template's environment variables. A template cannot override the cluster ID, the rack or the
// encryption stage, because a node with wrong values would damage the cluster.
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

// containerName is the name of the container that runs Kafka.
const containerName = "kafka"

// resources decodes a pool's spec.resources. It first checks each quantity on its own, because Kubernetes' decoding error
// does not say which quantity is invalid.
func resources(in Input, f *faults) corev1.ResourceRequirements {
	at, before := f.of(in, true, "resources"), len(f.all)
	written := decodeObject[map[string]apiextensionsv1.JSON](in.Pool.Spec.Resources, at)
	for _, name := range []string{"limits", "requests"} {
		part, ok := ptr.Deref(written, nil)[name]
		if !ok {
			continue
		}
		quantities := ptr.Deref(decodeObject[map[string]apiextensionsv1.JSON](&part, at.child(name)), nil)
		for _, key := range slices.Sorted(maps.Keys(quantities)) {
			text, _ := scalar(quantities[key])
			quantity(strings.TrimSpace(text), at.child(name).key(key))
		}
	}
	if len(f.all) > before {
		return corev1.ResourceRequirements{}
	}
	return ptr.Deref(decodeObject[corev1.ResourceRequirements](in.Pool.Spec.Resources, at), corev1.ResourceRequirements{})
}
