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

// maxHeapXXOptions are the -XX options that set the maximum size of the heap, as -Xmx does.
var maxHeapXXOptions = []string{"MaxHeapSize", "MaxRAM", "MaxRAMFraction", "MaxRAMPercentage"}

// jvmOptions returns the options of a node's JVM. A pool's jvmOptions replace the Kafka's as a whole, as in Strimzi
// (KafkaPool.fromCrd in its cluster operator).
func jvmOptions(in Input, resources corev1.ResourceRequirements, f *faultCollector) []string {
	userOptions, isFromPool := in.Kafka.Spec.Kafka.JVMOptions, false
	if poolOptions := in.Pool.Spec.JVMOptions; poolOptions != nil {
		userOptions, isFromPool = poolOptions, true
	}
	if userOptions == nil {
		userOptions = &apiv1.JVMOptions{}
	}
	path := f.poolOrKafkaField(in, isFromPool, "jvmOptions")
	xxOptions := readXXOptions(userOptions, path.child("-XX"))

	options := heapSizeOptions(userOptions, xxOptions, resources)
	if len(xxOptions) > 0 {
		options = append(options, formatXXOptions(xxOptions)...)
	} else {
		options = append(options, performanceOptions...)
	}
	options = append(options, "-Djava.awt.headless=true", loggingOption)
	if userOptions.GCLoggingEnabled {
		options = append(options, "-Xlog:gc*:stdout:time")
	}
	for i, p := range userOptions.JavaSystemProperties {
		if p.Name == "" {
			path.child("javaSystemProperties").index(i).report("must have a name: add one, or remove the property")
			continue
		}
		options = append(options, "-D"+p.Name+"="+p.Value)
	}
	return options
}

// heapSizeOptions returns -Xms and -Xmx. If the user sets the heap size, only the user's values are returned. Otherwise:
//
//   - With a memory limit, the heap is half of the limit and at most 5 GiB, because Kafka needs the rest for the page cache.
//   - Without a limit, the heap is 1 GiB, as in Kafka's own start script (bin/kafka-server-start.sh). The JVM's default, a
//     quarter of the machine's memory, would be too much when several pods share a machine.
func heapSizeOptions(userOptions *apiv1.JVMOptions, xxOptions map[string]string, resources corev1.ResourceRequirements) []string {
	var options []string
	if userOptions.Xms != "" {
		options = append(options, "-Xms"+userOptions.Xms)
	}
	if userOptions.Xmx != "" {
		options = append(options, "-Xmx"+userOptions.Xmx)
	}
	if setsHeapSize(userOptions, xxOptions) {
		return options
	}
	const mebibyte, maxDefaultHeap = 1 << 20, 5 << 30
	size := int64(DefaultHeapIfNoMemoryLimit)
	if limit, ok := resources.Limits[corev1.ResourceMemory]; ok {
		size = min(limit.Value()/2, maxDefaultHeap)
	}
	mebibytes := strconv.FormatInt(max(size/mebibyte, 1), 10) + "m"
	return []string{"-Xms" + mebibytes, "-Xmx" + mebibytes}
}

// DefaultHeapIfNoMemoryLimit is the default heap of a node that has no limit on its memory.
const DefaultHeapIfNoMemoryLimit = 1 << 30

// HasDefaultHeap reports whether the user's jvmOptions, which may be nil, leave the size of the heap to Sluice.
func HasDefaultHeap(userOptions *apiv1.JVMOptions) bool {
	discardErrors := fieldRef{faults: &faultCollector{}} // invalid -XX options are reported when the pod is rendered
	return userOptions == nil || !setsHeapSize(userOptions, readXXOptions(userOptions, discardErrors))
}

func setsHeapSize(userOptions *apiv1.JVMOptions, xxOptions map[string]string) bool {
	return userOptions.Xms != "" || userOptions.Xmx != "" ||
		slices.ContainsFunc(maxHeapXXOptions, func(o string) bool { _, ok := xxOptions[o]; return ok })
}

// readXXOptions returns the entries of jvmOptions["-XX"] by name, with each value as text.
func readXXOptions(userOptions *apiv1.JVMOptions, path fieldRef) map[string]string {
	raw := decodeObject[map[string]apiextensionsv1.JSON](userOptions.XX, path)
	if raw == nil {
		return nil
	}
	xxOptions := make(map[string]string, len(*raw))
	for _, name := range slices.Sorted(maps.Keys(*raw)) {
		value := (*raw)[name]
		if value.Raw == nil {
			continue
		}
		text, ok := scalarText(value)
		if !ok {
			path.key(name).report("must be a string, a number or a boolean")
			continue
		}
		xxOptions[name] = text
	}
	return xxOptions
}

// formatXXOptions formats -XX options, sorted by name, with the unlocking options first.
func formatXXOptions(xxOptions map[string]string) []string {
	names := slices.Sorted(maps.Keys(xxOptions))
	slices.SortStableFunc(names, func(a, b string) int { return xxOptionSortKey(a) - xxOptionSortKey(b) })
	options := make([]string, 0, len(names))
	for _, name := range names {
		switch value := xxOptions[name]; value {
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

// xxOptionSortKey sorts the unlockingOptions before all other -XX options.
func xxOptionSortKey(option string) int {
	if slices.Contains(unlockingOptions, option) {
		return 0
	}
	return 1
}
