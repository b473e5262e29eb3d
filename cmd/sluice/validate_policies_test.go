package main

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/test/cases"
)

// violations returns the rules of the messages about policies.
func violations(t *testing.T, stdin, args string) string {
	t.Helper()
	messages, _ := validateJSON(t, stdin, "--policies policies.yaml "+args)
	var rules []string
	for _, m := range messages {
		if strings.HasPrefix(m.Rule, "policy-") {
			rules = append(rules, strings.TrimPrefix(m.Rule, "policy-"))
		}
	}
	return strings.Join(rules, " ")
}

func TestTopicPoliciesCanEnforcePublishedConventions(t *testing.T) {
	published, err := cases.PublishedRules()
	policies, policiesErr := published.Policies()
	if err := errors.Join(err, policiesErr); err != nil {
		t.Fatal(err)
	}
	for _, r := range published.Rules {
		t.Run(r.Name, func(t *testing.T) {
			inFolder(t, map[string]string{"policies.yaml": string(policies), "stored.yaml": strings.Join(r.Stored(), "\n---\n")})
			for i, topic := range slices.Concat(r.Good, r.Bad) {
				if got := violations(t, topic.Topic("orders"), "-f - -f stored.yaml -n "+r.Name); (got == "") != (i < len(r.Good)) {
					t.Errorf("%s violates %q", topic.Topic("orders"), got)
				}
			}
		})
	}
}

