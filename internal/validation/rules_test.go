package validation_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/validation"
	kafkarules "github.com/sluice-kafka/sluice/internal/validation/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/rebalance"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	topicrules "github.com/sluice-kafka/sluice/internal/validation/topic"
	"github.com/sluice-kafka/sluice/internal/validation/volumes"
)

func TestEveryAdmissionRuleHasASummaryAndAnExample(t *testing.T) {
	t.Parallel()
	examples, err := filepath.Glob("*/examples/*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range validation.Rules() {
		if r.Summary == "" || strings.Contains(r.Summary, "\n") || r.Example == "" || len(r.Kinds) == 0 {
			t.Errorf("rule %s has no summary of one line, no kinds or no example: add examples/%s.yaml beside its file", r.Name, r.Name)
		}
		examples = slices.DeleteFunc(examples, func(file string) bool { return filepath.Base(file) == r.Name+".yaml" })
	}
	if len(examples) > 0 {
		t.Errorf("examples without a rule: %v", examples)
	}
}

// Two rules with the same name would hide each other's findings in an update. A rule that several kinds share has its summary in
// only one place.
func TestRuleNamesAreUnique(t *testing.T) {
	t.Parallel()
	seen, described := map[string]bool{}, map[string]bool{}
	for _, r := range slices.Concat(kafkarules.Rules(), nodepool.Rules(), topicrules.Rules(), rebalance.Rules(), volumes.Rules()) {
		if r.Summary != "" && described[r.Name] {
			t.Errorf("rule %s is described twice", r.Name)
		}
		described[r.Name] = described[r.Name] || r.Summary != ""
		for _, kind := range r.Kinds {
			if seen[kind+" "+r.Name] {
				t.Errorf("two rules for kind %s have the name %s", kind, r.Name)
			}
			seen[kind+" "+r.Name] = true
		}
	}
}

// A rule with checks for several kinds would otherwise lose the properties that one of the other checks declares.
func TestSharedRuleHasItsPropertiesWhereItsSummaryIsDefined(t *testing.T) {
	t.Parallel()
	for _, r := range slices.Concat(kafkarules.Rules(), nodepool.Rules(), topicrules.Rules(), rebalance.Rules(), volumes.Rules()) {
		if r.Summary == "" && (r.BlocksPodUpdates || r.AlwaysEnforcedBecause != "" || r.ChecksPartialManifests != rule.NoPartialManifests) {
			t.Errorf("rule %s declares a property for %v, but has its summary elsewhere", r.Name, r.Kinds)
		}
	}
}

// After an upgrade of Sluice, an existing cluster that breaks such a rule stops being updated. Think twice before you add one.
func TestOnlyTheExpectedRulesStopClusterReconciliationWhenViolated(t *testing.T) {
	t.Parallel()
	want := strings.Fields(`
		join-mount-of-no-volume join-pools-rejected join-role-missing join-templated-volume-expansion kafka-authorization
		kafka-auto-rebalance-annotation kafka-auto-rebalance-mode kafka-cordon-unreadable kafka-cordoned-log-dirs kafka-cruise-control-conflict
		kafka-cruise-control-secret kafka-cruise-control-url kafka-demote-unreadable kafka-disk-limit kafka-field-unreadable kafka-issuer
		kafka-listener-duplicate kafka-listener-incomplete kafka-listener-name kafka-listener-option kafka-listener-port kafka-listener-tls
		kafka-listener-type-unknown kafka-metadata-version kafka-option-value kafka-pod-security kafka-rebalance-value kafka-setting-rejected
		kafka-version-unknown label-reserved logging-metrics-incomplete mount-of-no-volume mount-path mount-path-duplicate mount-placeholder
		pool-cluster-label-missing pool-field-unreadable pool-node-ids-unreadable pool-pod-names-taken pool-pod-security pool-replicas-negative
		pool-role-missing pool-role-unknown pool-storage-size pool-storage-type-unknown pool-volume-id-duplicate templated-volume-expansion
		templated-volume-items-collide templated-volume-placeholder templated-volume-source templated-volumes-misplaced
		templated-volumes-unreadable volume-name-duplicate volume-name-illegal volume-name-reserved`)
	var got []string
	for _, r := range validation.Rules() {
		if validation.RuleOf(rule.Finding{Rule: r.Name}).BlocksPodUpdates {
			got = append(got, r.Name)
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("rules that stop a running cluster (-want +got):\n%s", diff)
	}
}
