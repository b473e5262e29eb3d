package validate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/fields"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// unknownFields is what decides which fields of a manifest do not exist.
type unknownFields struct {
	object, old *unstructured.Unstructured
	served      fields.Schema
	// onlyWarn is true if the served schema could not be read.
	onlyWarn bool
}

// keepIfFaulty keeps the content of a manifest, unless it surely agrees with the schema.
func (m *manifest) keepIfFaulty(raw []byte, content map[string]any) {
	if m.version != apiv1.GroupVersion.Version || !fields.AllKnown(m.kind, raw) {
		m.unknown.object = &unstructured.Unstructured{Object: content}
	}
}

// schemaFindings returns where a manifest differs from the schema.
func (m *manifest) schemaFindings(*lookup) []rule.Finding { return m.unknownFields() }

func (m *manifest) unknownFields() []rule.Finding {
	if m.unknown.object == nil {
		return nil
	}
	found := fields.Check(m.unknown.object, m.unknown.old, m.unknown.served)
	if m.unknown.onlyWarn {
		rule.OnlyWarn(found)
	}
	return found
}

// insideWrongType reports whether a finding is about a part of a value that has the wrong type itself.
func (m *manifest) insideWrongType(f rule.Finding) bool {
	return slices.ContainsFunc(m.faults, func(whole rule.Finding) bool {
		rest, inside := strings.CutPrefix(f.Path.String(), whole.Path.String())
		return inside && whole.Rule == ruleType && (strings.HasPrefix(rest, ".") || strings.HasPrefix(rest, "["))
	})
}

// askCluster completes manifests that seem to have unknown fields: the CRDs of the live cluster may be from
// a newer version of Strimzi, and an existing object may have the same fields. As in the webhook, unknown
// fields only give warnings if the CRDs cannot be read.
func askCluster(ctx context.Context, cluster Cluster, manifests []*manifest, haveOld bool) (notes []Message, err error) {
	if cluster == nil {
		return nil, nil
	}
	for _, m := range manifests {
		if len(m.unknownFields()) == 0 {
			continue
		}
		if m.unknown.served, err = cluster.Schema(ctx, m.kind); err != nil {
			if !errors.Is(err, ErrNotKnown) {
				return nil, err
			}
			m.unknown.onlyWarn = true
			notes = []Message{{Severity: Note, Text: fmt.Sprintf("the fields of the cluster's CRDs could not be read, so unknown fields only give warnings: %v", err)}}
		}
		if haveOld {
			continue
		}
		if m.unknown.old, err = cluster.Object(ctx, m.kind, m.namespace, m.name); err != nil && !errors.Is(err, ErrNotKnown) {
			return nil, err
		}
	}
	return notes, nil
}
