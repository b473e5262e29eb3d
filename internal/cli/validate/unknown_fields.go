package validate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/validation/fields"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// schemaCheck holds the data for checking a manifest against the schema of its CRD.
type schemaCheck struct {
	// object is the parsed manifest with all its fields, and old is its previous version, if any. object is nil if the manifest
	// is known to conform to the schema.
	object, old *unstructured.Unstructured
	// installedSchema is the schema of the CRD in the live cluster. It is the zero value if no cluster was asked.
	installedSchema fields.Schema
	// onlyWarn is true if the installed schema could not be read.
	onlyWarn bool
}

// keepForSchemaCheck keeps the parsed content of a manifest for schemaFindings, unless the manifest certainly conforms to the
// schema.
func (m *manifest) keepForSchemaCheck(raw []byte, content map[string]any) {
	if !fields.Conforms(m.kind, m.version, raw) {
		m.schemaCheck.object = &unstructured.Unstructured{Object: content}
	}
}

// schemaFindings returns a finding for each field of a manifest that violates the schema.
func (m *manifest) schemaFindings(l *relatedLookup) []rule.Finding {
	if m.schemaCheck.object == nil {
		return nil
	}
	return m.schemaCheck.findings(m.usesSluiceCRDs(l))
}

func (u schemaCheck) findings(usesSluiceCRDs bool) []rule.Finding {
	found := append(fields.FindUnknown(u.object, u.old, u.installedSchema), fields.FindInvalidValues(u.object, u.old, u.installedSchema, usesSluiceCRDs)...)
	if u.onlyWarn {
		rule.OnlyWarn(found)
	}
	return found
}

// usesSluiceCRDs reports whether a manifest is checked against Sluice's CRDs rather than Strimzi's. That depends on which
// operator manages the resource. Sluice manages a Kafka once an annotation has handed it over from Strimzi.
func (m *manifest) usesSluiceCRDs(l *relatedLookup) bool {
	cluster := m.schemaCheck.object.GetLabels()[apiv1.LabelCluster]
	switch m.kind {
	case apiv1.KindKafka:
		var kafka apiv1.Kafka
		kafka.Annotations = m.schemaCheck.object.GetAnnotations()
		return kafka.HandedOver()
	case apiv1.KindKafkaTopic, apiv1.KindKafkaNodePool, apiv1.KindKafkaRebalance:
		// Use a separate lookup, because l would add a note to the report if several files define the Kafka. The lookup never
		// fails.
		kafka, _ := (&relatedLookup{set: l.set, subject: m}).Kafka(context.Background(), m.namespace, cluster)
		if m.kind == apiv1.KindKafkaTopic {
			// If a KafkaTopic could be decoded but its Kafka is not found, the topic is also checked against Sluice's CRD. Topics
			// are often stored apart from their Kafka, and an external cluster has no Kafka resource. The more permissive CRD is
			// safe here, because the rules for topics run on every decoded topic, and refuse anything that would not work with
			// Sluice.
			return kafka == nil && m.object != nil || effective.AssumedOperator(kafka) == effective.Sluice ||
				slices.Contains(l.externalClusters, cluster)
		}
		return kafka.HandedOver()
	}
	return false
}

// repeatsWrongTypeFinding reports whether a schema finding is about a value that was already reported as having the wrong type,
// or about a part of such a value. The finding would only repeat that report.
func (m *manifest) repeatsWrongTypeFinding(f rule.Finding) bool {
	return slices.ContainsFunc(m.loadFindings, func(mistake rule.Finding) bool {
		rest, inside := strings.CutPrefix(f.Path.String(), mistake.Path.String())
		// A finding that the field itself must not be set says something new, so it is kept.
		return inside && mistake.Rule == ruleWrongType &&
			(rest == "" && !f.ShowAsForbiddenField || strings.HasPrefix(rest, ".") || strings.HasPrefix(rest, "["))
	})
}

// readSchemasAndOldObjects reads two things from the live cluster for each manifest that seems to violate the schema, because
// either can show that the manifest is acceptable:
//
//   - The schema of the installed CRD, which may be from a newer version of Strimzi, and have more fields.
//   - The stored object, which may already have the same violations. It is not read if haveOld is true, which means that the
//     previous versions come from elsewhere.
//
// As in the admission webhook, violations are only warnings if the CRDs cannot be read.
func readSchemasAndOldObjects(ctx context.Context, cluster Cluster, manifests []*manifest, haveOld bool) (notes []Message, err error) {
	if cluster == nil {
		return nil, nil
	}
	for _, m := range manifests {
		// Which operator manages the resource is not known yet, so check against Strimzi's CRDs, which are the stricter ones.
		if m.schemaCheck.object == nil || len(schemaCheck{object: m.schemaCheck.object}.findings(false)) == 0 {
			continue
		}
		if m.schemaCheck.installedSchema, err = cluster.Schema(ctx, m.kind); err != nil {
			if !errors.Is(err, ErrDataUnavailable) {
				return nil, err
			}
			m.schemaCheck.onlyWarn = true
			notes = []Message{{Severity: Note, Text: fmt.Sprintf("the fields of the cluster's CRDs could not be read, so unknown fields, missing fields and invalid values are reported only as warnings: %v", err)}}
		}
		if haveOld {
			continue
		}
		if m.schemaCheck.old, err = cluster.Object(ctx, m.kind, m.namespace, m.name); err != nil && !errors.Is(err, ErrDataUnavailable) {
			return nil, err
		}
	}
	return notes, nil
}
