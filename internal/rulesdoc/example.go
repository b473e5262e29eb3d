package rulesdoc

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/topic/policy"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// example is the parsed example file of a validation rule. Each YAML document in the file begins with a comment that
// names the role of the document. Several documents can have the same comment:
//
//	policies          the rules for topics that an organization has defined itself
//	existing          another object that already exists
//	before            the object before the update
//	refused           the object that the rule refuses
//	refused deletion  the object that the rule refuses to delete
//	refused deletion after that of the Kafka
//	                  the KafkaTopic that the rule refuses to delete after the deletion of its Kafka was refused
//	warned            the object that the rule warns about
//	warned deletion   the object whose deletion the rule warns about
//	refused without cert-manager
//	                  the object that the rule refuses if cert-manager is not installed
//	fixed             the object after the fix
//	written           a faulty object as a user really wrote it, in testdata/mistakes
//
// Examples omit the fields that do not matter to the rule, and parseWithDefaults adds the required ones.
type example struct {
	ruleName, policiesYAML   string
	existingYAML, beforeYAML string
	// deletedKind is the kind of the object that the rule refuses to delete. It is set only if isDeletion is true.
	deletedKind string
	// faultyYAML is the object that the rule refuses or warns about.
	faultyYAML, fixedYAML string
	isRefused, isDeletion bool
	// noCertManager is true if the example assumes that cert-manager is not installed.
	noCertManager bool
	// isHeld is true if the example assumes that the deletion of the Kafka has just been refused.
	isHeld bool
	// isCommonMistake is true if the example is from testdata/mistakes. Such an example has no fixed object.
	isCommonMistake bool
}

func parseExample(d rule.Description) (example, error) {
	e := example{ruleName: d.Name}
	for document := range strings.SplitSeq(d.Example, "---\n") {
		comment, text, _ := strings.Cut(document, "\n")
		switch comment {
		case "# policies":
			e.policiesYAML = text
		case "# existing":
			appendDocument(&e.existingYAML, text)
		case "# before":
			e.beforeYAML = text
		case "# refused", "# refused deletion", "# refused deletion after that of the Kafka", "# refused without cert-manager", "# warned", "# warned deletion":
			appendDocument(&e.faultyYAML, text)
			e.isRefused, e.isDeletion = strings.HasPrefix(comment, "# refused"), strings.Contains(comment, " deletion")
			e.isHeld = comment == "# refused deletion after that of the Kafka"
			if e.isDeletion {
				e.deletedKind = d.Kinds[0]
			}
			e.noCertManager = comment == "# refused without cert-manager"
		case "# written":
			appendDocument(&e.faultyYAML, text)
			e.isCommonMistake = true
		case "# fixed":
			appendDocument(&e.fixedYAML, text)
		default:
			return e, fmt.Errorf("the example of rule %s has a document that begins with %q", d.Name, comment)
		}
	}
	if e.faultyYAML == "" || e.fixedYAML == "" && !e.isCommonMistake {
		return e, fmt.Errorf("the example of rule %s has no object that is refused or warned of, or no fix", d.Name)
	}
	return e, nil
}

// appendDocument appends a document to a string of YAML documents.
func appendDocument(documents *string, document string) {
	if *documents != "" {
		*documents += "---\n"
	}
	*documents += document
}

// parseWithDefaults parses one YAML document, and adds the fields that examples omit: apiVersion, the name and the cluster
// label. It does not add the label if the rule is about a missing label.
func (e example) parseWithDefaults(text string) (map[string]any, error) {
	var o map[string]any
	if err := yaml.UnmarshalStrict([]byte(text), &o); err != nil {
		return nil, fmt.Errorf("reading the example of rule %s: %w", e.ruleName, err)
	}
	meta, _ := o["metadata"].(map[string]any)
	if meta == nil {
		meta = map[string]any{}
	}
	o["metadata"] = meta
	version, name := apiv1.GroupVersion.String(), "orders"
	switch o["kind"] {
	case "ConfigMap":
		version = "v1"
	case apiv1.KindKafka:
		name = "my-cluster"
	default:
		if meta["labels"] == nil && !strings.HasSuffix(e.ruleName, "-label-missing") {
			meta["labels"] = map[string]any{apiv1.LabelCluster: "my-cluster"}
		}
	}
	if meta["name"] == nil {
		meta["name"] = name
	}
	o["apiVersion"] = version
	return o, nil
}

// documentsWithDefaults splits the text into YAML documents, and adds the omitted fields to each document.
func (e example) documentsWithDefaults(text string) ([][]byte, error) {
	var all [][]byte
	for part := range strings.SplitSeq(text, "---\n") {
		if part == "" {
			continue
		}
		o, err := e.parseWithDefaults(part)
		if err != nil {
			return nil, err
		}
		raw, err := yaml.Marshal(o)
		if err != nil {
			return nil, fmt.Errorf("writing the example of rule %s: %w", e.ruleName, err)
		}
		all = append(all, raw)
	}
	return all, nil
}

