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

// kafkaClassPath is the class path with Kafka's jars in the official image (docker/jvm/Dockerfile in Kafka's sources).
const kafkaClassPath = "'/opt/kafka/libs/*'"

// baseStartScript is the shell script of the Kafka container. It formats any new log directories, and then starts Kafka with
// the JVM options that it gets as arguments. It needs only a shell, Java and Kafka's jars in the image. Any change to this
// script restarts all nodes.
//
//   - The script first waits while the pod has AnnotationStart (sluice.dev/start) set to "false", which the shell function
//     "annotated" tests. A user sets that value to keep Kafka stopped while the node's files are copied.
//   - The shell function "mayStart" fails on a controller that has no metadata log in $metadata (its metadata.log.dir) and no
//     permission to start without one. The script then exits, and asks the user to delete the pod. The new pod waits in an
//     init container until it is safe to format the disk. Both shell functions come from scriptPrelude.
//   - The metadata version is read from a file, so that changing the version does not change the pod.
//   - The rack is passed with --override, because it is not known until the pod is scheduled.
//   - The trap for SIGTERM that scriptPrelude sets stays in place until exec. The shell is process 1, and would ignore
//     SIGTERM without a trap.
const baseStartScript = scriptPrelude + `while annotated false; do sleep 1 & wait $!; done
if ! mayStart; then
  echo "$metadata was emptied while this pod ran: delete the pod, and the new one waits for the cluster's metadata" >&2
  exit 1
fi
read -r version < ` + configDir + `/` + KeyMetadataVersion + `
java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 ` + loggingOption + ` -cp ` + kafkaClassPath + ` kafka.tools.StorageTool format --ignore-formatted --cluster-id "$` + envClusterID + `" --release-version "$version" --config "$file"
exec java "$@" -cp ` + kafkaClassPath + ` kafka.Kafka "$file" ${` + envRack + `:+--override "broker.rack=$` + envRack + `"}
`

// startScript returns baseStartScript with the additions that this node needs. Only nodes that need an addition get it,
// because a changed script restarts the pod.
func startScript(in Input) string {
	nodeScript := baseStartScript
	if usesCertificates(in) {
		// TLSDir also holds Sluice's SslEngineFactory, the Java class with which Kafka reloads changed certificates.
		nodeScript = strings.ReplaceAll(nodeScript, kafkaClassPath, kafkaClassPath+":"+brokerconfig.TLSDir)
	}
	if in.NeedsNodeAddress {
		nodeScript = strings.TrimSuffix(nodeScript, "\n") +
			` --override "` + brokerconfig.AdvertisedListeners + `=$` + envAdvertised + "\"\n"
	}
	return nodeScript
}

// renderKafkaContainer returns the container that runs Kafka, with the user's container template applied. It reports invalid
// fields to f.
func renderKafkaContainer(in Input, f *faultCollector) corev1.Container {
	template, isFromPool := templating.KafkaContainer(in.Kafka.Spec.Kafka.Template, in.Pool.Spec.Template)
	path := f.poolOrKafkaField(in, isFromPool, "template", "kafkaContainer")
	requirements := decodeResources(in, f)

	c := corev1.Container{
		Name:            containerName,
		Image:           cmp.Or(in.Kafka.Spec.Kafka.Image, "apache/kafka:"+in.Version),
		Command:         []string{"/bin/sh", "-c", startScript(in), containerName},
		Args:            escapeDollars(jvmOptions(in, requirements, f)),
		Env:             environment(in),
		Ports:           containerPorts(in),
		Resources:       requirements,
		VolumeMounts:    volumeMounts(in),
		SecurityContext: defaultContainerSecurityContext(),
	}
	c.StartupProbe, c.ReadinessProbe, c.LivenessProbe = probes(in)
	if template == nil {
		return c
	}
	c.Env = appendTemplateEnv(c.Env, decodeList[corev1.EnvVar](template.Env, path.child("env")))
	c.VolumeMounts = append(c.VolumeMounts, template.VolumeMounts...)
	if s := decodeObject[corev1.SecurityContext](template.SecurityContext, path.child("securityContext")); s != nil {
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
		env = append(env, envFromConfigMap(in, envRack, KeyRack))
	}
	if in.NeedsNodeAddress {
		env = append(env, envFromConfigMap(in, envAdvertised, KeyAdvertised))
	}
	if in.Encryption != brokerconfig.Plain {
		env = append(env, corev1.EnvVar{Name: brokerconfig.EnvEncryption, Value: in.Encryption.String()})
	}
	return env
}

// envFromConfigMap returns an environment variable whose value comes from the node's ConfigMap. The kubelet does not start
// the container until the key exists.
func envFromConfigMap(in Input, name, key string) corev1.EnvVar {
	return corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{
		ConfigMapKeyRef: &corev1.ConfigMapKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: in.Node.Pod}, Key: key},
	}}
}

// appendTemplateEnv appends a template's environment variables. A template cannot override the cluster ID, the rack, or the
// variable that records the node's stage in the switch to TLS, because a node with wrong values would damage the cluster.
func appendTemplateEnv(sluiceEnv, templateEnv []corev1.EnvVar) []corev1.EnvVar {
	out := slices.Clone(sluiceEnv)
	for _, e := range templateEnv {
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

// decodeResources decodes a pool's spec.resources. It first checks each quantity on its own, because Kubernetes' decoding
// error does not say which quantity is invalid.
func decodeResources(in Input, f *faultCollector) corev1.ResourceRequirements {
	path, faultsBefore := f.poolField(in.Pool, "resources"), len(f.all)
	rawFields := decodeObject[map[string]apiextensionsv1.JSON](in.Pool.Spec.Resources, path)
	for _, name := range []string{"limits", "requests"} {
		rawQuantities, ok := ptr.Deref(rawFields, nil)[name]
		if !ok {
			continue
		}
		quantities := ptr.Deref(decodeObject[map[string]apiextensionsv1.JSON](&rawQuantities, path.child(name)), nil)
		for _, key := range slices.Sorted(maps.Keys(quantities)) {
			text, _ := scalarText(quantities[key])
			parseQuantity(strings.TrimSpace(text), path.child(name).key(key))
		}
	}
	if len(f.all) > faultsBefore {
		return corev1.ResourceRequirements{}
	}
	return ptr.Deref(decodeObject[corev1.ResourceRequirements](in.Pool.Spec.Resources, path), corev1.ResourceRequirements{})
}
