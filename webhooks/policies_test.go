package webhooks

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/internal/topic/policy"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/test/cases"
)

// Each line has a field and its possible values.
const (
	policyFields = `action: warn | refuse
		match: {namespaces: ["sh*"]} | {clusters: [other]} | {topics: ["shop.*", a]} | {labels: {tier: gold}}
		except: [b] | [{namespaces: [bank]}] | [{topics: ["*.Ledger"], clusters: my-cluster}]
		topicName: '{namespace}\..+' | '(shop|bank)\.[a-z]+\.v\d+' | '[a-z]{3,8}'
		labels: {tier: [gold, basic]} | {tier: {oneOf: [basic], required: false}}
		partitions: {max: 6} | {min: 3, max: 12} | [1, 12] | {required: true}
		replicas: 3 | {min: 2} | {noneOf: [1, 2]}
		otherConfig: allow | refuse
		protected: true | false
		budget: {partitions: 10} | {partitions: 30}`
	boundFields = `retention.ms: {max: 30d} | {min: 1h, max: 1d} | {noneOf: [-1]} | {required: true} | {min: unlimited}
		retention.bytes: {max: 1GiB} | {min: 5MB} | {noneOf: [unlimited]}
		cleanup.policy: [delete, compact] | "compact,delete" | {noneOf: [delete]}
		min.cleanable.dirty.ratio: {min: 0.2, max: 0.4}
		min.insync.replicas: {min: 2}`
	topicFields = `partitions: 1 | 6 | 24
		replicas: 1 | 3
		label/tier: gold | basic | silver
		retention.ms: -1 | "-1" | 1000 | "86400000" | 31536000000
		retention.bytes: -1 | 1000 | "5000000000"
		cleanup.policy: compact | delete | [delete, compact] | ""
		min.cleanable.dirty.ratio: 0.1 | "0.3"
		sluice.dev/deletion-policy: protect | retain
		sluice.dev/unmanaged-config: retention.ms | cleanup.policy | ""
		strimzi.io/managed: "true" | "true" | "false"`
	kafkaFields = `log.retention.hours: 1 | -1 | "1000"
		log.cleanup.policy: compact | delete
		num.partitions: 3 | 50
		min.insync.replicas: 2
		default.replication.factor: 3
		entityOperator: {topicOperator: {}}`
)

func randomFields(r *rand.Rand, choices string) (fields string) {
	for line := range strings.Lines(choices) {
		name, list, _ := strings.Cut(strings.TrimSpace(line), ": ")
		if values := strings.Split(list, " | "); r.IntN(2) == 0 {
			fields += name + ": " + values[r.IntN(len(values))] + ", "
		}
	}
	return fields
}

func decoded[T any, P interface {
	*T
	client.Object
}](t *testing.T, text string) P {
	t.Helper()
	object := P(new(T))
	if err := json.Unmarshal([]byte(text), object); err != nil {
		t.Fatal(err)
	}
	object.SetNamespace("shop")
	return object
}

func countedBudgets(policies policy.Set, objects ...client.Object) *budgetTracker {
	b := &budgetTracker{policies: policies, ledgers: map[string]*policy.Ledger{}, synced: func() bool { return true }}
	for _, o := range objects {
		b.OnAdd(o, true)
	}
	return b
}

