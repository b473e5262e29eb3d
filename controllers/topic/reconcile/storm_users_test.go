package reconcile_test

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
)

// The annotations that list configs, as the manual spells them.
const (
	stormUnmanagedConfig = "sluice.dev/unmanaged-config"
	stormKeptConfig      = "sluice.dev/kept-config"
)

var stormInternalTopics = []string{"__consumer_offsets", "__transaction_state", "__share_group_state", "__remote_log_metadata"}

// stormUsers are those who change resources with kubectl, and topics with Kafka's own tools.
type stormUsers struct {
	*storm
	// files has each name of a resource as often as its weight says.
	files []*stormFile
}

// stormFile is what a user has of one resource.
type stormFile struct {
	manifest *apiv1.KafkaTopic
	// lastApplied is what kubectl keeps in the annotation last-applied-configuration.
	lastApplied *apiv1.KafkaTopic
	backup      *stormBackup
}

type stormBackup struct {
	state, lastApplied *apiv1.KafkaTopic
	history            *stormHistory
}

func newStormUsers(s *storm) *stormUsers {
	u := &stormUsers{storm: s}
	add := func(name, topic string, weight int) {
		if _, exists := s.kafka.Topics()[topic]; !exists && !s.oneIn(3) {
			s.happened("topic exists before", "%s", topic)
			u.createTopic(topic)
		}
		f := &stormFile{manifest: aTopic(name, topicName(topic))}
		for range s.random.IntN(5) {
			u.editManifest(f)
		}
		u.files = append(u.files, slices.Repeat([]*stormFile{f}, weight)...)
	}
	add("orders", "orders", 3)
	if s.oneIn(2) {
		add("shop-orders", "orders", 2)
	}
	if s.oneIn(2) {
		add("payments", "payments", 2)
	}
	if s.oneIn(3) {
		add("internal", stormPick(s, stormInternalTopics...), 2)
	}
	return u
}

// act performs one random user action between two batches.
func (u *stormUsers) act() {
	if f := stormPick(u.storm, u.files...); f.backup != nil && u.oneIn(10) {
		u.loseAndRestore(f)
		return
	}
	u.actAtOnce()
}

// actAtOnce performs one random user action in the middle of a batch.
func (u *stormUsers) actAtOnce() {
	f := stormPick(u.storm, u.files...)
	switch r := u.api.named(f.manifest.Name); {
	case u.oneIn(3):
		u.actInKafka(*f.manifest.Spec.TopicName)
	case r != nil:
		u.actOn(f, r)
	case f.backup != nil && u.oneIn(2):
		u.restore(f)
	default:
		u.apply(f, "apply")
	}
}

func (u *stormUsers) actOn(f *stormFile, r *stormResource) {
	switch n := u.random.IntN(24); {
	case n < 7:
		u.editManifest(f)
		u.apply(f, "apply")
	case n < 10:
		u.apply(f, "apply again")
	case n < 13:
		if u.oneIn(3) {
			u.editManifest(f)
		}
		u.replace(f, r)
	case n < 16:
		u.happened("backup", "%s", r.Name)
		f.backup = &stormBackup{r.KafkaTopic, f.lastApplied, u.oracle.backedUp(r)}
	case n < 17:
		u.toggle(r, "pause", apiv1.AnnotationPauseReconciliation, "true")
	case n < 18:
		u.toggle(r, "unmanage", apiv1.AnnotationManaged, "false")
	case n < 20:
		u.toggle(r, "retain", apiv1.AnnotationDeletionPolicy, "retain")
	case n < 22:
		u.takeNameOut(r)
	default:
		u.happened("delete", "%s", r.Name)
		u.api.delete(r)
	}
}

// config draws a config with a valid value, and prefers those that the service treats in its own way.
func (u *stormUsers) option() (name, value string) {
	names := append(stormKeys(stormValues), "cleanup.policy", "retention.ms", "retention.ms")
	for _, name := range names {
		if v := stormValues[name][0]; u.kafka.stored(name, v) != v || u.kafka.unalterable(name) {
			names = append(names, name, name, name)
		}
	}
	name = stormPick(u.storm, names...)
	return name, stormPick(u.storm, stormValues[name]...)
}

