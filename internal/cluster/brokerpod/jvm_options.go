package brokerpod

import (
	"maps"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// loggingOption is the JVM option that points Kafka to the Log4j configuration.
const loggingOption = "-Dlog4j2.configurationFile=" + configDir + "/" + keyLogging

// performanceOptions has the JVM options of Kafka's own start script (KAFKA_JVM_PERFORMANCE_OPTS in bin/kafka-run-class.sh),
// plus ExitOnOutOfMemoryError. Without that option, a broker that has run out of memory could remain the leader of
// partitions that it no longer serves.
var performanceOptions = []string{
	"-XX:+UseG1GC",
	"-XX:MaxGCPauseMillis=20",
	"-XX:InitiatingHeapOccupancyPercent=35",
	"-XX:+ExplicitGCInvokesConcurrent",
	"-XX:+ExitOnOutOfMemoryError",
}

// unlockingOptions lists the -XX options that unlock other options, and therefore must come first.
var unlockingOptions = []string{"UnlockDiagnosticVMOptions", "UnlockExperimentalVMOptions"}

// heapOptions are the -XX options that set the maximum size of the heap, as -Xmx does.
var heapOptions = []string{"MaxHeapSize", "MaxRAM", "MaxRAMFraction", "MaxRAMPercentage"}

// jvmOptions returns the options of a node's JVM. A pool's jvmOptions replace the Kafka's as a whole, as in Strimzi
// (KafkaPool.fromCrd in its cluster operator).
func jvmOptions(in Input, resources corev1.ResourceRequirements, f *faults) []string {
	given, ofPool := in.Kafka.Spec.Kafka.JVMOptions, false
	if own := in.Pool.Spec.JVMOptions; own != nil {
		given, ofPool = own, true
	}
	if given == nil {
		given = &apiv1.JVMOptions{}
	}
	at := f.of(in, ofPool, "jvmOptions")
	chosen := readXXOptions(given, at.child("-XX"))

	options := heap(given, chosen, resources)
	if len(chosen) > 0 {
		options = append(options, formatXXOptions(chosen)...)
	} else {
		options = append(options, performanceOptions...)
	}
	options = append(options, "-Djava.awt.headless=true", loggingOption)
	if given.GCLoggingEnabled {
		options = append(options, "-Xlog:gc*:stdout:time")
	}
	for i, p := range given.JavaSystemProperties {
		if p.Name == "" {
			at.child("javaSystemProperties").index(i).fault("must have a name: add one, or remove the property")
			continue
		}
		options = append(options, "-D"+p.Name+"="+p.Value)
	}
	return options
}

// heap returns the options for the heap size. Unless the user sets the size, it is half the memory limit and at most 5 GiB,
// because Kafka needs the rest for the page cache. Without a memory limit it is 1 GiB, as in Kafka's own start script
// (bin/kafka-server-start.sh). The JVM's default, a quarter of the machine's memory, would be too much when several pods
// share a machine.
func heap(given *apiv1.JVMOptions, chosen map[string]string, resources corev1.ResourceRequirements) []string {
	var options []string
	if given.Xms != "" {
		options = append(options, "-Xms"+given.Xms)
	}
	if given.Xmx != "" {
		options = append(options, "-Xmx"+given.Xmx)
	}
	if setsHeap(given, chosen) {
		return options
	}
	const mebibyte, most = 1 << 20, 5 << 30
	size := int64(HeapWithoutLimit)
	if limit, ok := resources.Limits[corev1.ResourceMemory]; ok {
		size = min(limit.Value()/2, most)
	}
	mebibytes := strconv.FormatInt(max(size/mebibyte, 1), 10) + "m"
	return []string{"-Xms" + mebibytes, "-Xmx" + mebibytes}
}

// HeapWithoutLimit is the default heap of a node that has no limit on its memory.
const HeapWithoutLimit = 1 << 30

// HasDefaultHeap reports whether options, which may be nil, leave the size of the heap to Sluice.
func HasDefaultHeap(given *apiv1.JVMOptions) bool {
	return given == nil || !setsHeap(given, readXXOptions(given, (&faults{}).in("", "", nil)))
}

func setsHeap(given *apiv1.JVMOptions, chosen map[string]string) bool {
	return given.Xms != "" || given.Xmx != "" || slices.ContainsFunc(heapOptions, func(o string) bool { _, ok := chosen[o]; return ok })
}

// readXXOptions returns the entries of jvmOptions["-XX"] by name, with each value as text.
func readXXOptions(given *apiv1.JVMOptions, at fieldRef) map[string]string {
	raw := decodeObject[map[string]apiextensionsv1.JSON](given.XX, at)
	if raw == nil {
		return nil
	}
	chosen := make(map[string]string, len(*raw))
	for _, name := range slices.Sorted(maps.Keys(*raw)) {
		value := (*raw)[name]
		if value.Raw == nil {
			continue
		}
		text, ok := scalar(value)
		if !ok {
			at.key(name).fault("must be a string, a number or a boolean")
			continue
		}
		chosen[name] = text
	}
	return chosen
}

// formatXXOptions formats -XX options, sorted by name, with the unlocking options first.
func formatXXOptions(chosen map[string]string) []string {
	names := slices.Sorted(maps.Keys(chosen))
	slices.SortStableFunc(names, func(a, b string) int { return rank(a) - rank(b) })
	options := make([]string, 0, len(names))
	for _, name := range names {
		switch value := chosen[name]; value {
		case "true":
			options = append(options, "-XX:+"+name)
		case "false":
			options = append(options, "-XX:-"+name)
		default:
			options = append(options, "-XX:"+name+"="+value)
		}
	}
	return options
}

func rank(option string) int {
	if slices.Contains(unlockingOptions, option) {
		return 0
	}
	return 1
}
