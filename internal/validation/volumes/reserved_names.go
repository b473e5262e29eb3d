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

var volumeNameReserved = rule.Rule[pods]{
	Name:         "volume-name-reserved",
	Summary:      "The operator reserves this volume name. If the operator uses the name only in some configurations, the rule warns instead of refusing.",
	StopsCluster: true,
	Check:        checkVolumeNameReserved,
}

func checkVolumeNameReserved(p pods) []rule.Finding {
	always := reservedNames[p.kind].always
	var found []rule.Finding
	p.eachName(func(at place, name string, _ bool) {
		f := rule.Finding{Element: name, Value: name}
		switch {
		case always.MatchString(name), p.bySluice && ofSluice(name):
			f.Severity = rule.Refuse
			f.Message = fmt.Sprintf("the operator itself adds a volume named %s to these pods: use another name", name)
		case p.sometimes(name):
			f.Message = fmt.Sprintf("in some configurations the operator itself adds a volume named %s to these pods: use another name", name)
		default:
			return
		}
		f.Path = at.path()
		found = append(found, f)
	})
	return found
}

// reserved are the names of volumes that Strimzi's operator gives to the pods of
// a kind (KafkaCluster, KafkaConnectCluster, AbstractModel and VolumeUtils in
// Strimzi's cluster operator).
type reserved struct {
	always    *regexp.Regexp // on every pod
	sometimes *regexp.Regexp // only with some settings or some versions
}

var (
	reservedKafka = reserved{
		always: regexp.MustCompile(`^(data(-[0-9]+)?|strimzi-tmp|kafka-metrics-and-logging|ready-files)$`),
		// Strimzi adds rack-volume if the cluster uses rack awareness or node ports, and kube-api-access from version 1.2 on.
		sometimes: regexp.MustCompile(`^(rack-volume|kube-api-access)$`),
	}
	reservedConnect = reserved{
		always: regexp.MustCompile(`^(strimzi-tmp|kafka-connect-configurations)$`),
		// Strimzi adds a volume plugin-<name>-<hash> for every plugin that is mounted as an image.
		sometimes: regexp.MustCompile(`^(rack-volume|kube-api-access|plugin-.+-[0-9a-f]+)$`),
	}
	reservedMirrorMaker2 = reserved{
		always:    regexp.MustCompile(`^(strimzi-tmp|kafka-connect-configurations)$`),
		sometimes: regexp.MustCompile(`^(rack-volume|kube-api-access)$`),
	}
)

// ofSluice reports whether a volume name has the prefix that Sluice reserves in the pods that it creates.
func ofSluice(name string) bool { return strings.HasPrefix(name, "sluice-") }

// reservedNames has the reserved volume names by kind.
var reservedNames = map[string]reserved{
	apiv1.KindKafka:             reservedKafka,
	apiv1.KindKafkaNodePool:     reservedKafka,
	apiv1.KindKafkaConnect:      reservedConnect,
	apiv1.KindKafkaMirrorMaker2: reservedMirrorMaker2,
}

// has reports whether the operator may add a volume with this name.
func (r reserved) has(name string) bool {
	return r.always.MatchString(name) || r.sometimes.MatchString(name)
}

// secretVolumes returns the names of the volumes that Strimzi before 1.2 creates for the Secrets of a connection. Each volume is
// named after its Secret, and in a MirrorMaker 2 has the cluster's alias as a prefix (createTrustedCertificatesVolumes and
// configureClientAuthenticationVolumes in Strimzi's cluster operator).
func secretVolumes(spec apiv1.ConnectSpec) map[string]bool {
	names := map[string]bool{}
	addSecrets(names, "", decoded(spec.TLS))
	addSecrets(names, "", decoded(spec.Authentication))
	addCluster(names, decoded(spec.Target))
	mirrors, _ := decoded(spec.Mirrors).([]any)
	for _, m := range mirrors {
		if mirror, ok := m.(map[string]any); ok {
			addCluster(names, mirror["source"])
		}
	}
	return names
}

// decoded decodes a JSON field. It returns nil if the field is absent or invalid.
func decoded(j *apiextensionsv1.JSON) any {
	if j == nil {
		return nil
	}
	var v any
	if json.Unmarshal(j.Raw, &v) != nil {
		return nil
	}
	return v
}

func addCluster(names map[string]bool, v any) {
	cluster, ok := v.(map[string]any)
	if !ok {
		return
	}
	if alias, ok := cluster["alias"].(string); ok {
		addSecrets(names, alias+"-", cluster["tls"])
		addSecrets(names, alias+"-", cluster["authentication"])
	}
}

// addSecrets adds the prefix plus every secretName at any depth of v. It skips results that are too long for a volume name,
// because the user's prefix can be arbitrarily long and would be repeated for each Secret.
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

// sometimes reports whether the operator adds a volume with this name only with some settings or in some versions.
func (p pods) sometimes(name string) bool {
	return p.secrets[name] || reservedNames[p.kind].sometimes.MatchString(name)
}

// mayHave reports whether the operator may add a volume with this name to the pods, either always or only in some cases.
func (p pods) mayHave(name string) bool {
	return p.secrets[name] || reservedNames[p.kind].has(name) || p.bySluice && ofSluice(name)
}