func (u *stormUsers) editManifest(f *stormFile) {
	kt := f.manifest.DeepCopy()
	f.manifest = kt
	topic := u.kafka.Topics()[*kt.Spec.TopicName]
	switch n := u.random.IntN(20); {
	case n < 7:
		name, value := u.option()
		config(name, strconv.Quote(value))(kt)
	case n < 9 && len(kt.Spec.Config) > 0:
		delete(kt.Spec.Config, stormPick(u.storm, stormKeys(kt.Spec.Config)...))
	case n < 10:
		name := stormPick(u.storm, stormKeys(stormMistakes)...)
		config(name, strconv.Quote(stormMistakes[name]))(kt)
	case n < 13:
		partitions(max(1, int64(topic.Partitions)+stormPick[int64](u.storm, -1, 0, 1, 2)))(kt)
	case n < 14:
		replicas(stormPick[int64](u.storm, 1, 3))(kt)
	case n < 16:
		first, _ := u.option()
		second, _ := u.option()
		annotation(stormUnmanagedConfig, stormPick(u.storm, first, first+", "+second, ""))(kt)
	case n < 17:
		kt.Annotations = nil
	default:
		u.correct(kt)
	}
}

// correct removes from a manifest what does not fit its topic.
func (u *stormUsers) correct(kt *apiv1.KafkaTopic) {
	for name, value := range stormConfig(kt) {
		if stormMistakes[name] == value {
			delete(kt.Spec.Config, name)
		}
	}
	kt.Spec.Partitions, kt.Spec.Replicas = nil, nil
	if topic, exists := u.kafka.Topics()[*kt.Spec.TopicName]; exists && u.oneIn(2) {
		partitions(int64(topic.Partitions))(kt)
		replicas(int64(topic.Replicas))(kt)
	}
}

// tidyUp corrects some of the resources that are refused, so that more of them fit at rest.
func (u *stormUsers) tidyUp() {
	for _, f := range slices.Compact(slices.Clone(u.files)) {
		if r := u.api.named(f.manifest.Name); r != nil && !stormReady(r.KafkaTopic) && u.oneIn(2) {
			f.manifest = f.manifest.DeepCopy()
			u.correct(f.manifest)
			u.apply(f, "apply")
		}
	}
}

// apply is kubectl apply. It removes what was last applied and is missing from the manifest, sets what
// the manifest has, and leaves the rest (CreateThreeWayJSONMergePatch in Kubernetes' apimachinery).
func (u *stormUsers) apply(f *stormFile, kind string) {
	manifest, last := f.manifest, f.lastApplied
	f.lastApplied = manifest
	u.happened(kind, "%s", stormDescribe(manifest))
	if _, own := manifest.Annotations[stormUnmanagedConfig]; own {
		u.count("apply with an own annotation")
	}
	r := u.api.named(manifest.Name)
	if r == nil {
		u.oracle.manifestWritten(u.api.create(manifest), manifest, manifest)
		return
	}
	before := r.KafkaTopic
	u.api.edit(r, func(kt *apiv1.KafkaTopic) {
		kt.Spec = *manifest.Spec.DeepCopy()
		if last != nil {
			for name := range last.Annotations {
				if _, stays := manifest.Annotations[name]; !stays {
					u.count("apply removes an annotation")
					delete(kt.Annotations, name)
				}
			}
			if len(last.Finalizers) > 0 {
				kt.Finalizers = nil
			}
		}
		for name, value := range manifest.Annotations {
			annotation(name, value)(kt)
		}
	})
	u.oracle.manifestWritten(r, before, manifest)
}

// replace is kubectl replace, which leaves only the status.
func (u *stormUsers) replace(f *stormFile, r *stormResource) {
	u.happened("replace", "%s", stormDescribe(f.manifest))
	f.lastApplied = nil
	before := r.KafkaTopic
	u.api.edit(r, func(kt *apiv1.KafkaTopic) {
		kt.Spec, kt.Annotations, kt.Finalizers = *f.manifest.Spec.DeepCopy(), maps.Clone(f.manifest.Annotations), nil
	})
	u.oracle.manifestWritten(r, before, f.manifest)
}

// loseAndRestore restores a resource in a new Kubernetes cluster: no operator sees the old one go.
func (u *stormUsers) loseAndRestore(f *stormFile) {
	if r := u.api.named(f.manifest.Name); r != nil {
		u.note("%s is lost", r.Name)
		r.gone = true
		u.oracle.lost(r)
	}
	u.restart()
	u.restore(f)
}

