package sequences

import (
	"maps"
	"math/rand/v2"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Records on real brokers are RecordAge days old, so a day deletes them, and a month keeps them.
const (
	RecordAge = 20

	day   = "86400000"
	month = "2592000000"
	year  = "31536000000"
)

const (
	retention     = "retention.ms"
	retentionSize = "retention.bytes"
	policy        = "cleanup.policy"
	compactionLag = "min.compaction.lag.ms"
	tombstones    = "delete.retention.ms"
	tiered        = "remote.storage.enable"
	deleteTier    = "remote.log.delete.on.disable"
	messageSize   = "max.message.bytes"

	protection = apiv1.AnnotationDeletionPolicy
	managed    = apiv1.AnnotationManaged
	pause      = apiv1.AnnotationPauseReconciliation
	unmanaged  = apiv1.AnnotationUnmanagedConfig
)

// firstDefaults are the broker configs with which each scenario starts.
var firstDefaults = Fields{"log.retention.ms": month}

// Choices of the generator. An entry that is repeated is chosen more often.
var (
	topicsInKafka = []Fields{
		{}, {retention: "-1"}, {retention: "-1"}, {retention: year}, {retention: month},
		{policy: "compact", compactionLag: year, tombstones: month},
		{policy: "compact,delete", compactionLag: year, retention: year},
		{policy: "", tiered: "true", retention: "-1"},
		{policy: ""},
	}
	configs = map[string][]string{
		retention: {day, month, year, "-1"}, retentionSize: {"1", "1073741824", "-1"}, policy: {"delete", "compact", "compact,delete", ""},
		compactionLag: {"0", month, year}, tombstones: {"0", month}, tiered: {"true", "false"}, deleteTier: {"true"},
	}
	editedConfigs = []string{retention, retention, retention, retention, retentionSize, policy, policy, compactionLag, compactionLag, tombstones, tiered, deleteTier}
	annotations   = []Fields{
		{pause: "true"}, {pause: "true"}, {pause: Removed}, {pause: Removed},
		{managed: "false"}, {managed: "false"}, {managed: "False"}, {managed: Removed}, {managed: Removed},
		{protection: "protect"}, {protection: "protect"}, {protection: Removed}, {protection: "retain"},
		{unmanaged: retention}, {unmanaged: retention, retention: Removed}, {unmanaged: policy}, {unmanaged: ""}, {unmanaged: Removed},
		{fieldCluster: OtherCluster}, {fieldCluster: missingCluster}, {fieldCluster: Removed}, {fieldCluster: Removed},
		{fieldTopicName: "-renamed"}, {fieldTopicName: Removed},
		// A manifest replaces the resource, without the annotations that were set by hand.
		{pause: Removed, managed: Removed, protection: Removed, unmanaged: Removed},
	}
	kafkaEdits = []Fields{
		{"log.retention.ms": day}, {"log.retention.ms": month}, {"log.retention.ms": year}, {"log.retention.ms": "-1"}, {"log.retention.ms": Removed},
		{"log.retention.bytes": "1"}, {"log.cleanup.policy": "compact"}, {"log.cleanup.policy": Removed},
		{"log.cleaner.min.compaction.lag.ms": year}, {"log.cleaner.min.compaction.lag.ms": Removed},
	}
	handovers = []Fields{
		{fieldTopicOperator: "{}"}, {fieldTopicOperator: "{}"}, {fieldTopicOperator: Removed},
		{apiv1.AnnotationSluiceTopics: "true"}, {apiv1.AnnotationSluiceTopics: Removed},
		{fieldTopicOperator: Removed, apiv1.AnnotationSluiceTopics: "true"},
	}
)

// Generate returns the scenario of a seed, with about ten steps for each topic.
func Generate(seed uint64, operator Operator, topics int) Scenario {
	g := generator{rand.New(rand.NewPCG(seed, 0))}                      //nolint:gosec // it must be reproducible
	s := Scenario{Operator: operator, StartOrders: uint8(g.UintN(256))} //nolint:gosec // it fits
	for range topics {
		s.Starts = append(s.Starts, g.start())
	}
	pending := make([][]Step, topics)
	for range 9 + g.IntN(5) {
		if g.chance(25) {
			s.Rounds = append(s.Rounds, []Step{g.clusterStep(operator)})
			continue
		}
		var round []Step
		for i, start := range s.Starts {
			if len(pending[i]) == 0 {
				pending[i] = g.steps(start)
			}
			pending[i][0].Topic = i
			round, pending[i] = append(round, pending[i][0]), pending[i][1:]
		}
		s.Rounds = append(s.Rounds, round)
	}
	s.Rounds = append(s.Rounds, []Step{{Action: RestartOperator}}) // so that every accepted step takes effect
	return s
}

type generator struct{ *rand.Rand }

func (g generator) chance(percent int) bool { return g.IntN(100) < percent }

func pick[T any](g generator, from []T) T { return from[g.IntN(len(from))] }

func (g generator) start() Start {
	s := Start{InKafka: pick(g, topicsInKafka)}
	switch n := g.IntN(100); {
	case n < 5: // a resource takes the topic over later
	case n < 70:
		s.Older = g.manifest(s.InKafka, g.chance(90))
	default:
		newerIsProtected := g.chance(70)
		s.Older, s.Newer = g.manifest(s.InKafka, !newerIsProtected || g.chance(20)), g.manifest(s.InKafka, newerIsProtected)
	}
	return s
}

// manifest mostly matches the topic, but may lack a config or have another value.
func (g generator) manifest(inKafka Fields, protected bool) Fields {
	m := inKafka.with(nil)
	if keys := slices.Sorted(maps.Keys(m)); len(keys) > 0 && g.chance(25) {
		delete(m, pick(g, keys))
	}
	if g.chance(20) {
		m = m.with(g.config(false))
	}
	if protected {
		m[protection] = "protect"
	}
	return m
}

func (g generator) config(mayRemove bool) Fields {
	key := pick(g, editedConfigs)
	if mayRemove && g.chance(35) {
		return Fields{key: Removed}
	}
	return Fields{key: pick(g, configs[key])}
}

// steps returns one step, or the three steps of a manual change during an incident.
func (g generator) steps(start Start) []Step {
	name := "a"
	if start.Newer != nil && g.chance(50) || start.Newer == nil && g.chance(12) {
		name = "b"
	}
	step := Step{Action: Edit, Resource: name}
	switch n := g.IntN(100); {
	case n < 24:
		step.Fields = g.config(true)
	case n < 29:
		step.Fields = g.config(true).with(g.config(true))
	case n < 59:
		step.Fields = pick(g, annotations)
	case n < 65:
		step.Fields = g.config(true).with(pick(g, annotations))
	case n < 73:
		step.Action = Delete
	case n < 80:
		step.Action, step.Resource, step.Fields = Create, pick(g, []string{"a", "b"}), g.manifest(start.InKafka, g.chance(50))
	case n < 91:
		step.Action = pick(g, []Action{Raise, Raise, Tune, Correct})
	case n < 94:
		step = Step{Action: AlterInKafka, Fields: g.config(true)}
	default:
		stop := pick(g, []Fields{{pause: "true"}, {managed: "false"}})
		resume := Fields{slices.Collect(maps.Keys(stop))[0]: Removed}
		alter := pick(g, []Fields{{retention: "-1"}, g.config(true)})
		return []Step{{Action: Edit, Resource: name, Fields: stop}, {Action: AlterInKafka, Fields: alter}, {Action: Edit, Resource: name, Fields: resume}}
	}
	return []Step{step}
}

func (g generator) clusterStep(operator Operator) Step {
	switch n := g.IntN(100); {
	case n < 12:
		return Step{Action: StopOperator}
	case n < 28 || operator == External:
		return Step{Action: RestartOperator}
	case n < 64:
		return Step{Action: EditKafka, Fields: pick(g, kafkaEdits)}
	default:
		return Step{Action: EditKafka, Fields: pick(g, handovers)}
	}
}
