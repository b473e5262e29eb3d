package sequences

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// Outcome is the result of one topic's sequence.
type Outcome struct {
	Topic string
	// Violation is the first violation of the guarantee. It is empty if the guarantee held.
	Violation string
	// Exceptions explain the losses that were no violations.
	Exceptions []Exception
	// Intact reports that the topic must still have all records that were written when the scenario began.
	Intact bool
	// Trace has a line for each round, which must be the same in every world.
	Trace []string
	// Refused, HeldBack and Harmless count the refused steps, the rounds with a held config, and the edits that had to be applied.
	Refused, HeldBack, Harmless int
}

// sequence is the progress of one topic.
type sequence struct {
	Outcome
	state   TopicState
	firstID string
	// resources are those that name the topic and its cluster.
	resources []*apiv1.KafkaTopic
	blind     blindSpots
	// guarded reports that the topic must lose nothing in this round.
	guarded bool
	verdict string
	// expect checks the result of a harmless edit.
	expect func() string
}

type game struct {
	testing.TB
	World
	cluster   string
	kafka     *apiv1.Kafka
	operator  Operator
	stopped   bool
	topics    []string
	sequences []*sequence
	// stored are all resources, by name.
	stored map[string]*apiv1.KafkaTopic
}

// Play carries out a scenario, and returns an outcome for each topic.
func Play(t testing.TB, world World, s Scenario) []Outcome {
	t.Helper()
	g := &game{TB: t, World: world, cluster: Cluster, operator: s.Operator, topics: s.Topics(world.Namespace())}
	g.setUp(s)
	for _, round := range s.Rounds {
		for _, q := range g.sequences {
			q.guarded, q.verdict, q.expect = anyProtected(q.resources), "", nil
		}
		for _, step := range round {
			if step.forCluster() {
				g.changeCluster(step)
			} else {
				g.changeTopic(g.sequences[step.Topic], step)
			}
		}
		g.settle()
	}
	outcomes := make([]Outcome, len(g.sequences))
	for i, q := range g.sequences {
		outcomes[i] = q.Outcome
	}
	return outcomes
}

func (g *game) must(errs ...error) {
	g.Helper()
	if err := errors.Join(errs...); err != nil {
		g.Fatal(err)
	}
}

func (g *game) setUp(s Scenario) {
	switch s.Operator {
	case External:
		g.cluster = ExternalCluster
	case Strimzi:
		g.kafka = newKafka(g.Namespace(), Cluster, firstDefaults.with(Fields{fieldTopicOperator: "{}"}))
	default:
		g.kafka = newKafka(g.Namespace(), Cluster, firstDefaults.with(Fields{apiv1.AnnotationSluiceTopics: "true"}))
	}
	if g.kafka != nil {
		g.must(g.Client().Create(g.Context(), g.kafka))
	}
	g.must(g.Client().Create(g.Context(), newKafka(g.Namespace(), OtherCluster, nil)))
	g.Publish(firstDefaults)
	var topics []kafka.NewTopic
	for i, start := range s.Starts {
		q := &sequence{Outcome: Outcome{Topic: g.topics[i]}}
		g.sequences, topics = append(g.sequences, q), append(topics, kafka.NewTopic{Name: q.Topic, Partitions: 1, ReplicationFactor: 1, Config: start.InKafka})
	}
	created, err := g.Kafka().CreateTopics(g.Context(), topics)
	for _, topic := range created {
		err = errors.Join(err, topic.Err)
	}
	g.must(err)
	g.Run(g.operator, true)
	for _, newer := range []bool{false, true} {
		for i, start := range s.Starts {
			fields, name := start.Older, "a"
			if newer {
				fields, name = start.Newer, "b"
			}
			if fields != nil {
				g.must(g.create(g.sequences[i], name, fields))
			}
		}
		g.settle()
	}
	g.Begin()
	for _, q := range g.sequences {
		q.Intact = q.state.keepsOldRecords()
		if !slices.ContainsFunc(q.resources, isReady) {
			q.blind.add(ProtectedLate)
		}
	}
}

func (g *game) create(q *sequence, name string, fields Fields) error {
	t := &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Namespace: g.Namespace(), Name: q.Topic + "-" + name}}
	editTopic(t, fields.with(Fields{fieldCluster: Removed, fieldTopicName: Removed}), g.cluster, q.Topic)
	return g.Client().Create(g.Context(), t)
}

