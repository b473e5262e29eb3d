package volumes

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	utilvalidation "k8s.io/apimachinery/pkg/util/validation"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var volumeNameReserved = rule.Rule[podTemplate]{
	Name:             "volume-name-reserved",
	Summary:          "The operator reserves this volume name. If the operator uses the name only in some configurations, the rule warns instead of refusing.",
	BlocksPodUpdates: true,
	Check:            checkVolumeNameReserved,
}

func checkVolumeNameReserved(p podTemplate) []rule.Finding {
	alwaysReserved := reservedNamesByKind[p.kind].always
	var found []rule.Finding
	p.eachVolumeName(func(at fieldLocation, name string, _ bool) {
		f := rule.Finding{DedupKey: name, Value: name}
		switch {
		case alwaysReserved.MatchString(name), p.runBySluice && hasSluicePrefix(name):
			f.Severity = rule.Refuse
			f.Message = fmt.Sprintf("the operator itself adds a volume named %s to these pods: use another name", name)
		case p.isSometimesReserved(name):
			f.Message = fmt.Sprintf("in some configurations the operator itself adds a volume named %s to these pods: use another name", name)
		default:
			return
		}
		f.Path = at.path()
		found = append(found, f)
	})
	return found
}

// reservedNames matches the names of the volumes that Strimzi's operator itself adds to the pods of one kind of resource
// (KafkaCluster, KafkaConnectCluster, AbstractModel and VolumeUtils in Strimzi's cluster operator).
type reservedNames struct {
	always    *regexp.Regexp // on every pod
	sometimes *regexp.Regexp // only with some settings or some versions
}

var (
	reservedKafkaVolumeNames = reservedNames{
		always: regexp.MustCompile(`^(data(-[0-9]+)?|strimzi-tmp|kafka-metrics-and-logging|ready-files)$`),
		// Strimzi adds rack-volume if the cluster uses rack awareness or node ports, and kube-api-access from version 1.2 on.
		sometimes: regexp.MustCompile(`^(rack-volume|kube-api-access)$`),
	}
	reservedConnectVolumeNames = reservedNames{
		always: regexp.MustCompile(`^(strimzi-tmp|kafka-connect-configurations)$`),
		// Strimzi adds a volume plugin-<name>-<hash> for every plugin that is mounted as an image.
		sometimes: regexp.MustCompile(`^(rack-volume|kube-api-access|plugin-.+-[0-9a-f]+)$`),
	}
	reservedMirrorMaker2 = reservedNames{
		always:    regexp.MustCompile(`^(strimzi-tmp|kafka-connect-configurations)$`),
		sometimes: regexp.MustCompile(`^(rack-volume|kube-api-access)$`),
	}
)

// hasSluicePrefix reports whether a volume name has the prefix that Sluice reserves in the pods that it creates.
func hasSluicePrefix(name string) bool { return strings.HasPrefix(name, "sluice-") }

// reservedNamesByKind has the reserved volume names by kind.
var reservedNamesByKind = map[string]reservedNames{
	apiv1.KindKafka:             reservedKafkaVolumeNames,
	apiv1.KindKafkaNodePool:     reservedKafkaVolumeNames,
	apiv1.KindKafkaConnect:      reservedConnectVolumeNames,
	apiv1.KindKafkaMirrorMaker2: reservedMirrorMaker2,
}

// contains reports whether the operator may add a volume with this name.
func (r reservedNames) contains(name string) bool {
	return r.always.MatchString(name) || r.sometimes.MatchString(name)
}

// secretVolumeNames returns the names of the volumes that Strimzi before 1.2 creates for the TLS and authentication Secrets of
// a KafkaConnect or KafkaMirrorMaker2. Each volume is named after its Secret. MirrorMaker 2 adds the alias of the source or
// target cluster as a prefix (createTrustedCertificatesVolumes and configureClientAuthenticationVolumes in Strimzi's cluster
// operator).
func secretVolumeNames(spec apiv1.ConnectSpec) map[string]bool {
	names := map[string]bool{}
	addSecrets(names, "", decodeJSON(spec.TLS))
	addSecrets(names, "", decodeJSON(spec.Authentication))
	addMirrorClusterSecrets(names, decodeJSON(spec.Target))
	mirrors, _ := decodeJSON(spec.Mirrors).([]any)
	for _, m := range mirrors {
		if mirror, ok := m.(map[string]any); ok {
			addMirrorClusterSecrets(names, mirror["source"])
		}
	}
	return names
}

// decodeJSON decodes a JSON field. It returns nil if the field is absent or invalid.
func decodeJSON(j *apiextensionsv1.JSON) any {
	if j == nil {
		return nil
	}
	var v any
	if json.Unmarshal(j.Raw, &v) != nil {
		return nil
	}
	return v
}

func addMirrorClusterSecrets(names map[string]bool, v any) {
	cluster, ok := v.(map[string]any)
	if !ok {
		return
	}
	if alias, ok := cluster["alias"].(string); ok {
		addSecrets(names, alias+"-", cluster["tls"])
		addSecrets(names, alias+"-", cluster["authentication"])
	}
}

// addSecrets finds every secretName at any depth of the decoded JSON v, and adds prefix+secretName to names. It skips results
// that are too long for a volume name. That bounds the memory, because the prefix comes from the user and can be very long.
func addSecrets(names map[string]bool, prefix string, v any) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			addSecrets(names, prefix, item)
		}
	case map[string]any:
		for key, value := range v {
			if name, ok := value.(string); ok && key == "secretName" && name != "" {
				if len(prefix)+len(name) <= utilvalidation.DNS1123LabelMaxLength {
					names[prefix+name] = true
				}
				continue
			}
			addSecrets(names, prefix, value)
		}
	}
}

// isSometimesReserved reports whether the operator adds a volume with this name only with some settings or in some versions.
func (p podTemplate) isSometimesReserved(name string) bool {
	return p.secretVolumes[name] || reservedNamesByKind[p.kind].sometimes.MatchString(name)
}

// operatorMayAdd reports whether the operator may add a volume with this name to the pods, either always or only in some cases.
func (p podTemplate) operatorMayAdd(name string) bool {
	return p.secretVolumes[name] || reservedNamesByKind[p.kind].contains(name) || p.runBySluice && hasSluicePrefix(name)
}
