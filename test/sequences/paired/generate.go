package paired

import (
	"math/rand/v2"
	"slices"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/sequences"
	"github.com/sluice-kafka/sluice/test/sequences/inprocess"
)

const (
	protect = apiv1.DeletionPolicyProtect
	// newTopic does not exist at the start, unlike the topics in topicNames.
	newTopic = "new"
)

// Choices of the generator. A choice that is repeated is made more often.
var (
	topicNames = []string{"audit", "invoices", "orders", "payments"}
	defaults   = []Retention{"1", "28", "29", "30", "30", "31", "365", "365", Unlimited}
	retentions = append([]Retention{Inherited, Inherited, Inherited, Inherited, Inherited}, defaults...)
	policies   = []string{"", "", "", "", protect, protect, protect, protect, apiv1.DeletionPolicyDelete, apiv1.DeletionPolicyRetain}
	faults     = []Fault{APIReadsFail, APIReadsFail, KafkaUnreachable, ConfigReadsFail, DefaultReadsFail, OffsetReadsFail, OperatorsDown}
	// pauses end within the hold after a refused deletion, after that hold, and after the first day of a takeover.
	pauses = []time.Duration{time.Minute, 5 * time.Minute, 11 * time.Minute, 2 * day}

	entriesOfTheTeam = []*inprocess.Entry{
		{Name: sequences.Cluster, Namespaces: []string{teamNamespace}, BootstrapServers: []string{kafkaService}},
		{Name: "shared", Namespaces: []string{teamNamespace}, BootstrapServers: []string{kafkaService}},
	}
	entriesOfBothNamespaces = []*inprocess.Entry{
		{Name: sequences.Cluster, Namespaces: []string{kafkaNamespace, teamNamespace}, BootstrapServers: []string{"kafka.invalid:9092"}},
		{Name: "shared", Namespaces: []string{kafkaNamespace, teamNamespace}, BootstrapServers: []string{kafkaService}},
	}
)

func allTopicResources() (all []Resource) {
	for _, name := range append([]string{newTopic}, topicNames...) {
		all = append(all, topicIn(ClusterFile, name), topicIn(TeamFile, name))
	}
	return all
}

type generator struct {
	*rand.Rand
	story Story
	// files are the manifests if every edit so far is accepted.
	files manifests
}

// Generate returns the story of a seed.
func Generate(seed uint64) Story {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0))} //nolint:gosec // it must be reproducible
	g.chooseInstallation()
	g.chooseManifests()
	for count := 2 + g.IntN(5); len(g.story.Steps) < count; {
		for _, step := range g.steps() {
			g.story.Steps, g.files = append(g.story.Steps, step), g.files.edited(step.Edits)
		}
	}
	return g.story
}

func (g *generator) chance(percent int) bool { return g.IntN(100) < percent }

func pick[T any](g *generator, from ...T) T { return from[g.IntN(len(from))] }

func (g *generator) chooseInstallation() {
	s := &g.story
	s.Helm, s.DeleteClaim = map[File]bool{ClusterFile: g.chance(50), TeamFile: g.chance(65)}, g.chance(15)
	if g.chance(35) {
		s.Operator, s.Entry = sequences.Strimzi, pick(g, nil, pick(g, entriesOfTheTeam...))
		return
	}
	s.Operator, s.RunBySluice = sequences.Sluice, g.chance(50)
	s.Entry = pick(g, nil, pick(g, entriesOfTheTeam...), pick(g, entriesOfBothNamespaces...))
}

func (g *generator) chooseManifests() {
	kafka := Manifest{Resource: theKafka, Retention: pick(g, defaults[1:]...), Policy: pick(g, protect, protect, protect, "")}
	var topics []Manifest
	g.story.Unclaimed = map[string]Retention{}
	for _, name := range topicNames {
		if retention := pick(g, retentions...); g.chance(25) {
			g.story.Unclaimed[name] = retention
		} else {
			topics = append(topics, Manifest{topicIn(pick(g, ClusterFile, TeamFile), name), retention, pick(g, policies...)})
		}
	}
	kinds := [][]Manifest{{kafka}, {{Resource: thePool}}, topics}
	if g.chance(50) {
		g.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	}
	g.story.Manifests = slices.Concat(kinds...)
	g.files = g.story.Manifests
}