func TestWebhookAndCLIReportTheSameViolationsOfRandomTopicPolicies(t *testing.T) {
	t.Parallel()
	suggested := map[string]int{}
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		text := "policies:\n"
		for i := range 1 + r.IntN(3) {
			text += fmt.Sprintf("- {name: p%d, %sconfig: {%s}}\n", i, randomFields(r, policyFields), randomFields(r, boundFields))
		}
		policies, err := policy.Parse("random", strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		name := randomFields(r, "topicName: shop.orders | bank.Ledger")
		topic, others := cases.Short(name+randomFields(r, topicFields)), []string{cases.Short(randomFields(r, topicFields)).Topic("b")}
		stored := []client.Object{decoded[apiv1.KafkaTopic](t, others[0])}
		if r.IntN(3) > 0 {
			others = append(others, cases.Short(randomFields(r, kafkaFields)).Kafka())
			stored = append(stored, decoded[apiv1.Kafka](t, others[1]))
		}
		var old validation.Object
		oldFiles := slices.Clone(others)
		if before := cases.Short(name + randomFields(r, topicFields)).Topic("a"); r.IntN(2) == 0 {
			old, oldFiles, stored = decoded[apiv1.KafkaTopic](t, before), append(oldFiles, before), append(stored, decoded[apiv1.KafkaTopic](t, before))
		}
		source := cached(t, interceptor.Funcs{}, stored...)
		source.policies, source.budgets = policies, countedBudgets(policies, stored...)
		admit := func(topic cases.ShortManifest) []rule.Finding {
			result, err := validator{source: source}.validateChange(t.Context(), decoded[apiv1.KafkaTopic](t, topic.Topic("a")), old)
			if err != nil {
				t.Fatal(err)
			}
			return slices.Concat(result.Refusals, result.Warnings)
		}
		var admitted []string
		for _, f := range admit(topic) {
			if admitted = append(admitted, f.Path.String()+": "+f.Text()); f.Suggestion == "" {
				continue
			}
			suggested[f.Rule]++
			for _, again := range admit(withSuggestion(topic, f)) {
				// An empty cleanup.policy breaks a bound on retention, which is not the bound on cleanup.policy.
				sameBound := again.DedupKey == f.DedupKey && (f.DedupKey != "cleanup.policy" || again.Suggestion == f.Suggestion)
				if again.Policy == f.Policy && again.Rule == f.Rule && sameBound {
					t.Errorf("seed %d: following %q gives %q", seed, f.Message, again.Message)
				}
			}
		}
		if inFiles := validateFiles(t, policies, oldFiles, append(others, topic.Topic("a"))); !slices.Equal(slices.Sorted(slices.Values(admitted)), inFiles) {
			t.Errorf("seed %d: the webhook says %q, and validate %q", seed, admitted, inFiles)
		}
	}
	if t.Log(suggested); len(suggested) != 7 {
		t.Error("not every kind of bound was violated")
	}
}

func withSuggestion(topic cases.ShortManifest, f rule.Finding) cases.ShortManifest {
	topic = maps.Clone(topic)
	key, value := f.DedupKey, strconv.Quote(f.Suggestion)
	switch f.Rule {
	case "policy-topic-name":
		key = "topicName"
	case "policy-label":
		key = "label/" + key
	case "policy-partitions", "policy-replicas", "policy-budget":
		key, value = strings.TrimPrefix(f.Path.String(), "spec."), f.Suggestion
	}
	if strings.Contains(f.Message, apiv1.AnnotationUnmanagedConfig) {
		delete(topic, apiv1.AnnotationUnmanagedConfig)
	}
	topic[key] = []byte(value)
	return topic
}

// validateFiles returns what `sluice validate` says about the topic a, sorted.
func validateFiles(t *testing.T, policies policy.Set, old, now []string) (said []string) {
	t.Helper()
	file := func(documents []string) []validate.File {
		return []validate.File{validate.OneFile("all.yaml", func() (io.ReadCloser, error) {
			return io.NopCloser(strings.NewReader(strings.Join(documents, "\n---\n"))), nil
		})}
	}
	report, err := validate.Run(t.Context(), validate.Request{Files: file(now), Old: file(old), Namespace: "shop", Policies: policies})
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range report.Messages {
		if m.Name == "a" {
			said = append(said, m.Path+": "+m.Text)
		}
	}
	return slices.Sorted(slices.Values(said))
}