// The parts of an example are validated as files with these names.
const (
	existingFile = "existing.yaml"
	exampleFile  = "example.yaml"
)

// validate runs the checks of `sluice validate` on an object, and returns the messages about it. object is either
// e.faultyYAML or e.fixedYAML.
func (e example) validate(ctx context.Context, object string, opts rule.Options) ([]validate.Message, error) {
	if e.isDeletion {
		return e.validateDeletion(object)
	}
	if e.noCertManager {
		opts.NoCertificatesReasonAndFix = rule.NoCertManager
	}
	policies, err := policy.Parse(e.ruleName, strings.NewReader(cmp.Or(e.policiesYAML, "policies: []")))
	if err != nil {
		return nil, err
	}
	req := validate.Request{Rules: opts, Policies: policies}
	for _, part := range []struct {
		to         *[]validate.File
		name, text string
	}{
		{&req.Files, existingFile, e.existingYAML}, {&req.Files, exampleFile, object},
		{&req.Old, existingFile, e.existingYAML}, {&req.Old, exampleFile, e.beforeYAML},
	} {
		documents, err := e.documentsWithDefaults(part.text)
		if err != nil {
			return nil, err
		}
		if len(documents) > 0 {
			content := bytes.Join(documents, []byte("---\n"))
			*part.to = append(*part.to, validate.OneFile(part.name, func() (io.ReadCloser, error) {
				return io.NopCloser(bytes.NewReader(content)), nil
			}))
		}
	}
	report, err := validate.Run(ctx, req)
	if err != nil {
		return nil, err
	}
	var messages []validate.Message
	for _, m := range report.Messages {
		// Examples leave out the fields that do not matter, even if the schema requires them.
		if m.File == exampleFile && (m.Rule != "field-required" || e.ruleName == m.Rule) {
			messages = append(messages, m)
		}
	}
	return messages, nil
}

// validateDeletion validates a deletion as the webhook does. It loads the existing objects, the faulty object and then the given
// object. A later object replaces an earlier object of the same kind, so a fix can change either the deleted object or a related
// object.
func (e example) validateDeletion(object string) ([]validate.Message, error) {
	documents, err := e.documentsWithDefaults(e.existingYAML + "---\n" + e.faultyYAML + "---\n" + object)
	if err != nil {
		return nil, err
	}
	var deleted metav1.Object
	var related rule.Related
	for _, raw := range documents {
		kind, stored, err := addRelated(&related, raw)
		if err != nil {
			return nil, fmt.Errorf("reading the example of rule %s: %w", e.ruleName, err)
		}
		if kind == e.deletedKind {
			deleted = stored
		}
	}
	if e.isHeld {
		related.DeletionHold = &rule.DeletionHold{
			Kafka: &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Name: "my-cluster"}}, Until: time.Time{}.Add(14*time.Hour + 10*time.Minute),
		}
	}
	var messages []validate.Message
	related.TopicDeletion = &rule.TopicDeletion{}
	result := validation.ValidateDeletion(deleted, related)
	found, severity := result.Refusals, validate.Error
	if !e.isRefused {
		found, severity = result.Warnings, validate.Warning
	}
	for _, f := range found {
		messages = append(messages, validate.Message{
			File: exampleFile, Severity: severity, Kind: e.deletedKind, Rule: f.Rule, Path: f.Path.String(), Text: f.Text(),
		})
	}
	return messages, nil
}

// addRelated decodes a YAML document, and stores the object in the matching field of related. A ConfigMap is decoded as the
// observed state of the Kafka cluster (the "facts"), which the operator publishes in that form.
func addRelated(related *rule.Related, raw []byte) (kind string, object metav1.Object, err error) {
	metadata := &metav1.PartialObjectMetadata{}
	if err := yaml.Unmarshal(raw, metadata); err != nil {
		return "", nil, err
	}
	switch kind = metadata.Kind; kind {
	case apiv1.KindKafka:
		related.Kafkas = make([]apiv1.Kafka, 1)
		related.Kafka, object = &related.Kafkas[0], &related.Kafkas[0]
	case apiv1.KindKafkaNodePool:
		related.Pools = make([]apiv1.KafkaNodePool, 1)
		object = &related.Pools[0]
	case apiv1.KindKafkaTopic:
		related.AllTopics = make([]apiv1.KafkaTopic, 1)
		object = &related.AllTopics[0]
	case protection.KindPVC:
		related.PVCs = map[string][]metav1.PartialObjectMetadata{metadata.Namespace: {*metadata}}
		return kind, metadata, nil
	case "ConfigMap":
		var cm corev1.ConfigMap
		if err = yaml.Unmarshal(raw, &cm); err == nil {
			related.SluiceClusterFacts = &facts.Cluster{}
			*related.SluiceClusterFacts, err = facts.Decode(&cm)
		}
		return kind, &cm, err
	default:
		return kind, metadata, nil
	}
	return kind, object, yaml.Unmarshal(raw, object)
}