func TestTopicPoliciesRefuseAnUpdateOnlyIfItAddsOrWorsensAViolation(t *testing.T) {
	const (
		second, names = "config: {retention.ms: {max: 1s}}", `topicName: '{namespace}\..+'`
		unmanaged     = `strimzi.io/managed: "false"`
	)
	for name, tc := range map[string]struct{ policy, old, now, want string }{
		"something else changes":         {second, "retention.ms: 5000", `retention.ms: "5000", partitions: 2`, ""},
		"closer to the limit":            {second, "retention.ms: -1", "retention.ms: 5000", ""},
		"further from the limit":         {second, "retention.ms: 5000", "retention.ms: 5001", "config"},
		"past the other limit":           {"replicas: {min: 3, max: 3}", "replicas: 1", "replicas: 4", "replicas"},
		"the value is left out":          {second, "retention.ms: 1000", "", "config"},
		"the value becomes unmanaged":    {second, "", "sluice.dev/unmanaged-config: Retention.ms", "config"},
		"the value is kept":              {second, "retention.ms: 1000", "sluice.dev/kept-config: retention.ms", "config"},
		"the resource becomes unmanaged": {second, "retention.ms: 1000", "retention.ms: -1, " + unmanaged, "config"},
		"retention gets an effect":       {second, "retention.ms: -1, cleanup.policy: compact", "retention.ms: -1, cleanup.policy: delete", "config"},
		"the cleanup is emptied":         {second, "retention.ms: 1000", `retention.ms: 1000, cleanup.policy: ""`, "config"},
		"compaction has no effect":       {"config: {min.compaction.lag.ms: {min: 1h}}", "min.compaction.lag.ms: 3600000", "cleanup.policy: delete", ""},
		"local retention follows":        {"config: {local.retention.ms: {max: 1d}}", "", "remote.storage.enable: true, local.retention.ms: -2, retention.ms: -1", "config"},
		"a forbidden item in a list":     {"config: {cleanup.policy: {noneOf: [compact]}}", "cleanup.policy: delete", "cleanup.policy: [delete, compact]", "config"},
		"an old name stays":              {names, "topicName: legacy", "topicName: legacy, partitions: 2", ""},
		"another foreign name":           {names, "topicName: legacy", "topicName: bank.ledger", "topic-name"},
		"a foreign name becomes managed": {names, "topicName: bank.ledger, " + unmanaged, "topicName: bank.ledger", "topic-name"},
		"an exception":                   {names + ", except: [{namespaces: [shop], topics: [leg*]}]", "", "topicName: legacy", ""},
		"another namespace's exception":  {names + ", except: [{namespaces: [bank], topics: [leg*]}]", "", "topicName: legacy", "topic-name"},
		"a label makes the policy match": {"match: {labels: {tier: gold}}, replicas: 3", "replicas: 1", "replicas: 1, label/tier: gold", "replicas"},
		"protection is lifted":           {"protected: true", "sluice.dev/deletion-policy: protect", "", "protection"},
		"over the budget already":        {"budget: {partitions: 5}", "partitions: 6", "partitions: 6, replicas: 3", ""},
		"growing up to the budget":       {"budget: {partitions: 5}", "partitions: 4", "partitions: 5", ""},
		"growing past the budget":        {"budget: {partitions: 5}", "partitions: 6", "partitions: 7", "budget"},
	} {
		t.Run(name, func(t *testing.T) {
			inFolder(t, map[string]string{"policies.yaml": "policies: [{name: p, " + tc.policy + "}]", "old.yaml": cases.Short(tc.old).Topic("a")})
			if got := violations(t, cases.Short(tc.now).Topic("a"), "-f - --old old.yaml -n shop"); got != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestDevAndProdFoldersCountSeparatelyTowardAPolicysPartitionLimit(t *testing.T) {
	six := cases.Short("partitions: 6")
	inFolder(t, map[string]string{
		"policies.yaml": "policies: [{name: p, budget: {partitions: 10}}]",
		"dev/a.yaml":    six.Topic("a"), "prod/x/b.yaml": six.Topic("b"), "prod/y/c.yaml": six.Topic("c"),
	})
	if got := violations(t, "", "-R ."); got != "budget budget" {
		t.Errorf("got %q, want only the two topics of prod", got)
	}
}

func TestValidateCannotCheckANamespaceSpecificTopicPolicyIfTheTopicHasNoNamespace(t *testing.T) {
	inFolder(t, map[string]string{"policies.yaml": "policies: [{name: p, match: {namespaces: [shop]}, replicas: 3}]"})
	if got := violations(t, cases.Short("replicas: 1").Topic("a"), "-f -"); got != "not-checked" {
		t.Errorf("got %q", got)
	}
}

func TestWarnOnlyModeWarnsOfShorterRetentionEvenIfItAlsoViolatesAPolicy(t *testing.T) {
	inFolder(t, map[string]string{"policies.yaml": "policies: [{name: p, config: {retention.ms: {min: 1h}}}]", "old.yaml": cases.Short("retention.ms: -1").Topic("a")})
	messages, code := validateJSON(t, cases.Short("retention.ms: 1").Topic("a"), "-f - --old old.yaml --policies policies.yaml --warn-only")
	if code != 0 || !slices.ContainsFunc(messages, func(m validate.Message) bool { return m.Rule == "topic-retention-shorter" }) {
		t.Errorf("exit code %d", code)
	}
}

func TestExamplePoliciesFilePassesValidation(t *testing.T) {
	t.Parallel()
	if _, errOut, code := run(t, "", "validate", "--policies", "../../examples/values/policies.yaml"); code != 0 {
		t.Error(errOut)
	}
}

func TestValidateSuggestsKeepingThePartitionCountIfItAlreadyExceedsThePolicyLimit(t *testing.T) {
	inFolder(t, map[string]string{"policies.yaml": "policies: [{name: p, partitions: {max: 12}}]", "old.yaml": cases.Short("partitions: 24").Topic("a")})
	if messages, _ := validateJSON(t, cases.Short("partitions: 30").Topic("a"), "-f - --old old.yaml --policies policies.yaml"); messages[0].Suggestion != "24" {
		t.Error("partitions cannot be removed, so only 24 would pass")
	}
}

func TestExcessiveRetentionIsRefusedEvenIfTheBrokerDefaultIsRaisedToMatch(t *testing.T) {
	both := func(kafka, topic string) string {
		return cases.Short(kafka).Kafka() + "\n---\n" + cases.Short(topic).Topic("a")
	}
	inFolder(t, map[string]string{"policies.yaml": "policies: [{name: p, config: {retention.ms: {max: 7d}}}]", "old.yaml": both("", "")})
	if got := violations(t, both("log.retention.ms: -1", "retention.ms: -1"), "-f - --old old.yaml"); got != "config" {
		t.Errorf("got %q", got)
	}
}

func TestTopicExportRequiresTheNamespaceFlagIfAPolicyIsNamespaceSpecific(t *testing.T) {
	t.Parallel()
	_, errOut, code := run(t, "", "export", "--bootstrap-server", "127.0.0.1:1", "--cluster", "c", "--policies", "../../examples/values/policies.yaml")
	if code != 2 || !strings.Contains(errOut, "--namespace is missing") {
		t.Errorf("exit code %d: %s", code, errOut)
	}
}