// accepted reports whether a step was accepted, and fails the test for any error other than an admission refusal.
func (g *game) accepted(err error, sequences ...*sequence) bool {
	g.Helper()
	if !rule.IsRefusal(err) {
		g.must(err)
	}
	for _, q := range sequences {
		if q.verdict = "accepted"; err != nil {
			q.verdict = "refused"
			q.Refused++
		}
	}
	return err == nil
}

func (g *game) changeTopic(q *sequence, step Step) {
	t := g.stored[q.Topic+"-"+step.Resource]
	var err error
	switch {
	case step.Action == AlterInKafka:
		g.alterInKafka(q, step.Fields)
		return
	case (t == nil) != (step.Action == Create):
		return
	case step.Action == Create:
		err = g.create(q, step.Resource, step.Fields)
	case step.Action == Delete:
		err = g.Client().Delete(g.Context(), t.DeepCopy())
	default:
		edited := t.DeepCopy()
		editTopic(edited, g.fieldsOf(q, step, t), g.cluster, q.Topic)
		err = g.Client().Patch(g.Context(), edited, client.MergeFrom(t))
	}
	if !g.accepted(err, q) {
		if q.expect != nil {
			q.violate("a harmless edit was refused: " + err.Error())
		}
		return
	}
	// An operator may already have acted, so the resources are those that the user's step alone leads to.
	before, after := q.resources, g.resourcesAfter(q, step, t)
	q.blind.afterEdit(before, after)
	// The other fields of a resource that leaves the topic do not reach it.
	inOwnStep := len(after) < len(before) || len(changedFields(t, step, g.cluster, q.Topic)) == 1
	switch {
	case !anyProtected(after) && inOwnStep && (step.Action != Delete || t.Annotations[managed] == "false"):
		q.guarded = false
	case anyProtected(after):
		q.guarded = true
	}
}

// resourcesAfter returns the resources that name the topic after an accepted step. t is the resource before the step.
func (g *game) resourcesAfter(q *sequence, step Step, t *apiv1.KafkaTopic) []*apiv1.KafkaTopic {
	name := q.Topic + "-" + step.Resource
	after := slices.DeleteFunc(slices.Clone(q.resources), func(o *apiv1.KafkaTopic) bool { return o.Name == name })
	changed := &apiv1.KafkaTopic{}
	switch step.Action {
	case Delete:
		return after
	case Create:
		g.must(g.Client().Get(g.Context(), client.ObjectKey{Namespace: g.Namespace(), Name: name}, changed))
	default:
		changed = t.DeepCopy()
		editTopic(changed, step.Fields, g.cluster, q.Topic)
	}
	if g.names(changed, q) {
		after = append(after, changed)
	}
	return after
}

// changedFields leaves out the fields of an edit that the resource already has.
func changedFields(t *apiv1.KafkaTopic, step Step, cluster, topic string) (keys []string) {
	for key, value := range step.Fields {
		if step.Action != Edit {
			break
		}
		edited := t.DeepCopy()
		editTopic(edited, Fields{key: value}, cluster, topic)
		if describe(edited) != describe(t) {
			keys = append(keys, key)
		}
	}
	return keys
}

func describe(t *apiv1.KafkaTopic) string {
	return fmt.Sprint(t.Labels[apiv1.LabelCluster], t.EffectiveName(), Fields(t.Annotations).with(textsOf(t.Spec.Config)))
}

func (g *game) names(t *apiv1.KafkaTopic, q *sequence) bool {
	return t.Labels[apiv1.LabelCluster] == g.cluster && t.EffectiveName() == q.Topic
}