// steps returns one step, or a few that belong together.
func (g *generator) steps() []Step {
	file, topic := pick(g, ClusterFile, TeamFile), g.someTopic()
	switch n := g.IntN(100); {
	case n < 30:
		return []Step{g.apply(file, g.edits(file)...)}
	case n < 40:
		return []Step{g.apply(ClusterFile, Edit{theKafka, SetRetention, string(pick(g, defaults...))})}
	case n < 52:
		return g.moveIntoDefault(topic)
	case n < 66:
		return []Step{g.apply(file, g.takeovers(file)...)}
	case n < 80:
		return []Step{{Action: DeleteFile, File: ClusterFile, Circumstances: g.circumstances()}}
	case n < 86:
		return []Step{{Action: DeleteFile, File: TeamFile, Circumstances: g.circumstances()}}
	case n < 91:
		return []Step{{Action: DeleteTopic, File: topic.File, Topic: topic.Topic, Circumstances: g.circumstances()}}
	case n < 95:
		return []Step{{Action: Tune, File: topic.File, Topic: topic.Topic, Circumstances: Circumstances{Defaults: pick(g, "", Unobserved)}}}
	}
	return []Step{{Action: Wait, Pause: pick(g, pauses...)}}
}

// someTopic prefers a topic that has a manifest.
func (g *generator) someTopic() Manifest {
	if topics := g.files.without(theKafka).without(thePool); len(topics) > 0 {
		return pick(g, topics...)
	}
	return Manifest{Resource: topicIn(TeamFile, pick(g, topicNames...))}
}

func (g *generator) apply(file File, edits ...Edit) Step {
	step := Step{Action: Apply, File: file, Edits: edits, Circumstances: g.circumstances()}
	if g.story.Helm[file] {
		step.OnFailure = pick(g, "", Atomic, Atomic, CleanUp, ManualRollback)
	}
	if step.OnFailure == ManualRollback {
		step.Pause = pick(g, pauses...)
	}
	return step
}

func (g *generator) circumstances() Circumstances {
	c := Circumstances{Slow: g.chance(50), Defaults: pick(g, "", "", "", Unobserved, Rolling)}
	if g.chance(25) {
		c.Fault, c.FaultLasts = pick(g, faults...), pick(g, 10*time.Second, 10*time.Second, 10*time.Second, 11*time.Minute)
	}
	return c
}

func (g *generator) edits(file File) (edits []Edit) {
	for range 1 + g.IntN(3) {
		r := topicIn(file, g.someTopic().Topic)
		switch n := g.IntN(100); {
		case n < 15 && file == ClusterFile:
			edits = append(edits, Edit{theKafka, SetRetention, string(pick(g, defaults...))})
		case n < 25 && file == ClusterFile:
			edits = append(edits, Edit{theKafka, SetPolicy, pick(g, "", protect)})
		case n < 65:
			edits = append(edits, Edit{r, SetRetention, string(pick(g, retentions...))})
		case n < 85:
			edits = append(edits, Edit{r, SetPolicy, pick(g, policies...)})
		case n < 93:
			edits = append(edits, Edit{r, SetRetention, string(Typo)})
		default:
			edits = append(edits, Edit{Resource: r, Field: Drop})
		}
	}
	return edits
}

// takeovers adds the topics without a resource to a file, and sometimes a topic of the other file. The last often has a typo.
func (g *generator) takeovers(file File) (edits []Edit) {
	for _, name := range topicNames {
		if retention, isUnclaimed := g.story.Unclaimed[name]; isUnclaimed || g.chance(15) {
			edits = append(edits, Edit{topicIn(file, name), SetRetention, string(retention)})
		}
	}
	if g.chance(60) {
		edits = append(edits, Edit{topicIn(file, newTopic), SetRetention, string(Typo)})
	}
	return edits
}

// moveIntoDefault makes the retention of a topic the default, and removes it from the topic.
func (g *generator) moveIntoDefault(topic Manifest) []Step {
	if topic.Retention == Inherited || topic.Retention == Typo {
		return []Step{g.apply(topic.File, Edit{topic.Resource, SetRetention, string(pick(g, defaults...))})}
	}
	raise, inherit := Edit{theKafka, SetRetention, string(topic.Retention)}, Edit{topic.Resource, SetRetention, string(Inherited)}
	if topic.File == ClusterFile {
		return []Step{g.apply(ClusterFile, raise, inherit)}
	}
	return []Step{g.apply(ClusterFile, raise), g.apply(TeamFile, inherit)}
}
