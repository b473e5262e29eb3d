package volumes

import (
	"fmt"
	"strings"

	utilvalidation "k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
	"github.com/sluice-kafka/sluice/internal/words"
)

var templatedVolumeExpansion = rule.Rule[pods]{
	Name:         "templated-volume-expansion",
	Summary:      "A name, key or path is invalid after its placeholders are replaced.",
	StopsCluster: true,
	Check:        checkTemplatedVolumeExpansion,
}

func checkTemplatedVolumeExpansion(p pods) []rule.Finding {
	texts := p.texts
	if len(texts) == 0 {
		return nil
	}
	var found []rule.Finding
	byID, byPodName := nodesWithinLimit(representativeNodes(p.nodes, false), texts), nodesWithinLimit(representativeNodes(p.nodes, true), texts)
	for _, t := range texts {
		if t.role != rolePath && badPlaceholder(t.text) != "" {
			continue // the rule templated-volume-placeholder reports this text
		}
		nodes := byID
		if strings.Contains(t.text, templating.PlaceholderNodePodName) {
			nodes = byPodName
		}
		if node, why := invalidExpansion(t, nodes); why != "" {
			f := rule.Finding{Severity: rule.Refuse, Path: t.path(), Element: t.volume, Value: t.text, Message: why}
			if templating.HasPlaceholder(t.text) {
				f.Message = fmt.Sprintf("for node %d it becomes %s: %s", node.ID, words.Quote(templating.Replace(t.text, node)), why)
			}
			found = append(found, f)
		}
	}
	return found
}

// invalidExpansion returns the first node for which a text expands to a value that Kubernetes rejects, and the reason. The reason
// is empty if the text is valid for all nodes.
func invalidExpansion(t sourceText, nodes []templating.Node) (templating.Node, string) {
	if !templating.HasPlaceholder(t.text) {
		nodes = nodes[:1]
	}
	for _, n := range nodes {
		if why := invalidText(t.role, templating.Replace(t.text, n)); why != "" {
			return n, why
		}
	}
	return templating.Node{}, ""
}

func invalidText(role textRole, text string) string {
	switch role {
	case roleName:
		if !isSubdomain(text) {
			return "the name of a Secret, ConfigMap or claim must be 1 to 253 lowercase letters, digits, '-' and '.', and begin and end with a letter or digit"
		}
	case roleKey:
		if len(utilvalidation.IsConfigMapKey(text)) > 0 {
			return "a key must be 1 to 253 letters, digits, '-', '_' and '.', and cannot be . or start with .."
		}
	case rolePath:
		return pathMessages[templating.CheckItemPath(text)]
	}
	return ""
}

var kafkaTemplatedVolumeExpansion = rule.Rule[kafkaJoin]{
	Name:         "join-templated-volume-expansion",
	Summary:      "A name in the Kafka's templated volumes becomes invalid when its placeholder is replaced for one of this pool's nodes.",
	StopsCluster: true,
	Check:        checkKafkaTemplatedVolumeExpansion,
}

func checkKafkaTemplatedVolumeExpansion(j kafkaJoin) []rule.Finding {
	if j.err != nil {
		return nil
	}
	nodes := kafkaListNodes(j.all, j.related)
	if len(nodes) == 0 {
		return nil
	}
	p := pods{list: j.list.Volumes, listPath: j.listPath(), nodes: nodes}
	p.texts = textsOf(p.list, p.listPath)
	faults := append(checkTemplatedVolumeExpansion(p), checkTemplatedVolumeItemsCollide(p)...)
	if len(faults) == 0 {
		return nil
	}
	foundWithoutPools := map[string]bool{}
	p.nodes = sampleNodeOfKafka(j.kafka)
	for _, f := range append(checkTemplatedVolumeExpansion(p), checkTemplatedVolumeItemsCollide(p)...) {
		foundWithoutPools[f.Path.String()] = true
	}
	var found []rule.Finding
	for _, f := range faults {
		if !foundWithoutPools[f.Path.String()] {
			f.Joining = true
			found = append(found, f)
		}
	}
	return found
}

var poolTemplatedVolumeExpansion = rule.Rule[poolJoin]{
	Name:  "join-templated-volume-expansion",
	Check: checkPoolTemplatedVolumeExpansion,
}

// checkPoolTemplatedVolumeExpansion refuses a pool that inherits the Kafka's templated volumes if a name, key or path in them
// becomes invalid when its placeholders are replaced with the IDs and pod names of this pool's nodes.
func checkPoolTemplatedVolumeExpansion(j poolJoin) []rule.Finding {
	if j.kafka == nil || !j.kafkaList || j.unreadable || j.err != nil || len(j.list.Volumes) == 0 {
		return nil
	}
	bad := checkTemplatedVolumeExpansion(pods{texts: textsOf(j.list.Volumes, field.NewPath(j.list.Path)), nodes: poolNodes(j.pool, j.related)})
	var found []rule.Finding
	for _, b := range bad {
		if !templating.HasPlaceholder(b.Value) {
			continue // the text is invalid for every pool, so it is reported for the Kafka
		}
		found = append(found, rule.Finding{
			Severity: rule.Refuse, Joining: true, Path: field.NewPath("metadata", "name"), Element: b.Element, Value: j.pool.Name,
			Message: fmt.Sprintf("%s of Kafka %s cannot be expanded for this pool; %s", b.Path, j.kafka.Name, b.Message),
		})
	}
	return found
}