func (g *game) alterInKafka(q *sequence, fields Fields) {
	applied := func(t *apiv1.KafkaTopic) bool { return t.Annotations[pause] == "" && t.Annotations[managed] != "false" }
	if q.state.ID == "" || slices.ContainsFunc(q.resources, applied) {
		return
	}
	change := kafka.TopicConfigChange{Name: q.Topic}
	for key, value := range fields {
		change.Ops = append(change.Ops, kafka.ConfigOp{Name: key, Value: strings.TrimPrefix(value, Removed), Delete: value == Removed})
	}
	answers, err := g.Kafka().AlterTopicConfigs(g.Context(), []kafka.TopicConfigChange{change})
	if g.must(err); answers[q.Topic] != nil {
		return // Kafka refuses some combinations
	}
	states, err := Describe(g.Context(), g.Kafka(), []string{q.Topic})
	g.must(err)
	q.Intact = q.Intact && LossBetween(q.state, states[0]) == ""
	q.state = states[0]
	q.blind.add(ChangedInKafka)
}

func (g *game) changeCluster(step Step) {
	was, restart := g.running(), step.Action == RestartOperator
	switch step.Action {
	case StopOperator, RestartOperator:
		g.stopped = !restart
	default:
		edited := g.kafka.DeepCopy()
		editKafka(edited, step.Fields)
		if !g.accepted(g.Client().Patch(g.Context(), edited, client.MergeFrom(g.kafka)), g.sequences...) {
			return
		}
		g.kafka = edited
		if g.operator = nobody; edited.Spec.EntityOperator != nil {
			g.operator = Strimzi
		} else if edited.Annotations[apiv1.AnnotationSluiceTopics] == "true" {
			g.operator = Sluice
		}
		g.Publish(textsOf(edited.Spec.Kafka.Config))
		if g.running() == was {
			g.observe(true)
		}
	}
	if g.running() == Strimzi && (restart || was != Strimzi) {
		for _, q := range g.sequences {
			if conflict(q.resources) {
				q.blind.add(Duplicates)
				q.Intact = false // on real parts, the oracle misses a config that lasts only a moment
			}
		}
	}
	g.Run(g.running(), restart)
}

func (g *game) running() Operator {
	if g.stopped {
		return ""
	}
	return g.operator
}

// observe judges what has changed in Kafka, because of a new default or else because the operator has written.
func (g *game) observe(byDefault bool) {
	states, err := Describe(g.Context(), g.Kafka(), g.topics)
	g.must(err)
	for i, q := range g.sequences {
		before, after := q.state, states[i]
		q.state = after
		loss := LossBetween(before, after)
		switch excuse := q.blind.excuse(!byDefault && g.running() == Strimzi, byDefault, before.ID != after.ID); {
		case loss == "":
		case !q.guarded:
			q.Intact = false
		case excuse != "":
			q.Intact, q.Exceptions = false, append(q.Exceptions, excuse)
		default:
			q.violate(loss)
		}
		if byDefault {
			q.blind.afterDefaults(q.resources, before, after)
		}
	}
}

func (g *game) settle() {
	g.Settle(func() { g.observe(false) })
	g.observe(false)
	var list apiv1.KafkaTopicList
	g.must(g.Client().List(g.Context(), &list, client.InNamespace(g.Namespace())))
	g.stored = map[string]*apiv1.KafkaTopic{}
	for i := range list.Items {
		g.stored[list.Items[i].Name] = &list.Items[i]
	}
	for _, q := range g.sequences {
		q.firstID = cmp.Or(q.firstID, q.state.ID)
		line := fmt.Sprintf("%s; exists: %v, first ID: %v, configs: %v", cmp.Or(q.verdict, "no request"), q.state.ID != "", q.state.ID == q.firstID, q.state.Own)
		q.resources = nil
		for _, name := range []string{"a", "b"} {
			t := g.stored[q.Topic+"-"+name]
			if t == nil {
				continue
			}
			c := mainCondition(t)
			line += fmt.Sprintf("; %s: %s=%s %s, finalizers: %d, has a topic: %v", name, c.Type, c.Status, c.Reason, len(t.Finalizers), t.Status.TopicName != "")
			if c.Reason == apiv1.ReasonConfigHeldBack {
				q.HeldBack++
			}
			if g.names(t, q) {
				q.resources = append(q.resources, t)
			}
		}
		q.Trace = append(q.Trace, line)
		if g.running() != "" && g.running() != nobody {
			q.blind.afterReconciliation(q.resources)
		}
		if q.expect != nil {
			q.Harmless++
			q.violate(q.expect())
		}
	}
}

func (q *sequence) violate(what string) { q.Violation = cmp.Or(q.Violation, what) }