// restore creates a resource from its backup, with kubectl apply or as a backup tool does.
func (u *stormUsers) restore(f *stormFile) {
	b := f.backup
	u.env.clock.Step(time.Second) // no backup is restored within the second in which it was made
	r := u.api.create(b.state)
	f.lastApplied = stormPick(u.storm, b.state, b.state, b.lastApplied)
	kind := "restore without status"
	if u.oneIn(2) {
		kind = "restore with status"
		u.api.edit(r, func(kt *apiv1.KafkaTopic) { kt.Status = *b.state.Status.DeepCopy() })
	}
	u.happened(kind, "%s", stormDescribe(r.KafkaTopic))
	u.oracle.restored(r, b.history)
}

// toggle is kubectl annotate.
func (u *stormUsers) toggle(r *stormResource, kind, name, value string) {
	u.api.edit(r, func(kt *apiv1.KafkaTopic) {
		if _, there := kt.Annotations[name]; there {
			u.note("%s ends: %s", kind, r.Name)
			delete(kt.Annotations, name)
			return
		}
		u.happened(kind, "%s", r.Name)
		annotation(name, value)(kt)
	})
}

// takeNameOut resets a config as the manual says: its name goes, and the annotation stays.
func (u *stormUsers) takeNameOut(r *stormResource) {
	list := stormPick(u.storm, stormUnmanagedConfig, stormKeptConfig)
	names := stormListed(r.KafkaTopic, list)
	if len(names) == 0 {
		return
	}
	option := stormPick(u.storm, names...)
	u.happened("take a name out", "%s from %s of %s", option, list, r.Name)
	u.api.edit(r, annotation(list, strings.Join(slices.DeleteFunc(names, func(n string) bool { return n == option }), ",")))
	u.oracle.nameTakenOut(r, option)
}

// stormListed returns the configs in an annotation.
func stormListed(kt *apiv1.KafkaTopic, list string) []string {
	return strings.FieldsFunc(kt.Annotations[list], func(r rune) bool { return r == ',' || r == ' ' })
}

func (u *stormUsers) actInKafka(name string) {
	k := u.kafka
	topic, exists := k.Topics()[name]
	switch n := u.random.IntN(20); {
	case n < 2:
		k.lag = stormPick(u.storm, 0, 500*time.Millisecond, 3*time.Second, 20*time.Second)
		u.note("descriptions lag by %s", k.lag)
	case n < 3:
		d := stormPick(u.storm, 10*time.Second, 3*time.Minute)
		u.happened("outage", "%s", d)
		k.downUntil = u.env.clock.Now().Add(d)
	case !exists:
		u.happened("outside creation", "%s", name)
		u.createTopic(name)
	case n < 12:
		option, value := u.option()
		if u.oneIn(5) {
			value = ""
		} else if u.oneIn(10) {
			option, value = stormThrottle, "0:1"
		}
		u.happened("outside option", "%s %s=%s", name, option, value)
		k.set(name, option, value)
		k.meddling = stormPick(u.storm, 0, 0, 0, 1, 2, 5)
	case n < 14:
		u.happened("outside partitions", "%s", name)
		topic.Partitions++
		k.SetTopic(name, topic)
		k.changed(name)
	case n < 16:
		u.note("records are written to %s", name)
		topic.Unwritten = false
		k.SetTopic(name, topic)
	default:
		u.happened("outside deletion", "%s", name)
		k.RemoveTopic(name)
		k.changed(name)
		if u.oneIn(2) {
			u.happened("outside creation", "%s", name)
			u.createTopic(name)
		}
	}
}

// createTopic creates a topic as somebody else.
func (u *stormUsers) createTopic(name string) {
	options := map[string]string{}
	for range u.random.IntN(4) {
		option, value := u.option()
		options[option] = value
	}
	u.kafka.SetTopic(name, fake.Topic{
		Partitions: 1 + u.random.Int32N(4), Replicas: stormPick[int16](u.storm, 1, 3, 3), Config: u.kafka.atCreation(options),
		Unwritten: u.oneIn(4),
	})
	u.kafka.changed(name)
}
