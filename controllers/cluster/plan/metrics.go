package plan

import (
	"errors"
	"fmt"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/validation/component"
)

// maxMetricsRulesBytes is the maximum size of the metrics exporter's rules, in bytes. The rules are copied into each node's
// ConfigMap and ControllerRevision, which must stay within the size limit of Kubernetes objects.
const maxMetricsRulesBytes = 256 << 10

// metricsRules returns a function that gives the rules of the Prometheus JMX Exporter for a pod. An empty string means that the
// pod runs no exporter. While the user's rules are missing or invalid, nodes keep their current rules, so that no node is
// restarted.
func (p *Plan) metricsRules(s *State, image string) func(pod string) string {
	noRules := func(string) string { return "" }
	switch {
	case p.kafka.Spec.Kafka.MetricsConfig == nil:
		return noRules
	case brokerpod.MetricsOf(p.kafka).Type != brokerpod.JMXExporter:
		p.warn(ReasonMetricsConfigIgnored, "the nodes export no metrics: set spec.kafka.metricsConfig.type to %s, the only type that Sluice supports", brokerpod.JMXExporter)
		return noRules
	case image == "":
		p.warn(ReasonMetricsConfigIgnored, "the nodes export no metrics: start the operator with --cluster-exporter-image")
		return noRules
	}
	rules, err := s.userMetricsRules()
	if err == nil {
		return func(string) string { return rules }
	}
	p.warn(ReasonMetricsConfigIgnored, "spec.kafka.metricsConfig: %s. Until that is corrected, nodes keep the rules that they have, or export no metrics", truncate(err.Error()))
	return func(pod string) string {
		if configMap := s.ConfigMaps[pod]; configMap != nil {
			return configMap.Data[brokerpod.KeyMetricsRules]
		}
		return ""
	}
}

// userMetricsRules returns the validated rules from the user's ConfigMap that spec.kafka.metricsConfig names.
func (s *State) userMetricsRules() (string, error) {
	source := brokerpod.MetricsOf(s.Kafka).ValueFrom.Rules
	if source.Name == "" || source.Key == "" {
		return "", errors.New("valueFrom.configMapKeyRef needs a name and a key")
	}
	if s.MetricsRules == nil {
		return "", fmt.Errorf("the ConfigMap %q does not exist", source.Name)
	}
	rules, ok := s.MetricsRules.Data[source.Key]
	if !ok {
		return "", fmt.Errorf("the ConfigMap %s has no key %q", source.Name, source.Key)
	}
	if err := checkRules(rules); err != nil {
		return "", fmt.Errorf("%s in the ConfigMap %s is invalid: %w", source.Key, source.Name, err)
	}
	if strings.TrimSpace(rules) == "" {
		return "{}", nil // a file without rules exports all metrics, but "" would turn the exporter off
	}
	return rules, nil
}

// checkRules finds common mistakes in the rules that would make the exporter fail, and so keep Kafka from starting
// (JmxCollector.loadConfig in the exporter).
func checkRules(text string) error {
	if len(text) > maxMetricsRulesBytes {
		return fmt.Errorf("it has more than %d KiB", maxMetricsRulesBytes>>10)
	}
	var file struct {
		Rules []struct {
			Pattern string `json:"pattern"`
			Name    string `json:"name"`
		} `json:"rules"`
	}
	if err := yaml.Unmarshal([]byte(text), &file); err != nil {
		return err
	}
	for i, rule := range file.Rules {
		if rule.Name != "" && rule.Pattern == "" {
			return fmt.Errorf("rules[%d] has a name, and so needs a pattern", i)
		}
		if fault := component.JavaRegexpProblem(rule.Pattern); fault != "" {
			return fmt.Errorf("rules[%d].pattern: %s", i, fault)
		}
	}
	return nil
}