func TestPartitionBudgetUsageFollowsUpdatesAndDeletionsOfKafkaTopics(t *testing.T) {
	t.Parallel()
	policies, err := policy.Parse("f", strings.NewReader("policies: [{name: p, budget: {partitions: 10}}]"))
	if err != nil {
		t.Fatal(err)
	}
	small := decoded[apiv1.KafkaTopic](t, cases.Short("partitions: 2").Topic("a"))
	grown := small.DeepCopy()
	grown.Status.Partitions = 7
	b := countedBudgets(policies, small)
	b.OnUpdate(small, grown)
	if used, err := b.usageIn(t.Context(), "shop"); err != nil || used(policies[0], "b", "") != (policy.Usage{OtherTopics: 7}) {
		t.Errorf("got %v, %v", b.ledgers, err)
	}
	if b.OnDelete(toolscache.DeletedFinalStateUnknown{Obj: grown}); len(b.ledgers) > 0 {
		t.Errorf("%v is left", b.ledgers)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	b.synced = func() bool { return false }
	if _, err := b.usageIn(ctx, "shop"); err == nil {
		t.Error("topics that were not counted yet are taken for absent")
	}
}

func TestTwoKafkaTopicsForOneTopicCountOnceTowardAPolicysPartitionLimit(t *testing.T) {
	t.Parallel()
	policies, err := policy.Parse("f", strings.NewReader("policies: [{name: p, budget: {partitions: 10}}]"))
	if err != nil {
		t.Fatal(err)
	}
	const (
		unmanaged = `strimzi.io/managed: "false", `
		orders    = "topicName: orders, partitions: 6"
		rest      = "partitions: 4"
	)
	for name, tc := range map[string]struct {
		others   []string
		old, now string
		cluster  string
		refused  bool
	}{
		"a handover at a full budget":       {others: []string{unmanaged + orders, rest}, now: orders},
		"a handover over the budget":        {others: []string{unmanaged + orders, "partitions: 9"}, now: orders},
		"another topic during a handover":   {others: []string{unmanaged + orders, orders}, now: rest},
		"a handover that adds a partition":  {others: []string{unmanaged + orders, rest}, now: "topicName: orders, partitions: 7", refused: true},
		"growing after a handover":          {others: []string{unmanaged + orders, rest}, old: orders, now: "topicName: orders, partitions: 7", refused: true},
		"the larger resource counts":        {others: []string{unmanaged + "topicName: orders, partitions: 1", orders}, now: "partitions: 5", refused: true},
		"an unmanaged topic still counts":   {others: []string{unmanaged + orders, rest}, now: "partitions: 1", refused: true},
		"the same name in another cluster":  {others: []string{unmanaged + orders, rest}, now: orders, cluster: "other", refused: true},
		"the second resource changes topic": {others: []string{orders, rest}, old: unmanaged + orders, now: unmanaged + "topicName: new, partitions: 6", refused: true},
	} {
		var stored []client.Object
		var files []string
		for i, other := range tc.others {
			files = append(files, cases.Short(other).Topic(fmt.Sprint("other-", i)))
			stored = append(stored, decoded[apiv1.KafkaTopic](t, files[i]))
		}
		var old validation.Object
		oldFiles, now := slices.Clone(files), strings.Replace(cases.Short(tc.now).Topic("a"), "my-cluster", cmp.Or(tc.cluster, "my-cluster"), 1)
		if tc.old != "" {
			before := cases.Short(tc.old).Topic("a")
			old, oldFiles, stored = decoded[apiv1.KafkaTopic](t, before), append(oldFiles, before), append(stored, decoded[apiv1.KafkaTopic](t, before))
		}
		source := cached(t, interceptor.Funcs{}, stored...)
		source.policies, source.budgets = policies, countedBudgets(policies, stored...)
		result, err := validator{source: source}.validateChange(t.Context(), decoded[apiv1.KafkaTopic](t, now), old)
		if err != nil || slices.ContainsFunc(result.Refusals, func(f rule.Finding) bool { return f.Rule == "policy-budget" }) != tc.refused {
			t.Errorf("%s: the webhook says %v, %v", name, result.Errors(), err)
		}
		if said := validateFiles(t, policies, oldFiles, append(files, now)); strings.Contains(fmt.Sprint(said), "[policy-budget]") != tc.refused {
			t.Errorf("%s: validate says %q", name, said)
		}
	}
}
