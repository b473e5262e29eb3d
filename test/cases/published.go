package cases

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	"sigs.k8s.io/yaml"
)

//go:embed published.yaml
var published []byte

// Published has rules for topics that organizations have published. See published.yaml.
type Published struct {
	// Variables are those of the ValidatingAdmissionPolicies, each after those that it uses.
	Variables []admissionregistrationv1.Variable `json:"variables"`
	Rules     []PublishedRule                    `json:"rules"`
}

// PublishedRule is one rule, with the topics that keep it and that break it.
type PublishedRule struct {
	// Name is also the namespace of its topics.
	Name string `json:"name"`
	// Policy and CEL express the rule for Sluice and for a ValidatingAdmissionPolicy.
	Policy   map[string]json.RawMessage `json:"policy"`
	CEL      string                     `json:"cel"`
	Kafka    ShortManifest              `json:"kafka"`
	Existing *ShortManifest             `json:"existing"`
	Good     []ShortManifest            `json:"good"`
	Bad      []ShortManifest            `json:"bad"`
}

// PublishedRules returns the rules.
func PublishedRules() (Published, error) {
	var p Published
	if err := yaml.UnmarshalStrict(published, &p); err != nil {
		return p, fmt.Errorf("reading published.yaml: %w", err)
	}
	return p, nil
}

// Policies returns a policy file in which each rule applies to its namespace.
func (p Published) Policies() ([]byte, error) {
	var all []map[string]json.RawMessage
	for _, r := range p.Rules {
		policy := maps.Clone(r.Policy)
		policy["name"], policy["match"] = fmt.Appendf(nil, "%q", r.Name), fmt.Appendf(nil, `{"namespaces": [%q]}`, r.Name)
		all = append(all, policy)
	}
	return yaml.Marshal(map[string][]map[string]json.RawMessage{"policies": all})
}

// Stored returns the objects that exist before the topics are created, in JSON.
func (r PublishedRule) Stored() []string {
	if r.Existing == nil {
		return []string{r.Kafka.Kafka()}
	}
	return []string{r.Kafka.Kafka(), r.Existing.Topic("existing")}
}
